package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// engine abstracts the differences between the supported databases.
type engine interface {
	name() string
	// lock waits until no other transaction holds the same lock. The lock ends
	// with the transaction.
	lock(ctx context.Context, tx *sql.Tx, l lock) error
	// schema returns, for each version, the statements that upgrade the previous
	// one. Statements that were part of a release must never change.
	schema() [][]string
	// tables returns the query for the names of all tables.
	tables() string
	// columns returns the query for the names of the columns of etcd_points.
	columns() string
	// sums returns the statements that create the table for a rollup level if it does not exist.
	sums(l *rollupLevel) []string
	// prepare ensures that the level's table can store rows with the Unix time at.
	prepare(ctx context.Context, db *sql.DB, l *rollupLevel, at int64) error
	// expire removes rows older than before.
	expire(ctx context.Context, db *sql.DB, l *rollupLevel, before int64) error
	// expireRecords removes the records of a kind that are older than before, which is in milliseconds.
	expireRecords(ctx context.Context, db *sql.DB, kind store.Kind, before int64) error
	// space returns the size of the database and how much it can grow, in bytes;
	// -1 if unknown.
	space(ctx context.Context, db *sql.DB) (used, free int64, err error)
	// isPermanent reports whether the database would reject the same rows again.
	isPermanent(err error) bool
}

// lock identifies work that only one process may do at a time.
type lock int64

// The lock IDs start with "etcd" in ASCII to avoid collisions with other programs that use the same database.
const (
	lockSchema lock = 0x65746364<<8 + iota
	lockRecords
	lockSums
)

// errNewerSchema is returned if a later version has upgraded the database.
var errNewerSchema = errors.New("a newer version of etcd-monitor has upgraded the database: use that version")

// migrate upgrades the schema to the version of this program. Only one process
// does this at a time, in a single transaction.
func migrate(ctx context.Context, db *sql.DB, e engine, levels []rollupLevel) error {
	return inTx(ctx, db, func(tx *sql.Tx) error {
		if err := e.lock(ctx, tx, lockSchema); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `CREATE TABLE IF NOT EXISTS etcd_schema (version integer NOT NULL)`); err != nil {
			return err
		}

		var version int
		if err := tx.QueryRowContext(ctx, `SELECT coalesce(max(version), 0) FROM etcd_schema`).Scan(&version); err != nil {
			return err
		}
		steps := e.schema()
		if version > len(steps) {
			return errNewerSchema
		}

		for ; version < len(steps); version++ {
			for _, statement := range steps[version] {
				if _, err := tx.ExecContext(ctx, statement); err != nil {
					return fmt.Errorf("migrate to schema %d: %w", version+1, err)
				}
			}
			if _, err := tx.ExecContext(ctx, `INSERT INTO etcd_schema (version) VALUES ($1)`, version+1); err != nil {
				return err
			}
		}

		// This index finds events that another process recorded at about the same time. Without it, writing a
		// burst of events takes quadratic time.
		if _, err := tx.ExecContext(ctx, `CREATE INDEX IF NOT EXISTS etcd_records_subject ON etcd_records (cluster, subject, at)`); err != nil {
			return err
		}
		if err := addColumns(ctx, tx, e); err != nil {
			return err
		}

		for i := range levels[1:] {
			for _, statement := range e.sums(&levels[i+1]) {
				if _, err := tx.ExecContext(ctx, statement); err != nil {
					return fmt.Errorf("%s: %w", levels[i+1].table, err)
				}
			}
		}
		return nil
	})
}

// addColumns adds a column to etcd_points for each metric that was introduced after the table was created.
func addColumns(ctx context.Context, tx *sql.Tx, e engine) error {
	existing, err := queryColumn[string](ctx, tx, e.columns())
	if err != nil {
		return err
	}
	for _, name := range metricColumns {
		if !slices.Contains(existing, name) {
			if _, err := tx.ExecContext(ctx, `ALTER TABLE etcd_points ADD COLUMN `+name+` bigint`); err != nil {
				return err
			}
		}
	}
	return nil
}

// inTx runs do in a transaction.
func inTx(ctx context.Context, db *sql.DB, do func(*sql.Tx) error) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after a commit
	if err := do(tx); err != nil {
		return err
	}
	return tx.Commit()
}

package sql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Check validates the PostgreSQL connection settings without connecting. For an SQLite file, see Inspect.
func Check(c config.Storage) error {
	if c.PostgreSQL == nil {
		return nil
	}
	db, err := openPostgres(c.PostgreSQL)
	if err != nil {
		return err
	}
	return db.Close()
}

// openPostgres returns a connection pool. It does not connect yet, so it is not
// an error if the database is down.
func openPostgres(c *config.PostgreSQL) (*sql.DB, error) {
	text := connectionString(c)
	if c.DSNFile != "" {
		var err error
		text, err = textfile.Secret(c.DSNFile)
		if err != nil {
			return nil, err
		}
		text = strings.TrimSpace(text)
	}

	// ParseConfig reads the certificate and password files named in the connection string or the environment.
	parsed, err := textfile.WithTimeout("a certificate or password file", func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(text) })
	if err != nil {
		if c.DSNFile != "" && !errors.Is(err, textfile.ErrBlocked) {
			return nil, fmt.Errorf("%s: not a valid PostgreSQL connection string", c.DSNFile) // the original error could reveal a secret
		}
		return nil, fmt.Errorf("invalid PostgreSQL connection settings: %w", err)
	}

	parsed.ConnectTimeout = cmp.Or(parsed.ConnectTimeout, 10*time.Second)
	if parsed.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		// PgBouncer in transaction mode may run each transaction in another session,
		// where named prepared statements are missing, or belong to another client.
		parsed.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	parsed.RuntimeParams["application_name"] = cmp.Or(parsed.RuntimeParams["application_name"], "etcd-monitor")

	db := stdlib.OpenDB(*parsed, stdlib.OptionBeforeConnect(func(_ context.Context, cc *pgx.ConnConfig) error {
		if c.PasswordFile == "" {
			return nil
		}
		var err error
		cc.Password, err = textfile.Secret(c.PasswordFile) // read each time, as it may have changed
		return err
	}))

	db.SetMaxOpenConns(max(c.MaxConnections, 1))
	db.SetMaxIdleConns(maxIdleConns)
	db.SetConnMaxIdleTime(5 * time.Minute)
	return db, nil
}

// connectionString returns the configured connection string, in libpq's format.
func connectionString(c *config.PostgreSQL) string {
	var b strings.Builder
	add := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%s='%s' ", name, strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value))
		}
	}
	add("host", c.Host)
	add("port", strconv.Itoa(c.Port))
	add("dbname", c.Database)
	add("user", c.User)
	add("password", string(c.Password))
	add("sslmode", c.SSLMode)
	add("sslrootcert", c.SSLRootCert)
	return b.String()
}

// errApacheEdition is returned if TimescaleDB is required but the installed edition does not support compression.
var errApacheEdition = errors.New("storage.type is timescaledb, but the server has the Apache edition of TimescaleDB, " +
	"which does not support compression: set storage.type to postgresql")

// detectPostgresEngine returns the engine that matches the existing tables. For a new database, it chooses TimescaleDB
// if the extension is installed, and otherwise plain PostgreSQL. If timescale is true, the extension is
// required. The Apache edition, which some hosting providers offer, is treated as plain PostgreSQL.
func detectPostgresEngine(ctx context.Context, db *sql.DB, timescale bool) (engine, error) {
	if timescale {
		if _, err := db.ExecContext(ctx, `CREATE EXTENSION IF NOT EXISTS timescaledb`); err != nil {
			return nil, fmt.Errorf("storage.type is timescaledb, but the extension could not be created: %w", err)
		}
	}
	var kind sql.NullString // relkind of etcd_points; "p" is a partitioned table
	var installed, fullEdition bool
	err := db.QueryRowContext(ctx, `SELECT (SELECT relkind::text FROM pg_class WHERE oid = to_regclass('etcd_points')),
		EXISTS (SELECT 1 FROM pg_extension WHERE extname = 'timescaledb'),
		current_setting('timescaledb.license', true) IS DISTINCT FROM 'apache'`).Scan(&kind, &installed, &fullEdition)
	if err != nil {
		return nil, err
	}
	if timescale && !fullEdition {
		return nil, errApacheEdition
	}
	p := &postgres{}
	if installed && fullEdition && kind.String != "p" {
		return &timescaleDB{p}, nil
	}
	return p, nil
}

// postgres is PostgreSQL, with tables partitioned by time.
type postgres struct {
	partitions sync.Map // its keys are the names of partitions that exist
}

func (*postgres) name() string { return "postgresql" }

func (*postgres) lock(ctx context.Context, tx *sql.Tx, l lock) error {
	_, err := tx.ExecContext(ctx, `SELECT pg_advisory_xact_lock($1)`, int64(l))
	return err
}

const partitionByTime = ` PARTITION BY RANGE (at)`

func (*postgres) schema() [][]string { return postgresSchema(partitionByTime) }

// postgresSchema returns the schema migrations for PostgreSQL. Larger columns come first to avoid padding.
func postgresSchema(partitioned string) [][]string {
	return [][]string{{
		`CREATE TABLE etcd_series (
			id integer GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, cluster text NOT NULL, member bigint NOT NULL, label text NOT NULL, UNIQUE (cluster, member)
		)`,
		`CREATE TABLE etcd_points (
			at bigint NOT NULL, size bigint, in_use bigint, lag bigint, series integer NOT NULL, rtt integer, fsync integer,
			up smallint, confirmed smallint, PRIMARY KEY (series, at)
		)` + partitioned,
		`CREATE TABLE etcd_unsummed (step bigint NOT NULL, at bigint NOT NULL, PRIMARY KEY (step, at))`,
		`CREATE TABLE etcd_records (
			kind text NOT NULL, id text NOT NULL, at bigint NOT NULL, cluster text NOT NULL, subject text NOT NULL,
			source text NOT NULL, body text NOT NULL, PRIMARY KEY (kind, id)
		)`,
		`CREATE INDEX etcd_records_at ON etcd_records (kind, at)`,
	}}
}

func (*postgres) tables() string {
	return `SELECT relname::text FROM pg_class WHERE relkind IN ('r', 'p')
		AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('etcd_points'))`
}

func (*postgres) columns() string {
	return `SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass('etcd_points')`
}

func (*postgres) sums(l *rollupLevel) []string { return []string{sumsTable(l, partitionByTime)} }

func sumsTable(l *rollupLevel, partitioned string) string {
	return `CREATE TABLE IF NOT EXISTS ` + l.table + ` (at bigint NOT NULL, series integer NOT NULL, sums bytea NOT NULL, PRIMARY KEY (series, at))` + partitioned
}

// prepare creates the partition for the Unix time at, if it does not exist.
func (p *postgres) prepare(ctx context.Context, db *sql.DB, l *rollupLevel, at int64) error {
	number := at / l.partitionLength
	name := fmt.Sprintf("%s_p%d", l.table, number)
	if _, present := p.partitions.Load(name); present {
		return nil
	}

	err := inTx(ctx, db, func(tx *sql.Tx) error {
		if err := p.lock(ctx, tx, lockSchema); err != nil { // two processes that create it at once would conflict
			return err
		}
		present, err := queryColumn[bool](ctx, tx, `SELECT to_regclass($1) IS NOT NULL`, name)
		if err != nil || present[0] {
			return err
		}
		// Create the table and then attach it. CREATE TABLE ... PARTITION OF would do both at once, but it
		// would wait for all readers of the parent table, such as pg_dump, and block all other queries
		// meanwhile.
		if _, err := tx.ExecContext(ctx, fmt.Sprintf(`CREATE TABLE %s (LIKE %s INCLUDING ALL)`, name, l.table)); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, fmt.Sprintf(`ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%d) TO (%d)`, l.table, name, number*l.partitionLength, (number+1)*l.partitionLength))
		return err
	})
	if err != nil {
		return err
	}

	p.partitions.Store(name, true)
	return nil
}

// expire drops whole partitions, which is fast and leaves no gaps in the table.
// If partitions are long, it also deletes the expired rows of the oldest one.
func (p *postgres) expire(ctx context.Context, db *sql.DB, l *rollupLevel, before int64) error {
	names, err := queryColumn[string](ctx, db, `SELECT c.relname::text FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid WHERE i.inhparent = to_regclass($1)`, l.table)
	if err != nil {
		return err
	}
	for _, name := range names {
		number, err := strconv.ParseInt(strings.TrimPrefix(name, l.table+"_p"), 10, 64)
		if err != nil || (number+1)*l.partitionLength > before {
			continue
		}
		dropped, err := execUnlessBusy(ctx, db, `DROP TABLE IF EXISTS `+name)
		if err != nil || !dropped {
			return err
		}
		p.partitions.Delete(name)
	}
	if l.partitionLength <= 86400 {
		return nil
	}
	_, err = db.ExecContext(ctx, `DELETE FROM `+l.table+` WHERE at < $1`, before)
	return err
}

func (*postgres) expireRecords(ctx context.Context, db *sql.DB, kind store.Kind, before int64) error {
	_, err := db.ExecContext(ctx, `DELETE FROM etcd_records WHERE kind = $1 AND at < $2`, string(kind), before)
	return err
}

// execUnlessBusy runs a statement that needs an exclusive table lock. It gives up and returns false if a
// long-running reader such as pg_dump holds the table. The work can wait for the next hour, and other queries
// must not queue up behind it.
func execUnlessBusy(ctx context.Context, db *sql.DB, statement string, args ...any) (done bool, err error) {
	err = inTx(ctx, db, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, `SET LOCAL lock_timeout = '5s'`); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, statement, args...)
		return err
	})
	if sqlState(err) == "55P03" {
		return false, nil
	}
	return err == nil, err
}

// sqlState returns the SQLSTATE code of a PostgreSQL error, or "" for any other error.
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

func (*postgres) space(ctx context.Context, db *sql.DB) (used, free int64, err error) {
	err = db.QueryRowContext(ctx, `SELECT pg_database_size(current_database())`).Scan(&used)
	return used, -1, err
}

// isPermanent distinguishes errors caused by the data from those caused by the state
// of the database.
func (p *postgres) isPermanent(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	if e.Code == "23514" && e.ConstraintName == "" { // the partition has been dropped
		p.partitions.Clear()
		return false
	}
	return strings.HasPrefix(e.Code, "22") || strings.HasPrefix(e.Code, "23") || strings.HasPrefix(e.Code, "54")
}

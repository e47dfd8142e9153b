package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// sqliteFile is the engine for an SQLite database. It uses a pure Go translation of SQLite
// (modernc.org/sqlite), so that binaries for all platforms can be built without a C compiler.
type sqliteFile struct{ path string }

// createFile creates the file of the database if it does not exist, and checks that we may
// write to it.
func createFile(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	_, err := os.Stat(path)
	if err == nil && disk.CheckWritable(path) == nil {
		return nil // Closing the file would release the locks of this process's connections.
	}

	created := errors.Is(err, fs.ErrNotExist)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) // private, as it contains user names
	if err != nil {
		return err
	}
	if created {
		err = chownToDirOwner(f)
	}
	return errors.Join(err, f.Close())
}

// openFile returns a connection pool for an SQLite file. createFile must be called before the pool is used.
func openFile(path string) (*sql.DB, error) {
	pragmas := url.Values{"_txlock": {"immediate"}, "_pragma": {
		"busy_timeout(5000)", // first, because the others may have to wait
		"journal_mode(WAL)",  // readers do not block the writer
		"synchronous(FULL)",  // committed data survive a power failure
		"temp_store(MEMORY)", // a container may have no other place to write to
		"cache_size(-4000)", "journal_size_limit(16777216)",
	}}
	db, err := openSQLite(path, pragmas)
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(4)
	db.SetMaxIdleConns(maxIdleConns)
	return db, nil
}

func openSQLite(path string, query url.Values) (*sql.DB, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	address := url.URL{Scheme: "file", OmitHost: true, Path: filepath.ToSlash(path), RawQuery: query.Encode()}
	return sql.Open("sqlite", address.String())
}

// isMissingTable reports whether err means that a table does not exist.
func isMissingTable(err error) bool {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return strings.Contains(e.Error(), "no such table") // SQLite has no dedicated error code for this
	}
	return sqlState(err) == "42P01"
}

// isFull reports whether err can mean that the database has no room. SQLite reports an exhausted quota as a
// failed write.
func isFull(err error) bool {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return slices.Contains([]int{sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_WRITE, sqlite3.SQLITE_IOERR_SHMSIZE}, e.Code())
	}
	return sqlState(err) == "53100"
}

func (sqliteFile) name() string { return "sqlite" }

func (sqliteFile) lock(context.Context, *sql.Tx, lock) error { return nil } // SQLite allows only one write transaction at a time

func (sqliteFile) schema() [][]string {
	return [][]string{{
		`CREATE TABLE etcd_series (id integer PRIMARY KEY, cluster text NOT NULL, member bigint NOT NULL, label text NOT NULL, UNIQUE (cluster, member))`,
		`CREATE TABLE etcd_points (
			series integer NOT NULL, at bigint NOT NULL, up smallint, confirmed smallint,
			size bigint, in_use bigint, lag bigint, rtt bigint, fsync bigint, PRIMARY KEY (series, at)
		) WITHOUT ROWID`,
		`CREATE TABLE etcd_unsummed (step bigint NOT NULL, at bigint NOT NULL, PRIMARY KEY (step, at)) WITHOUT ROWID`,
		`CREATE TABLE etcd_records (
			kind text NOT NULL, id text NOT NULL, at bigint NOT NULL, cluster text NOT NULL, subject text NOT NULL,
			source text NOT NULL, body text NOT NULL, PRIMARY KEY (kind, id)
		)`,
		`CREATE INDEX etcd_records_at ON etcd_records (kind, at)`,
	}}
}

func (sqliteFile) tables() string { return `SELECT name FROM sqlite_master WHERE type = 'table'` }

func (sqliteFile) columns() string { return `SELECT name FROM pragma_table_info('etcd_points')` }

func (sqliteFile) sums(l *rollupLevel) []string {
	return []string{fmt.Sprintf(`CREATE TABLE IF NOT EXISTS %s (series integer NOT NULL, at bigint NOT NULL, sums blob NOT NULL, PRIMARY KEY (series, at)) WITHOUT ROWID`, l.table)}
}

func (sqliteFile) prepare(context.Context, *sql.DB, *rollupLevel, int64) error { return nil }

// expire removes old rows series by series, the order in which they are stored.
func (sqliteFile) expire(ctx context.Context, db *sql.DB, l *rollupLevel, before int64) error {
	// The file may have to grow for what is in the log, so it gets the free space first. If even that is too
	// little, the deletions may still fit into the log.
	if err := emptyLog(ctx, db); err != nil && !isFull(err) {
		return err
	}
	ids, err := queryColumn[int64](ctx, db, `SELECT id FROM etcd_series`)
	if err != nil {
		return err
	}

	statement := fmt.Sprintf(`DELETE FROM %[1]s WHERE series = $1 AND at IN (SELECT at FROM %[1]s WHERE series = $1 AND at < $2 LIMIT $3)`, l.table)
	for _, id := range ids {
		if err := deleteInPortions(ctx, db, statement, id, before); err != nil {
			return err
		}
	}
	return nil
}

func (sqliteFile) expireRecords(ctx context.Context, db *sql.DB, kind store.Kind, before int64) error {
	const statement = `DELETE FROM etcd_records WHERE rowid IN (SELECT rowid FROM etcd_records WHERE kind = $1 AND at < $2 LIMIT $3)`
	return deleteInPortions(ctx, db, statement, string(kind), before)
}

// maxRowsPerDelete keeps each deletion short, so that writers need not wait long.
const maxRowsPerDelete = 8192

// deleteInPortions repeats a statement, whose parameters are key, before and a number of rows, until no rows are
// left. A deletion needs space in the write-ahead log, so on a nearly full disk it empties the log and deletes
// fewer rows at a time.
func deleteInPortions(ctx context.Context, db *sql.DB, statement string, key any, before int64) error {
	portion, logEmptied := int64(maxRowsPerDelete), false
	for {
		result, err := db.ExecContext(ctx, statement, key, before, portion)
		if err == nil {
			if deleted, err := result.RowsAffected(); err != nil || deleted < portion {
				return err
			}
			logEmptied = false
			continue
		}

		if logEmptied {
			portion /= 2
		}
		if !isFull(err) || portion == 0 {
			return err
		}
		if err := emptyLog(ctx, db); err != nil {
			return err
		}
		logEmptied = true
	}
}

// emptyLog moves the content of the write-ahead log into the database file, so that the log's space is reused.
func emptyLog(ctx context.Context, db *sql.DB) error {
	_, err := db.ExecContext(ctx, `PRAGMA wal_checkpoint(PASSIVE)`)
	return err
}

var errFileDeleted = errors.New("the database file was deleted")

func (f sqliteFile) space(ctx context.Context, db *sql.DB) (used, free int64, err error) {
	if _, err := os.Stat(f.path); errors.Is(err, os.ErrNotExist) { // open connections would write to the deleted file
		return 0, -1, fmt.Errorf("%w: %w", errFileDeleted, err)
	}
	err = db.QueryRowContext(ctx, `SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()`).Scan(&used)
	if err != nil {
		return 0, -1, err
	}
	space, ok := disk.Of(filepath.Dir(f.path))
	if !ok {
		return used, -1, nil
	}
	return used, space.Free, nil
}

func (sqliteFile) isPermanent(err error) bool {
	e, ok := errors.AsType[*sqlite.Error](err)
	if !ok {
		return false
	}
	code := e.Code() & 0xff
	return code == sqlite3.SQLITE_CONSTRAINT || code == sqlite3.SQLITE_TOOBIG || code == sqlite3.SQLITE_MISMATCH
}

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
	"strings"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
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
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	pragmas := url.Values{"_txlock": {"immediate"}, "_pragma": {
		"busy_timeout(5000)", // first, because the others may have to wait
		"journal_mode(WAL)",  // readers do not block the writer
		"synchronous(FULL)",  // committed data survive a power failure
		"temp_store(MEMORY)", // a container may have no other place to write to
		"cache_size(-4000)", "journal_size_limit(16777216)",
	}}
	db, err := sql.Open("sqlite", fileURL(path, pragmas))
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(4)
	db.SetMaxIdleConns(maxIdleConns)
	return db, nil
}

func fileURL(path string, query url.Values) string {
	return (&url.URL{Scheme: "file", OmitHost: true, Path: filepath.ToSlash(path), RawQuery: query.Encode()}).String()
}

// isMissingTable reports whether err means that a table does not exist.
func isMissingTable(err error) bool {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return strings.Contains(e.Error(), "no such table") // SQLite has no dedicated error code for this
	}
	return sqlState(err) == "42P01"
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

func (sqliteFile) columns() string { return `SELECT name FROM pragma_table_info('etcd_points')` }

func (sqliteFile) sums(l *rollupLevel) []string {
	return []string{fmt.Sprintf(`CREATE TABLE IF NOT EXISTS %s (series integer NOT NULL, at bigint NOT NULL, sums blob NOT NULL, PRIMARY KEY (series, at)) WITHOUT ROWID`, l.table)}
}

func (sqliteFile) prepare(context.Context, *sql.DB, *rollupLevel, int64) error { return nil }

// expire removes old rows series by series, the order in which they are stored.
// Each statement is short, so that writers need not wait long.
func (sqliteFile) expire(ctx context.Context, db *sql.DB, l *rollupLevel, before int64) error {
	ids, err := queryColumn[int64](ctx, db, `SELECT id FROM etcd_series`)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if _, err := db.ExecContext(ctx, `DELETE FROM `+l.table+` WHERE series = $1 AND at < $2`, id, before); err != nil {
			return err
		}
	}
	return nil
}

func (f sqliteFile) space(ctx context.Context, db *sql.DB) (used, free int64, err error) {
	if _, err := os.Stat(f.path); errors.Is(err, os.ErrNotExist) { // open connections would write to the deleted file
		return 0, -1, fmt.Errorf("the database file was deleted: %w", err)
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

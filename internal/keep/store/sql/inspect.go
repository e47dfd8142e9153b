package sql

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"slices"
)

// Inspect returns an error if the SQLite history at path is unusable, for example because a newer version of
// etcd-monitor has upgraded it. It does not create or modify any file. A missing file is not an error.
func Inspect(ctx context.Context, path string) error { return inspect(ctx, path, checkSchema) }

// IsForeign reports whether path is known to be another program's SQLite database, which [New] would add its
// tables to.
func IsForeign(ctx context.Context, path string) bool {
	var tables []string
	err := inspect(ctx, path, func(ctx context.Context, db *sql.DB) (err error) {
		tables, err = queryColumn[string](ctx, db, sqliteFile{}.tables())
		return err
	})
	return err == nil && len(tables) > 0 && !slices.Contains(tables, "etcd_schema")
}

// inspect calls check if the database can be opened without changing any file.
func inspect(ctx context.Context, path string, check func(context.Context, *sql.DB) error) error {
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return nil
	}
	if !hasLogIndex(path) && exists(path+"-wal") { // a copy of a live database; skip it, as opening it would create FILE-shm
		return nil
	}
	db, err := openReadOnly(path)
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }() // nothing was written
	return check(ctx, db)
}

func exists(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() > 0
}

// hasLogIndex reports whether a database has a usable FILE-shm. On a full disk, SQLite leaves a stub of it.
func hasLogIndex(path string) bool {
	const minSize = 32 << 10
	info, err := os.Stat(path + "-shm")
	return err == nil && info.Size() >= minSize
}

// openReadOnly opens an SQLite database read-only. While another process is using the database, or after a
// crash, FILE-wal contains the latest changes and FILE-shm exists. If neither file exists, the database is
// opened as immutable so that SQLite does not create them.
func openReadOnly(path string) (*sql.DB, error) {
	query := url.Values{"mode": {"ro"}, "_pragma": {"busy_timeout(5000)"}}
	if !hasLogIndex(path) && !exists(path+"-wal") {
		query.Set("immutable", "1")
	}
	return openSQLite(path, query)
}

// reopenReadOnly reopens the SQLite file read-only, for a file that is not writable.
func (h *History) reopenReadOnly(ctx context.Context) error {
	db, err := openReadOnly(h.config.Path)
	if err != nil {
		return err
	}
	tables, err := queryColumn[string](ctx, db, sqliteFile{}.tables())
	err = errors.Join(err, checkSchema(ctx, db))
	if err != nil {
		return errors.Join(err, db.Close())
	}
	h.levels = slices.DeleteFunc(h.levels, func(l rollupLevel) bool { return !slices.Contains(tables, l.table) })
	h.db, db = db, h.db
	return db.Close()
}

// checkSchema returns an error if a newer version has upgraded the database.
func checkSchema(ctx context.Context, db *sql.DB) error {
	version, err := queryColumn[int](ctx, db, `SELECT coalesce(max(version), 0) FROM etcd_schema`)
	switch {
	case err != nil && isMissingTable(err): // the tables are created on the first write
		return nil
	case err != nil:
		return err
	case version[0] > len(sqliteFile{}.schema()):
		return errNewerSchema
	}
	return nil
}

package backup

import (
	"os"
	"strings"
)

// sqliteIndexSuffix names the file that accompanies an SQLite database while it is open in WAL mode.
const sqliteIndexSuffix = "-shm"

// isLiveSQLite reports whether a file is an open SQLite database or its index, without opening the file.
//
// It may be the history of this very process. Closing any descriptor of a file drops all POSIX locks that the
// process has on it, and the next program to use the database would then delete its WAL.
func isLiveSQLite(backend Backend, name string) bool {
	if !isOnDisk(backend) {
		return false
	}

	database := strings.TrimSuffix(realPath(backend.Path(name)), sqliteIndexSuffix)
	_, databaseErr := os.Stat(database)
	_, indexErr := os.Stat(database + sqliteIndexSuffix)
	return databaseErr == nil && indexErr == nil
}

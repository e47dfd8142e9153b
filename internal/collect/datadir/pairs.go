package datadir

import (
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// isDecodable reports whether etcd can decode a pair that it loads at startup. It panics if it cannot. Pages have no
// checksums, so a valid page can hold such a pair. [Database.recordChange] checks the bucket "key".
// The version is known in time, because its bucket sorts before those that depend on it.
func (d *Database) isDecodable(bucket string, key, value []byte) bool {
	switch bucket {
	case "lease", "authUsers", "authRoles":
		return isMessage(value)
	case "alarm":
		return isMessage(key)
	case "members", "members_removed":
		_, err := strconv.ParseUint(string(key), 16, 64)
		return err == nil || !cluster.VersionAtLeast(d.Version, 3, 5, 0)
	case "meta":
		// etcd loads the cluster version from the database only from 3.6, which introduced this key.
		_, valid := cluster.ParseRelease(d.Version)
		return string(key) != "storageVersion" || valid || d.Version == ""
	}
	return true
}

func isMessage(data []byte) bool {
	for _, readable := range wire.Fields(data) {
		if !readable {
			return false
		}
	}
	return true
}

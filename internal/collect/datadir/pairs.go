package datadir

import (
	"encoding/json"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// isDecodable reports whether etcd can decode a pair that it loads at startup. It panics if it cannot. Pages have no
// checksums, so a valid page can hold such a pair. [Database.recordChange] checks the bucket "key".
func isDecodable(bucket string, key, value []byte) bool {
	switch bucket {
	case "lease", "authUsers", "authRoles":
		return isMessage(value)
	case "alarm":
		return isMessage(key)
	case "members", "members_removed":
		_, err := strconv.ParseUint(string(key), 16, 64)
		return err == nil
	case "cluster", "meta":
		switch string(key) {
		case "clusterVersion":
			_, valid := cluster.ParseRelease(string(value))
			return valid
		case "confState", "downgrade":
			return json.Valid(value)
		}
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

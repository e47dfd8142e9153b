package datadir

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Field numbers of a v2 request (etcdserverpb.Request), and of the v3 request that sets the cluster version.
const (
	v2Method, v2Path, v2Value = 2, 3, 4

	requestSetVersion, versionField = 1300, 1
)

// releaseTraces records the entries of a log that some releases of etcd panic on. A normal start never reaches them,
// but a replay from an earlier snapshot does.
type releaseTraces struct {
	version string                     // the latest cluster version, or "" if it is unknown
	asOf    uint64                     // the database has applied the entries up to this one, so they do not change version
	setAt   map[cluster.Release]uint64 // the last entry that set each cluster version

	lastV2       uint64 // the last v2 request, including those that etcd up to 3.5 makes for itself
	lastV2Client uint64 // the last v2 request of a client
}

// tracesFrom begins with the version in a database. The log may lack the entry that set it, as it does after a
// snapshot from the leader.
func tracesFrom(db *Database) releaseTraces {
	if _, valid := cluster.ParseRelease(db.Version); !valid {
		return releaseTraces{}
	}
	return releaseTraces{version: db.Version, asOf: db.Applied}
}

func (t *releaseTraces) track(index uint64, request []byte) {
	version := wire.Find(wire.Find(request, requestSetVersion).Bytes, versionField).Bytes
	if len(wire.Find(request, v2Method).Bytes) > 0 {
		t.lastV2 = index
		switch path := string(wire.Find(request, v2Path).Bytes); {
		case path == "/0/version":
			version = wire.Find(request, v2Value).Bytes
		case !strings.HasPrefix(path, "/0/members/"):
			t.lastV2Client = index
		}
	}
	if version == nil {
		return
	}

	if release, valid := cluster.ParseRelease(string(version)); valid {
		if t.setAt == nil {
			t.setAt = map[cluster.Release]uint64{}
		}
		t.setAt[release] = index
		if index > t.asOf {
			t.version = string(version)
		}
	}
}

// lastRejected returns the last entry that the cluster's present version cannot replay, or 0. etcd rejects a cluster
// version above its own, which precedes a downgrade. From 3.6, it also rejects the v2 requests of clients.
func (t *releaseTraces) lastRejected() (index uint64) {
	if cluster.VersionAtLeast(t.version, 3, 6, 0) {
		index = t.lastV2Client
	}

	present, _ := cluster.ParseRelease(t.version) // If it is unknown, setAt is empty.
	for release, at := range t.setAt {
		if release.Compare(present) > 0 {
			index = max(index, at)
		}
	}
	return index
}

// hasLegacyEntriesAfter reports whether etcd 3.7 could meet a v2 request after index. A member may already run 3.7
// while the cluster version is 3.6.
func (t *releaseTraces) hasLegacyEntriesAfter(index uint64) bool {
	return t.lastV2 > index && cluster.VersionAtLeast(t.version, 3, 6, 0)
}

// dropsOverlongRecord reports whether etcd takes a record that exceeds its file for a torn write. It does from 3.5.7,
// but the data shows only the minor version.
func (t *releaseTraces) dropsOverlongRecord() bool { return cluster.VersionAtLeast(t.version, 3, 5, 0) }

// dropsTornRecord reports whether etcd drops a torn record of that many bytes. 3.4 refuses to read a large one.
func (t *releaseTraces) dropsTornRecord(size uint64) bool {
	return size < 10<<20 || !strings.HasPrefix(t.version, "3.4.")
}

package snapshot

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// FixedBump is the amount that etcd's documentation recommends adding to the revision in a restore. It exceeds the
// number of revisions that a cluster creates after a backup, unless the cluster was itself restored with a bump.
const FixedBump = 1_000_000_000

// The revision after a restore follows the clock, because nothing else may be left of an earlier restore. It rises
// faster than etcd can write, but stays within 14 digits for 30 years, which clients with floating-point numbers
// still print exactly.
const (
	revisionsPerSecond = 100_000
	revisionEpoch      = 1_767_225_600 // 2026-01-01, in Unix time
)

// BumpAt returns the amount that lifts a backup's revision above that of every cluster restored before now.
func BumpAt(now time.Time, revision int64) int64 {
	target := (now.Unix() - revisionEpoch) * revisionsPerSecond
	if target <= revision {
		return FixedBump
	}
	return target - revision
}

// LastChange returns the revision to which etcdutl adds a bump. A packed backup is first unpacked under work.
func (c Contents) LastChange(file, work string) (int64, error) {
	database, done, err := c.unpack(file, work, 0)
	if err != nil {
		return 0, err
	}
	defer done()
	return datadir.LastChange(database)
}

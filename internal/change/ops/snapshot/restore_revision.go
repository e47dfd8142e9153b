package snapshot

import (
	"fmt"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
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
	return BumpTo((now.Unix()-revisionEpoch)*revisionsPerSecond, revision)
}

// BumpTo returns the amount that lifts a revision to the target, or well above itself if it has passed that.
func BumpTo(target, revision int64) int64 {
	if target <= revision {
		return FixedBump
	}
	return target - revision
}

// RaisesRevision reports whether the restored cluster continues at a higher revision than the backup's.
func (r Restore) RaisesRevision() bool { return r.Bump > 0 || r.RaiseTo > 0 }

// bumpAmount returns the value of etcdutl's --bump-revision, for a shell. If a member has to work it out, it does so
// like [BumpTo]. etcdutl prints the revision as the second field, and rejects the flag if that has failed.
func (r Restore) bumpAmount() string {
	if r.RaiseTo == 0 {
		return strconv.FormatInt(r.Bump, 10)
	}

	read := "fields=$(etcdutl snapshot status " + display.ShellQuote(r.File) + ") && fields=${fields#*, } && last=${fields%%,*}"
	subtract := fmt.Sprintf("echo $((last < %[1]d ? %[1]d - ${last:?} : %[2]d))", r.RaiseTo, FixedBump)
	return `"$(` + read + " && " + subtract + `)"`
}

// restartWatchers is the price of a restore that does not raise the revision.
const restartWatchers = "restart every program that watches keys, or it will miss new writes without any error"

// Keyspace summarises the keys in a backup. A packed backup, or the database of a running member, is first copied
// under work.
func (c Contents) Keyspace(file, work string) (datadir.Keyspace, error) {
	if backup.InUse(file) {
		return inspect(c.extract, file, work, datadir.ReadKeyspace)
	}
	return inspect(c.unpack, file, work, datadir.ReadKeyspace)
}

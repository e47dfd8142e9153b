package snapshot

import (
	"context"
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Check tests an existing backup by restoring it, and returns its updated record. A compressed or archived
// backup is first unpacked under the directory work.
//
// If the test fails, the record's ProvenAt is cleared, but the record still describes the backup as it was
// taken. If there is not enough space for the test, the result of an earlier test is kept. If the backup had
// no record, the file's time is used as the backup time.
func Check(ctx context.Context, file, work string, minFree int64) (backup.Record, error) {
	r, err := backup.Describe(ctx, file)
	if err != nil {
		return r, err
	}
	proven := r.ProvenAt
	r.ProvenAt = time.Time{}

	c, err := Read(file)
	if err != nil {
		return r, err
	}

	for r.Replaces != nil && r.SHA256 != c.SHA256 { // A save died before replacing the file, so use the previous record.
		r = *r.Replaces
		proven, r.ProvenAt = r.ProvenAt, time.Time{}
	}
	r.Replaces = nil
	if r.SHA256 != "" && r.SHA256 != c.SHA256 {
		at, name := backup.Of(file)
		return r, fmt.Errorf("%s does not match the checksum in its backup record: if this is the right backup, remove %s",
			file, backup.RecordPath(ctx, at, name))
	}

	r.SHA256, r.Size, r.Tail, r.Copied = c.SHA256, c.Size, c.tail, c.Copied
	database, done, err := c.unpack(file, work, minFree)
	if err == nil {
		defer done()
		err = testRestore(&r, database, work, minFree)
	}
	if disk.Full(err) {
		r.ProvenAt = proven // No space for a new test, so keep the earlier result for this unchanged backup.
	}
	return r, err
}

package snapshot

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// ErrRecordMismatch means that a backup is not the file that its record describes. The caller must name the
// record, because the file that is checked may be a temporary copy.
var ErrRecordMismatch = errors.New("does not match the checksum in its backup record")

// Check tests an existing backup by restoring it, and returns its updated record. A compressed or archived
// backup is first unpacked under the directory work.
//
// If the test fails, the record's ProvenAt is cleared, and Damage is set if the file is certainly at fault. The
// record still describes the backup as it was taken. If this machine could not run the test, the result of an
// earlier test is kept. If the backup had no record, or only that of an earlier file of its name, the file's time
// is used as the backup time.
func Check(ctx context.Context, file, work string, minFree int64) (backup.Record, error) {
	r, err := backup.Describe(ctx, file)
	if err != nil {
		return r, err
	}

	failure := check(ctx, &r, file, work, minFree)
	if failure == nil {
		backup.ClearDamage(&r)
		return r, nil
	}
	couldNotRun := ctx.Err() != nil || datadir.IsSystemError(failure) && !errors.Is(failure, syscall.EIO)
	if couldNotRun {
		return r, failure
	}

	r.ProvenAt = time.Time{}
	lostDatabase := r.SHA256 != "" && errors.Is(failure, backup.ErrNoDatabase)
	if isDamage(failure) || lostDatabase {
		err = backup.MarkDamaged(ctx, &r, file, failure)
	}
	if r.SHA256 == "" {
		r.TakenAt = time.Time{} // Without a checksum, the time would pass to the next file of this name.
	}
	return r, errors.Join(failure, err)
}

// check tests a backup, and adds what it learns to r.
func check(ctx context.Context, r *backup.Record, file, work string, minFree int64) error {
	c, err := Read(file)
	if err != nil {
		return err
	}

	for r.Replaces != nil && r.SHA256 != c.SHA256 { // A save died before replacing the file, so use the previous record.
		*r = *r.Replaces
	}
	r.Replaces = nil
	if c.DescribedBy(*r) {
		return c.test(ctx, r, file, work, minFree)
	}
	return c.testAsSuccessor(ctx, r, file, work, minFree)
}

// testAsSuccessor tests contents that may be a later backup under the name of the one that r describes. Other tools
// reuse names and know nothing of our records, whereas [Save] replaces the record with the file.
func (c Contents) testAsSuccessor(ctx context.Context, r *backup.Record, file, work string, minFree int64) error {
	mismatch := fmt.Errorf("%s %w", file, ErrRecordMismatch)
	if lostHash := c.Copied && !r.Copied; lostHash || r.SavedByUs() {
		return mismatch
	}

	taken, err := backup.EstimateTime(file)
	if err != nil {
		return err
	}
	successor := backup.Record{TakenAt: taken}
	err = c.test(ctx, &successor, file, work, minFree)

	// A copied database has no hash, so only a later revision tells it from the old file with damage.
	if err == nil && c.Copied && successor.Revision <= r.Revision {
		return mismatch
	}
	*r = successor
	return err
}

// test restores the contents, and adds what it learns to r.
func (c Contents) test(ctx context.Context, r *backup.Record, file, work string, minFree int64) error {
	r.SHA256, r.Size, r.Copied = c.SHA256, c.Size, c.Copied
	r.Head, r.Tail = c.head, c.tail
	database, done, err := c.unpack(file, work, minFree)
	if err != nil {
		return err
	}
	defer done()
	return testRestore(ctx, r, database, work, minFree)
}

// damageError means that a backup could not be read to its end or is inconsistent.
type damageError struct{ error }

func (e damageError) Unwrap() error { return e.error }

// isDamage reports whether err proves that a backup is damaged. A file that is encrypted or too large for us may be intact.
func isDamage(err error) bool {
	_, unreadable := errors.AsType[damageError](err)
	return unreadable && !backup.ExceedsLimit(err) || errors.Is(err, datadir.ErrDamaged)
}

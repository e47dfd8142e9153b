package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// originRetention is how long an origin is remembered after its last file has gone. A job may delete the original
// before it writes the next copy.
const originRetention = 8 * 24 * time.Hour

// An IdlePeriod is a time in which the cluster was seen to stay at one revision.
type IdlePeriod struct {
	Revision    int64
	From, Until time.Time
}

// An origin is what is known about the data that several files have in common.
type origin struct {
	taken    time.Time // when the oldest of the files was taken
	revision int64     // 0 if unknown
	head     string    // see [identity]; "" if unknown
	// currentUntil is the latest time at which the cluster is known to have been at this data's revision. A file
	// that was taken until then has lost nothing, so it does not matter whether it is a copy or a new backup.
	currentUntil time.Time
	listed       time.Time // when one of the files was last listed
}

// dateCopies gives files with equal content the time of the oldest one, unless the cluster was still at their revision
// at the newer time. That takes evidence, because etcd does not record when a revision was written: either we have
// saved the same data then, or this process has seen the cluster at that revision then or later.
//
// It returns the times that the copies had before, by name. backups is sorted newest first.
func (f *Finder) dateCopies(backups []*scanResult, of Owner) map[string]time.Time {
	origins := make([]*origin, len(backups))
	doubts := map[*origin]string{} // from the latest backup that we saved
	for i, b := range slices.Backward(backups) {
		o := f.originOf(b)
		origins[i] = o
		if b.record.SavedByUs() {
			o.currentUntil = later(o.currentUntil, b.datedRecord().TakenAt)
			doubts[o] = b.record.Doubt
		}
	}
	maps.DeleteFunc(f.origins, func(_ string, o *origin) bool { return time.Since(o.listed) > originRetention })

	copies := map[string]time.Time{}
	for i, b := range backups {
		o, taken := origins[i], b.datedRecord().TakenAt
		isCurrent := o.wasCurrentAt(taken, of)
		if b.record.SavedByUs() {
			continue
		}

		b.record.Doubt = cmp.Or(b.record.Doubt, doubts[o])
		if !isCurrent {
			b.record.TakenAt, copies[b.file.Name] = o.taken, taken
		}
	}
	return copies
}

// originOf adds a file to the origin of its content, and returns that origin.
func (f *Finder) originOf(b *scanResult) *origin {
	keys, taken := b.contentKeys(), b.datedRecord().TakenAt
	o := &origin{taken: taken}
	for _, key := range keys {
		// Some stores give all objects the same checksum, so the heads must not contradict it.
		if known := f.origins[key]; known != nil && !knownAndDifferent(known.head, b.head) {
			o = known
			break
		}
	}

	o.taken = earlier(o.taken, taken)
	o.revision = cmp.Or(b.revision, o.revision, b.record.Revision)
	o.head, o.listed = cmp.Or(o.head, b.head), time.Now()
	if f.origins == nil {
		f.origins = map[string]*origin{}
	}
	for _, key := range keys {
		f.origins[key] = o
	}
	return o
}

// contentKeys returns the checksums that are known of a file. Two files have equal content if they share one.
func (s *scanResult) contentKeys() []string {
	keys := []string{s.sum, s.record.SHA256}
	if Stem(s.file.Name) == s.file.Name {
		keys = append(keys, s.record.snapshotHash())
	}
	if s.file.Checksum != "" {
		keys = append(keys, fmt.Sprint(s.file.Checksum, " ", s.file.Size))
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" })
}

// snapshotHash returns the hash that etcd has appended to the file, or "" if it is unknown or the file has none.
func (r Record) snapshotHash() string {
	if r.Size%sectorSize != HashSize {
		return ""
	}
	return r.Tail
}

// wasCurrentAt notes what the owner knows of the cluster's revisions, and reports whether the cluster was still at the
// data's revision at the given time.
func (o *origin) wasCurrentAt(t time.Time, of Owner) bool {
	o.currentUntil = later(o.currentUntil, o.taken)
	isCurrentNow := false
	for _, p := range append(slices.Clip(of.Idle), IdlePeriod{Revision: of.Revision, From: of.Seen, Until: of.Seen}) {
		if o.wasCurrentIn(p) {
			o.currentUntil = later(o.currentUntil, p.Until)
			isCurrentNow = isCurrentNow || p.Revision == of.Revision
		}
	}

	if isCurrentNow { // The file may have been written since the revision was read.
		return !t.After(o.currentUntil.Add(clockMargin))
	}
	return !t.After(o.currentUntil)
}

// wasCurrentIn reports whether the cluster had this data in a period. Data of an unknown revision is that of the
// period in which it was taken.
func (o *origin) wasCurrentIn(p IdlePeriod) bool {
	if o.revision != 0 {
		return o.revision == p.Revision
	}
	return !o.taken.Before(p.From) && !o.taken.After(p.Until)
}

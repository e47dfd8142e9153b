package ops

import (
	"errors"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Members that have applied the same log normally have the same revision. If their revisions have diverged, a
// compaction at the highest revision has no effect on the other members, which treat it as a future revision
// and keep their history.

// describeDivergence names the members whose data differs, or returns "".
func (f *Facts) describeDivergence() string {
	return cluster.DescribeDivergence(&f.Verdict, f.Findings)
}

// checkSameRevisions returns an error if the members' revisions have diverged. The error includes the command
// to run next.
func (f *Facts) checkSameRevisions() error {
	found := f.describeDivergence()
	if found == "" {
		return nil
	}
	return errors.New("the members' revisions have diverged, and neither waiting nor restarting will fix that. " + found + ". " +
		f.quotedCommand("repair corrupt") + " shows which member to replace, and how")
}

// compactableRevision returns the highest revision that every healthy voter can compact to, or 0 if it is unknown.
func (f *Facts) compactableRevision() int64 {
	revision := f.Revision()
	if f.describeDivergence() == "" {
		return revision // Members with a lower revision are only lagging.
	}

	for _, m := range f.healthyVoters() {
		if m.Status != nil {
			revision = min(revision, m.Read.Revision.Or(m.Status.Revision.Or(revision)))
		}
	}
	return revision
}

// compactedRevision returns the revision up to which all healthy voters have compacted, or 0 if it is unknown. Using
// the lowest value is safe, because repeating a compaction is harmless on members that have already done it.
func (f *Facts) compactedRevision() int64 {
	var lowest cluster.Opt[float64]
	for _, m := range f.healthyVoters() {
		at := f.Digests[m.ID].Value(cluster.DigestCompactRevision).Or(0)
		lowest = cluster.Known(min(at, lowest.Or(at)))
	}
	return int64(lowest.Or(0))
}

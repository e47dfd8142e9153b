package ops

import (
	"context"
	"errors"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Members that have applied the same log have the same revision. If they do not, a compaction at
// the higher one misses the others, which take it for a future revision and keep their history.

// revisionRounds is how many more rounds may look for a divergence. The first one cannot tell it from a lag.
const revisionRounds = 3

// confirmRevisions observes again while the revisions of the voters differ for an unknown reason.
func (c *Cluster) confirmRevisions(ctx context.Context, f Facts) (_ Facts, err error) {
	for range revisionRounds {
		if err != nil || f.divergence() != "" || f.lowestRevision() == f.Revision() {
			break
		}
		f, err = c.observe(ctx)
	}
	return f, err
}

// divergence returns which members have other data according to their revisions, as a sentence
// without its period, or "" if none was found.
func (f *Facts) divergence() string {
	var found []string
	for _, finding := range f.Findings {
		if m := f.Member(finding.Member); finding.Member != 0 && m != nil && m.Listed {
			found = append(found, finding.Describe(m.Label))
		}
	}
	return strings.Join(found, ". ")
}

// checkSameRevisions returns an error, with the next step, if the members have diverged.
func (f *Facts) checkSameRevisions() error {
	found := f.divergence()
	if found == "" {
		return nil
	}
	return errors.New("the members' revisions have diverged, and neither waiting nor restarting will fix that. " + found + ". " +
		f.quoted("repair corrupt") + " shows which member to replace, and how")
}

// compactable returns the highest revision at which a compaction reaches all healthy voters; 0 if unknown.
func (f *Facts) compactable() int64 {
	if f.divergence() == "" {
		return f.Revision() // A member with a lower one is only behind in the log.
	}
	return f.lowestRevision()
}

// lowestRevision returns the lowest revision of any healthy voter; 0 if unknown.
func (f *Facts) lowestRevision() int64 {
	revision := f.Revision()
	for _, m := range f.healthyVoters() {
		if m.Status != nil {
			revision = min(revision, m.Read.Revision.Or(m.Status.Revision.Or(revision)))
		}
	}
	return revision
}

// compacted returns the revision up to which all healthy voters have compacted; 0 if unknown.
// Repeating a compaction does no harm to those that have done it.
func (f *Facts) compacted() int64 {
	var lowest cluster.Opt[float64]
	for _, m := range f.healthyVoters() {
		at := f.Digests[m.ID].Value(cluster.DigestCompactRevision).Or(0)
		lowest = cluster.Known(min(at, lowest.Or(at)))
	}
	return int64(lowest.Or(0))
}

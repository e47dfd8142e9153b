package ops

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// DefaultKeepRevisions is the number of revisions that a compaction keeps by default, so that briefly disconnected
// watchers can resume.
const DefaultKeepRevisions = 1000

// CompactHistory removes old revisions of the keys. Current values are not
// affected.
type CompactHistory struct {
	Keep int64 // number of latest revisions to keep
	// UpTo is the highest revision to compact to, so this revision and all later ones are always kept. 0
	// means no such limit.
	UpTo int64
	// KeepAll stands for a compaction to revision 0, which removes nothing.
	KeepAll bool
	// IgnoreWatchers allows the compaction even if lagging watchers may lose events.
	IgnoreWatchers bool
}

// Name implements Operation.
func (CompactHistory) Name() string { return "compact" }

// Plan implements Operation.
func (c CompactHistory) Plan(f Facts) Plan { return planWith(c, &f, c.fill) }

func (c CompactHistory) fill(p *Plan, f *Facts) error {
	if c.KeepAll {
		p.advise("There is nothing to compact: no revision is older than revision 0.")
		return nil
	}

	if err := f.checkWatchers(c.IgnoreWatchers); err != nil {
		p.refuse(err)
		p.advise("A watcher that misses events gets an error and has to read its keys again. " +
			"To accept that, add --ignore-watchers (over HTTP: ignore_watchers).")
	}
	if f.compactedByKubernetes() {
		p.advise("Kubernetes stores its objects here and normally compacts them every five minutes: unless that has stopped, there is little to gain. Clients that are behind have to list all objects again.")
	}

	if now := f.Revision(); now > 0 && c.UpTo > now {
		return fmt.Errorf("cannot compact to a future revision: the cluster is only at revision %d", now)
	}

	c.addStep(p, f)
	isHeldBack := len(p.Steps) == 0 && f.compactableRevision() < f.Revision()
	return errorIf(isHeldBack, "the members' revisions differ, so the members that are ahead cannot be compacted further")
}

// addStep adds the compaction step to the plan if there is anything to compact.
func (c CompactHistory) addStep(p *Plan, f *Facts) {
	now, before := f.compactableRevision(), f.compactedRevision()
	if now == 0 {
		p.refuse(errors.New("no member reports the cluster's revision"))
		return
	}

	to := now - max(c.Keep, 0)
	if c.UpTo > 0 {
		to = min(to, c.UpTo)
	}
	if to <= before || to <= 0 {
		subject := "the cluster is"
		if now < f.Revision() {
			subject = "some members are only"
		}
		reason := fmt.Sprintf("up to %d revisions are to be kept", c.Keep)
		if before > 0 {
			reason = fmt.Sprintf("the revisions before %d were already removed", before)
		}
		p.advise(fmt.Sprintf("There is nothing to compact: %s at revision %d, and %s.", subject, now, reason))
		return
	}

	text := fmt.Sprintf("remove the revisions before %d", to)
	if now > to {
		text += fmt.Sprintf(", and keep the last %d", now-to)
	}
	s := p.addStep(Compact, nil, text)
	s.Revision, s.riskAccepted = to, c.IgnoreWatchers
}

// Revision returns the highest revision of any member; 0 if unknown.
func (f *Facts) Revision() int64 {
	var newest int64
	for _, m := range f.Members {
		if m.Status != nil {
			newest = max(newest, m.Status.Revision.Or(newest))
		}
		newest = max(newest, m.Read.Revision.Or(newest))
	}
	return newest
}

// compactedByKubernetes reports whether Kubernetes uses the cluster and is still compacting it. If the
// members' metrics say nothing about compactions, it assumes that Kubernetes does compact the cluster.
func (f *Facts) compactedByKubernetes() bool {
	c, known := cluster.CompactionOf(slices.Collect(maps.Values(f.Digests))).Get()
	return f.Kubernetes && (!known || !c.Last.IsZero() && !c.Stopped(f.Now))
}

// checkWatchers returns an error if a compaction could make lagging watchers lose events, unless the operator
// has accepted that risk. Unread metrics must not keep a cluster from accepting writes again, and while it accepts
// none, watchers have nothing to fall behind on.
func (f *Facts) checkWatchers(accepted bool) error {
	if accepted {
		return nil
	}
	for _, m := range f.healthyVoters() {
		slow, known := f.Digests[m.ID].Value(cluster.DigestSlowWatchers).Get()
		if !known && !f.NoSpace() {
			return fmt.Errorf("cannot read the metrics of %s, so it is unknown whether its watchers are lagging behind", m.Label)
		}
		if slow > 0 {
			return fmt.Errorf("found %s lagging behind on %s: a compaction could drop events that have not been delivered yet",
				display.Count(int(slow), "watcher"), m.Label)
		}
	}
	return nil
}

// minStablePolls is how many consecutive polls must find no further space freed before a compaction counts as
// finished.
const minStablePolls = 5

// checkCompactionDone returns an error while members may still be removing old revisions. It considers the
// compaction finished once the total space in use has stopped shrinking.
func checkCompactionDone(f *Facts, s *Step) error {
	var used int64
	for _, m := range f.Members {
		if m.Status != nil {
			used += m.Status.DBInUse.Or(0) // An unknown size counts as 0, which at worst prolongs the wait.
		}
	}
	if used < s.sizeBefore || s.sizeBefore == 0 {
		s.stablePolls = 0
	}
	s.sizeBefore = used
	s.stablePolls++

	if s.stablePolls <= minStablePolls {
		return errors.New("members are still removing old revisions")
	}
	return nil
}

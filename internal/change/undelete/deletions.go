package undelete

import (
	"context"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// deletion describes the selected keys that one request deleted, including any that Kubernetes deleted as a
// consequence. Slices of deletions are sorted latest first.
type deletion struct {
	Span // a single revision, or the whole compacted gap if the deletion is undated

	firstKey string
	keyCount int
	missing  []deletedKey
	// pendingKeys counts the keys left to restore: those that are missing, were last deleted by this deletion, and
	// are not known to be skipped.
	pendingKeys int
	// undoneAt is the last revision at which undelete restored one of the deletion's keys, or 0 if it restored none.
	undoneAt int64
	// lastCreation is the last revision before the deletion that is known to have created a selected key, or
	// 0 if there is none.
	lastCreation int64
	// createRevs lists the revisions that created the deleted keys, and firstCreateRev is the earliest of
	// them. An unknown revision is 0.
	createRevs     []int64
	firstCreateRev int64

	undated         bool // The revision is unknown: the keys vanished in compacted history after the backup.
	compacted       bool // Neither database contains the values from before the deletion.
	oneObject       bool // The request deleted one Kubernetes object other than a namespace or CRD.
	oneOfMany       bool // The request deleted one key or object, but the selection can match others.
	continuesSeries bool // Since the previous deletion, no selected key was created and no backup was taken.
	shortLived      bool // No other selected key was created or deleted while the deleted keys existed.
	deletedAll      bool // The request deleted all selected keys and was not aimed at a single key.
	inBackup        bool // At least one of the deleted keys is in the backup.
	// routineReason explains why the deletion is probably not a mistake, for example "only has keys whose
	// lease is gone". It is empty if the deletion may be a mistake.
	routineReason string
	// ambiguity explains why the deletion must not be chosen by default. It is empty if there is no such reason.
	ambiguity string
}

// deletedOneItem reports whether the request deleted only one key or object.
func (d *deletion) deletedOneItem() bool { return d.keyCount == 1 || d.oneObject }

// deletedKey is one of the keys that a deletion removed.
type deletedKey struct {
	name         string
	lastDeletion int64 // the revision at which the key's most recent deletion began
}

// liveState is the current state of the cluster, which shows what has happened to keys since their deletion.
type liveState struct {
	keys         Keys
	leases       map[int64]bool
	undeleteRuns []Span // the revision ranges during which undelete held the lock
	withoutLease bool
}

// readLiveState reads the cluster's leases, and finds earlier undelete runs from the history of their lock
// keys. A run comes after the deletion that it undoes, so compaction never removes the run's lock before that
// deletion. Runs on a nearly full database are not found, because they store no lock key.
func readLiveState(ctx context.Context, r Request, live Keys) (liveState, error) {
	leases, err := r.Live.reader.Leases()
	if err != nil {
		return liveState{}, fmt.Errorf("%s: %w", r.Live.name, err)
	}
	locks, err := r.Live.scan(ctx, ops.IsLockKey)
	if err != nil {
		return liveState{}, err
	}

	p := liveState{keys: live, leases: leases, withoutLease: r.WithoutLease}
	for _, lock := range locks {
		end := r.Live.Revision
		for _, v := range slices.Backward(lock.Versions) {
			text, err := v.Value()
			if err != nil {
				return liveState{}, fmt.Errorf("%s: %w", r.Live.name, err)
			}
			if ops.IsUndeleteLock(text) {
				p.undeleteRuns = append(p.undeleteRuns, Span{First: v.Revision, Last: end})
			}
			end = v.Revision
		}
	}
	return p, nil
}

func (p liveState) leaseGone(v Version) bool { return v.Lease != 0 && !p.leases[v.Lease] }

// canCreate reports whether a version can be restored: it has no lease, its lease still exists, or
// --without-lease is set.
func (p liveState) canCreate(v Version) bool { return p.withoutLease || !p.leaseGone(v) }

// add adds a key to the deletion d. before is the key's version before the deletion. wanted is false if the
// key is already known to be skipped.
func (p liveState) add(d *deletion, key deletedKey, before Version, wanted bool) {
	now := p.keys.Find(key.name)
	d.keyCount++
	d.createRevs = append(d.createRevs, before.Created)
	if !now.Exists() {
		d.missing = append(d.missing, key)
		if wanted && key.lastDeletion == d.First {
			d.pendingKeys++
		}
	}

	created := now.CreationAfter(d.First)
	if slices.ContainsFunc(p.undeleteRuns, func(run Span) bool { return run.First > d.First && run.contains(created) }) {
		d.undoneAt = max(d.undoneAt, created)
	}
}

// relateDeletions sets the fields of each deletion that depend on its position relative to the other deletions and to
// the creations of the selected keys.
func relateDeletions(r Request, deletions []deletion, creations []int64) {
	slices.Sort(creations)
	for i := range deletions {
		d := &deletions[i]
		slices.Sort(d.createRevs)
		d.firstCreateRev = d.createRevs[0]

		first, _ := slices.BinarySearch(creations, min(d.firstCreateRev, d.First))
		next, _ := slices.BinarySearch(creations, d.First)
		if next > 0 {
			d.lastCreation = creations[next-1]
		}

		previous := r.timelineStart()
		if i+1 < len(deletions) {
			previous = deletions[i+1].Last
			d.continuesSeries = d.lastCreation <= previous && !r.backupTakenBetween(previous, d.First)
		}

		lasted := d.undated || d.firstCreateRev <= previous || r.backupTakenBetween(d.firstCreateRev, d.First)
		d.shortLived = !lasted && d.undoneAt == 0 && d.coversCreations(creations[first:next])
	}
}

// coversCreations reports whether all of the given creation revisions belong to keys that d deleted.
func (d *deletion) coversCreations(creations []int64) bool {
	return len(creations) <= d.keyCount && !slices.ContainsFunc(creations, func(revision int64) bool {
		_, own := slices.BinarySearch(d.createRevs, revision)
		return !own
	})
}

// pickDeletions selects the deletions to undo and returns a Choice without any keys yet. It selects the
// deletions given by --deletion, otherwise those after --rev, and otherwise the latest deletion. first is the
// earliest revision to undo if --rev is set.
func pickDeletions(r Request, deletions []deletion, first int64) Choice {
	c := Choice{Span: r.Deletion, deletions: deletions}
	switch {
	case !r.Deletion.IsZero():
		c.checkRequested(r)
	case len(deletions) == 0:
		return c
	case r.Revision != 0:
		c.Span = Span{First: first, Last: max(first, deletions[0].Last)}
	default:
		c.chooseLatest(r, withoutTrailingChurn(r, deletions))
	}

	c.addScopeAdvice(r)
	return c
}

// chosen returns the deletions that are to be undone.
func (c *Choice) chosen() []deletion {
	return lists.Filter(c.deletions, func(d deletion) bool { return d.overlaps(c.Span) })
}

// checkRequested validates --deletion against the uncompacted history. If the span overlaps an undated
// deletion, it is widened to cover all of that deletion.
func (c *Choice) checkRequested(r Request) {
	source, chosen := r.Source(), c.chosen()
	cut := c.Span.First <= source.Compacted && r.Origin.Foreign == ""
	hasValues := slices.ContainsFunc(chosen, func(d deletion) bool { return !d.compacted })
	switch {
	case cut && !hasValues:
		c.Refusals = append(c.Refusals, fmt.Sprintf("--deletion=%s is compacted: the history in %s begins at revision %d",
			c.Span, source.name, source.Compacted))
	case cut:
		c.Uncounted = fmt.Sprintf("%s is compacted up to revision %d", source.name, source.Compacted)
	case !hasValues:
		c.Refusals = append(c.Refusals, "no deletion of the selected keys began at "+c.Span.describe())
	}
	c.NeedsBackup = cut

	for _, d := range chosen {
		if whole := c.Span.union(d.Span); whole != c.Span {
			c.Span = whole
			if d.pendingKeys > 0 {
				c.Doubt = fmt.Sprintf("%s are compacted, so the deletion at %s cannot be separated from other deletions in that range",
					d.describe(), r.Deletion.describe())
				c.addAlternative(whole)
			}
		}
	}
}

// addScopeAdvice adds advice if the chosen deletion was already undone, or if keys from other deletions will
// remain missing.
func (c *Choice) addScopeAdvice(r Request) {
	if chosen := c.chosen(); len(chosen) == 1 && chosen[0].undoneAt > 0 && chosen[0].pendingKeys == 0 {
		c.Advice = append(c.Advice, fmt.Sprintf("The deletion at %s was already undone at revision %d.",
			chosen[0].describe(), chosen[0].undoneAt))
	}

	var open int
	var oldest int64
	for _, d := range c.deletions {
		if !d.overlaps(c.Span) && d.pendingKeys > 0 {
			open, oldest = open+d.pendingKeys, max(d.First, r.timelineStart()+1)
		}
	}
	if open == 0 {
		return
	}

	text := fmt.Sprintf("This plan leaves out %s from other deletions; use --deletion to select those.", display.Count(open, "missing key"))
	if oldest < c.Span.First && r.Origin.Foreign == "" && r.Deletion.IsZero() {
		text += fmt.Sprintf(" To restore everything that existed before revision %d, use --rev=%d.", oldest, oldest-1)
	}
	c.Advice = append(c.Advice, text)
}

// planRows returns one row per deletion for the table in the plan.
func (c *Choice) planRows() []ops.KeyGroup {
	groups := []ops.KeyGroup{}
	for _, d := range c.deletions {
		g := ops.KeyGroup{
			Revision: d.First, Keys: d.keyCount, Missing: len(d.missing),
			First: ops.FormatKey(d.firstKey), Chosen: d.overlaps(c.Span),
		}
		if d.undated {
			g.UndatedUntil = d.Last
		}
		groups = append(groups, g)
	}
	return groups
}

package undelete

import (
	"context"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// deletion is what one request has deleted of the selected keys, with what Kubernetes deleted after it.
// Lists of deletions have the latest first.
type deletion struct {
	Span // a single revision, unless it is undated

	firstKey string
	keys     int
	missing  []deletedKey
	// open is the number of missing keys that were last deleted here, and are not known to be left out.
	open int
	// undoneAt is the last revision at which undelete has brought back one of its keys; 0 if it has not.
	undoneAt int64
	// lastCreation is the last revision before it that is known to have created a selected key; 0 if there is none.
	lastCreation int64
	// births has the revisions that created its keys, and born the first of them; 0 stands for an unknown one.
	births []int64
	born   int64

	undated    bool // It has all that vanished between the end of the backup and the cluster's compaction.
	compacted  bool // The values before it are in neither database.
	oneObject  bool // The request named one object of Kubernetes, which was no namespace or CRD.
	oneOfMany  bool // The request named one key or object, and the selection can have others.
	follows    bool // No selected key was created since the previous deletion, and the backup was not saved.
	shortLived bool // No other selected key was created or deleted while its keys existed.
	total      bool // The request has left none of the selected keys, and did not name just one.
	saved      bool // It has a key of the backup.
	// routine says why it is probably no mistake, as the end of a sentence; empty if it may be one.
	routine string
	// suspect says why it must not be chosen by default; empty if it may be.
	suspect string
}

// single reports whether the request named one key or object.
func (d *deletion) single() bool { return d.keys == 1 || d.oneObject }

// deletedKey is a key of a deletion.
type deletedKey struct {
	name         string
	lastDeletion int64 // the first revision of the latest deletion that has it
}

// present is what the cluster shows of the fate of deleted keys.
type present struct {
	keys         Keys
	leases       map[int64]bool
	runs         []Span // in which undelete has held the lock
	withoutLease bool
}

// presentOf reads the leases and the earlier runs. A run comes after the deletion that it undoes, so the
// history has its lock for as long as it has that deletion. Near the quota, the lock is no key, and leaves no trace.
func presentOf(ctx context.Context, r Request, live Keys) (present, error) {
	leases, err := r.Live.reader.Leases()
	if err != nil {
		return present{}, fmt.Errorf("%s: %w", r.Live.name, err)
	}
	locks, err := r.Live.scan(ctx, ops.IsLockKey)
	if err != nil {
		return present{}, err
	}

	p := present{keys: live, leases: leases, withoutLease: r.WithoutLease}
	for _, lock := range locks {
		end := r.Live.Revision
		for _, v := range slices.Backward(lock.Versions) {
			text, err := v.Value()
			if err != nil {
				return present{}, fmt.Errorf("%s: %w", r.Live.name, err)
			}
			if ops.IsUndeleteLock(text) {
				p.runs = append(p.runs, Span{First: v.Revision, Last: end})
			}
			end = v.Revision
		}
	}
	return p, nil
}

func (p present) leaseGone(v Version) bool { return v.Lease != 0 && !p.leases[v.Lease] }

// canCreate reports whether the lease of a version allows it to come back.
func (p present) canCreate(v Version) bool { return p.withoutLease || !p.leaseGone(v) }

// add adds a key to a deletion, with its version before that. wanted is false for one that is known to be left out.
func (p present) add(d *deletion, key deletedKey, before Version, wanted bool) {
	now := p.keys.Find(key.name)
	d.keys++
	d.births = append(d.births, before.Created)
	if !now.Exists() {
		d.missing = append(d.missing, key)
		if wanted && key.lastDeletion == d.First {
			d.open++
		}
	}

	created := now.CreationAfter(d.First)
	if slices.ContainsFunc(p.runs, func(run Span) bool { return run.First > d.First && run.contains(created) }) {
		d.undoneAt = max(d.undoneAt, created)
	}
}

// relate sets how the deletions lie among each other and among the creations of the selected keys.
func relate(r Request, deletions []deletion, creations []int64) {
	slices.Sort(creations)
	for i := range deletions {
		d := &deletions[i]
		slices.Sort(d.births)
		d.born = d.births[0]

		first, _ := slices.BinarySearch(creations, min(d.born, d.First))
		next, _ := slices.BinarySearch(creations, d.First)
		if next > 0 {
			d.lastCreation = creations[next-1]
		}

		previous := r.timelineStart()
		if i+1 < len(deletions) {
			previous = deletions[i+1].Last
			d.follows = d.lastCreation <= previous && !r.savedBetween(previous, d.First)
		}

		lasted := d.undated || d.born <= previous || r.savedBetween(d.born, d.First)
		d.shortLived = !lasted && d.undoneAt == 0 && d.hasAll(creations[first:next])
	}
}

// hasAll reports whether these creations are all those of its own keys.
func (d *deletion) hasAll(creations []int64) bool {
	return len(creations) <= d.keys && !slices.ContainsFunc(creations, func(revision int64) bool {
		_, own := slices.BinarySearch(d.births, revision)
		return !own
	})
}

// pick returns a choice that has no keys yet. Its deletions are those of --deletion, those after --rev, or else
// the latest one. first is the first revision after the state that --rev asks for.
func pick(r Request, deletions []deletion, first int64) Choice {
	c := Choice{Scope: Scope{Span: r.Deletion}, deletions: deletions}
	switch {
	case !r.Deletion.IsZero():
		c.checkRequested(r)
	case len(deletions) == 0:
		return c
	case r.Revision != 0:
		c.Span = Span{First: first, Last: max(first, deletions[0].Last)}
	default:
		c.chooseLatest(r, withoutTemporary(r, deletions))
	}

	c.adviseOfOthers(r)
	return c
}

// chosen returns the deletions that are undone.
func (c *Choice) chosen() []deletion {
	return slices.DeleteFunc(slices.Clone(c.deletions), func(d deletion) bool { return !d.overlaps(c.Span) })
}

// checkRequested compares --deletion with what compactions have left.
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
		if whole := c.Span.with(d.Span); whole != c.Span {
			c.Span = whole
			if d.open > 0 {
				c.Doubt = fmt.Sprintf("%s are compacted, so the deletion at %s cannot be separated from other deletions in that range",
					d.describe(), r.Deletion.describe())
				c.offer(whole)
			}
		}
	}
}

// adviseOfOthers says what is back already, and what stays deleted.
func (c *Choice) adviseOfOthers(r Request) {
	if chosen := c.chosen(); len(chosen) == 1 && chosen[0].undoneAt > 0 && chosen[0].open == 0 {
		c.Advice = append(c.Advice, fmt.Sprintf("The deletion at %s was already undone at revision %d.",
			chosen[0].describe(), chosen[0].undoneAt))
	}

	var open int
	var oldest int64
	for _, d := range c.deletions {
		if !d.overlaps(c.Span) && d.open > 0 {
			open, oldest = open+d.open, max(d.First, r.timelineStart()+1)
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

// groups returns the table of the deletions.
func (c *Choice) groups() []ops.KeyGroup {
	groups := []ops.KeyGroup{}
	for _, d := range c.deletions {
		g := ops.KeyGroup{
			Revision: d.First, Keys: d.keys, Missing: len(d.missing),
			First: ops.ShowKey(d.firstKey), Chosen: d.overlaps(c.Span),
		}
		if d.undated {
			g.UndatedUntil = d.Last
		}
		groups = append(groups, g)
	}
	return groups
}

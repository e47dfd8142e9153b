package undelete

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Chooser decides which keys come back, with which values, and in which order.
type Chooser interface {
	// Choose may be called several times, with different backups.
	Choose(context.Context, Request) (Choice, error)
	// Arguments returns the end of a command line that selects the same keys, quoted for a shell.
	Arguments() string
}

// Request has the databases to choose from, and the flags that apply to every choice.
type Request struct {
	// Live is a new snapshot of the cluster.
	Live *Database
	// Backup has the values; nil if they come from the history in Live.
	Backup *Database
	// Origin is that of the backup.
	Origin Origin
	// Revision is the one whose state is wanted; 0 for that before each deletion. It is
	// not before the compaction of the [Request.Source].
	Revision int64
	// Deletion names the deletions to undo; zero for those after Revision, or else for the latest one.
	Deletion Span
	// Ctl is the start of a command line of ctl for the cluster.
	Ctl string
	// Force overrides the refusals that offer it.
	Force bool
	// WithoutLease brings back keys whose lease is gone, without a lease.
	WithoutLease bool
}

// Source returns the database that has the values.
func (r Request) Source() *Database {
	if r.Backup != nil {
		return r.Backup
	}
	return r.Live
}

// Scope says which deletions are undone, and how certain that is.
type Scope struct {
	// Span selects the same deletions again, whatever is deleted in the meantime. It is zero if there are none.
	Span Span
	// Doubt says why other deletions may be meant, which Options then has; empty if it is clear.
	Doubt   string
	Options []Option
	// Uncounted says why the deletions may have more keys than are known; empty if they have not.
	Uncounted string
	// NeedsBackup is true if a compaction has removed what was asked for, or may have.
	NeedsBackup bool
	// Search has the deletions to look for in backups; zero for those of Span.
	Search Span
}

// Choice is what a [Chooser] wants to bring back. [Prepare] leaves out the keys that exist, and those whose
// lease is gone. Keys in its texts and lists must be those of [ops.ShowKey].
type Choice struct {
	Scope

	// Stages are written in this order, and so are their entries. Each key appears once.
	Stages []Stage
	// LeftOut has the keys for which Advice or Refusals say why they do not come back, as they are in etcd.
	LeftOut []string
	// Lists are shown apart in the plan, unless they are empty.
	Lists []ops.KeyList
	// Advice has whole sentences. Refusals begin in lower case, and have no period.
	Advice, Refusals []string

	deletions []deletion
}

// Stage is a step of the plan. No transaction has entries of two stages.
type Stage struct {
	Name    string // what the keys are, such as "namespaces"; may be empty
	Entries []Entry
	Pause   time.Duration // see [ops.KeyStage]
}

// Entry is a key with the version that it gets back, which is no tombstone.
type Entry struct {
	Key     string
	Version Version

	unsaved  bool // The backup lacks the key, so the value is from the history of the cluster.
	outdated bool // The value is from the backup, and the key had another one when it was deleted.
}

// entry returns the entry of a key whose last known version is deleted. The value is that of the backup if it
// has the key. The lease is always the last one, because that of the backup may have been replaced.
func (r Request) entry(key string, deleted, saved Version, inBackup bool) Entry {
	if !inBackup {
		return Entry{Key: key, Version: deleted, unsaved: r.Backup != nil}
	}
	saved.Lease = deleted.Lease
	return Entry{Key: key, Version: saved, outdated: !saved.Resembles(deleted.StoredValue)}
}

// Prepared is an operation with what is known about other ways to the keys.
type Prepared struct {
	ops.Undelete
	Scope

	// Existing has the keys of the chosen deletions that exist again, with their leases and without values.
	Existing []ops.NewKey
	// Unavailable has their keys that are missing, and whose values the source does not have.
	Unavailable []string

	reachable map[string]bool // the missing keys whose values the source has
}

// Count returns the number of keys that the operation creates.
func (p Prepared) Count() (n int) {
	for _, stage := range p.Stages {
		n += len(stage.Keys)
	}
	return n
}

// Prepare returns the operation that brings back what the chooser wants. The databases must stay
// open until it has run.
func Prepare(ctx context.Context, chooser Chooser, r Request) (Prepared, error) {
	if r.Backup != nil && r.Origin.Foreign == "" {
		var err error
		if r.Origin.Foreign, err = contradiction(ctx, r.Live, r.Backup); err != nil {
			return Prepared{}, err
		}
	}

	choice, err := choose(ctx, chooser, r)
	if err != nil {
		return Prepared{}, err
	}

	p := Prepared{Scope: choice.Scope}
	p.WithoutLease, p.Refusals, p.Advice = r.WithoutLease, choice.Refusals, append(choice.Advice, choice.blindSpots(r)...)
	p.Keys = ops.KeyPlan{Source: r.describe(), Groups: choice.groups()}
	if r.Backup != nil {
		r.Origin.report(&p.Undelete, r.Force)
	}

	lists, err := p.addStages(ctx, r, choice.Stages)
	if err != nil {
		return Prepared{}, err
	}
	lists = slices.Concat(lists, choice.Lists, p.account(r, &choice))
	p.Keys.Lists = slices.DeleteFunc(lists, func(l ops.KeyList) bool { return len(l.Keys) == 0 })
	return p, nil
}

// choose asks the chooser, unless the revision rules out any choice.
func choose(ctx context.Context, chooser Chooser, r Request) (Choice, error) {
	source := r.Source()
	switch {
	case r.Revision > max(r.Live.Revision, source.Revision):
		return Choice{Refusals: []string{fmt.Sprintf("--rev=%d is in the future: the cluster is at revision %d", r.Revision, r.Live.Revision)}}, nil
	case r.Revision > 0 && r.Revision < source.Compacted:
		why := fmt.Sprintf("--rev=%d is compacted: the history in %s begins at revision %d", r.Revision, source.name, source.Compacted)
		return Choice{Refusals: []string{why}, Scope: Scope{NeedsBackup: r.Backup == nil}}, nil
	}
	return chooser.Choose(ctx, r)
}

// describe says where the values come from.
func (r Request) describe() string {
	if r.Backup != nil {
		return fmt.Sprintf("%s, which ends at revision %d", r.Backup.name, r.Backup.Revision)
	}
	return fmt.Sprintf("the history of the cluster, revisions %d to %d", max(r.Live.Compacted, 1), r.Live.Revision)
}

// addStages adds the entries that can be created, and returns lists of them and of the others.
func (p *Prepared) addStages(ctx context.Context, r Request, stages []Stage) ([]ops.KeyList, error) {
	live, err := scanChosen(ctx, r.Live, stages)
	if err != nil {
		return nil, err
	}
	leases, err := r.Live.reader.Leases()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Live.name, err)
	}

	var created, existing, leaseGone, unsaved, outdated []string
	for _, stage := range stages {
		var keys []ops.NewKey
		for _, e := range stage.Entries {
			key, name := ops.NewKey{Key: e.Key, Lease: e.Version.Lease, Size: e.Version.Size(), Value: e.Version.Value}, ops.ShowKey(e.Key)
			if now, exists := live.Find(e.Key).Latest(); exists {
				existing, p.Existing = append(existing, name), append(p.Existing, ops.NewKey{Key: e.Key, Lease: now.Lease})
				continue
			}
			if key.Lease != 0 && !leases[key.Lease] {
				key.Lease, leaseGone = 0, append(leaseGone, name)
				if !r.WithoutLease {
					continue
				}
			}

			keys, created = append(keys, key), append(created, name)
			switch {
			case e.unsaved:
				unsaved = append(unsaved, name)
			case e.outdated:
				outdated = append(outdated, name)
			}
		}
		p.Stages = append(p.Stages, ops.KeyStage{Name: stage.Name, Keys: keys, Pause: stage.Pause})
	}

	leaseless := ops.KeyList{Name: "without_lease", Title: "Created without their lease, which is gone, so they will never expire", Keys: leaseGone}
	if !r.WithoutLease && len(leaseGone) > 0 {
		leaseless.Name, leaseless.Title = "lease_gone", "Left out, because their lease is gone"
		p.Advice = append(p.Advice, fmt.Sprintf("With --without-lease, "+
			"%s whose lease is gone would be restored too and would never expire.", display.Count(len(leaseGone), "key")))
	}
	if len(outdated) > 0 && p.Span.First > r.Live.Compacted {
		p.Advice = append(p.Advice, fmt.Sprintf("The history of the cluster and the backup have different values for %s. "+
			"To restore from the history instead, omit --from.", display.Count(len(outdated), "key")))
	}

	return []ops.KeyList{
		{Name: "create", Title: "To be created", Keys: created},
		{Name: "from_history", Title: "With values from the history of the cluster, because the backup lacks them", Keys: unsaved},
		{Name: "outdated", Title: "With outdated values from the backup", Keys: outdated},
		{Name: "exists", Title: "Left as they are, because they exist again", Keys: existing},
		leaseless,
	}, nil
}

// scanChosen returns what a database has of the keys in these stages.
func scanChosen(ctx context.Context, d *Database, stages []Stage) (Keys, error) {
	chosen := map[string]bool{}
	for _, stage := range stages {
		for _, e := range stage.Entries {
			chosen[e.Key] = true
		}
	}
	if len(chosen) == 0 {
		return nil, nil
	}
	return d.Scan(ctx, func(key []byte) bool { return chosen[string(key)] })
}

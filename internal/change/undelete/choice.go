package undelete

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Chooser decides which keys are restored, with which values, and in which order.
type Chooser interface {
	// Choose selects the keys to restore. It may be called several times, with different backups.
	Choose(context.Context, Request) (Choice, error)
	// Arguments returns the shell-quoted command-line arguments that select the same keys.
	Arguments() string
}

// Request holds the databases to restore from and the flags that apply to every Chooser.
type Request struct {
	// Live is a fresh snapshot of the cluster.
	Live *Database
	// Backup is the backup to take the values from, or nil to take them from the history in Live.
	Backup *Database
	// Origin records whether Backup comes from this cluster.
	Origin Origin
	// Revision is the revision whose state is restored, or 0 to restore the state just before each deletion.
	// A Chooser never receives a revision that is compacted in the [Request.Source].
	Revision int64
	// Deletion selects the deletions to undo. If it is zero, all deletions after Revision are undone, or the
	// latest deletion if Revision is 0 too.
	Deletion Span
	// Ctl is the prefix of suggested ctl commands for this cluster.
	Ctl string
	// Force overrides the refusals whose message suggests --force.
	Force bool
	// WithoutLease also restores keys whose lease is gone, and creates them without a lease.
	WithoutLease bool
}

// Source returns the database that values are restored from: Backup if it is set, and Live otherwise.
func (r Request) Source() *Database { return cmp.Or(r.Backup, r.Live) }

// Scope describes which deletions are undone and how certain that selection is.
type Scope struct {
	// Span identifies the chosen deletions, and keeps selecting the same ones even if more keys are deleted
	// later. It is zero if no deletion was chosen.
	Span Span
	// Doubt explains why the user may have meant other deletions, which are listed in Options. It is empty if
	// the selection is unambiguous.
	Doubt   string
	Options []Alternative
	// Uncounted explains why the deletions may include more keys than are known. It is empty otherwise.
	Uncounted string
	// NeedsBackup is true if a compaction has removed, or may have removed, the requested data.
	NeedsBackup bool
	// Search is the revision range in which to look for deletions when backups are searched. If it is zero,
	// Span is used.
	Search Span
}

// Choice is what a [Chooser] proposes to restore. [Prepare] then skips the keys that exist and, unless
// Request.WithoutLease is set, the keys whose lease is gone. Keys in messages and in Lists must be formatted
// with [ops.FormatKey].
type Choice struct {
	Scope

	// Stages are written in this order, and so are their entries. Each key appears once.
	Stages []Stage
	// LeftOut lists the raw etcd keys that are not restored for a reason given in Advice or Refusals.
	LeftOut []string
	// Lists are extra key lists that the plan shows separately. Empty lists are omitted.
	Lists []ops.KeyList
	// Advice consists of complete sentences. Refusals start in lower case and have no final full stop.
	Advice, Refusals []string

	deletions []deletion
}

// keysIn returns the keys of all stages.
func keysIn(stages []Stage) map[string]bool {
	keys := map[string]bool{}
	for _, stage := range stages {
		for _, e := range stage.Entries {
			keys[e.Key] = true
		}
	}
	return keys
}

// Stage is one step of the plan. A transaction never mixes entries from different stages.
type Stage struct {
	Name    string // describes the keys, such as "namespaces"; may be empty
	Entries []Entry
	Pause   time.Duration // see [ops.KeyStage]
}

// Entry is a key and the version to restore it to. The version is never a tombstone.
type Entry struct {
	Key     string
	Version Version

	notInBackup bool // The backup lacks the key, so the value is from the history of the cluster.
	outdated    bool // The value is from the backup and differs from the key's value at deletion.
}

// entry builds the Entry for a key. The value comes from saved, the backup's version, if inBackup is true,
// and otherwise from deleted, the last known version before the deletion. The lease always comes from
// deleted, because the key may have got a new lease since the backup.
func (r Request) entry(key string, deleted, saved Version, inBackup bool) Entry {
	if !inBackup {
		return Entry{Key: key, Version: deleted, notInBackup: r.Backup != nil}
	}
	saved.Lease = deleted.Lease
	return Entry{Key: key, Version: saved, outdated: !saved.SameChecksum(deleted.StoredValue)}
}

// Prepared is an undelete operation, together with the details needed to decide whether another selection or
// source would restore more keys.
type Prepared struct {
	ops.Undelete
	Scope

	// Existing lists the keys of the chosen deletions that exist again, with their current leases but without values.
	Existing []ops.NewKey
	// Unavailable lists the missing keys of the chosen deletions whose values are not in the source.
	Unavailable []string

	restorable map[string]bool // true for each missing key whose value is in the source
}

// Count returns the number of keys that the operation creates.
func (p Prepared) Count() int {
	return lists.Sum(p.Stages, func(stage ops.KeyStage) int { return len(stage.Keys) })
}

// Prepare builds the operation that restores the keys selected by chooser. The databases must stay open until
// the operation has run.
func Prepare(ctx context.Context, chooser Chooser, r Request) (Prepared, error) {
	if r.Backup != nil && r.Origin.Foreign == "" {
		var err error
		if r.Origin.Foreign, err = findDivergence(ctx, r.Live, r.Backup); err != nil {
			return Prepared{}, err
		}
	}

	choice, err := choose(ctx, chooser, r)
	if err != nil {
		return Prepared{}, err
	}

	p := Prepared{Scope: choice.Scope}
	p.WithoutLease, p.Refusals, p.Advice = r.WithoutLease, choice.Refusals, append(choice.Advice, choice.compactionAdvice(r)...)
	p.Keys = ops.KeyPlan{Source: r.describeSource(), Groups: choice.planRows()}
	if r.Backup != nil {
		r.Origin.addRefusalOrAdvice(&p.Undelete, r.Force)
	}

	lists, err := p.addStages(ctx, r, choice.Stages)
	if err != nil {
		return Prepared{}, err
	}
	lists = slices.Concat(lists, choice.Lists, p.accountForKeys(r, &choice))
	p.Keys.Lists = slices.DeleteFunc(lists, func(l ops.KeyList) bool { return len(l.Keys) == 0 })
	return p, nil
}

// choose calls the chooser, unless the requested revision is in the future or compacted, in which case it
// returns a refusal.
func choose(ctx context.Context, chooser Chooser, r Request) (Choice, error) {
	source := r.Source()
	switch {
	case r.Revision > max(r.Live.Revision, source.Revision):
		return Choice{Refusals: []string{fmt.Sprintf("--rev=%d is in the future: the cluster is at revision %d", r.Revision, r.Live.Revision)}}, nil
	case r.Revision > 0 && r.Revision < source.Compacted:
		why := fmt.Sprintf("--rev=%d is compacted: the history in %s begins at revision %d", r.Revision, source.name, source.Compacted)
		return Choice{Refusals: []string{why}, NeedsBackup: r.Backup == nil}, nil
	}
	return chooser.Choose(ctx, r)
}

// describeSource returns a description of the source of the values, for the plan.
func (r Request) describeSource() string {
	if r.Backup != nil {
		return fmt.Sprintf("%s, which ends at revision %d", r.Backup.name, r.Backup.Revision)
	}
	return fmt.Sprintf("the history of the cluster, revisions %d to %d", max(r.Live.Compacted, 1), r.Live.Revision)
}

// addStages adds the entries that can be created to the operation. It returns the plan's key lists for both
// the created and the skipped entries.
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
			key, name := ops.NewKey{Key: e.Key, Lease: e.Version.Lease, Size: e.Version.Size(), Value: e.Version.Value}, ops.FormatKey(e.Key)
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
			case e.notInBackup:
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

// scanChosen returns the versions that d holds for the keys in stages.
func scanChosen(ctx context.Context, d *Database, stages []Stage) (Keys, error) {
	chosen := keysIn(stages)
	if len(chosen) == 0 {
		return nil, nil
	}
	return d.Scan(ctx, func(key []byte) bool { return chosen[string(key)] })
}

package undelete

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// ByKey is a Chooser that selects one key, or all keys with a prefix. It treats each revision that deleted
// keys as a separate deletion.
type ByKey struct {
	Key    string
	Prefix bool
}

// Arguments implements Chooser.
func (b ByKey) Arguments() string {
	text := display.ShellQuote(b.Key)
	if strings.HasPrefix(b.Key, "-") {
		text = "-- " + text
	}
	if b.Prefix {
		text = "--prefix " + text
	}
	return text
}

func (b ByKey) selects(key []byte) bool {
	if b.Prefix && len(key) > len(b.Key) {
		key = key[:len(b.Key)]
	}
	return string(key) == b.Key
}

func (b ByKey) describe() string {
	if b.Prefix {
		return "a key with the prefix " + ops.FormatKey(b.Key)
	}
	return "the key " + ops.FormatKey(b.Key)
}

// Choose implements Chooser.
func (b ByKey) Choose(ctx context.Context, r Request) (Choice, error) {
	live, err := r.Live.Scan(ctx, b.selects)
	if err != nil {
		return Choice{}, err
	}

	now, err := readLiveState(ctx, r, live)
	if err != nil {
		return Choice{}, err
	}

	var saved Keys
	if r.Backup != nil {
		if saved, err = r.Backup.Scan(ctx, b.selects); err != nil {
			return Choice{}, err
		}
	}

	c := b.chooseAmong(r, now, saved)
	if !c.restoresAnyKey(live) {
		c.addOverwriteAdvice(r, live, saved)
	}

	err = c.guardKubernetes(ctx, r)
	return c, err
}

// chooseAmong decides which deletions to undo and which versions to restore, given the selected keys in the
// cluster (now) and in the backup (saved).
func (b ByKey) chooseAmong(r Request, now liveState, saved Keys) Choice {
	state := r.Revision
	switch {
	case r.Origin.Foreign != "":
		state, saved = 0, r.foreignState(saved)
	case state < r.Live.Compacted:
		state = min(state, r.Source().Revision) // Revisions between the backup and the cluster's compaction are unknown.
	}

	hasValue := func(k Key) bool {
		_, existed := k.At(state)
		return existed || (r.Revision == 0 && slices.ContainsFunc(k.Versions, func(v Version) bool { return !v.Deleted }))
	}
	if r.Backup != nil && !slices.ContainsFunc(saved, hasValue) {
		revision := min(cmp.Or(r.Revision, r.Backup.Revision), r.Backup.Revision)
		return Choice{Refusals: []string{fmt.Sprintf("at revision %d, the backup does not contain %s", revision, b.describe())}}
	}

	keys := r.timeline(saved, now.keys)
	deletions := b.deletionsOf(r, now, keys, saved)
	if r.Backup == nil && (len(deletions) == 0 || deletions[0].compacted) {
		return b.explainNoDeletion(r, now.keys)
	}

	c := pickDeletions(r, deletions, state+1)
	var entries []Entry
	for _, k := range keys {
		deleted := k.lastDeletionIn(c.Span)
		if deleted <= r.timelineStart() || (!k.Exists() && k.LastDeletion() > deleted) {
			continue
		}

		before := deleted - 1
		if r.Revision != 0 {
			before = state
		}
		if v, existed := k.At(before); existed {
			old, inBackup := saved.Find(k.Name).At(before)
			entries = append(entries, r.entry(k.Name, v, old, inBackup))
		}
	}
	c.Stages = []Stage{{Entries: entries}}
	return c
}

// explainNoDeletion returns the Choice for a history that contains no restorable deletion: a refusal, or advice
// if the key exists.
func (b ByKey) explainNoDeletion(r Request, live Keys) Choice {
	switch {
	case !b.Prefix && live.Find(b.Key).Exists():
		return Choice{Advice: []string{"The key exists."}}
	case r.Live.Compacted > 0:
		why := fmt.Sprintf("the history has no deletion of %s after revision %d, and earlier revisions are compacted", b.describe(), r.Live.Compacted)
		return Choice{Refusals: []string{why}, NeedsBackup: true}
	case !b.Prefix:
		return Choice{Refusals: []string{"the history has no deletion of " + b.describe() + "; for all keys that begin with it, use --prefix"}}
	}
	return Choice{Refusals: []string{"the history has no deletion of " + b.describe()}}
}

// deletionsOf returns one deletion for each revision that deleted any of the keys, latest first. keys holds
// the combined history of the backup and the cluster.
// Keys that are newer than the backup thus come from the cluster's history, so that one run undoes the whole
// deletion.
func (b ByKey) deletionsOf(r Request, now liveState, keys, saved Keys) []deletion {
	byRevision := map[int64]*deletion{}
	var creations []int64
	for _, k := range keys {
		key := deletedKey{name: k.Name, lastDeletion: k.LastDeletion()}
		for i, v := range k.Versions {
			if !v.Deleted && (i == 0 || v.Created != k.Versions[i-1].Created) {
				creations = append(creations, v.Created)
			}
			if !v.Deleted || v.Revision < r.timelineStart() {
				continue
			}

			d := byRevision[v.Revision]
			if d == nil {
				d = &deletion{First: v.Revision, Last: v.Revision, firstKey: k.Name}
				d.routineReason = "only has keys whose lease is gone"
				byRevision[v.Revision] = d
			}
			before, _ := k.At(v.Revision - 1)
			now.add(d, key, before, now.canCreate(before))
			d.inBackup = d.inBackup || (v.Revision > r.backupEnd() && saved.Find(k.Name).Exists())
			if !now.leaseGone(before) {
				d.routineReason = ""
			}
		}
	}

	var deletions []deletion
	for _, d := range byRevision {
		d.placeInTimeline(r, keys)
		d.oneOfMany = b.Prefix && d.keyCount == 1 && !d.undated
		deletions = append(deletions, *d)
	}
	slices.SortFunc(deletions, func(a, b deletion) int { return cmp.Compare(b.First, a.First) })
	relateDeletions(r, deletions, creations)
	markDeletedAll(deletions, keys)
	return deletions
}

// markDeletedAll marks the deletions that removed more than one key and left none of the selected keys.
func markDeletedAll(deletions []deletion, keys Keys) {
	oldest := int64(math.MaxInt64) // earliest creation among the keys that outlived the deletion
	for _, k := range keys {
		if v, exists := k.Latest(); exists {
			oldest = min(oldest, v.Created)
		}
	}

	for i := range deletions {
		d := &deletions[i]
		d.deletedAll = d.keyCount > 1 && oldest >= d.First
		oldest = min(oldest, d.firstCreateRev)
	}
}

// placeInTimeline marks d as compacted, undated or ambiguous, depending on where it lies relative to the
// compacted revisions. keys holds the combined history of the selected keys.
func (d *deletion) placeInTimeline(r Request, keys Keys) {
	switch gap := r.compactedGap(); {
	case d.First <= r.timelineStart():
		d.compacted = true
	case d.First == gap.First:
		d.Span, d.undated = gap, true
		if !r.Force && earlierRunSkippedKeys(keys, gap) {
			d.ambiguity = partlyRestoredMessage
		}
	case d.First < gap.First && d.pendingKeys > 0:
		d.ambiguity = fmt.Sprintf("the latest known deletion, at %s, came before the backup, and the cluster has compacted %s",
			d.describe(), gap.describe())
	}
}

// earlierRunSkippedKeys reports whether an earlier undelete appears to have skipped some keys on purpose,
// rather than being interrupted. Only keys deleted in the compacted gap are considered. A run writes keys in
// sorted order, so a missing key that sorts before a restored one was skipped. Missing keys after the last
// restored one count as skipped only if the run itself has been compacted.
func earlierRunSkippedKeys(keys Keys, gap Span) bool {
	var undated, skipped int
	var lastCreated int64
	for _, k := range keys {
		saved, existed := k.At(gap.First - 1)
		switch now, exists := k.Latest(); {
		case !existed || k.LastDeletion() != gap.First:
		case exists && now.SameChecksum(saved.StoredValue):
			skipped, lastCreated = undated, max(lastCreated, now.Created)
		case !exists && saved.Lease == 0:
			undated++
		}
	}
	return skipped > 0 || (undated > 0 && gap.contains(lastCreated))
}

package undelete

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// restoresAnyKey reports whether any of the chosen keys is missing from the cluster.
func (c *Choice) restoresAnyKey(live Keys) bool {
	missing := func(e Entry) bool { return !live.Find(e.Key).Exists() }
	return slices.ContainsFunc(c.Stages, func(s Stage) bool { return slices.ContainsFunc(s.Entries, missing) })
}

// addOverwriteAdvice adds advice about keys that still exist but whose value has changed, because to the
// user an overwritten key looks just as lost as a deleted one. saved holds the keys in the backup, if there
// is one.
func (c *Choice) addOverwriteAdvice(r Request, live, saved Keys) {
	var count int
	var example string
	var changed int64
	var old Version
	for _, k := range live {
		now, exists := k.Latest()
		before, existed := earlierVersion(r, k, saved)
		if !exists || !existed || now.SameChecksum(before.StoredValue) {
			continue
		}

		count++
		if now.Revision > changed {
			example, changed, old = k.Name, now.Revision, before
		}
	}
	if count == 0 {
		return
	}

	c.Advice = append(c.Advice, fmt.Sprintf("Found %s with an overwritten value, most recently %s at revision %d. "+
		"undelete never changes an existing key; its documentation shows how to restore the old value.",
		display.Count(count, "key"), ops.FormatKey(example), changed),
		oldValueAdvice(r, live.Find(example), old))
}

// oldValueAdvice returns a sentence that explains where an earlier value of a key can be read.
func oldValueAdvice(r Request, k Key, old Version) string {
	end := r.Live.Revision // the last revision at which v was the current version
	for _, v := range slices.Backward(k.Versions) {
		if !v.Deleted && v.SameChecksum(old.StoredValue) && end >= r.Live.Compacted {
			return fmt.Sprintf("Until the next compaction, this prints the old value: %s get --rev=%d -- %s",
				r.Ctl, end, display.ShellQuote(k.Name))
		}
		end = v.Revision - 1
	}

	if r.Backup != nil {
		return "The old value is in the backup, and not in the history of the cluster."
	}
	return "The old value is compacted."
}

// earlierVersion returns the version to compare a key's current value with. It comes from the backup if there
// is one, and is the version at the requested revision if that is set. With neither, it is the version before
// the key's last write.
func earlierVersion(r Request, k Key, saved Keys) (v Version, existed bool) {
	switch {
	case r.Backup != nil && r.Revision == 0:
		return saved.Find(k.Name).Latest()
	case r.Backup != nil:
		return saved.Find(k.Name).At(r.Revision)
	case r.Revision > 0:
		return k.At(r.Revision)
	}
	latest, _ := k.Latest()
	return k.At(latest.Revision - 1)
}

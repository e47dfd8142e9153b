package undelete

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// accountForKeys returns the missing keys that will not be restored, in one list per reason. A key from a
// chosen deletion that fits no other reason is listed as unavailable, so that no key is omitted silently.
func (p *Prepared) accountForKeys(r Request, c *Choice) []ops.KeyList {
	handled := keysIn(c.Stages)
	for _, key := range c.LeftOut {
		handled[key] = true
	}

	var earlier, later, newer []string
	p.restorable = map[string]bool{}
	for _, d := range c.deletions {
		for _, key := range d.missing {
			p.restorable[key.name] = p.restorable[key.name] || !d.compacted
			if handled[key.name] || d.First > c.Span.Last {
				continue
			}

			handled[key.name] = true
			switch {
			case d.Last < c.Span.First:
				if r.Backup != nil && d.First > r.backupEnd() && key.lastDeletion == d.First {
					earlier = append(earlier, key.name)
				}
			case key.lastDeletion > c.Span.Last:
				later = append(later, key.name)
			case r.Revision != 0 && (!d.undated || r.Revision <= r.backupEnd()):
				newer = append(newer, key.name)
			default:
				p.Unavailable = append(p.Unavailable, key.name)
			}
		}
	}

	for _, key := range p.Unavailable {
		p.restorable[key], p.NeedsBackup = false, true
	}
	return []ops.KeyList{
		keyList("left_out", "Left out, for the reasons below", c.LeftOut),
		keyList("deleted_earlier", "Left out, because they were deleted earlier", earlier),
		keyList("deleted_later", "Left out, because they were created and deleted again later", later),
		keyList("not_at_revision", fmt.Sprintf("Left out, because they did not exist at --rev=%d", r.Revision), newer),
		keyList("unavailable", "Cannot be restored from this source because their values were compacted", p.Unavailable),
	}
}

func keyList(name, title string, keys []string) ops.KeyList {
	return ops.KeyList{Name: name, Title: title, Keys: lists.Map(slices.Sorted(slices.Values(keys)), ops.FormatKey)}
}

// CountUnavailableIn returns how many keys p can restore that other cannot, because other's source lacks
// their values.
func (p Prepared) CountUnavailableIn(other Prepared) (n int) {
	for _, stage := range p.Stages {
		n += lists.Count(stage.Keys, func(k ops.NewKey) bool { return !other.restorable[k.Key] })
	}
	return n
}

// compactionAdvice returns advice about the parts of the chosen deletions that compaction may have hidden.
func (c *Choice) compactionAdvice(r Request) (advice []string) {
	chosen := c.chosen()
	if slices.ContainsFunc(chosen, func(d deletion) bool { return d.undated && d.pendingKeys > 0 }) {
		advice = append(advice, "The history does not show when this deletion began. "+
			"Keys in the backup that were deleted on purpose earlier will be restored too, and values from the backup lack later changes.")
	}

	gap, start := r.compactedGap(), r.timelineStart()
	adjoinsGap := !slices.ContainsFunc(c.deletions, func(d deletion) bool { return gap.Last < d.First && d.First < c.Span.First })
	switch {
	case !gap.IsZero() && r.Origin.Foreign == "" && adjoinsGap:
		advice = append(advice, fmt.Sprintf("Neither the backup nor the cluster has %s. It is unknown how many keys were created "+
			"and deleted in that time.", gap.describe()))
	case start == 0 || r.Revision != 0 || len(chosen) == 0:
	case !c.Search.IsZero() || c.deletions[len(c.deletions)-1].overlaps(c.Span):
		advice = append(advice, fmt.Sprintf("The history is compacted up to revision %d. "+
			"If the mistake began before that, the keys that were deleted first can only be found in an earlier backup.", start))
	}
	return advice
}

package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxShownKeys is the maximum number of lost keys listed in the text output. The JSON output lists them all.
const maxShownKeys = 20

// describeLoss sets Lost, LostKeys and LostOutline. The description starts with the point after which writes
// are lost, followed by what each source reveals about those writes.
func (p *planner) describeLoss() {
	lines := []string{p.describeLossBoundary()}
	for _, s := range p.relatedSources {
		lines = append(lines, p.describeUnusedSource(s), p.describeDiscardedWrites(s))
		if s.Damage != "" {
			lines = append(lines, fmt.Sprintf("etcd cannot start from %v: %s.", s, s.Damage))
		}
	}

	slices.Sort(p.LostKeys)
	p.LostKeys = slices.Compact(p.LostKeys)
	lines = append(lines, describeLostKeys(p.LostKeys))
	losesV2Keys := p.chosen.hasV2Keys && !platform.HasOwnProcedures(p.Site)
	if losesV2Keys {
		lines = append(lines, "In any case, a restore loses the keys that were written through the v2 API. "+
			"To keep them, use etcd's own --force-new-cluster instead of this plan.")
	}

	if _, unread := p.partitionVoters((*Source).hasCompleteLog); len(unread) > 0 && !p.losesNothing() {
		lines = append(lines, fmt.Sprintf("The total loss is unknown, because no complete log of %s was given (--data-dir).",
			english.WordSeries(unread, "or")))
	}
	for _, doubt := range p.doubts {
		lines = append(lines, "Warning: "+doubt+".")
	}
	if len(p.relatedSources) < len(p.Sources) {
		lines = append(lines, "Data that exists only in a source that could not be compared is lost, too.")
	}

	p.Lost = strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
	p.LostOutline = p.outlineLoss()
	if losesV2Keys {
		p.LostOutline = "ALL KEYS of the v2 API; of the others, " + p.LostOutline
	}
}

func (p *planner) outlineLoss() string {
	if p.losesNothing() {
		return "no acknowledged write, if the given directories are current"
	}

	if stranger := p.strangerReplaced(); stranger != nil {
		return fmt.Sprintf("ALL KEYS of %v, because %v is of another cluster", stranger, p.chosen)
	}

	text := fmt.Sprintf("all writes later than %s of %v", p.chosen.describeLastEntry(), p.chosen)
	if len(p.LostKeys) > 0 {
		text += ", affecting at least " + display.Count(len(p.LostKeys), "key")
	}
	return text
}

func (p *planner) describeLossBoundary() string {
	if p.losesNothing() {
		return fmt.Sprintf("Nothing that was acknowledged, unless a member has run since its directory was copied. "+
			"Each such write is in one of the given logs, and %v has them all.", p.chosen)
	}
	if stranger := p.strangerReplaced(); stranger != nil {
		return fmt.Sprintf("All keys of %v, because %v is of another cluster. Only its own keys come back, up to %s.",
			stranger, p.chosen, p.chosen.describeLastEntry())
	}
	return fmt.Sprintf("Whatever the cluster accepted after %s, where %v ends.", p.chosen.describeLastEntry(), p.chosen)
}

// describeLastEntry describes the last revision or raft entry that a recovery from this source keeps.
func (s *Source) describeLastEntry() string {
	if s.Revision == nil || s.Replays {
		return fmt.Sprintf("raft entry %d", *s.Index)
	}
	return fmt.Sprintf("revision %d (raft entry %d)", *s.Revision, *s.Index)
}

// losesNothing reports whether the given logs prove that no acknowledged write is lost. etcd acknowledges a
// write only after a quorum has logged it. If the voters whose logs are missing are too few to form a quorum,
// every acknowledged write is therefore in one of the given logs.
func (p *planner) losesNothing() bool {
	read, unread := p.partitionVoters(func(s *Source) bool { return s.hasCompleteLog() && s.isIntactVoter() })
	if len(read) == 0 || len(unread) >= cluster.QuorumSize(len(read)+len(unread)) {
		return false
	}

	hasMore := func(s *Source) bool {
		return s.committedIndex() > *p.chosen.Index || len(s.writesAfter(*p.chosen.Index)) > 0
	}
	return len(p.doubts) == 0 && !slices.ContainsFunc(p.relatedSources, hasMore) && p.votersAreCurrent()
}

// committedIndex returns the index of the last raft entry that is reflected in the source's database or snapshot.
// [Source.writesAfter] returns the later writes.
func (s *Source) committedIndex() uint64 {
	if s.dir != nil {
		return max(s.appliedIndex, s.dir.Start)
	}
	return *s.Index
}

// votersAreCurrent reports whether some intact voter has every entry that any related source shows as
// committed. If the sources include a majority of the voters and none has all these entries, their
// directories must be outdated copies.
func (p *planner) votersAreCurrent() bool {
	var latest, ofVoters uint64
	for _, s := range p.relatedSources {
		has := s.committedIndex()
		latest = max(latest, has)
		if s.dir != nil {
			latest, has = max(latest, s.dir.Log.Commit), max(has, s.dir.Log.Last)
		}
		if s.isIntactVoter() {
			ofVoters = max(ofVoters, has)
		}
	}
	return ofVoters >= latest
}

// partitionVoters splits the voting members into those with a related source that satisfies condition, and the rest.
// It returns both as sorted lists of names.
func (p *planner) partitionVoters(condition func(*Source) bool) (with, without []string) {
	for _, m := range p.members() {
		name := snapshot.LabelOf(m)
		switch {
		case m.IsLearner:
		case slices.ContainsFunc(p.relatedSources, func(s *Source) bool { return s.id == m.ID && condition(s) }):
			with = append(with, name)
		default:
			without = append(without, name)
		}
	}

	slices.Sort(with)
	slices.Sort(without)
	return with, without
}

// describeUnusedSource returns a sentence that explains whether the unused source s is ahead of or behind the chosen
// source. It returns "" if s is unusable or ends at the same raft index.
func (p *planner) describeUnusedSource(s *Source) string {
	switch chosen := p.chosen; {
	case s.Index == nil || *s.Index == *chosen.Index:
		return ""
	case *s.Index > *chosen.Index:
		return fmt.Sprintf("Not used, although it has later data, which is lost: %v, up to %s.", s, s.describeLastEntry())
	case s.isMemberState() && s.Revision != nil && chosen.database != nil && chosen.database.Compacted >= *s.Revision:
		return fmt.Sprintf("Not used, because %v is ahead of it: %v, which ends at %s. "+
			"The history was compacted, so it is unknown whether its last writes are kept. "+
			"If it belongs to a cluster that was restored later with the same IDs, choose it with --use.",
			chosen, s, s.describeLastEntry())
	default:
		return fmt.Sprintf("Not used, because %v is ahead of it: %v, which ends at %s.", chosen, s, s.describeLastEntry())
	}
}

// describeDiscardedWrites describes the writes in the log of s that the new cluster will lack, and adds their keys to
// LostKeys. It returns "" if there are none.
func (p *planner) describeDiscardedWrites(s *Source) string {
	writes := s.writesAfter(*p.chosen.Index)
	if len(writes) == 0 {
		return ""
	}
	for _, w := range writes {
		p.LostKeys = append(p.LostKeys, w.Keys...)
	}

	return fmt.Sprintf("The log in %v has %s after that point, which clients may have seen succeed. These steps discard that part of the log.",
		s, display.Count(len(writes), "write"))
}

func describeLostKeys(keys []string) string {
	if len(keys) == 0 {
		return ""
	}

	shown := lists.Map(keys[:min(len(keys), maxShownKeys)], ops.FormatKey)
	if more := len(keys) - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("and %d more, which -w json lists", more))
	}
	return "Affected keys (first key only for a range): " + strings.Join(shown, ", ")
}

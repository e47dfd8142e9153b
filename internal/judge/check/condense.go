package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// restatement is a pair of checks that report the same fact from different evidence.
type restatement struct {
	shown   ID
	merged  []ID
	applies func(shown, merged *Finding) bool
}

// restatements are applied in order, so the first matching entry decides where a finding is merged.
var restatements = []restatement{
	{PartitionSuspected, []ID{SlowNetwork}, func(partition, network *Finding) bool {
		return network.fromLeaderLoss && network.canAffect(partition.Member)
	}},
	{MemberStopped, []ID{MemberDown}, func(stopped, down *Finding) bool {
		return stopped.Member == down.Member && down.notRunning
	}},
	{Unreachable, []ID{MemberDown, MemberUnknown}, func(_, member *Finding) bool {
		return member.ExplainedBy == Unreachable && !member.mayBeRunning
	}},
	{ClientsLockedOut, []ID{ConnectionsFailing}, func(all, one *Finding) bool { return explains(one, all) }},
	{AlarmActive, []ID{DatabaseNearQuota}, func(alarm, _ *Finding) bool {
		return alarm.Detail == cluster.NoSpace && alarm.decidesHealth()
	}},
	{MemberStalled, []ID{SlowDisk}, sameDiskStall},
	{MemberStallsRepeatedly, []ID{SlowDisk}, sameDiskStall},
	{SlowDisk, []ID{WALFsyncSlow, BackendCommitSlow}, sameMember},
	{WALFsyncSlow, []ID{BackendCommitSlow}, sameMember},
}

func sameMember(a, b *Finding) bool { return a.Member == b.Member }

func sameDiskStall(a, b *Finding) bool { return a.diskStall && b.diskStall && sameMember(a, b) }

// Condense prepares the result of Conclude for display by merging findings that state the same fact. JSON,
// metrics and the next steps use the full list instead.
func Condense(concluded []Finding) []Finding {
	findings := slices.Clone(concluded)
	for _, r := range restatements {
		findings = r.apply(findings)
	}
	findings = FoldByMember(findings)

	// Track what has been stated, so that it is not repeated: a cause quotes the symptom that it explains,
	// and several findings may quote the same error.
	stated := map[string]bool{}
	for _, f := range concluded {
		stated[f.Text] = true
	}
	repeated := func(figure string) bool {
		seen := stated[figure]
		stated[figure] = true
		return seen
	}

	for i := range findings {
		f := &findings[i]
		if stated[f.symptom] {
			f.Text = strings.TrimPrefix(f.Text, f.symptom+" ")
		}
		if f.Source != Log { // Keep repeated figures in log findings, where a note applies only to its own finding.
			f.Figures = slices.DeleteFunc(slices.Clone(f.Figures), repeated)
		}
	}
	return findings
}

// apply merges every matching pair of findings. The merged finding takes the earlier of the two positions,
// which keeps causes ahead of their effects.
func (r restatement) apply(findings []Finding) []Finding {
	var order []int
	for i := range findings {
		targets := r.targetsOf(&findings[i], findings)
		for _, target := range targets {
			findings[target].mergeRestatement(findings[i])
		}

		if len(targets) == 0 {
			targets = []int{i}
		}
		order = append(order, targets...)
	}

	var kept []Finding
	for place, i := range order {
		if slices.Index(order, i) == place {
			kept = append(kept, findings[i])
		}
	}
	return kept
}

// targetsOf returns the indexes of the ongoing findings that f restates.
func (r restatement) targetsOf(f *Finding, findings []Finding) (targets []int) {
	if !slices.Contains(r.merged, f.ID) {
		return nil
	}

	for i := range findings {
		if shown := &findings[i]; shown.ID == r.shown && !shown.hasEnded() && r.applies(shown, f) {
			targets = append(targets, i)
		}
	}
	return targets
}

// mergeRestatement merges a finding that restates f into f, keeping everything except the other finding's text.
func (f *Finding) mergeRestatement(other Finding) {
	if f.ExplainedBy == other.ID {
		f.ExplainedBy = other.ExplainedBy
	}
	if !other.hasEnded() && other.Severity.Compare(f.Severity) < 0 {
		f.Severity = other.Severity
	}
	f.Remark = f.Remark && other.Remark

	// Put the measurement first among the figures, because the diagnose command omits the last ones if the
	// screen is full.
	if other.measurement != "" && !strings.Contains(f.Text, other.measurement) {
		f.Figures = slices.Concat([]string{other.Member + ": " + other.measurement}, f.Figures)
	}
	f.addDetailsOf(other)
}

// addDetailsOf adds the figures, steps and IDs of another finding to f.
func (f *Finding) addDetailsOf(other Finding) {
	f.Figures = slices.Concat(f.Figures, other.Figures)
	f.Steps = withSteps(f.Steps, other.Steps)

	for _, id := range IDsOf(other) {
		if !slices.Contains(IDsOf(*f), id) {
			f.mergedIDs = slices.Concat(f.mergedIDs, []ID{id})
		}
	}
}

// IDsOf returns the ID of a finding, followed by those of the findings that [Condense] merged into it.
func IDsOf(f Finding) []ID { return slices.Concat([]ID{f.ID}, f.mergedIDs) }

// Tags returns the IDs of a finding for text output, each in square brackets.
func Tags(f Finding) string {
	tags := lists.Map(IDsOf(f), func(id ID) string { return "[" + string(id) + "]" })
	return strings.Join(tags, " ")
}

// StatesTolerance reports whether one of the findings already gives the same information as [Health.NextFailure].
func StatesTolerance(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool {
		return slices.Contains([]ID{NoFaultTolerance, ToleranceUnknown, MembersUnknown, QuorumUnknown}, f.ID)
	})
}

// WorstEffect returns the index of the condensed finding that should be the headline, or -1 if the
// cluster is healthy. Among equally severe reasons, it prefers an effect to its cause.
func WorstEffect(h Health, condensed []Finding) int {
	reasons := h.Reasons()
	if len(reasons) == 0 {
		return -1
	}

	worst := reasons[0]
	for _, reason := range reasons[1:] {
		isEffect := reason.Severity == worst.Severity && explains(&worst, &reason)
		if isEffect && worst.ID != SplitBrain { // No effect of a split brain is worse than the split itself.
			worst = reason
		}
	}

	return slices.IndexFunc(condensed, func(f Finding) bool {
		covers := f.ID == worst.ID && f.decidesHealth() || slices.Contains(f.mergedIDs, worst.ID)
		return covers && f.Severity.Compare(worst.Severity) <= 0
	})
}

// FoldByMember merges findings that differ only in their member, so that the same sentence is not repeated for each member.
func FoldByMember(findings []Finding) []Finding {
	var folded []Finding
	for _, f := range findings {
		i := slices.IndexFunc(folded, f.differsOnlyInMember)
		if i < 0 {
			folded = append(folded, f)
			continue
		}
		folded[i].folded = slices.Concat(folded[i].folded, []Finding{f})
		folded[i].addDetailsOf(f)
	}

	for i, f := range folded {
		if others := lists.Map(f.folded, func(other Finding) string { return other.Member }); len(others) > 0 {
			folded[i].Text += " The same applies to " + display.List(others) + "."
		}
	}
	return folded
}

// Unfold returns a finding, followed by those about other members that [FoldByMember] merged into it.
func Unfold(f Finding) []Finding { return slices.Concat([]Finding{f}, f.folded) }

func (f Finding) differsOnlyInMember(other Finding) bool {
	if f.ID != other.ID || f.Severity != other.Severity || f.hasEnded() != other.hasEnded() || f.ExplainedBy != other.ExplainedBy {
		return false
	}

	if f.Member == "" || other.Member == "" || f.Member == other.Member {
		return false
	}

	// A short member name such as "a" also occurs inside other words, so try every position.
	for i := range f.Text {
		rest, named := strings.CutPrefix(f.Text[i:], f.Member)
		if named && f.Text[:i]+other.Member+rest == other.Text {
			return true
		}
	}
	return f.Text == other.Text
}

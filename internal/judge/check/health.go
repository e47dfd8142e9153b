package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Health is the one verdict on a cluster, which all faces show.
type Health struct {
	State    cluster.HealthState
	Members  map[string]cluster.HealthState // of each member on its own, by label
	Findings []Finding                      // in the order of Conclude

	unchecked string // what the blind spots could hide
}

// Assess runs the catalogue on the evidence.
func Assess(e *Evidence) Health {
	h := Health{Members: map[string]cluster.HealthState{}, unchecked: cluster.BlindSpotSummary(e.BlindSpots)}.With(find(e)...)

	for i := range e.Verdict.Members {
		m := &e.Verdict.Members[i]
		h.Members[m.Label] = memberState(m, h.Findings, &e.Verdict)
	}
	return h
}

// With returns the verdict after more findings, from detectors that have other evidence.
func (h Health) With(more ...Finding) Health {
	h.Findings = Conclude(slices.Concat(h.Findings, more))
	h.State = stateOf(h.Findings, func(Finding) bool { return true })
	return h
}

// Reasons returns the findings that keep the cluster from being healthy, worst first.
func (h Health) Reasons() []Finding {
	var reasons []Finding
	for _, f := range h.Findings {
		if f.decidesHealth() {
			reasons = append(reasons, f)
		}
	}

	slices.SortStableFunc(reasons, func(a, b Finding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), position[a.ID]-position[b.ID])
	})
	return reasons
}

// Summary describes the health in a sentence: the worst reason, after its deepest cause if it has one.
func (h Health) Summary() string {
	reasons := h.Reasons()
	switch {
	case len(reasons) == 0:
		return "There is a quorum, and every member is responding." + h.unchecked
	case reasons[0].ExplainedBy == "":
		return reasons[0].Text
	}

	if deepest := Folded(h.Findings)[0]; !deepest.over() && deepest.ID != reasons[0].ID {
		return deepest.Text + " " + reasons[0].Text
	}
	return reasons[0].Text
}

// Caution returns what hurts clients now or at the next restart, although the state of the cluster does not show it;
// "" if nothing does, or if the cluster is unhealthy anyway.
func (h Health) Caution() string {
	i := slices.IndexFunc(h.Findings, Finding.hurtsClients)
	if i < 0 || h.State == cluster.Unhealthy {
		return ""
	}
	return h.Findings[i].Text
}

// Tolerance returns the number behind [Health.NextFailure]: how many more voting members can fail.
// It is unknown unless there is exactly one quorum.
func Tolerance(h Health, v *cluster.Verdict) cluster.Opt[int] {
	oneQuorum := cluster.IsTrue(v.HasQuorum) && !has(h.Findings, SplitBrain)
	unsafeRestart := slices.ContainsFunc(h.Findings, func(f Finding) bool { return f.ID.Has(StrikesAtStart) })
	if !oneQuorum || unsafeRestart || h.mayHaveMoreVotes() {
		return cluster.Opt[int]{}
	}
	return v.FailureTolerance
}

// mayHaveMoreVotes reports whether a cluster that seems to have no member to spare may have one that does not answer us.
func (h Health) mayHaveMoreVotes() bool {
	return slices.ContainsFunc(h.Findings, func(f Finding) bool { return f.ID == NoFaultTolerance && f.runs })
}

// stateOf returns the state that follows from the worst of the chosen reasons.
func stateOf(findings []Finding, chosen func(Finding) bool) cluster.HealthState {
	worst := cluster.Info
	for _, f := range findings {
		if f.Severity.Compare(worst) < 0 && f.decidesHealth() && chosen(f) {
			worst = f.Severity
		}
	}
	return worst.State()
}

// StateOf returns the state that one subject would give a member, or the whole cluster for "".
func (h Health) StateOf(subject Subject, member string) cluster.HealthState {
	return stateOf(h.Findings, func(f Finding) bool {
		return f.ID.Check().Subject == subject && (member == "" || f.Member == member)
	})
}

// memberState is the health of a member on its own. A member that is down or partitioned is
// unhealthy even if the cluster works without it, and one without a quorum is degraded even if it is up.
func memberState(m *cluster.Member, findings []Finding, v *cluster.Verdict) cluster.HealthState {
	state := stateOf(findings, func(f Finding) bool { return f.Member == m.Label })
	switch {
	case cluster.IsFalse(m.Up), cluster.IsTrue(m.Partition):
		return cluster.Unhealthy
	case state != cluster.Healthy:
		return state
	case !m.Learner && cluster.IsFalse(m.Confirmed):
		return cluster.Degraded
	case !m.Learner && !m.Confirmed.OK, v.CorruptSomewhere():
		return cluster.HealthUnknown
	}
	return cluster.Healthy
}

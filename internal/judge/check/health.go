package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Health is the overall verdict on a cluster. Every front end shows the same Health.
type Health struct {
	State    cluster.HealthState
	Members  map[string]cluster.HealthState // the state of each individual member, keyed by label
	Findings []Finding                      // ordered by Conclude

	unchecked string // a summary of what could not be checked
}

// Assess runs all detectors on the evidence and returns the resulting health.
func Assess(e *Evidence) Health {
	h := Health{unchecked: cluster.BlindSpotSummary(e.BlindSpots)}.With(runDetectors(e)...)
	return h.withMemberStates(&e.Verdict)
}

// withMemberStates returns the health with the state of each member derived from the findings.
func (h Health) withMemberStates(v *cluster.Verdict) Health {
	h.Members = map[string]cluster.HealthState{}
	for i := range v.Members {
		m := &v.Members[i]
		h.Members[m.Label] = memberState(m, h.Findings, v)
	}
	return h
}

// With returns the health re-evaluated with additional findings, from detectors that use other evidence.
func (h Health) With(more ...Finding) Health {
	h.Findings = Conclude(slices.Concat(h.Findings, more))
	h.State = stateOf(h.Findings, func(Finding) bool { return true })
	return h
}

// Reasons returns the findings that keep the cluster from being healthy, worst first. Each has the severity
// that it has for the cluster.
func (h Health) Reasons() []Finding {
	reasons := lists.Filter(h.Findings, Finding.decidesHealth)
	for i := range reasons {
		reasons[i].Severity = reasons[i].healthSeverity()
	}

	slices.SortStableFunc(reasons, func(a, b Finding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), catalogueIndex[a.ID]-catalogueIndex[b.ID])
	})
	return reasons
}

// Summary briefly describes the health. It gives the worst reason, preceded by its root cause if it has one.
func (h Health) Summary() string {
	reasons := h.Reasons()
	switch {
	case len(reasons) == 0:
		return "There is a quorum, and every member is responding." + h.unchecked
	case reasons[0].ExplainedBy == "":
		return reasons[0].Text
	}

	if deepest := FoldByMember(h.Findings)[0]; !deepest.hasEnded() && deepest.ID != reasons[0].ID {
		return deepest.Text + " " + reasons[0].Text
	}
	return reasons[0].Text
}

// Caution describes a problem in a log that affects clients, now or at the next restart, but is not reflected in
// the cluster's state. It returns "" if there is none, or if the cluster is unhealthy anyway.
func (h Health) Caution() string {
	i := slices.IndexFunc(h.Findings, Finding.logShowsHarm)
	if i < 0 || h.State == cluster.Unhealthy {
		return ""
	}
	return h.Findings[i].Text
}

// tolerance returns how many more voting members can fail, which [Health.NextFailure] describes in words. It
// is unknown unless there is exactly one quorum.
func (h Health) tolerance(v *cluster.Verdict) cluster.Opt[int] {
	oneQuorum := cluster.IsTrue(v.HasQuorum) && !has(h.Findings, SplitBrain)
	unsafeRestart := slices.ContainsFunc(h.Findings, func(f Finding) bool { return f.ID.Has(HarmfulAtStart) })
	if !oneQuorum || unsafeRestart || h.mayHaveUnseenVoters() {
		return cluster.Opt[int]{}
	}
	return v.FailureTolerance
}

// mayHaveUnseenVoters reports whether the cluster appears to have no fault tolerance, but a member that is not
// responding to us may still be voting.
func (h Health) mayHaveUnseenVoters() bool {
	return slices.ContainsFunc(h.Findings, func(f Finding) bool { return f.ID == NoFaultTolerance && f.mayBeRunning })
}

// stateOf returns the state implied by the worst finding that matches the filter.
func stateOf(findings []Finding, chosen func(Finding) bool) cluster.HealthState {
	worst := cluster.Info
	for _, f := range findings {
		if severity := f.healthSeverity(); severity.Compare(worst) < 0 && chosen(f) {
			worst = severity
		}
	}
	return worst.State()
}

// WorksNow reports whether the cluster would be healthy but for risks and for its backups.
func (h Health) WorksNow() bool {
	return stateOf(h.Findings, func(f Finding) bool { return !f.isRisk() && f.ID.Check().Subject != Backup }) == cluster.Healthy
}

// StateOf returns a member's state, considering only the findings of one subject. An empty member means the
// whole cluster.
func (h Health) StateOf(subject Subject, member string) cluster.HealthState {
	return stateOf(h.Findings, func(f Finding) bool {
		return f.ID.Check().Subject == subject && (member == "" || f.Member == member)
	})
}

// memberState returns the health of an individual member. A member that is down or partitioned is unhealthy
// even if the cluster works without it, and a member without a quorum is degraded even if it is up.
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

// NextFailure describes the effect of one more member failure. It returns the verdict's description unless
// there is a split brain, restarting a member would do more harm than losing it, or unreachable members may
// still be voting.
func (h Health) NextFailure(v *cluster.Verdict) string {
	if has(h.Findings, SplitBrain) { // The verdict may describe only one side of the split.
		return "The effect of one more failure is unknown."
	}
	if h.mayHaveUnseenVoters() {
		return "One more failure may cost the quorum."
	}

	i := slices.IndexFunc(h.Findings, func(f Finding) bool { return f.ID.Has(HarmfulAtStart) })
	if i < 0 || v.FailureTolerance.Or(0) < 1 {
		return v.NextFailure()
	}
	return "Until you have confirmed that the setting is gone, it is not safe for " + h.Findings[i].Member + " to fail or restart."
}

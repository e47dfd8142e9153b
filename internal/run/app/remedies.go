package app

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
)

// policyMetrics returns the state of each remediation policy that is allowed to act, has a proposal, or has failed.
func (a *App) policyMetrics() []collector.Remedy {
	var list []collector.Remedy
	a.remedies.Each(func(r *remedy.Report, counts map[remedy.ResultKey]int) {
		for _, policy := range r.Policies {
			state := collector.Remedy{Cluster: r.Cluster, Policy: policy.Name, Idle: true}
			state.Failed = slices.ContainsFunc(r.Failures, func(o remedy.Outcome) bool { return o.Policy == policy.Name })
			for _, p := range r.Proposals {
				if p.Policy.Name == policy.Name {
					state.Idle, state.Held = false, len(p.Held) > 0
				}
			}

			if policy.Acts() {
				state.Results = map[string]int{}
				for _, result := range []string{remedy.Helped, remedy.Failed} {
					state.Results[result] = counts[remedy.ResultKey{Policy: policy.Name, Result: result}]
				}
			}
			if policy.Acts() || state.Failed || !state.Idle {
				list = append(list, state)
			}
		}
	})
	return list
}

// lockMetrics reports, per cluster, whether an operation left a lock behind. Clusters whose lock state is
// unknown are omitted.
func (a *App) lockMetrics() map[string]bool {
	locks := map[string]bool{}
	a.remedies.Each(func(r *remedy.Report, _ map[remedy.ResultKey]int) {
		if r.Record.Read && r.Record.Err == nil {
			locks[r.Cluster] = len(r.LeftBehind) > 0
		}
	})
	return locks
}

package remedy

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// evaluate returns the measurements that a policy compares with its thresholds, and whether the policy's conditions
// hold. If any condition is known to be false, the result is false even if other conditions are unknown.
func evaluate(view *fleet.View, p config.Policy) ([]Figure, cluster.Opt[bool]) {
	parts := []cluster.Opt[bool]{triggered(view, p.Trigger)}
	list := make([]Figure, 0, len(p.When.All))
	for _, c := range p.When.All {
		highest := figureReaders[c.Figure](view)
		figure := Figure{Comparison: c, Value: highest.value, Member: highest.member}
		list, parts = append(list, figure), append(parts, figure.holds(highest.complete))
	}

	switch {
	case slices.ContainsFunc(parts, cluster.IsFalse):
		return list, cluster.Known(false)
	case slices.Contains(parts, cluster.Opt[bool]{}):
		return list, cluster.Opt[bool]{}
	}
	return list, cluster.Known(true)
}

// triggered reports whether the cluster has the problem that a trigger detects, ignoring the policy's thresholds.
func triggered(view *fleet.View, trigger string) cluster.Opt[bool] {
	f := ops.Facts{Verdict: view.Verdict, Now: view.Verdict.Start} // No trigger needs other facts.
	found := detectors[trigger](view, &f) != noMember

	// One responding member is enough to see all alarms. The slow_leader and learner triggers compare
	// members, so they need the status of every member.
	visible := view.Verdict.Up
	if trigger == "slow_leader" || trigger == "learner" {
		visible = visible && !slices.ContainsFunc(view.Verdict.Members, func(m cluster.Member) bool { return m.Status == nil })
	}
	if trigger == "slow_leader" {
		visible = visible && view.Disks[view.Verdict.Leader.Leader].WALFsync.OK
	}

	if !found && !visible {
		return cluster.Opt[bool]{}
	}
	return cluster.Known(found)
}

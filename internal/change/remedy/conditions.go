package remedy

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Conditions reports whether the conditions of a policy hold now, and returns the figures
// that it compares. A figure that is not known fulfils no condition.
func Conditions(view *fleet.View, p config.Policy) ([]Figure, bool) {
	list, holds := evaluate(view, p)
	return list, cluster.IsTrue(holds)
}

// evaluate is like Conditions, but tells false from unknown. One condition that is known not to
// hold decides, whatever else is unknown.
func evaluate(view *fleet.View, p config.Policy) ([]Figure, cluster.Opt[bool]) {
	parts := []cluster.Opt[bool]{triggered(view, p.Trigger)}
	list := make([]Figure, 0, len(p.When.All))
	for _, c := range p.When.All {
		highest := figures[c.Figure](view)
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

// triggered reports whether the cluster has the problem of a trigger, apart from the figures.
func triggered(view *fleet.View, trigger string) cluster.Opt[bool] {
	f := ops.Facts{Verdict: view.Verdict, Now: view.Verdict.Start} // No trigger needs more.
	found := problems[trigger](view, &f) != noMember

	// Any member reports the alarms of all. The other triggers compare members with each other.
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

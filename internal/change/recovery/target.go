package recovery

import (
	"cmp"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file compares a recovery with the cluster that it replaces.

// compareWithTarget sets Target from the most advanced member that lists the members. The chosen source may be older
// than that, or of another cluster. There is no target if all sources are backups.
func (p *planner) compareWithTarget(planned []backup.Member) {
	listsMembers := func(s *Source) bool { return s.isMemberState() && len(s.members) > 0 }

	// Indexes of different clusters do not compare, and the one that runs is the one that clients use.
	isRunningStranger := func(s *Source) bool { return s.Kind == RunningMember && listsMembers(s) && p.isStranger(s) }
	from := cmp.Or(lists.First(p.Sources, isRunningStranger), lists.First(p.Sources, listsMembers))
	if from == nil {
		return
	}
	p.Target, p.TargetFrom = snapshot.CompareMembers(from.members, snapshot.Planned(planned), p.LookUp), from
}

// strangerReplaced returns a member of another cluster than the chosen source's, whose data the plan replaces, or nil.
func (p *planner) strangerReplaced() *Source {
	if p.Target.IsBystander() {
		return nil
	}
	return lists.First(p.Sources, p.isStranger)
}

// isStranger reports whether s is a member of another cluster than the chosen source's.
func (p *planner) isStranger(s *Source) bool {
	isIdentified := s.ClusterID != "" || len(s.members) > 0
	return s != p.chosen && s.isMemberState() && isIdentified && clusterMismatch(p.chosen, s) != ""
}

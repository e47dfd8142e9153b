package remedy

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// noMember is what a detector returns if the cluster does not have the trigger's problem, whatever the
// policy's thresholds are.
const noMember = cluster.ID(0)

// allMembers means that a problem affects the whole cluster.
const allMembers = ^cluster.ID(0)

// detectors maps each of config.Triggers to the function that detects its problem. The function returns the
// member to act on, noMember or allMembers.
var detectors = map[string]func(*fleet.View, *ops.Facts) cluster.ID{
	"nospace":       func(_ *fleet.View, f *ops.Facts) cluster.ID { return allMembersIf(f.NoSpace()) },
	"fragmentation": unlessNoSpace,
	"database":      unlessNoSpace,
	"slow_leader":   fastestFollower,
	"learner": func(view *fleet.View, f *ops.Facts) cluster.ID {
		for i := range view.Verdict.Members {
			m := &view.Verdict.Members[i]
			if m.Learner && cluster.IsTrue(m.Up) && m.Lag.OK && planIsAllowed(ops.Promote{Member: m.ID.String()}, f) {
				return m.ID
			}
		}
		return noMember
	},
}

func planIsAllowed(o ops.Operation, f *ops.Facts) bool {
	p := o.Plan(*f)
	return p.Allowed()
}

func allMembersIf(exists bool) cluster.ID {
	if exists {
		return allMembers
	}
	return noMember
}

// unlessNoSpace returns allMembers, or noMember while a NOSPACE alarm is active. The nospace trigger handles
// a full database with a more thorough action, which a less urgent remedy would delay by starting the
// cooldown.
func unlessNoSpace(_ *fleet.View, f *ops.Facts) cluster.ID { return allMembersIf(!f.NoSpace()) }

// minSpeedup is how many times faster a follower's disk must be than the leader's. A leadership transfer
// delays writes, so the gain must be worth it.
const minSpeedup = 4

// fastestFollower returns the healthy follower with the fastest disk if that disk is at least minSpeedup
// times faster than the leader's, and noMember otherwise.
func fastestFollower(view *fleet.View, _ *ops.Facts) cluster.ID {
	leader, best := view.Verdict.Leader.Leader, noMember
	slow, measured := view.Disks[leader].WALFsync.Get()
	if !measured {
		return noMember
	}

	fastest := 0.0
	for i := range view.Verdict.Members {
		m := &view.Verdict.Members[i]
		disk, known := view.Disks[m.ID].WALFsync.Get()
		if m.ID == leader || !known || disk > slow/minSpeedup || best != noMember && disk >= fastest {
			continue
		}
		if ops.CanLead(m) {
			best, fastest = m.ID, disk
		}
	}
	return best
}

// action describes how a policy's action is carried out and which guards apply to it.
type action struct {
	operation func(d config.Defragment, member cluster.ID) ops.Operation
	// subcommand is the equivalent ctl subcommand. If the action targets one member, the member ID is appended to it.
	subcommand string
	// irreversible is true if the action cannot be undone and therefore needs a backup to run unattended.
	irreversible bool
	// defragments is true if the action is subject to [check.DefragmentationRisk].
	defragments bool
	// compacts is true if the action may discard the history of keys.
	compacts bool
}

// actions contains every action named in config.Triggers.
var actions = map[string]action{
	"repair_nospace": {
		operation:  func(config.Defragment, cluster.ID) ops.Operation { return ops.RepairNoSpace{} },
		subcommand: "repair nospace", irreversible: true, defragments: true, compacts: true,
	},
	"defragment": {
		operation:  func(d config.Defragment, _ cluster.ID) ops.Operation { return ops.Defragment{Defragment: d} },
		subcommand: "defrag", irreversible: true, defragments: true,
	},
	"compact": {
		operation: func(config.Defragment, cluster.ID) ops.Operation {
			return ops.CompactHistory{Keep: ops.DefaultKeepRevisions}
		},
		subcommand: "compaction", irreversible: true, compacts: true,
	},
	"move_leader": {
		operation:  func(_ config.Defragment, to cluster.ID) ops.Operation { return ops.HandOver{To: to.String()} },
		subcommand: "move-leader",
	},
	"promote_member": {
		operation:  func(_ config.Defragment, id cluster.ID) ops.Operation { return ops.Promote{Member: id.String()} },
		subcommand: "member promote",
	},
}

// command returns the equivalent ctl command line. For move-leader, it adds the leader's endpoint, which
// etcdctl requires.
func (a action) command(c *Case, member cluster.ID) string {
	v := &c.View.Verdict
	text := c.ctl(v.Cluster) + " " + a.subcommand
	if member != allMembers {
		text += " " + member.String()
	}
	if leader := c.View.Endpoints[v.Leader.Leader]; a.subcommand == "move-leader" && leader != "" {
		text += " --endpoints=" + display.ShellQuote(cluster.SafeEndpoint(leader))
	}
	return text
}

package remedy

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// nobody is returned if a problem does not exist, whatever the figures are.
const nobody = cluster.ID(0)

// everybody is returned if a problem concerns the whole cluster.
const everybody = ^cluster.ID(0)

// problems has the function for each of config.Triggers. It returns the member that the
// action is for, nobody, or everybody.
var problems = map[string]func(*fleet.View, *ops.Facts) cluster.ID{
	"nospace":       func(_ *fleet.View, f *ops.Facts) cluster.ID { return everybodyIf(f.NoSpace()) },
	"fragmentation": roomy,
	"database":      roomy,
	"slow_leader":   faster,
	"learner": func(view *fleet.View, f *ops.Facts) cluster.ID {
		for i := range view.Verdict.Members {
			m := &view.Verdict.Members[i]
			if m.Learner && cluster.IsTrue(m.Up) && m.Lag.OK && allowed(ops.Promote{Member: m.ID.String()}, f) {
				return m.ID
			}
		}
		return nobody
	},
}

func allowed(o ops.Operation, f *ops.Facts) bool {
	p := o.Plan(*f)
	return p.Allowed()
}

func everybodyIf(there bool) cluster.ID {
	if there {
		return everybody
	}
	return nobody
}

// roomy leaves a full database to the trigger nospace, whose action does more. Otherwise, a less
// urgent remedy would begin the pause before it.
func roomy(_ *fleet.View, f *ops.Facts) cluster.ID { return everybodyIf(!f.NoSpace()) }

// muchFaster is how many times faster the disk of a follower must be than that of the
// leader. Moving the leadership delays writes, so it must be worthwhile.
const muchFaster = 4

// faster returns the healthy follower with the fastest disk, if it is much faster than that
// of the leader.
func faster(view *fleet.View, _ *ops.Facts) cluster.ID {
	leader, best := view.Verdict.Leader.Leader, nobody
	slow, measured := view.Disks[leader].WALFsync.Get()
	if !measured {
		return nobody
	}

	fastest := 0.0
	for i := range view.Verdict.Members {
		m := &view.Verdict.Members[i]
		disk, known := view.Disks[m.ID].WALFsync.Get()
		if m.ID == leader || !known || disk > slow/muchFaster || best != nobody && disk >= fastest {
			continue
		}
		if ops.CanLead(m) {
			best, fastest = m.ID, disk
		}
	}
	return best
}

// action implements an action of a policy.
type action struct {
	operation func(d config.Defragment, member cluster.ID) ops.Operation
	// words are the command of ctl. The ID of the member follows, if the action is for one.
	words string
	// final: the action cannot be undone, and needs a backup if nobody is watching.
	final bool
	// defragments: see diagnose.DefragmentationRisk.
	defragments bool
}

// actions has all that config.Triggers name.
var actions = map[string]action{
	"repair_nospace": {
		operation: func(config.Defragment, cluster.ID) ops.Operation { return ops.RepairNoSpace{} },
		words:     "repair nospace", final: true, defragments: true,
	},
	"defragment": {
		operation: func(d config.Defragment, _ cluster.ID) ops.Operation { return ops.Defragment{Defragment: d} },
		words:     "defrag", final: true, defragments: true,
	},
	"compact": {
		operation: func(config.Defragment, cluster.ID) ops.Operation { return ops.CompactHistory{Keep: ops.KeepRevisions} },
		words:     "compaction", final: true,
	},
	"move_leader": {
		operation: func(_ config.Defragment, to cluster.ID) ops.Operation { return ops.HandOver{To: to.String()} },
		words:     "move-leader",
	},
	"promote_member": {
		operation: func(_ config.Defragment, id cluster.ID) ops.Operation { return ops.Promote{Member: id.String()} },
		words:     "member promote",
	},
}

// command returns the command that does the same. etcdctl needs the endpoint of the leader to
// move the leadership.
func (a action) command(c *Case, member cluster.ID) string {
	v := &c.View.Verdict
	text := "etcd-monitor ctl " + c.flags(v.Cluster) + " " + a.words
	if member != everybody {
		text += " " + member.String()
	}
	if leader := c.View.Endpoints[v.Leader.Leader]; a.words == "move-leader" && leader != "" {
		text += " --endpoints=" + config.ShellQuote(cluster.SafeEndpoint(leader))
	}
	return text
}

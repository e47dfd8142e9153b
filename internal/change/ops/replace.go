package ops

import (
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Replace replaces one member by a new one. A healthy voting member is removed last. A failed one
// or a learner is removed first, as it could not vote anyway, and because etcd may reject a new one
// while it is there. So is one with wrong data, which must not become the leader meanwhile. The
// plan is refused unless it is certain that etcd then accepts the new one.
type Replace struct {
	Member string // to remove
	By     AddToCluster
}

// Name implements Operation.
func (Replace) Name() string { return "replace member" }

// Plan implements Operation.
func (r Replace) Plan(f Facts) Plan {
	p := newPlan(r, &f)
	if len(p.Refusals) > 0 {
		return p
	}

	r.By.Promote = true
	old, err := f.findMember(r.Member)
	if _, missing := errors.AsType[noMemberError](err); missing {
		return r.removedAlready(f, p, err)
	}
	if err != nil {
		p.refuse(err)
		return p
	}

	gone := cluster.ID(0)
	if unhealthyReason(old) != "" || old.Learner || f.dataDiffer() { // its name and addresses become available
		gone = old.ID
		f.remove(&p, old)
	} else {
		f.warnOfUncompared(&p)
	}
	if len(p.Refusals) > 0 {
		return p
	}

	advice, err := r.By.validate(&f, gone)
	if err != nil {
		p.Steps, p.Advice = []Step{}, []string{}
		p.refuse(fmt.Errorf("%s cannot be replaced because %s would be unable to join: %w", f.describe(old), r.By.Member, err))
		return p
	}

	p.Advice = append(p.Advice, advice...)
	r.By.add(&p, &f, gone)
	if gone != 0 {
		return p
	}

	if old.ID == f.Leader.Leader {
		p.step(MoveLeader, old, old.Label+" transfers leadership so that writes continue")
	}
	p.step(RemoveMember, old, "remove "+old.Label+" from the cluster")
	return p
}

// removedAlready plans the rest of a replacement whose old member is not in the list. Its name may
// also be a mistake, so that needs a sign: under the alarm CORRUPT, the new member has the same
// name, or the alarm names the old one.
func (r Replace) removedAlready(f Facts, p Plan, missing error) Plan {
	named := slices.ContainsFunc(f.alarms(cluster.Corrupt), func(a cluster.Alarm) bool { return a.Member.String() == r.Member })
	if meant := named || f.corrupt() && r.Member == r.By.Member; !meant {
		p.refuse(missing)
		p.advise("If it was already removed, add the new member with " + f.command("add", r.By.Member, peerURLsFlag(r.By.PeerURLs), "--promote") + ".")
		return p
	}

	rest := r.By.Plan(f)
	rest.Operation = p.Operation
	rest.LeftOut = append(rest.LeftOut, LeftOut{Member: cluster.SafeLabel(r.Member), Why: "it is no longer in the member list"})
	return rest
}

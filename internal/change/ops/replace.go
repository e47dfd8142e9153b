package ops

import (
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Replace replaces a member with a new one. A healthy voter is removed last. A failed member or a learner is
// removed first, because it cannot vote anyway and etcd may reject a new member while it is present. A member
// with wrong data is also removed first, so that it cannot become the leader in the meantime. A plan that
// removes the old member first is refused unless etcd is certain to accept the new one.
type Replace struct {
	Member string // the member to remove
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
		return r.planAfterRemoval(f, p, err)
	}
	if err != nil {
		p.refuse(err)
		return p
	}

	gone := cluster.ID(0)
	if unhealthyReason(old) != "" || old.Learner || f.dataDiffers() { // Remove the old member first, freeing its name and URLs.
		gone = old.ID
		f.planRemoval(&p, old)
	} else {
		f.warnOfUncompared(&p)
	}
	if len(p.Refusals) > 0 {
		return p
	}

	advice, err := r.By.validate(&f, gone)
	if err != nil {
		p.Steps, p.Advice = []Step{}, []string{}
		p.refuse(fmt.Errorf("%s cannot be replaced because %s would be unable to join: %w", f.describeMember(old), r.By.Member, err))
		return p
	}

	p.Advice = append(p.Advice, advice...)
	r.By.addSteps(&p, &f, gone)
	if gone != 0 {
		return p
	}

	if old.ID == f.Leader.Leader {
		p.addStep(MoveLeader, old, old.Label+" transfers leadership so that writes continue")
	}
	p.addStep(RemoveMember, old, "remove "+old.Label+" from the cluster")
	return p
}

// planAfterRemoval plans the rest of a replacement whose old member is no longer in the member list. The name
// could simply be a typo, so the plan is allowed only during a CORRUPT alarm, and only if the alarm names the
// old member or the new member reuses its name.
func (r Replace) planAfterRemoval(f Facts, p Plan, missing error) Plan {
	named := slices.ContainsFunc(f.alarms(cluster.Corrupt), func(a cluster.Alarm) bool { return a.Member.String() == r.Member })
	if meant := named || f.hasCorruptAlarm() && r.Member == r.By.Member; !meant {
		p.refuse(missing)
		p.advise("If it was already removed, add the new member with " + f.memberCommand("add", r.By.Member, peerURLsFlag(r.By.PeerURLs), "--promote") + ".")
		return p
	}

	rest := r.By.Plan(f)
	rest.Operation = p.Operation
	rest.LeftOut = append(rest.LeftOut, LeftOut{Member: cluster.SafeLabel(r.Member), Why: "it is no longer in the member list"})
	return rest
}

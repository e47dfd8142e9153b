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
func (r Replace) Plan(f Facts) Plan { return planWith(r, &f, r.fill) }

func (r Replace) fill(p *Plan, f *Facts) error {
	r.By.Promote = true
	old, err := f.findMember(r.Member)
	if _, missing := errors.AsType[noMemberError](err); missing {
		return r.fillAfterRemoval(p, f, err)
	}
	if err != nil {
		return err
	}

	gone := cluster.ID(0)
	if unhealthyReason(old) != "" || old.Learner || f.dataDiffers() { // Remove the old member first, freeing its name and URLs.
		gone = old.ID
		if err := f.planRemoval(p, old); err != nil {
			return err
		}
	} else {
		f.warnOfUncompared(p)
	}

	advice, err := r.By.validate(f, gone)
	if err != nil {
		p.Steps, p.Advice = []Step{}, []string{}
		return fmt.Errorf("%s cannot be replaced because %s would be unable to join: %w", f.describeMember(old), r.By.Member, err)
	}

	p.Advice = append(p.Advice, advice...)
	r.By.addSteps(p, f, gone)
	if gone == 0 {
		f.addRemovalSteps(p, old)
	}
	return nil
}

// fillAfterRemoval plans the rest of a replacement whose old member is no longer in the member list. The name
// could simply be a typo, so the plan is allowed only during a CORRUPT alarm, and only if the alarm names the
// old member or the new member reuses its name.
func (r Replace) fillAfterRemoval(p *Plan, f *Facts, missing error) error {
	named := slices.ContainsFunc(f.alarms(cluster.Corrupt), func(a cluster.Alarm) bool { return a.Member.String() == r.Member })
	if meant := named || f.hasCorruptAlarm() && r.Member == r.By.Member; !meant {
		p.advise("If it was already removed, add the new member with " + f.memberCommand("add", r.By.Member, peerURLsFlag(r.By.PeerURLs), "--promote") + ".")
		return missing
	}

	p.LeftOut = append(p.LeftOut, LeftOut{Member: cluster.SafeLabel(r.Member), Why: "it is no longer in the member list"})
	return r.By.fill(p, f)
}

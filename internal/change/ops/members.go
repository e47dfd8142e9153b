package ops

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// checkRemovable returns an error if a member must not be removed, because too few of
// the others are healthy.
func (f *Facts) checkRemovable(id cluster.ID) error {
	m := f.Member(id)
	if m == nil || !m.Listed {
		return errors.New("it is not in the member list")
	}
	if m.Learner {
		return nil
	}
	if f.voterCount() == 1 {
		return errors.New("it is the only voting member")
	}
	left, need := len(f.healthyVoters(id)), cluster.QuorumSize(f.voterCount()-1)
	if left < need {
		verb := "are"
		if left == 1 {
			verb = "is"
		}
		return fmt.Errorf("without it, the quorum would be %d of %d voting members, but only %d %s healthy: %s",
			need, f.voterCount()-1, left, verb, f.describeUnhealthy(id))
	}
	return nil
}

// checkCaughtUp returns an error if a member has not caught up with the others.
func (f *Facts) checkCaughtUp(id cluster.ID) error {
	m := f.Member(id)
	switch {
	case m == nil:
		return errors.New("it is not in the member list")
	case !m.Started:
		return errors.New("it has not been started yet")
	case cluster.IsFalse(m.Up) && !m.Unreached:
		return errors.New("it is not responding")
	}

	if lag, known := m.Lag.Get(); known && lag > cluster.MaxCaughtUpLag {
		return fmt.Errorf("it is %d raft entries behind", lag)
	}
	return nil // If we cannot measure the lag, the leader checks it during the promotion.
}

// checkPromotable returns an error if a learner must not be promoted.
func (f *Facts) checkPromotable(id cluster.ID) error {
	m := f.Member(id)
	if m == nil || !m.Listed {
		return errors.New("it is not in the member list")
	}
	if !m.Learner {
		return errors.New("it is already a voting member, not a learner")
	}
	if err := f.checkCaughtUp(id); err != nil {
		return fmt.Errorf("%w: repeat the command when it is running and has caught up, or remove it with %s", err, f.memberCommand("remove", memberArg(m)))
	}
	return f.checkExtraVoter(0)
}

// checkExtraVoter returns an error if too few members would be healthy to form a quorum once another voter is
// added. gone is a member that an earlier step removes, or 0.
func (f *Facts) checkExtraVoter(gone cluster.ID) error {
	voters := f.voterCount() + 1
	if m := f.Member(gone); m != nil && m.Listed && !m.Learner {
		voters--
	}
	if have, need := len(f.healthyVoters(gone))+1, cluster.QuorumSize(voters); have < need {
		return fmt.Errorf("after the promotion, the quorum would be %d of %d voting members, but only %d would be healthy: %s",
			need, voters, have, f.describeBlockingVoters())
	}
	return nil
}

// RemoveFromCluster removes a member from the member list. Its data directory is
// not touched.
type RemoveFromCluster struct{ Member string }

// Name implements Operation.
func (RemoveFromCluster) Name() string { return "remove member" }

// Plan implements Operation.
func (r RemoveFromCluster) Plan(f Facts) Plan { return planWith(r, &f, r.fill) }

func (r RemoveFromCluster) fill(p *Plan, f *Facts) error {
	m, err := f.findMember(r.Member)
	if err != nil {
		if f.hasCorruptAlarm() {
			p.advise("If it was already removed, disarm the CORRUPT alarm with " + f.quotedCommand("repair corrupt") + ".")
		}
		return err
	}

	err = f.planRemoval(p, m)
	if after := f.voterCount() - 1; err == nil && !m.Learner && len(f.healthyVoters(m.ID)) == cluster.QuorumSize(after) {
		p.advise(fmt.Sprintf("Afterwards, the cluster will lose its quorum if any voting member fails (%d remaining).", after))
	}
	return err
}

// planRemoval adds the steps that remove a member, or returns an error and advises what to do first.
func (f *Facts) planRemoval(p *Plan, m *cluster.Member) error {
	if err := f.checkDataCanBeDiscarded(m); err != nil {
		return fmt.Errorf("%s cannot be removed: %w", f.describeMember(m), err)
	}
	if err := f.checkRemovable(m.ID); err != nil {
		f.adviseRemoval(p, m)
		return fmt.Errorf("%s cannot be removed: %w", f.describeMember(m), err)
	}

	f.addRemovalSteps(p, m)
	f.planCorruptAlarm(p, m.ID)
	if f.NoSpace() {
		p.advise("The NOSPACE alarm stays active, even if it names " + m.Label + ": clear it afterwards with " + f.quotedCommand("repair nospace") + ".")
	}
	return nil
}

func (f *Facts) addRemovalSteps(p *Plan, m *cluster.Member) {
	if m.ID == f.Leader.Leader {
		p.addStep(MoveLeader, m, m.Label+" transfers leadership so that writes continue")
	}
	p.addStep(RemoveMember, m, "remove "+f.describeMember(m)+" from the cluster")
}

// adviseRemoval adds advice on what must be done before m can be removed, and lists the members that are safe
// to remove.
func (f *Facts) adviseRemoval(p *Plan, m *cluster.Member) {
	safe := f.membersWhere(func(o *cluster.Member) bool {
		return f.checkRemovable(o.ID) == nil && f.checkDataCanBeDiscarded(o) == nil
	})
	if len(safe) > 0 {
		p.advise("Safe to remove: " + strings.Join(labelsOf(safe), ", ") + ".")
	}

	switch {
	case !m.Listed:
		p.advise("It is no longer a member: stop its process, and take it out of the endpoints.")
	case f.voterCount() == 1:
		p.advise("To move the cluster to another machine, use " + f.memberCommand("replace", memberArg(m), "NAME", "--peer-urls=URL") + ".")
	default:
		p.advise("First, " + f.describeBlockingVoters() + ".")
	}
}

// AddToCluster adds a member, first as a learner. A learner has no vote until it
// has caught up, so it cannot endanger the quorum.
type AddToCluster struct {
	Member   string // the --name that the new member will be started with
	PeerURLs []string
	// Promote waits until the member has been started and has caught up, and then
	// promotes it.
	Promote bool
}

// Name implements Operation.
func (AddToCluster) Name() string { return "add member" }

// Plan implements Operation.
func (a AddToCluster) Plan(f Facts) Plan { return planWith(a, &f, a.fill) }

func (a AddToCluster) fill(p *Plan, f *Facts) error {
	if m := a.waitingLearner(f); m != nil {
		return a.resume(p, f, m)
	}

	advice, err := a.validate(f, 0)
	if err != nil {
		return err
	}
	p.Advice = append(p.Advice, advice...)
	if list := f.describeLearners(); len(list) > 0 {
		p.advise(tooManyLearners(list) + ".")
	}

	f.planCorruptAlarm(p, 0)
	a.addSteps(p, f, 0)
	if !a.Promote {
		p.advise("Once it is running and has caught up, promote it: " + f.ctl() + " member promote " + display.ShellQuote(a.Member))
	}
	return nil
}

// waitingLearner returns the learner that an interrupted run has added but not promoted, or nil.
func (a AddToCluster) waitingLearner(f *Facts) *cluster.Member {
	m := f.memberWithPeerURLs(a.PeerURLs, 0)
	if !a.Promote || m == nil || !m.Learner || cmp.Or(cluster.FindMember(f.List, m.ID).Name, f.AddedNames[m.ID], a.Member) != a.Member {
		return nil
	}
	return m
}

// resume adds the steps that remain for a waiting learner.
func (a AddToCluster) resume(p *Plan, f *Facts, m *cluster.Member) error {
	if err := cmp.Or(f.checkLeaderData(), f.checkExtraVoter(0)); err != nil {
		return err
	}

	if !m.Started {
		f.adviseStart(p, a, a.initialCluster(f, m.ID))
	} else if err := f.checkUnwatchedLearner(m); err != nil {
		return fmt.Errorf("%s cannot be promoted: %w", m.Label, err)
	}
	a.addPromotion(p, m)
	return nil
}

// validate returns an error if the member cannot be added as described, and advice about likely mistakes.
// gone is a member that an earlier step removes, or 0.
func (a AddToCluster) validate(f *Facts, gone cluster.ID) (advice []string, err error) {
	if a.Member == "" {
		return nil, errors.New("the new member needs a name")
	}
	if f.downgradeTarget() != (cluster.Release{}) {
		return nil, errors.New("a downgrade is enabled, so only members running the older version can join: " +
			"complete the downgrade, or cancel it with " +
			f.quotedCommand("downgrade cancel"))
	}
	if err := f.checkLeaderData(); err != nil {
		return nil, err
	}

	advice, err = f.checkNewPeerURLs(a.PeerURLs, gone)
	if err != nil {
		return nil, err
	}
	for _, l := range f.List {
		if l.ID != gone && (l.Name == a.Member || f.AddedNames[l.ID] == a.Member) {
			return nil, fmt.Errorf("there is already a member %s", f.describeOwner(l.ID))
		}
	}

	if err := f.checkAddable(gone); err != nil {
		return nil, err
	}

	if a.Promote {
		return advice, errors.Join(f.checkExtraVoter(gone), f.checkLoopbackPeers(a.PeerURLs, gone))
	}
	if err := f.checkLoopbackPeers(a.PeerURLs, gone); err != nil {
		advice = append(advice, "Warning: "+err.Error()+".")
	}
	return advice, nil
}

// addSteps adds the steps that add the member, and advice on how to start it. gone is a member that an earlier
// step removes, or 0.
func (a AddToCluster) addSteps(p *Plan, f *Facts, gone cluster.ID) {
	s := p.addStep(AddLearner, nil, "add "+a.Member+" as a learner, which has no vote yet")
	s.Member, s.PeerURLs = a.Member, a.PeerURLs
	f.adviseStart(p, a, a.initialCluster(f, gone))

	if a.Promote {
		a.addPromotion(p, nil)
	}
}

// addPromotion adds the steps that follow the addition. m is nil if an earlier step of the plan adds the member.
func (a AddToCluster) addPromotion(p *Plan, m *cluster.Member) {
	p.addStep(AwaitMember, m, "wait until you have started "+a.Member+" and it has caught up").Member = a.Member
	p.addStep(PromoteMember, m, "give "+a.Member+" its vote").Member = a.Member
}

// initialCluster returns the --initial-cluster of the new member, which takes the place of gone unless that is 0.
func (a AddToCluster) initialCluster(f *Facts, gone cluster.ID) (initial []string) {
	for _, l := range f.List {
		if l.ID == gone {
			continue
		}
		for _, u := range l.PeerURLs { // Include unstarted members: --initial-cluster must match the member list.
			initial = append(initial, cmp.Or(l.Name, f.AddedNames[l.ID], l.ID.String())+"="+u)
		}
	}
	for _, u := range a.PeerURLs {
		initial = append(initial, a.Member+"="+u)
	}
	return initial
}

// Promote makes a learner a voting member.
type Promote struct{ Member string }

// Name implements Operation.
func (Promote) Name() string { return "promote member" }

// Plan implements Operation.
func (o Promote) Plan(f Facts) Plan { return planWith(o, &f, o.fill) }

func (o Promote) fill(p *Plan, f *Facts) error {
	m, err := f.findMember(o.Member)
	if err != nil {
		return err
	}

	err = f.checkPromotable(m.ID)
	if err == nil || (m.Learner && f.dataDiffers()) {
		err = f.checkUnwatchedLearner(m)
	}
	if err != nil {
		return fmt.Errorf("%s cannot be promoted: %w", f.describeMember(m), err)
	}

	f.warnOfUncompared(p)
	p.addStep(PromoteMember, m, "give "+m.Label+" its vote").unreached = m.Unreached
	return nil
}

// checkUnwatchedLearner returns an error if a learner that started before this operation may be corrupt, or may be dead
// although the quorum would need it.
func (f *Facts) checkUnwatchedLearner(m *cluster.Member) error {
	switch {
	case f.dataDiffers():
		return errors.New("the learner may have copied corrupt data, because the members have different data or the CORRUPT alarm is active: " +
			"remove the learner with " + f.memberCommand("remove", memberArg(m)) + ", and add it again once the cluster is repaired")
	case m.Unreached && len(f.healthyVoters()) < cluster.QuorumSize(f.voterCount()+1):
		// etcd's own check is not enough, because on an idle cluster it considers even a dead learner to have
		// caught up.
		return errors.New("the quorum would depend on it, and it is unknown whether it is running: add its client URL to the endpoints")
	}
	return nil
}

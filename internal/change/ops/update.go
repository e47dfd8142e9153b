package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// UpdatePeerURLs changes the URLs at which the other members reach a member.
type UpdatePeerURLs struct {
	Member   string
	PeerURLs []string
}

// Name implements Operation.
func (UpdatePeerURLs) Name() string { return "update member" }

// Plan implements Operation.
func (u UpdatePeerURLs) Plan(f Facts) Plan { return planWith(u, &f, u.fill) }

func (u UpdatePeerURLs) fill(p *Plan, f *Facts) error {
	m, err := f.findMember(u.Member)
	if err != nil {
		return err
	}

	advice, err := f.checkNewPeerURLs(u.PeerURLs, m.ID)
	if err := cmp.Or(err, f.checkPeerURLUpdate(m, u.PeerURLs)); err != nil || f.hasPeerURLs(m.ID, u.PeerURLs) {
		return err
	}

	p.Advice = append(p.Advice, advice...)
	urls := strings.Join(u.PeerURLs, ",")
	p.addStep(UpdateMember, m, fmt.Sprintf("change the peer URLs of %s to %s", m.Label, urls)).PeerURLs = u.PeerURLs
	p.advise(f.settingsAfterUpdate(m, u.PeerURLs))
	if f.voterCount() == 2 && !m.Learner {
		p.advise("If the other member cannot reach it there, the cluster loses its quorum.")
	}
	return nil
}

// checkPeerURLUpdate returns an error if the update would break a learner, or if the quorum would be lost should a
// voter be unreachable at its new peer URLs. With two voting members this risk is unavoidable, so the change is allowed.
func (f *Facts) checkPeerURLUpdate(m *cluster.Member, urls []string) error {
	switch {
	case f.hasPeerURLs(m.ID, urls): // Nothing changes, as when a step of a recovery is repeated.
		return nil
	case m.Learner:
		return f.checkLearnerUpdate(m, urls)
	case f.voterCount() < 3 || len(f.healthyVoters(m.ID)) >= f.quorumSize():
		return nil
	}
	return fmt.Errorf("the quorum would be lost if %s were unreachable at its new address (%s)", m.Label, f.describeBlockingVoters())
}

// checkLearnerUpdate returns an error if a member would lose track of the learner in an update. Each member applies
// the update to its own copy of the member list, so one affected member is enough.
func (f *Facts) checkLearnerUpdate(learner *cluster.Member, urls []string) error {
	name := cmp.Or(cluster.FindMember(f.List, learner.ID).Name, f.AddedNames[learner.ID], "NAME")
	for _, m := range f.Members {
		if m.Status == nil || keepsUpdatedLearner(m.Status.Version) {
			continue
		}
		return fmt.Errorf("%s runs etcd %s, which would list the learner %s as a voting member after an update, although it cannot vote. "+
			"Instead, remove it with %s, add it again with %s, and start it with an empty data directory",
			m.Label, cluster.SafeLabel(m.Status.Version), learner.Label,
			f.memberCommand("remove", memberArg(learner)), f.memberCommand("add", name, peerURLsFlag(urls)))
	}
	return nil
}

// keepsUpdatedLearner reports whether an etcd version has the fix for https://github.com/etcd-io/etcd/issues/21694.
// No release of 3.4 has it.
func keepsUpdatedLearner(version string) bool {
	if cluster.VersionAtLeast(version, 3, 6, 0) {
		return cluster.VersionAtLeast(version, 3, 6, 12)
	}
	return cluster.VersionAtLeast(version, 3, 5, 31)
}

// hasPeerURLs reports whether these are the peer URLs of the member, in any order.
func (f *Facts) hasPeerURLs(id cluster.ID, urls []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(cluster.FindMember(f.List, id).PeerURLs)), slices.Sorted(slices.Values(urls)))
}

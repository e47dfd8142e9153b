package ops

import (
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
func (u UpdatePeerURLs) Plan(f Facts) Plan {
	p := newPlan(u, &f)
	if len(p.Refusals) > 0 {
		return p
	}

	m, err := f.findMember(u.Member)
	if err != nil {
		p.refuse(err)
		return p
	}

	advice, err := f.checkNewPeerURLs(u.PeerURLs, m.ID)
	if err == nil {
		err = f.checkPeerURLUpdate(m)
	}
	p.refuse(err)
	if len(p.Refusals) > 0 || f.hasPeerURLs(m.ID, u.PeerURLs) {
		return p
	}

	p.Advice = append(p.Advice, advice...)
	urls := strings.Join(u.PeerURLs, ",")
	p.addStep(UpdateMember, m, fmt.Sprintf("change the peer URLs of %s to %s", m.Label, urls)).PeerURLs = u.PeerURLs
	p.advise(f.settingsAfterUpdate(m, u.PeerURLs))
	if f.voterCount() == 2 && !m.Learner {
		p.advise("If the other member cannot reach it there, the cluster loses its quorum.")
	}
	return p
}

// checkPeerURLUpdate returns an error if the quorum would be lost should the member be unreachable at its new peer
// URLs. With two voting members this risk is unavoidable, so the change is allowed.
func (f *Facts) checkPeerURLUpdate(m *cluster.Member) error {
	if m.Learner || f.voterCount() < 3 || len(f.healthyVoters(m.ID)) >= f.quorumSize() {
		return nil
	}
	return fmt.Errorf("the quorum would be lost if %s were unreachable at its new address (%s)", m.Label, f.describeBlockingVoters())
}

// hasPeerURLs reports whether these are the peer URLs of the member, in any order.
func (f *Facts) hasPeerURLs(id cluster.ID, urls []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(cluster.FindMember(f.List, id).PeerURLs)), slices.Sorted(slices.Values(urls)))
}

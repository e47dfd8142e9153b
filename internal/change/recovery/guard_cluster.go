package recovery

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// clusterGuard returns the safety checks for a step that replaces all members from one machine. A response
// from one member is not enough, because the members that do not respond may form a majority behind a network
// partition.
func (p *planner) clusterGuard(site platform.Site) []string {
	lines := []string{p.defineStatusAt(), p.defineNoQuorum(), "require_no_quorum"}
	voters, needed := p.votersToQuery()
	if len(voters) == 0 {
		return append(lines, platform.Call("require_confirmation", p.Site.PlanID))
	}

	if site.Name != platform.Talos {
		lines = append(lines, platform.DefineIsStopped(site, p.DataDir))
	}

	var asks []string
	for _, m := range voters {
		asks = append(asks, display.If(p.idleCondition(site, m), "echo "+m.ID.String())...)
	}
	return append(lines, display.Function("idle_voters", asks...), platform.Call("require_no_majority", p.Site.PlanID, fmt.Sprint(needed)))
}

// votersToQuery returns the voting members, and how many of them must be stopped or leaderless to rule out a
// working majority. Unless the list comes from a running member, all of them are needed, because a member
// list read from a file may be outdated.
func (p *planner) votersToQuery() (voters []cluster.ListedMember, needed int) {
	isLearner := func(m cluster.ListedMember) bool { return m.IsLearner }
	if len(p.Facts.List) == 0 {
		voters = slices.DeleteFunc(p.knownMembers(), isLearner)
		return voters, len(voters)
	}

	voters = slices.DeleteFunc(slices.Clone(p.Facts.List), isLearner)
	return voters, len(voters) - cluster.QuorumSize(len(voters)) + 1
}

// idleCondition returns a shell condition that is true if m has no leader or is stopped. Only Talos can report a
// stopped member to another machine. A refused connection does not prove that the member is stopped, because
// a firewall can also refuse connections.
func (p *planner) idleCondition(site platform.Site, m cluster.ListedMember) string {
	leaderless := `[ "$(` + p.memberStateCommand(m) + `)" = no-leader ]`
	if site.Name != platform.Talos {
		return leaderless + " || { " + platform.BelongsToCondition(p.DataDir, uint64(m.ID)) + " && is_stopped; }"
	}

	for _, peer := range m.PeerURLs {
		if u, err := url.Parse(peer); err == nil && u.Hostname() != "" {
			return leaderless + " || " + platform.Call("is_idle_on_talos", u.Hostname(), fmt.Sprintf("%016x", uint64(m.ID)))
		}
	}
	return leaderless
}

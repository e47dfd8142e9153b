package recovery

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A plan may have been printed on the wrong side of a partition, or before the quorum returned. Each
// step therefore checks again before it stops a member. There are three possible outcomes:
//
//   - If there is any sign of a quorum, the step aborts.
//   - If the member itself repeatedly reports that it has no leader, the step continues.
//   - Otherwise the state is unknown, and the operator must confirm the step.

// guardCommands returns the commands that abort a restore step, or a platform's native recovery step, if it might
// stop a working majority.
func (p *planner) guardCommands(site platform.Site) []string {
	if platform.RecoversRemotely(site) {
		return p.clusterGuard(site)
	}
	return p.memberGuard(site)
}

// memberGuard returns the commands that abort a step if the member on that machine might belong to a working
// majority.
func (p *planner) memberGuard(site platform.Site) []string {
	return append(p.guardFunctions(site), display.If("! is_stopped", "require_no_quorum", p.requireNoLeader())...)
}

// survivorGuard returns the safety checks for the survivor's step. Unlike memberGuard, they check for a
// quorum even if the member is stopped, because the step would start a second cluster.
func (p *planner) survivorGuard(site platform.Site) []string {
	return append(p.guardFunctions(site), "require_no_quorum", "is_stopped || "+p.requireNoLeader())
}

func (p *planner) requireNoLeader() string { return platform.Call("require_no_leader", p.Site.PlanID) }

func (p *planner) guardFunctions(site platform.Site) []string {
	return []string{platform.DefineIsStopped(site, p.DataDir), p.defineStatusAt(), p.defineOwnState(), p.defineNoQuorum()}
}

// defineStatusAt returns the shell function status_at, which queries a URL with whichever client is
// installed. The function does not log in, because that requires a quorum. It clears the environment, because
// etcdctl rejects variables that duplicate a flag.
func (p *planner) defineStatusAt() string {
	clients := config.ConnectByFlags(p.Facts.Connection).Anonymous()

	const clean, status = `env -i PATH="$PATH" `, " --command-timeout=3s endpoint status -w fields"
	return display.Function("status_at",
		clients.Curl+" && return",
		"case $? in 7 | 28) return 1 ;; esac # Another client would not reach it either.",
		clean+clients.Ctl+status+" && return",
		clean+clients.Etcdctl+status)
}

// defineOwnState returns the shell function own_state, which prints the state of the member whose data is on
// the machine.
func (p *planner) defineOwnState() string {
	var lines []string
	for _, m := range p.knownMembers() {
		lines = append(lines, display.If(platform.BelongsToCondition(p.DataDir, uint64(m.ID)), p.memberStateCommand(m), "return")...)
	}
	return display.Function("own_state", append(lines, "echo unknown")...)
}

// defineNoQuorum returns the shell function require_no_quorum, which aborts a step at any sign of a quorum.
// Passing this check does not prove that the quorum is lost.
func (p *planner) defineNoQuorum() string {
	lines := display.If(p.Facts.Ctl(nil)+" get any-key </dev/null >/dev/null 2>&1", "fail_with_quorum")
	for _, m := range p.knownMembers() {
		if !m.IsLearner { // A learner never campaigns, so it keeps reporting a leader that is gone.
			lines = append(lines, `[ "$(`+p.memberStateCommand(m)+`)" != has-leader ] || fail_with_quorum`)
		}
	}
	return display.Function("require_no_quorum", append(lines, p.peerGuard()...)...)
}

// knownMembers returns every member that appears in a member list or has a source, without duplicates.
func (p *planner) knownMembers() (members []cluster.ListedMember) {
	all := slices.Concat(p.Facts.List, p.members())
	for _, s := range p.Sources {
		if s.id != 0 {
			own := cluster.ListedMember{ID: s.id, IsLearner: s.Role == Learner}
			all = slices.Concat(all, s.members, []cluster.ListedMember{own})
		}
	}

	for _, m := range all {
		if !slices.ContainsFunc(members, func(other cluster.ListedMember) bool { return other.ID == m.ID }) {
			members = append(members, m)
		}
	}
	return members
}

// memberStateCommand returns the shell command that queries m's state. It tries m's client URLs, and any endpoint that
// no known member advertises and that might therefore lead to m.
func (p *planner) memberStateCommand(m cluster.ListedMember) string {
	urls := slices.Clone(m.ClientURLs)
	for _, endpoint := range p.Facts.Connection.Endpoints {
		if !slices.ContainsFunc(p.knownMembers(), func(other cluster.ListedMember) bool { return advertisesEndpoint(other, endpoint) }) {
			urls = append(urls, endpoint)
		}
	}

	// The URLs are reported by members, so drop any that curl could mistake for a flag or a file.
	urls = slices.DeleteFunc(urls, func(url string) bool { return !strings.HasPrefix(url, "http") && !strings.HasPrefix(url, "unix") })
	return platform.Call("state_of "+m.ID.String(), urls...)
}

package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// SetConnection tells the steps how their commands reach the cluster.
func (e *Evidence) SetConnection(c config.Connection) { e.connection = c }

// ctl returns a ctl command line for the cluster. The arguments in words must already be quoted.
func (s *Situation) ctl(words string) string { return s.ctlPrefix() + " " + words }

func (s *Situation) ctlPrefix() string {
	switch {
	case s.Ctl == nil:
		return s.connection.Ctl()
	case s.reachesOnlyDiscoveredVoters() && s.mayUseOwnLoginAt(s.otherVoters("")...):
		return s.ctlAt(s.otherVoters("")...)
	}
	return s.Ctl()
}

// reachesOnlyDiscoveredVoters reports whether the configured endpoints have failed while other voters respond. The
// exporter remembers those voters, but a new command could not find them.
func (s *Situation) reachesOnlyDiscoveredVoters() bool {
	v := &s.Verdict
	responding := lists.Filter(v.Members, func(m cluster.Member) bool { return !m.Learner && isUp(&m) })
	configuredFailed := slices.ContainsFunc(v.Failed, func(f cluster.EndpointFailure) bool { return slices.Contains(s.Configured, f.Endpoint) })
	return configuredFailed && len(responding) > 0 && !slices.ContainsFunc(responding, func(m cluster.Member) bool { return m.Configured })
}

// mayUseOwnLoginAt reports whether a command may take the exporter's credentials to these endpoints. It would trust them
// like configured ones, so no password must go in clear text to an address that a member has only advertised.
func (s *Situation) mayUseOwnLoginAt(endpoints ...string) bool {
	hasPassword := s.Config.Auth.Username != "" || s.Config.Operations.Username != ""
	isExposed := func(e string) bool { return !strings.HasPrefix(e, "https://") && !slices.Contains(s.Configured, e) }
	return s.Ctl != nil && (!hasPassword || !slices.ContainsFunc(endpoints, isExposed))
}

// withConnection returns a command that reaches the cluster, if it would rely on etcdctl's variables in vain.
func (s *Situation) withConnection(command string) string {
	if hasOwnEndpoints := strings.HasPrefix(command, "etcdctl --"); s.Ctl == nil || hasOwnEndpoints {
		return command
	}

	login := ""
	if s.Config.Operations.Username != "" && !cluster.IsTrue(s.Verdict.HasQuorum) { // A password login needs a quorum.
		login = "--login=monitor "
	}
	for etcdctl, ctl := range map[string]string{"etcdctl ": login + "raw ", "ETCDCTL_USER=root etcdctl ": "--user=root raw "} {
		if words, found := strings.CutPrefix(command, etcdctl); found {
			return s.ctl(ctl + words)
		}
	}
	return command
}

// at returns the connection to the given endpoints, which a member may have reported.
func (s *Situation) at(endpoints ...string) config.Connection {
	safe := lists.Map(endpoints, func(endpoint string) string { return cluster.SafeEndpoint(config.Unaliased(s.Config, endpoint)) })
	return s.connection.With(s.Config).At(safe...)
}

// ctlAt returns a ctl command prefix for the given endpoints, which a member may have reported.
func (s *Situation) ctlAt(endpoints ...string) string {
	if s.mayUseOwnLoginAt(endpoints...) {
		return s.Ctl(lists.Map(endpoints, cluster.SafeEndpoint)...)
	}
	return s.at(endpoints...).Ctl()
}

// etcdctlAt returns an etcdctl command line for one member, using the endpoint at which it responded. The
// user's own endpoints are unsuitable, because they may point to a learner or to a member that is down.
func (s *Situation) etcdctlAt(member cluster.ID, words string) string {
	if s.mayUseOwnLoginAt(s.Endpoints[member]) {
		return s.ctlAt(s.Endpoints[member]) + " raw " + words
	}
	return s.at(s.Endpoints[member]).Etcdctl() + " " + words
}

// ctlWithout returns a ctl command prefix that still reaches the cluster after the given member is stopped
// and its data is gone. That rules out the member's own endpoint, and also --local, which reads the other
// members from that data.
func (s *Situation) ctlWithout(label string) string {
	own := s.member(label)
	anotherResponded := s.Verdict.Up && (own == nil || !own.Configured)
	reachesOthers := len(s.Config.Endpoints) != 1 || anotherResponded
	if reachesOthers && !s.connection.IsLocal() {
		return s.ctlPrefix()
	}
	return s.ctlAt(s.otherVoters(label)...)
}

// otherVoters returns the endpoints of the other running voting members. If none is known to be running, it
// returns their advertised endpoints, or a placeholder.
func (s *Situation) otherVoters(label string) []string {
	list := s.Verdict.List
	if m := s.onThisHost(label); len(list) == 0 && m != nil && m.GetsLogin() {
		list = m.Data.Stored.Or(host.Stored{}).Members
	}

	var running, advertised []string
	own := s.memberListEntry(label).ID
	for _, listed := range list {
		if listed.ID == own || listed.IsLearner {
			continue
		}

		endpoint := host.ClientEndpoint(listed.ClientURLs)
		advertised = append(advertised, endpoint...)
		if answeredAt := s.Endpoints[listed.ID]; answeredAt != "" {
			endpoint = []string{answeredAt}
		}
		if isUp(s.Verdict.Member(listed.ID)) {
			running = append(running, endpoint...)
		}
	}

	switch {
	case len(running) > 0:
		return running
	case len(advertised) > 0:
		return advertised
	}
	return []string{"OTHER_MEMBER"}
}

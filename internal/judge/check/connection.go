package check

import (
	"cmp"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// SetConnection tells the steps how their commands reach the cluster.
func (e *Evidence) SetConnection(c config.Connection) { e.connection = c }

// ctl returns a ctl command line for the cluster. The arguments in words must already be quoted.
func (s *Situation) ctl(words string) string { return s.ctlPrefix() + " " + words }

func (s *Situation) ctlPrefix() string { return cmp.Or(s.Ctl, s.connection.Ctl()) }

// at returns the connection to the given endpoints, which a member may have reported.
func (s *Situation) at(endpoints ...string) config.Connection {
	safe := lists.Map(endpoints, func(endpoint string) string { return cluster.SafeEndpoint(config.Unaliased(s.Config, endpoint)) })
	return s.connection.With(s.Config).At(safe...)
}

// etcdctlAt returns an etcdctl command line for one member, using the endpoint at which it responded. The
// user's own endpoints are unsuitable, because they may point to a learner or to a member that is down.
func (s *Situation) etcdctlAt(member cluster.ID, words string) string {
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
	return s.at(s.otherVoters(label)...).Ctl()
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

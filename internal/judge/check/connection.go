package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// ctlWithout returns a ctl command prefix that still reaches the cluster after the given member is stopped
// and its data is gone. That rules out the member's own endpoint, and also --local, which reads the other
// members from that data.
func (s *Situation) ctlWithout(label string) string {
	usual, own := strings.TrimSpace(s.ctl("")), s.member(label)
	isLocal := slices.Contains(strings.Fields(usual), "--local")
	anotherResponded := s.Verdict.Up && (own == nil || !own.Configured)
	if !isLocal && (len(s.Config.Endpoints) != 1 || anotherResponded) {
		return usual
	}

	others := s.Config
	others.Endpoints = s.otherVoters(label)
	if strings.Contains(usual, " --config.file=") { // The file may contain credentials that flags cannot replace.
		return usual + " --endpoints=" + display.ShellQuote(strings.Join(others.Endpoints, ","))
	}
	return others.Ctl()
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
			endpoint = []string{cluster.SafeEndpoint(config.Unaliased(s.Config, answeredAt))}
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

// ctl returns a ctl command line for the cluster. The arguments in words must already be quoted.
func (s *Situation) ctl(words string) string { return cmp.Or(s.Ctl, "etcd-monitor ctl") + " " + words }

// etcdctlAt returns an etcdctl command line for one member, using the endpoint at which it responded. The
// user's own endpoints are unsuitable, because they may point to a learner or to a member that is down.
func (s *Situation) etcdctlAt(member cluster.ID, words string) string {
	variables := "ETCDCTL_ENDPOINTS=" + display.ShellQuote(cluster.SafeEndpoint(config.Unaliased(s.Config, s.Endpoints[member])))

	// Use the credentials for operations, because these commands need the root role, which the monitoring
	// user usually lacks.
	o := s.Config.Operations
	if o.Enabled && o.CertFile != "" {
		variables += " ETCDCTL_CERT=" + display.ShellQuote(o.CertFile) + " ETCDCTL_KEY=" + display.ShellQuote(o.KeyFile)
	}
	switch {
	case o.Enabled && o.Username != "":
		variables += " ETCDCTL_USER=" + display.ShellQuote(o.Username) + ` ETCDCTL_PASSWORD="$(cat ` + display.ShellQuote(o.PasswordFile) + `)"`
	case o.Enabled && s.Config.Auth.Username != "":
		variables += " ETCDCTL_USER=" // A user name would override the name in the certificate.
	}
	return variables + " etcdctl " + words
}

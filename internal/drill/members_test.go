package drill

import "github.com/etcd-monitor/etcd-monitor/internal/etcdtest"

const (
	replaceWithCtl     = "EtcdMemberDown#replace-a-member"
	replaceWithEtcdctl = "EtcdMemberDown#replace-a-member-with-etcdctl"
)

// secured is a cluster with client certificates and authentication.
var secured = etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true, Peer: true}, Auth: etcdtest.Auth{RootPassword: "secret"}}

var memberDrills = []Drill{{
	Name:    "a member has crashed",
	Follows: []string{"EtcdMemberDown#diagnosis", "EtcdMemberDown#mitigation"},
	Quick:   true,
	Run: func(s *Site) {
		m3 := s.Machine(3)
		m3.Crash()
		m3.Diagnose("EtcdMemberDown")
		m3.Inspect("EtcdMemberDown#diagnosis", "started", "Failed to get the status of endpoint "+m3.ClientURL())

		m3.Follow("EtcdMemberDown#mitigation")
		s.Recovered(3)
	},
}, {
	Name:    "the leader has lost its data, with authentication",
	Follows: []string{replaceWithCtl},
	Options: secured,
	Quick:   true,
	Run: func(s *Site) {
		m3 := s.Machine(3)
		m3.Lead()
		m3.Lose()
		s.Eventually("there is a new leader", s.Machine(1).Read)

		replace(m3)
		s.Recovered(3)
	},
}, {
	Name:    "a member is replaced with etcdctl",
	Follows: []string{replaceWithEtcdctl},
	Run: func(s *Site) {
		s.Machine(1).Lead()
		s.Machine(3).Lose()

		replaceByHand(s.Machine(3))
		s.Recovered(3)
	},
}}

// replace follows the runbook that replaces m3.
func replace(m3 *Machine) {
	blocks := m3.site.Blocks(replaceWithCtl)
	m3.Run(blocks[0]...)
	m3.Join(blocks[1][0], blocks[2]...)
}

// replaceByHand does the same with etcdctl.
func replaceByHand(m3 *Machine) {
	s := m3.site
	blocks := s.Blocks(replaceWithEtcdctl)
	s.Set("MEMBER_ID", m3.HexID())
	m3.Run(blocks[0]...)

	added := m3.Repeat(blocks[1][0])
	m3.ConfigureAsPrinted(added)
	m3.Run(blocks[2]...)

	s.Set("NEW_MEMBER_ID", s.Find(added, `Member +(\w+) added`))
	m3.Repeat(blocks[3][0])
}

package drill

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const (
	replaceWithCtl     = "EtcdMemberDown#replace-a-member"
	replaceWithEtcdctl = "EtcdMemberDown#replace-a-member-with-etcdctl"
	addAgain           = "EtcdMemberDown#add-a-removed-member-again"
	removeSecond       = "EtcdMemberDown#two-members-are-lost"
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
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the leader has lost its data, with authentication",
	Follows: []string{replaceWithCtl},
	Options: secured,
	Quick:   true,
	Run: func(s *Site) {
		m3 := s.Machine(3)
		m3.MakeLeader()
		m3.KillAndWipe()
		s.Eventually("there is a new leader", s.Machine(1).Read)

		replace(m3)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a member is replaced with etcdctl",
	Follows: []string{replaceWithEtcdctl},
	Run: func(s *Site) {
		s.Machine(1).MakeLeader()
		s.Machine(3).KillAndWipe()

		replaceByHand(s.Machine(3))
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a member was already removed",
	Follows: []string{addAgain},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		etcdtest.OK(s.T, s.Cluster.RemoveMember(s.T.Context(), m3.Index()))
		s.Eventually("its log says so", func(context.Context) error {
			return has(m3.Try("journalctl -u etcd -n 100"), "has been permanently removed")
		})

		rejoin(m3, addAgain)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "two of five members have lost their data",
	Follows: []string{removeSecond, replaceWithCtl, addAgain},
	Options: etcdtest.Options{Members: 5},
	Run: func(s *Site) {
		s.Machine(1).MakeLeader()
		s.Machine(3).KillAndWipe()
		s.Machine(4).KillAndWipe()

		s.Set("NAME", "m4")
		s.Machine(1).Follow(removeSecond)
		replace(s.Machine(3))
		s.Machine(4).InPlaceOf(3)
		rejoin(s.Machine(4), addAgain)
		s.AwaitRecovery(5)
	},
}, {
	Name:    "no failure can be tolerated",
	Follows: []string{"EtcdNoFaultTolerance#diagnosis", "EtcdNoFaultTolerance#mitigation", "EtcdMemberDown#mitigation"},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		m3.Crash()
		m1.Diagnose("EtcdNoFaultTolerance")
		m1.Inspect("EtcdNoFaultTolerance#diagnosis", "STATUS", "IS LEARNER")

		s.Set("ONE", m1.ClientURL())
		m1.Follow("EtcdNoFaultTolerance#mitigation")
		m1.Run("etcd-monitor ctl snapshot check *.db")
		m3.Follow("EtcdMemberDown#mitigation")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a member restarts again and again with a damaged log",
	Follows: []string{"EtcdMemberRestarting#diagnosis", replaceWithCtl},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		s.Machine(1).MakeLeader()
		m3.Crash()
		m3.Run("sed -i s/" + TestKeyValue + "/WRONG-CONTENT/ /var/lib/etcd/member/wal/*.wal")
		m3.RunExpectingFailure("systemctl start etcd")
		m3.Inspect("EtcdMemberRestarting#diagnosis", "The member fails to start", "crc mismatch")

		replace(m3)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a learner was forgotten",
	Follows: []string{"EtcdLearnerStuck#diagnosis", "EtcdLearnerStuck#promote-the-learner"},
	Options: etcdtest.Options{Members: 2, Learners: 1},
	Run: func(s *Site) {
		s.Machine(1).Inspect("EtcdLearnerStuck#diagnosis", "IS LEARNER", "RAFT APPLIED INDEX", s.Machine(3).HexID())

		s.Set("NAME", "m3")
		s.Machine(1).Follow("EtcdLearnerStuck#promote-the-learner")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a learner of the only member is dead",
	Follows: []string{"EtcdLearnerStuck#remove-the-learner", addAgain},
	Options: etcdtest.Options{Members: 1, Learners: 1},
	Run: func(s *Site) {
		m2 := s.Machine(2)
		m2.Crash()

		s.Set("NAME", "m2")
		s.Machine(1).Follow("EtcdLearnerStuck#remove-the-learner")
		s.AwaitRecovery(1)
		m2.InPlaceOf(3)
		rejoin(m2, addAgain)
		s.AwaitRecovery(2)
	},
}, {
	Name:    "a voting member was added and never started",
	Follows: []string{"EtcdMemberUnstarted#diagnosis", "EtcdMemberUnstarted#mitigation"},
	Options: etcdtest.Options{Unstarted: 1},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		s.RequireOutput(m1.Diagnose("EtcdMemberUnstarted"), "counts towards the quorum")
		list := m1.Inspect("EtcdMemberUnstarted#diagnosis", "IS LEARNER")

		s.Set("MEMBER_ID", s.Find(list, `(\w+) \S+ +unstarted`))
		m1.Follow("EtcdMemberUnstarted#mitigation")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a learner was added and never started",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Repeat("etcdctl member add m2 --learner --peer-urls=http://" + freeport.For(s.T))
		report := m1.Diagnose("EtcdMemberUnstarted")
		if strings.Contains(report, "counts towards the quorum") {
			s.T.Errorf("a learner has no vote:\n%s", report)
		}

		m1.Run(PrintedCommands(report)...)
		s.RequireOutput(m1.Run("etcdctl member list | wc -l"), "1")
		s.AwaitRecovery(1)
	},
}, {
	Name:    "a killed operation has left its lock",
	Follows: []string{"EtcdLockLeftBehind#diagnosis", "EtcdLockLeftBehind#mitigation"},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run(`etcdctl put /etcd-monitor/operation '{"id":"1","operation":"defragment","by":"ann","host":"gone","since":"2026-01-02T12:00:00Z"}'`)
		config := s.WriteFile("monitor.yml", "etcd: {name: east, endpoints: [\"https://10.0.0.1:2379\"], operations: {enabled: true}}\nremediation: {enabled: true}\n")
		s.StartExporter("--config.file="+config).Await("the lock is reported", "/metrics", regexp.MustCompile(`lock_left_behind\{.* 1\n`).MatchString)
		s.Set("NAME", "east")
		m1.Inspect("EtcdLockLeftBehind#diagnosis", "defragment (ann on gone")

		const operation = "etcd-monitor ctl defrag m2 --min-gain=0"
		m1.RunExpectingFailure(operation)
		m1.Follow("EtcdLockLeftBehind#mitigation")
		m1.Run(operation)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "an unknown member was added",
	Follows: []string{"EtcdMembershipChanged#diagnosis", "EtcdMembershipChanged#mitigation"},
	Options: etcdtest.Options{LogLevel: "info"},
	Run: func(s *Site) {
		unknown, err := s.Cluster.AddMember(s.T.Context())
		etcdtest.OK(s.T, err)
		id := s.Machine(unknown.Index() + 1).HexID()
		s.Machine(1).Inspect("EtcdMembershipChanged#diagnosis", id, "added member")

		s.Set("MEMBER_ID", id)
		s.Machine(1).Follow("EtcdMembershipChanged#mitigation")
		s.AwaitRecovery(3)
	},
}}

// has returns an error unless the output has the text.
func has(output, text string) error {
	if !strings.Contains(output, text) {
		return fmt.Errorf("no %q in: %s", text, output)
	}
	return nil
}

// replace follows the runbook that replaces m3.
func replace(m3 *Machine) { rejoin(m3, replaceWithCtl) }

// rejoin follows a section that empties m3, adds it, and starts it while the command waits.
func rejoin(m3 *Machine, section string) {
	blocks := m3.site.Blocks(section)
	m3.Run(blocks[0]...)
	m3.Join(blocks[1][0], blocks[2]...)
}

// replaceByHand follows the runbook that replaces m3 with etcdctl.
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

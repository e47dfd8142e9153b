package drill

import (
	"context"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// targetDrills are about what a plan does to the cluster that it replaces, and to that cluster's clients.
var targetDrills = []Drill{{
	Name:  "a restore leaves a majority of the old members behind",
	Quick: true,
	Run: func(s *Site) {
		plan := planForM1(s, s.Machine(1).ClientURL())
		s.RequireOutput(plan, "does not restore m2 at "+s.Machine(2).PeerURL()+" and m3 at ", "that of m2 and m3")
		lacks(s, plan, "another cluster")
		restoreBesideMajority(s, plan)
	},
}, {
	Name: "a restore leaves a majority behind, which only the old data lists",
	Run: func(s *Site) {
		silent := "http://" + freeport.For(s.T)
		plan := planForM1(s, silent)
		s.RequireOutput(plan, "Not compared with the cluster")
		restoreBesideMajority(s, strings.ReplaceAll(plan, silent, s.Machine(1).ClientURL()))
	},
}, {
	Name:    "the backup is of another cluster",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		const restore = "etcd-monitor ctl snapshot restore "
		m1, other := s.Machine(1), etcdtest.New(s.T, etcdtest.Options{Members: 1})
		ofOther := "ETCDCTL_ENDPOINTS=" + other.Member(0).ClientURL()
		m1.Run(ofOther+" etcd-monitor ctl snapshot save recorded.db", ofOther+" etcdctl snapshot save plain.db", "etcdctl snapshot save own.db")

		for _, file := range []string{"recorded.db", "plain.db"} {
			plan := m1.Run(restore + file + " --initial-cluster=m1=" + m1.PeerURL())
			s.RequireOutput(plan, "Lost: ALL KEYS of the running cluster", "(100 now)", "is of another cluster", `"do":"swap"`)
		}
		lacks(s, m1.Run(restore+"own.db"), "another cluster")

		m1.Run("systemctl stop etcd")
		plan := m1.Run(restore + "plain.db --initial-cluster=m1=" + m1.PeerURL())
		s.RequireOutput(m1.Run(stepWith(s, plan, "machine of m1")), "no member ID in common with the backup")

		// A cluster that is built from the same settings has the same IDs.
		m1.KillAndWipe()
		m1.Run("systemctl start etcd")
		s.RequireOutput(m1.Run(restore+"own.db"), "ALL KEYS", "the cluster is only at 1")
		m1.Run("for i in 1 2 3; do etcdctl put new value; done")
		s.RequireOutput(m1.Run(restore+"own.db"), "ALL KEYS", "differs from that of the cluster")
	},
}, {
	Name:    "a restore says what it could not compare",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		const restore = "etcd-monitor ctl snapshot restore b.db"
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save b.db", "etcdctl user add root:secret", "etcdctl user add guest:secret", "etcdctl auth enable")
		s.RequireOutput(m1.Run("ETCDCTL_USER=guest:secret "+restore), "Only the IDs were compared")

		plan := m1.Run("ETCDCTL_USER=root:secret " + restore + " --initial-cluster=m1=" + m1.PeerURL())
		lacks(s, plan, "Only the IDs")

		m1.Run("systemctl stop etcd", "head -c 65536 /dev/zero > "+m1.DataDir()+"/member/snap/db")
		s.RequireOutput(m1.Run(stepWith(s, plan, "machine of m1")), "The data here cannot be read")
	},
}, {
	Name:    "a restore is rehearsed beside the running cluster",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save b.db")

		plan := m1.Run("etcd-monitor ctl --platform=systemd snapshot restore b.db --data-dir=rehearsal --initial-cluster=m1=http://" + freeport.For(s.T))
		s.RequireOutput(plan, "No planned member belongs to the running cluster", m1.PeerURL())
		lacks(s, plan, `"do":"retire"`)

		said := m1.Run(stepWith(s, plan, "Count the keys") + "; echo exit code $?")
		s.RequireOutput(said, "which this plan leaves alone", "exit code 3")
		s.AwaitRecovery(1)
	},
}, {
	Name:  "a client watches through a recovery from a member that was behind",
	Quick: true,
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		m1.Run("systemctl stop etcd")
		m2.Repeat("ETCDCTL_ENDPOINTS=" + m2.ClientURL() + " etcdctl put route first")

		ctx, cancel := context.WithTimeout(s.T.Context(), 3*waitTimeout)
		defer cancel()
		changes := s.Cluster.Client(s.T).Watch(ctx, "route", clientv3.WithCreatedNotify())
		<-changes
		m2.Run("ETCDCTL_ENDPOINTS=" + m2.ClientURL() + " etcdctl put route lost")
		<-changes
		m2.KillAndWipe()
		m3.KillAndWipe()

		// The emptied machines boot again before they have got the settings of new members.
		s.beforeStep = func(_ *Machine, command string) {
			if !strings.Contains(command, `"do":"found"`) {
				return
			}
			for _, m := range []*Machine{m2, m3} {
				s.RequireOutput(m.RunExpectingFailure("systemctl start etcd"), "etcd has ended")
			}
		}
		carryOut(s, m1.Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd"))
		if answer := <-changes; answer.CompactRevision == 0 {
			s.T.Errorf("the watch gets %+v", answer)
		}

		for _, m := range s.Machines() {
			m.Crash()
		}
		for _, m := range s.Machines() {
			m.Run("systemctl start --no-block etcd")
		}
		s.AwaitRecovery(3)
	},
}}

// planForM1 saves a backup, and returns a plan that restores it only on m1. The plan looks for its target at endpoint.
func planForM1(s *Site, endpoint string) string {
	m1 := s.Machine(1)
	m1.Run("export ETCDCTL_ENDPOINTS="+m1.ClientURL(), "etcdctl snapshot save b.db")
	return m1.Run("ETCDCTL_ENDPOINTS=" + endpoint + " etcd-monitor ctl snapshot restore b.db --initial-cluster=m1=" + m1.PeerURL())
}

// restoreBesideMajority follows that plan, and retires m2 and m3 only when the last step has complained.
func restoreBesideMajority(s *Site, plan string) {
	m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
	retire, last := stepWith(s, plan, "any other machine"), stepWith(s, plan, "Count the keys")

	s.RequireOutput(m1.Run(stepWith(s, plan, "machine of m1")), "also lists m2 and m3")
	m1.Run(stepWith(s, plan, "every member above"), stepWith(s, plan, "with restored data"))
	s.Eventually("m1 serves", m1.Read)
	s.Eventually("m2 serves", m2.Read)
	s.Eventually("m3 serves", m3.Read)
	s.RequireOutput(m1.RunExpectingFailure(last), otherData, "accepts writes through m2 and m3")

	m2.Run(retire)
	m3.Repeat("ETCDCTL_ENDPOINTS=" + m3.ClientURL() + ` etcdctl endpoint status -w fields | grep '"Leader" : 0'`)
	s.RequireOutput(m1.Run(last), unconfirmed, "m3 still serves its old data")

	m3.Run(retire)
	s.RequireOutput(m1.Run(last), usable)
}

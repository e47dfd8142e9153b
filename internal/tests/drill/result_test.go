package drill

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	usable      = "The cluster is usable"
	unconfirmed = "NOT CONFIRMED"
	otherData   = "OTHER DATA IS SERVED"
)

// resultDrills are about the last step of a plan, which tells the restored data from any other.
var resultDrills = []Drill{{
	Name:    "the last step tells the restored data from the old, whatever clients have done since",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl put gone value", "etcdctl del gone", "etcdctl snapshot save b.db")
		plan := m1.Run("etcd-monitor ctl snapshot restore b.db --initial-cluster=m1=" + m1.PeerURL() + ",m1=HTTP://127.0.0.1:1")
		last := stepWith(s, plan, "Count the keys")
		s.RequireOutput(m1.RunExpectingFailure(last), otherData)

		carryOut(s, plan)
		s.RequireOutput(m1.Run("etcdctl del --prefix "+TestKeyPrefix, last), usable)
		s.RequireOutput(m1.Run("etcd-monitor ctl compaction --keep=0 --yes", last), usable)

		m1.Run("etcdctl user add root:secret", "etcdctl user grant-role root root", "etcdctl auth enable")
		s.RequireOutput(m1.Run(last+"; echo exit code $?"), unconfirmed, "exit code 3")
	},
}, {
	Name:    "the old cluster has the token of the restore",
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		const restore = "etcd-monitor ctl snapshot restore --initial-cluster-token=always --kubernetes=no "
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save b.db", "etcdctl put later value", "etcdctl snapshot save later.db")
		carryOut(s, m1.Run(restore+"b.db"))

		ofLater := stepWith(s, m1.Run(restore+"later.db"), "Count the keys")
		s.RequireOutput(m1.RunExpectingFailure(ofLater), otherData, "the revision is")
		m1.Run("etcdctl del --prefix " + TestKeyPrefix)
		s.RequireOutput(m1.RunExpectingFailure(ofLater), otherData, "has 0 keys")

		// This cluster has the ID and the whole history of the backup.
		plan := m1.Run(restore + "b.db")
		last := stepWith(s, plan, "Count the keys")
		s.RequireOutput(m1.Run(last), "the same token", unconfirmed)

		carryOut(s, plan)
		s.RequireOutput(m1.Run(last), usable)
	},
}, {
	Name: "one member still serves its old data",
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcd-monitor ctl snapshot save b.db")
		plan := m1.Run("etcd-monitor ctl snapshot restore b.db")
		s.RequireOutput(plan, "All machines need this one plan")
		for _, m := range s.Machines()[:2] {
			m.Run(stepWith(s, plan, "machine of "+m.Name()), stepWith(s, plan, "every member above"), stepWith(s, plan, "with restored data"))
		}

		s.Eventually("m1 serves", m1.Read)
		s.RequireOutput(m1.RunExpectingFailure(stepWith(s, plan, "Count the keys")), otherData, "followed another plan")
	},
}, {
	Name:    "a packed backup is restored for Kubernetes without a temporary directory",
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		const restore = "etcd-monitor ctl snapshot restore --kubernetes=yes "
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save first.db")
		carryOut(s, m1.Run(restore+"first.db"))
		m1.Run("etcdctl put later value", "etcdctl snapshot save later.db", "gzip -k later.db")

		// The revision follows the clock in whole seconds, so a plan of the same second would get the fixed bump.
		time.Sleep(time.Second)
		plan := m1.Run("TMPDIR=/dev/null " + restore + "later.db.gz --initial-cluster=m1=" + m1.PeerURL())
		carryOut(s, plan)
		s.RequireOutput(m1.Run("etcdctl get x -w fields"), `"Revision" : `+s.Find(plan, `"raise_to":(\d+)`)+"\n")

		// The keys of this backup include the trace of a bump.
		plan = m1.Run(restore + "later.db")
		carryOut(s, plan)
		s.RequireOutput(m1.Run(stepWith(s, plan, "Count the keys")), usable)
	},
}}

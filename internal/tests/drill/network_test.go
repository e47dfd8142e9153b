package drill

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

var networkDrills = []Drill{{
	Name:    "the leader is cut off",
	Follows: []string{"EtcdNetworkPartition#diagnosis", "EtcdNetworkPartition#mitigation"},
	Options: etcdtest.Options{Proxied: true},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		m3.MakeLeader()
		etcdtest.OK(s.T, s.Cluster.Isolate(m3.Index(), etcdtest.Cut))
		s.Eventually("the others have a leader", s.Machine(1).Read)
		m3.Try(PrintedCommands(m3.Diagnose("EtcdNetworkPartition"))...)
		m3.Inspect("EtcdNetworkPartition#diagnosis", "no leader", "lost TCP streaming", "peer became inactive")

		check := s.Commands("EtcdNetworkPartition#mitigation")[0]
		m3.RunExpectingFailure(check)
		s.Cluster.Heal()
		m3.Repeat(check)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "split brain, and the majority is kept",
	Follows: []string{"EtcdSplitBrain#diagnosis", "EtcdSplitBrain#mitigation", replaceWithCtl},
	Options: etcdtest.Options{Proxied: true},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		splitOff(m3)
		m1.Diagnose("EtcdSplitBrain")
		m1.Inspect("EtcdSplitBrain#diagnosis", "IS LEADER", `"ClusterID"`, `"MemberID"`, `"Leader"`, `"Revision"`)

		s.RequireOutput(keepOneSide(m1, m3), "m3")
		replace(m3)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "split brain, and the forced side is kept",
	Follows: []string{"EtcdSplitBrain#mitigation", addAgain},
	Options: etcdtest.Options{Proxied: true},
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		splitOff(m1)

		keepOneSide(m1, m2, m3)
		rejoin(m3, addAgain)
		m2.InPlaceOf(3)
		rejoin(m2, addAgain)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "split brain after separate restores",
	Follows: []string{"EtcdSplitBrain#mitigation", "EtcdSplitBrain#correct-the-peer-url", addAgain},
	Options: etcdtest.Options{Proxied: true},
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		m1.Run("etcd-monitor ctl snapshot save snapshot.db")
		for _, m := range s.Machines() {
			m.KillAndWipe()
		}
		for _, m := range s.Machines() {
			m.Run("etcdutl snapshot restore snapshot.db --data-dir /var/lib/etcd", "systemctl start etcd")
		}
		writeThroughEach(s)

		s.Set("MEMBER_ID", s.Find(keepOneSide(m1, m2, m3), `(\w+) [|│] +started`))
		m1.Follow("EtcdSplitBrain#correct-the-peer-url")
		rejoin(m3, addAgain)
		m2.InPlaceOf(3)
		rejoin(m2, addAgain)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a member was bootstrapped as a new cluster",
	Follows: []string{"EtcdClusterIDMismatch#diagnosis", "EtcdClusterIDMismatch#mitigation", replaceWithCtl},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		m3.KillAndWipe()
		m3.Configure("--initial-cluster=m3=" + m3.PeerURL())
		m3.Run("systemctl start etcd")
		m1.Run(PrintedCommands(m1.Diagnose("EtcdClusterIDMismatch"))...)
		m1.Inspect("EtcdClusterIDMismatch#diagnosis", `"ClusterID"`, "etcd_monitor_member_info{")

		s.Set("ONE", m3.ClientURL())
		m1.Follow("EtcdClusterIDMismatch#mitigation")
		replace(m3)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the certificate of the members expires",
	Follows: []string{"EtcdCertificateExpiring#diagnosis", "EtcdCertificateExpiring#mitigation"},
	Options: etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true}},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		client, err := os.ReadFile(s.Cluster.ClientCert().CertFile)
		etcdtest.OK(s.T, err)
		s.WriteFile("/etc/etcd-monitor/client.pem", string(client))
		m1.Try(PrintedCommands(m1.Diagnose("EtcdCertificateExpiring"))...)
		m1.Inspect("EtcdCertificateExpiring#diagnosis", "= server", "= client", "notAfter=")
		m1.RunExpectingFailure(s.Commands("EtcdCertificateExpiring#mitigation")[0])

		// The runbook says that etcd needs no restart for that.
		renewFor(s, "127.0.0.1")
		m1.Follow("EtcdCertificateExpiring#mitigation")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a renewed certificate locks new clients out",
	Follows: []string{"EtcdNewConnectionsFailing#diagnosis", "EtcdNewConnectionsFailing#mitigation"},
	Options: etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true}},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		renewFor(s, "127.9.9.9")
		diagnosis := s.Commands("EtcdNewConnectionsFailing#diagnosis")
		m1.RunExpectingFailure(diagnosis[0])
		s.RequireOutput(m1.Try(diagnosis[1]), "127.9.9.9")

		renewFor(s, "127.0.0.1")
		m1.Follow("EtcdNewConnectionsFailing#mitigation")
		s.AwaitRecovery(3)
	},
}}

// renewFor replaces the server certificate of all members with one for that host.
func renewFor(s *Site, host string) {
	renewed, err := s.Cluster.CA().Issue(etcdtest.Cert{Name: "renewed", Hosts: []string{host}, NotAfter: time.Now().AddDate(1, 0, 0)})
	etcdtest.OK(s.T, err)

	inUse := filepath.Join(s.Cluster.Dir(), "server-*")
	s.Machine(1).Run("cp "+renewed.CertFile+" "+inUse+".crt", "cp "+renewed.KeyFile+" "+inUse+".key")
}

// splitOff forces a member into a cluster of its own while the others go on.
func splitOff(m *Machine) {
	s := m.site
	etcdtest.OK(s.T, s.Cluster.Isolate(m.Index(), etcdtest.Cut))
	etcdtest.OK(s.T, m.Stop(s.T.Context()))
	etcdtest.OK(s.T, m.RestartForceNewCluster(s.T.Context()))
	writeThroughEach(s)
}

// writeThroughEach gives each part of a split cluster keys that the others lack.
func writeThroughEach(s *Site) {
	for _, each := range s.Machines() {
		s.Eventually(each.Name()+" accepts a write", func(ctx context.Context) error {
			_, err := s.Cluster.Client(s.T, each.ClientURL()).Put(ctx, "/written/through/"+each.Name(), "x")
			return err
		})
	}
}

// keepOneSide follows the runbook until the other parts are stopped, and returns the member list of
// the part that is kept.
func keepOneSide(kept *Machine, others ...*Machine) string {
	s := kept.site
	s.Set("KEPT", kept.ClientURL())
	s.Set("OTHER", others[0].ClientURL())
	blocks := s.Blocks("EtcdSplitBrain#mitigation")

	kept.Run(blocks[0]...)
	s.RequireOutput(kept.Try(blocks[1]...), "> /written/through/"+others[0].Name())

	for _, m := range others {
		s.Set("OTHER", m.ClientURL())
		m.Run(blocks[2]...)
	}
	kept.Run("etcd-monitor ctl snapshot check kept.*.db other.*.db")
	s.Cluster.Heal()
	return kept.Run(blocks[3]...)
}

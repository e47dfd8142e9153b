// Package drill carries out our advice. A drill causes a fault on real etcd, takes the commands
// from the text that a user sees, runs them as printed, and checks that the problem has ended:
//
//	Drill{
//		Name:    "a member has lost its data",
//		Follows: []string{"EtcdMemberDown#replace-a-member"},
//		Run: func(s *Site) {
//			s.Machine(3).Lose()
//			s.Machine(3).Follow("EtcdMemberDown#replace-a-member")
//			s.Recovered(3)
//		},
//	}
//
// Only the sh blocks of a runbook are run, so every step that matters belongs in one. Procedures
// that exclude each other get a heading each.
//
// A drill changes in a command only what its reader would change: the example addresses
// (10.0.0.1 to 10.0.0.3 are the machines of m1 to m3), paths such as /var/lib/etcd, and
// placeholders such as MEMBER_ID. It answers questions at a terminal. etcdctl and etcdutl are
// those of the cluster's release. Only systemd, the kubelet and Compose are stood in for.
package drill

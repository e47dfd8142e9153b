// Package drill tests the runbooks by following them. A drill injects a fault into a real etcd
// cluster, extracts the commands from the text that a user sees, runs them as printed, and checks
// that the problem is resolved:
//
//	Drill{
//		Name:    "a member has lost its data",
//		Follows: []string{"EtcdMemberDown#replace-a-member"},
//		Run: func(s *Site) {
//			s.Machine(3).KillAndWipe()
//			s.Machine(3).Follow("EtcdMemberDown#replace-a-member")
//			s.AwaitRecovery(3)
//		},
//	}
//
// Only a runbook's sh blocks are run, so every essential step must be in one. Alternative
// procedures need separate headings.
//
// A drill changes only those parts of a command that a reader would change: the example addresses
// (10.0.0.1 to 10.0.0.3 are the machines of m1 to m3), paths such as /var/lib/etcd, and
// placeholders such as MEMBER_ID. It answers prompts through a terminal. etcdctl and etcdutl match
// the cluster's release. Only systemd, the kubelet and Compose are faked.
package drill

package check_test

import (
	"net/netip"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var identityCases = hostCases{
	check.MemberRemoved: {
		{name: "added again", given: all(added, dataOf(9)), finds: critical, says: "Do not add m1 again"},
		{name: "its successor has run here", given: all(othersGoOn, dataOf(9)), finds: critical, says: "member replace m1 m1"},
		{
			name: "its successor runs elsewhere", given: all(answersUnseen, dataOf(9), othersHaveQuorum),
			finds: critical, says: "a name and addresses of its own",
		},
	},
	check.MemberStopped: {
		{name: "added, and never started", given: all(neverStarted, added), finds: warning, says: "--initial-cluster-state=existing"},
		{name: "never added", given: all(neverStarted, removed), finds: warning, says: "member add m1"},
	},
	check.WrongIdentity: {
		{name: "a clone of a disk", given: onAnotherHost, finds: warning, says: "a name and addresses of its own"},
		{name: "a copy of the settings", given: all(onAnotherHost, neverStarted), finds: warning, says: "it has the name of member m1"},
		{name: "a clone with its own settings", given: all(removed, dataOf(2), notReportedAsStopped), finds: warning, says: "member add m1"},
		{name: "a clone that was added", given: all(added, dataOf(2), notReportedAsStopped), finds: warning, says: "Do not add m1 again"},
		{
			name: "added to a restored cluster", given: all(added, stored(func(d *host.Stored) { d.ClusterID = 0xc2 }), notReportedAsStopped),
			finds: warning, says: "belongs to another cluster",
		},
		{name: "its process is hidden behind NAT", given: all(answersUnseen, func(s *scene) { s.Active = true })},
	},
}

func othersHaveQuorum(s *scene)     { s.stopped = warning }
func notReportedAsStopped(s *scene) { s.stopped = "" }

func dataOf(id cluster.ID) hostChange { return stored(func(d *host.Stored) { d.ID = id }) }

// withPeers lists the peers at the URLs in the settings, and gives them a quorum.
func withPeers(m1 Member) hostChange {
	at := func(url string) Member {
		return func(a *cluster.Answer, l *cluster.ListedMember) { a.Status.Leader, l.PeerURLs = 2, []string{url} }
	}
	return all(answers(m1, at("https://192.0.2.2:2380"), at("https://192.0.2.3:2380")), othersHaveQuorum)
}

func removed(s *scene) { withPeers(StrayEndpoint)(s) }

// added lists a learner that has never started at the member's peer URL.
func added(s *scene) {
	s.Site.DataDir = s.Data.OnHost
	withPeers(func(a *cluster.Answer, l *cluster.ListedMember) {
		Unstarted(a, l)
		l.IsLearner = true
	})(s)
}

// onAnotherHost puts the files of m1 on a second host, while m1 is running.
func onAnotherHost(s *scene) {
	answersUnseen(s)
	s.here.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.9")}
}

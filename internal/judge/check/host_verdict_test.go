package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var verdictCases = hostCases{
	check.MemberStopped: {
		{name: "with all others", given: all(), finds: critical, says: "systemctl start"},
		{
			name: "with the state of its unit", given: func(s *scene) { s.State = "The unit has failed." }, finds: critical,
			says: "The unit has failed.",
		},
		{name: "the others have a quorum", given: othersGoOn, finds: warning},
		{name: "the quorum is lost", given: answers(Killed, Leaderless, Killed), finds: critical},
		{name: "for a reason", given: free(0), finds: critical, says: "Then start m1", also: "critical disk_full"},
		{name: "it runs", given: running},
		{name: "its process is hidden, and it answers", given: answersUnseen},
	},
	check.ContainerEnds: {
		{name: "of a missing member", given: all(noMember, container("etcd-1")), finds: critical, says: "docker logs etcd-1"},
		{name: "of another cluster", given: all(running, container(""))},
	},
	check.NoEtcdHere: {
		{name: "SQLite", given: all(noMember, sqlite), finds: cluster.SeverityUnknown, says: "SQLite"},
		{name: "an etcd answers all the same", given: all(noMember, sqlite, answers(Healthy))},
		{name: "a member is installed too", given: sqlite},
		{name: "an empty host", given: noMember},
	},
	check.HostDenied: {
		{
			name: "a manifest", given: all(noMember, deniedManifest), finds: cluster.SeverityUnknown,
			says: "/manifests/etcd.yaml: use sudo",
		},
		{name: "the cluster answers all the same", given: all(noMember, deniedManifest, answers(Healthy))},
		{name: "a key", given: all(running, deniedKey, rejectsUs), finds: cluster.SeverityUnknown, says: "/pki/client.key"},
		{
			name: "its configuration", given: all(configFile(""), running, file("config-file", unchecked), rejectsUs),
			finds: cluster.SeverityUnknown, says: "/etc/etcd/config-file",
		},
		{name: "a key of a member that is stopped", given: deniedKey},
	},
	check.NoAcceptedCertificate: {
		{
			name: "rejected", given: all(running, noCertificate, rejectsUs), finds: cluster.SeverityUnknown,
			says: "signed by /etc/etcd/trusted-ca-file",
		},
		{name: "the user has named one", given: all(running, noCertificate)},
		{name: "root may have one", given: all(running, noCertificate, deniedKey, rejectsUs), also: "unknown host_denied"},
		{name: "a timeout", given: all(running, noCertificate, silent(timeout)), also: "critical member_waits_for_peers"},
	},
	check.MemberWaitsForPeers: {
		{
			name: "one of three", given: all(running, silent(timeout)), finds: critical,
			says: "repair quorum --data-dir=/var/lib/etcd",
		},
		{name: "it may only be busy", given: all(running, silent(timeout)), finds: critical, says: "[Check whether the process is busy"},
		{
			name: "its evidence", finds: critical, says: "3 voting members.[Its process 100 started",
			given: all(running, silent(timeout), func(s *scene) { s.Process.Started = Now.AddDate(0, 0, -1) }),
		},
		{name: "it has no peers", given: all(flags("--initial-cluster=m1="+peerURL), running, silent(timeout))},
		{name: "its port is closed", given: all(running, silent(cluster.ReasonRefused))},
		{name: "others answer", given: all(running, answers(FailsWith(timeout), Healthy, Healthy))},
		{name: "a process of another user", given: all(running, silent(timeout), func(s *scene) { s.Foreign = true })},
	},
	check.OtherMemberHere: {
		{name: "it runs", given: all(running, notChosen), finds: info, says: "at https://192.0.2.1:2379"},
		{name: "it is stopped", given: notChosen, finds: info, says: "is not running"},
		{name: "it should run, and cannot", given: all(noRoomForALog, notChosen), finds: warning, says: "is full"},
		{name: "it is left over", given: all(noRoomForALog, notChosen, func(s *scene) { s.Wanted = false }), finds: info},
		{name: "the container behind our endpoint", given: all(running, notChosen, func(s *scene) { s.OwnNetwork = true })},
	},
}

var rejectsUs = silent(cluster.ReasonTLSClientCertRejected)

func noMember(s *scene)       { s.here.Members, s.stopped = nil, "" }
func notChosen(s *scene)      { s.here, s.stopped = s.here.With(nil), "" }
func sqlite(s *scene)         { s.here.NoEtcd = "k3s keeps its data in SQLite." }
func deniedManifest(s *scene) { s.here.Denied = []string{"/manifests/etcd.yaml"} }
func deniedKey(s *scene)      { s.Connection.Denied = "/pki/client.key" }
func noCertificate(s *scene)  { s.Connection.NoCertificate = true }

func container(member string) hostChange {
	return func(s *scene) {
		s.here.Containers = []host.Container{{Name: "etcd-1", State: "keeps restarting", ShowLog: "docker logs etcd-1", Member: member}}
	}
}

func othersGoOn(s *scene) {
	ledBy2 := WithStatus(func(status *cluster.Status) { status.Leader = 2 })
	answers(Killed, ledBy2, ledBy2)(s)
	s.stopped = warning
}

// answersUnseen is a member that works, and whose process we cannot see.
func answersUnseen(s *scene) {
	answers(Healthy, Healthy, Healthy)(s)
	s.stopped = ""
}

func TestHostProblemsDetermineHealthState(t *testing.T) {
	for _, c := range []struct {
		name  string
		given hostChange
		want  cluster.HealthState
		stops check.ID
	}{
		{name: "it works", given: running, want: cluster.Healthy},
		{name: "only its next start fails", given: all(running, flags("--novel=1")), want: cluster.Degraded},
		{name: "its next start removes the others", given: all(running, forced(0)), want: cluster.Degraded},
		{name: "its next start loses its data", given: all(running, func(s *scene) { s.Data.OnHost = "" }), want: cluster.Degraded},
		{name: "its next start loses its write-ahead log", given: all(running, file("wal-dir", unmounted)), want: cluster.Degraded},
		{name: "its next start loses its log", given: all(running, file("log-outputs", unmounted)), want: cluster.Healthy},
		{name: "the others go on", given: all(othersGoOn, noRoomForALog), want: cluster.Degraded, stops: check.DiskFull},
		{name: "a certain cause", given: file("key-file", missing), want: cluster.Unhealthy, stops: check.CertificateFiles},
		{name: "a possible cause", given: twin, want: cluster.Unhealthy},
		{name: "we may not ask", given: all(running, deniedKey, rejectsUs), want: cluster.HealthUnknown},
		{name: "there is no etcd", given: all(noMember, sqlite), want: cluster.HealthUnknown},
	} {
		s := newScene(t, c.given)
		health, _ := s.judged()
		if stops := check.StartBlocker(s.here, s.Member, Now); health.State != c.want || stops != c.stops {
			t.Errorf("%s: %s, stopped by %q; want %s and %q", c.name, health.State, stops, c.want, c.stops)
		}
	}
}

// Each cause is reported once, and the cause that stopped etcd comes first.
func TestHostAndLogFindingsAreMerged(t *testing.T) {
	for _, c := range []struct {
		name  string
		given hostChange
		want  string // the causes with their sources, in their order
	}{
		{name: "only the log has a cause", given: all(), want: "disk_full log"},
		{name: "both have the same", given: free(0), want: "disk_full host"},
		{name: "the log confirms a possible one", given: free(1 << 20), want: "disk_full host"},
		{name: "the log has one of two", given: all(free(0), locked), want: "disk_full host, data_dir_locked host"},
		{name: "the log is of an earlier start", given: flags("--novel=1"), want: "flag_unknown host"},
		{name: "the host has only a possible one", given: twin, want: "disk_full log, second_manifest host"},
	} {
		s := newScene(t, c.given)
		s.logged = []check.Finding{{ID: check.DiskFull, Severity: critical, Source: check.Log, Member: "m1"}}

		var got []string
		for _, f := range s.findings() {
			if f.ID != check.MemberStopped {
				got = append(got, fmt.Sprint(f.ID, " ", f.Source))
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Connections to old addresses time out, as they do if the network fails.
func TestChangedPeerURLExplainsPeerTimeouts(t *testing.T) {
	s := newScene(t, all(waiting, storedPeerURLs("https://192.0.2.9:2380")))
	s.logged = []check.Finding{{ID: check.SlowNetwork, Severity: warning, Source: check.Log, Detail: check.NotConnected}}

	found := s.findings()
	if len(found) != 2 || found[1].ExplainedBy != check.PeerURLChanged || len(found[1].Steps) > 0 {
		t.Errorf("got %+v", found)
	}
}

// noRoomForALog certainly stops a start, which a full disk alone does not.
func noRoomForALog(s *scene) { s.Data.Disk.V.Free, s.Data.HasLog = 0, false }

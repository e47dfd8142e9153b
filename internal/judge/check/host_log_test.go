package check_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// logLine returns a line that was written that many seconds ago.
func logLine(ago int, level, message, fields string) string {
	at := Now.Add(-time.Duration(ago) * time.Second).Format(time.RFC3339)
	return fmt.Sprintf(`{"level":%q,"ts":%q,"caller":"etcdserver/server.go:1","msg":%q%s}`+"\n", level, at, message, fields)
}

// failedProbes returns two rounds of errors about m2 and m3. N stands for the number of the peer.
func failedProbes(ago int, err string) (log string) {
	for _, ago := range []int{ago + 5, ago} {
		for _, peer := range []string{"2", "3"} {
			fields := fmt.Sprintf(`,"remote-peer-id":%q,"error":%q`, peer, strings.ReplaceAll(err, "N", peer))
			log += logLine(ago, "warn", "prober detected unhealthy status", fields)
		}
	}
	return log
}

func TestLogDeterminesRootCauseAndFirstStep(t *testing.T) {
	const (
		dial       = "dial tcp 192.0.2.N:2380: "
		noRoute    = dial + "connect: no route to host"
		refused    = dial + "connect: connection refused"
		testsPorts = "nc -vz -w 3 192.0.2.2 2380 nc -vz -w 3 192.0.2.3 2380"
	)
	var (
		starts  = logLine(9, "info", "starting an etcd server", "")
		sigterm = logLine(20, "info", "received signal; shutting down", `,"signal":"terminated"`)

		waits      = all(running, silent(timeout))
		alone      = all(running, answers(Leaderless, FailsWith(timeout), FailsWith(timeout)), peerPorts("", timeout, timeout))
		leaderless = all(running, answers(Leaderless, Leaderless, Leaderless))
		closed     = cluster.ReasonRefused
		staticPod  = func(s *scene) { s.Site = platform.Site{Name: platform.Kubeadm, Manifest: "/manifests/etcd.yaml"} }
	)

	for name, c := range map[string]struct {
		given hostChange
		log   string
		first check.ID
		says  string // in the first finding or the first step
	}{
		"no route": {given: waits, log: failedProbes(1, noRoute), first: check.SlowNetwork, says: testsPorts},
		"dropped":  {given: waits, log: failedProbes(1, dial+"i/o timeout"), first: check.SlowNetwork, says: "firewall"},
		"denied":   {given: waits, log: failedProbes(1, dial+"connect: permission denied"), first: check.SlowNetwork, says: testsPorts},
		"refused":  {given: waits, log: starts + failedProbes(1, refused), first: check.PeerDown, says: testsPorts},
		"DNS":      {given: waits, log: failedProbes(1, "dial tcp: lookup mN: no such host"), first: check.SlowNetwork, says: "hosts m2"},
		"TLS":      {given: waits, log: failedProbes(1, "x509: certificate signed by unknown authority"), first: check.CertificateOtherCA},
		"reset":    {given: waits, log: failedProbes(1, "EOF"), first: check.MemberWaitsForPeers, says: "other members are running"},
		"its disk": {given: waits, log: logLine(1, "warn", "slow fdatasync", `,"took":"9s"`), first: check.SlowDisk},

		"rejections among timeouts": {
			given: waits, log: failedProbes(11, noRoute) + failedProbes(1, dial+"i/o timeout"), first: check.SlowNetwork, says: "no route",
		},
		"a name like a flag": {given: waits, log: failedProbes(1, "lookup -s: no such host"), first: check.SlowNetwork, says: "hosts HOST"},
		"only it responds":   {given: alone, log: failedProbes(1, noRoute), first: check.SlowNetwork, says: testsPorts},
		"all respond":        {given: leaderless, log: failedProbes(1, noRoute), first: check.SlowNetwork, says: testsPorts},
		"all respond, and refuse peers": {
			given: all(leaderless, peerPorts(closed, closed, closed)), log: failedProbes(1, refused), first: check.PeerDown, says: testsPorts,
		},

		"errors that have ended": {given: waits, log: failedProbes(60, noRoute), first: check.MemberWaitsForPeers, says: "busy"},
		"the hosts are back": {
			given: all(running, answers(Leaderless, Killed, Killed)), log: failedProbes(1, noRoute), first: check.MemberDown,
		},

		"a unit is stopped":       {given: all(), log: sigterm, first: check.MemberStopped, says: "SIGTERM"},
		"a static pod is stopped": {given: staticPod, log: sigterm, first: check.MemberStopped, says: "liveness probe"},
		"a container is stopped":  {given: all(noMember, container("m1")), log: sigterm, first: check.Killed, says: "SIGTERM"},
		"it has started since":    {given: all(), log: sigterm + starts, first: check.MemberStopped, says: "fix any error"},
		"it cannot start again":   {given: flags("--novel=1"), log: sigterm, first: check.FlagUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			found := newScene(t, c.given).withLog(c.log)
			step := check.Plan(found)[0]

			said := found[0].Text + " " + step.Text + " " + strings.Join(step.Commands, " ")
			if found[0].ID != c.first || !strings.Contains(said, c.says) {
				t.Errorf("want %s and %q, got %s\n%s", c.first, c.says, said, outline(found))
			}
		})
	}
}

func TestLiveResponseOverridesLogFindings(t *testing.T) {
	log := failedProbes(1, "dial tcp 192.0.2.N:2380: connect: no route to host") +
		logLine(1, "info", "received signal; shutting down", `,"signal":"terminated"`)

	if faults, _ := check.SplitFaultsAndRemarks(newScene(t, answersUnseen).withLog(log)); len(faults) > 0 {
		t.Error(outline(faults))
	}
}

func peerPorts(failures ...cluster.Reason) hostChange {
	return func(s *scene) { s.cluster = s.cluster.WithPeerPorts(failures...) }
}

// withLog returns all findings, with their steps, if m1 has written that log.
func (s *scene) withLog(log string) []check.Finding {
	own, err := AnalyseLocalLog(log, s.here, s.Process != nil)
	if err != nil {
		s.t.Fatal(err)
	}

	_, e := s.judged()
	s.logged, _ = own.Beside(e)

	health, _ := s.judged()
	return check.Advise(health.Findings, check.Situation{Evidence: *e, Logs: own, Host: s.here})
}

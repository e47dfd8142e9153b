package check_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// TestDiagnoseDoesNotSuggestItself tries every entry, from every source, on a host that has all members.
func TestDiagnoseDoesNotSuggestItself(t *testing.T) {
	here := &host.Host{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
	clusters := []Cluster{Of(Killed), Of(Healthy, Healthy, Killed), Of(Leaderless, Killed, Killed)}
	for _, e := range Examples {
		clusters = append(clusters, e.Cluster)
	}

	for _, c := range clusters {
		view := c.CheckedView()
		s := check.Situation{Evidence: *view.Evidence(Now), Host: here, InDiagnose: true}
		s.Configured, s.Verdict.List = []string{"localhost:2379"}, slices.Clone(s.Verdict.List)
		for i := range s.Verdict.List {
			s.Verdict.List[i].PeerURLs = []string{peerURL}
		}

		expectNoCircle(t, check.Advise(view.Health.Findings, s))
		for _, entry := range check.All() {
			for _, source := range entry.Needs {
				if source == check.Log || source == check.Host {
					expectNoCircle(t, check.Advise([]check.Finding{{ID: entry.ID, Source: source, Member: "m1", Severity: cluster.Critical}}, s))
				}
			}
		}
	}
}

func expectNoCircle(t *testing.T, advised []check.Finding) {
	t.Helper()
	for _, f := range advised {
		for _, step := range f.Steps {
			// With sudo, from a client's host, or from that of a member that is no longer listed, it is another command.
			another := f.ID == check.HostDenied || f.ID == check.ClusterNotChosen ||
				strings.Contains(step.Text, "from the client's host") || strings.Contains(step.Text, "Stop the removed members")
			same := func(command string) bool {
				return strings.HasSuffix(command, "etcd-monitor diagnose") || strings.HasSuffix(command, "diagnose --endpoints=ENDPOINT")
			}
			if (!another && slices.ContainsFunc(step.Commands, same)) || strings.HasSuffix(step.String(), "runbook `.") {
				t.Fatalf("%s: %s", f.ID, step)
			}
		}
	}
}

func TestHostFlawsDegradeAndLogsCaution(t *testing.T) {
	rejected := check.Finding{ID: check.CertificateOtherCA, Severity: warning, Source: check.Log, Text: "It rejects.", Detail: check.OfClients}
	ended := rejected
	ended.Ended = Now
	logs := func(f check.Finding) hostChange { return func(s *scene) { s.logged = []check.Finding{f} } }

	for name, c := range map[string]struct {
		given           hostChange
		reason, caution string
	}{
		"nothing is wrong":        {given: running},
		"its next start fails":    {given: all(running, flags("--novel=1")), reason: "will fail at its next start"},
		"a harmless change":       {given: all(running, flags("--log-level=warn"))},
		"its next peer port":      {given: all(running, movedTo("https://192.0.2.1:2390")), reason: "may lose its peers"},
		"it has no peers to lose": {given: all(running, answers(Healthy), flags("--initial-cluster=m1="+peerURL), movedTo("https://192.0.2.1:2390"))},
		"it rejects clients":      {given: all(running, logs(rejected)), caution: "It rejects."},
		"it did":                  {given: all(running, logs(ended))},
	} {
		health, _ := newScene(t, c.given).judged()
		want := cluster.Healthy
		if c.reason != "" {
			want = cluster.Degraded
		}
		if health.State != want || !strings.Contains(health.Summary(), c.reason) || health.Caution() != c.caution {
			t.Errorf("%s: %s: %q, with the caution %q", name, health.State, health.Summary(), health.Caution())
		}
	}
}

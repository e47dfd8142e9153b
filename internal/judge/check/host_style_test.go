package check_test

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func variableOf(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// asVariables moves all flags into the environment.
func asVariables(s *scene) {
	for _, arg := range s.args {
		flag, value, _ := strings.Cut(arg[2:], "=")
		s.variables = append(s.variables, variableOf(flag)+"="+value)
	}
	s.args = nil
	s.parse()
}

func TestNoStepAdvisesAFlagInPlaceOfAVariable(t *testing.T) {
	flagName := regexp.MustCompile(`--([a-z]+(?:-[a-z0-9]+)+)`)
	hosts := map[string]*host.Host{"unknown": nil, "variables": newScene(t, asVariables).here, "file": newScene(t, configFile("")).here}

	for name, here := range hosts {
		for _, entry := range check.All() {
			found := []check.Finding{{ID: entry.ID, Source: entry.Needs[0]}}
			for _, step := range check.Advise(found, check.Situation{Host: here})[0].Steps {
				for _, match := range flagName.FindAllStringSubmatch(step.Text, -1) {
					flag := match[1]
					isSetting := host.KindOf(flag) != "" && flag != "config-file" && flag != host.ForceNewCluster
					if isSetting && (here != nil || !strings.Contains(step.Text, variableOf(flag))) {
						t.Errorf("%s, %s: --%s in %q", name, entry.ID, flag, step.Text)
					}
				}
			}
		}
	}
}

func TestHostFixCoversAllAffectedSettings(t *testing.T) {
	const loopback, plainPeer = "https://localhost:2379", "http://192.0.2.1:2380"
	newAddress := func(s *scene) { s.here.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.7")} }
	secondAddress := func(s *scene) { s.here.Addresses = append(s.here.Addresses, netip.MustParseAddr("192.0.2.8")) }
	nearlyFull := all(running, answers(WithDBSize(0.99*GiB)))
	kubernetes := func(s *scene) { s.cluster = s.cluster.With(func(v *View) { v.Kubernetes = cluster.Known(true) }) }

	const localPeer = "http://localhost:2380"
	const former = "https://192.0.2.9:2379"
	formerFails := func(s *scene) {
		s.cluster = s.cluster.With(func(v *View) {
			v.Verdict.Failed = []cluster.EndpointFailure{{Endpoint: former, Failure: cluster.Failure{Reason: cluster.ReasonTimeout}}}
		})
	}

	for name, c := range map[string]struct {
		given hostChange
		want  []string
		never string
	}{
		"a new address": {
			given: all(metricsAt("192.0.2.1:2381"), asVariables, newAddress),
			want: []string{
				"LISTEN_PEER_URLS=https://192.0.2.7:2380 in etcd.env:5", "LISTEN_CLIENT_URLS=https://192.0.2.7:2379",
				"METRICS_URLS=http://192.0.2.7:2381", "ADVERTISE_CLIENT_URLS=https://192.0.2.7:2379",
				"ADVERTISE_PEER_URLS=https://192.0.2.7:2380", "CLUSTER=m1=https://192.0.2.7:2380" + twoPeers,
				"covers 192.0.2.7 at /etc/etcd/cert-file", "covers 192.0.2.7 at /etc/etcd/peer-cert-file",
				"member update 1 --peer-urls=https://192.0.2.7:2380",
			},
		},
		"a choice of addresses": {given: all(newAddress, secondAddress), want: []string{"https://ADDRESS:2379", "--peer-urls=URL"}},
		"two lost addresses":    {given: all(metricsAt("192.0.2.9:2381"), newAddress), want: []string{"192.0.2.9 used", "192.0.2.1 used"}},
		"a mistyped address":    {given: metricsAt("192.0.2.9:2381"), want: []string{"=http://192.0.2.1:2381"}, never: "member update"},
		"half a move": {
			given: all(newAddress, movedTo("https://192.0.2.7:2380"), flags("--listen-client-urls=https://0.0.0.0:2379")),
			want:  []string{"--advertise-client-urls=https://192.0.2.7:2379", "member update 1"},
		},
		"only the advertised address is old": {
			given: all(flags("--advertise-client-urls="+former), running, secondAddress, formerFails),
			want:  []string{"--advertise-client-urls=" + clientURL, "through NAT, change nothing"},
		},
		"localhost for peers": {
			given: all(movedTo(localPeer), storedPeerURLs(localPeer), running, answers(WithListedURLs(clientURL, localPeer))),
			want:  []string{"--listen-peer-urls=" + plainPeer, "opens a port without TLS", "The wait has timed out", "--peer-urls=" + plainPeer},
		},
		"NAT leads here": {given: all(flags("--advertise-client-urls="+former), running), never: "no response"},
		"localhost for clients": {
			given: all(flags("--advertise-client-urls="+loopback), asVariables, running, answers(WithListedURLs(loopback, peerURL))),
			want:  []string{"ETCD_ADVERTISE_CLIENT_URLS=" + clientURL, "systemctl restart"},
		},
		"http with a name": {given: flags("--advertise-client-urls=http://m1:2379"), want: []string{"client-urls=https://m1:2379"}},
		"http for peers": {
			given: all(flags("--initial-advertise-peer-urls="+plainPeer, "--initial-cluster=m1="+plainPeer), storedPeerURLs(plainPeer)),
			want:  []string{"advertise-peer-urls=" + peerURL, "--initial-cluster=m1=" + peerURL, "update 1 --peer-urls=" + peerURL},
		},
		"a removed flag, a value and a file": {
			given: all(flags("--enable-v2", "--quota-backend-bytes=8G", "--election-timeout=1"), file("key-file", missing)),
			want:  []string{"remove --enable-v2", "Correct --quota-backend-bytes", "/etc/etcd/key-file", "five times"},
		},
		"a misspelt flag and a file": {
			given: all(without("cert-file"), flags("--cert-fil=/a"), file("peer-key-file", missing)),
			want:  []string{"remove --cert-fil ", "/etc/etcd/peer-key-file"}, never: "is not set",
		},
		"two switches": {given: flags("--pre-vote", "true", "--enable-pprof", "true"), want: []string{"of --pre-vote", "of --enable-pprof"}},
		"two ports":    {given: all(listener("192.0.2.1:2379", 7), listener("192.0.2.1:2380", 7)), want: []string{"listen-peer", "listen-client"}},
		"no certificate and no key": {
			given: all(without("cert-file"), without("key-file"), asVariables), want: []string{"Set ETCD_CERT_FILE", "Set ETCD_KEY_FILE"},
		},

		"nothing compacts": {given: all(asVariables, nearlyFull), want: []string{"ETCD_AUTO_COMPACTION_RETENTION=1h", "in etcd.env."}},
		"a flag among variables": {
			given: all(asVariables, flags("--auto-compaction-retention=0"), nearlyFull),
			want:  []string{"ETCD_AUTO_COMPACTION_MODE=periodic and --auto-compaction-retention=1h"},
		},
		"a file":        {given: all(configFile(""), nearlyFull), want: []string{"auto-compaction-retention: 1h", "/etc/etcd/config-file"}},
		"etcd compacts": {given: all(flags("--auto-compaction-retention=72"), nearlyFull), want: []string{`already "72"`}, never: "turn on"},
		"a duration in revision mode": {
			given: all(flags("--auto-compaction-mode=revision", "--auto-compaction-retention=1h"), nearlyFull),
			want:  []string{"--auto-compaction-mode=periodic"}, never: `already "1h"`,
		},
		"Kubernetes compacts": {given: all(nearlyFull, kubernetes), want: []string{"filling up again"}, never: "auto-compaction"},
	} {
		s := newScene(t, c.given)
		health, e := s.judged()

		var report strings.Builder
		for _, f := range check.Advise(health.Findings, check.Situation{Evidence: *e, Host: s.here}) {
			fmt.Fprintln(&report, f.Text, f.Steps)
		}

		for _, want := range c.want {
			if !strings.Contains(report.String(), want) {
				t.Errorf("%s: %q is missing in:\n%s", name, want, &report)
			}
		}
		if c.never != "" && strings.Contains(report.String(), c.never) {
			t.Errorf("%s: %q is in:\n%s", name, c.never, &report)
		}
	}
}

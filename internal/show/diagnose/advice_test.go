package diagnose

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// working is a cluster with a quorum, in which all members answer.
func working(members int, version string) fleet.View {
	v := running(strings.Fields(strings.Repeat(version+" ", members))...)
	v.HasQuorum, v.MembershipStale, v.Voters = cluster.Known(true), cluster.Known(false), cluster.Known(members)
	for i := range v.Members {
		v.Members[i].Up, v.Members[i].Started = cluster.Known(true), true
	}
	return fleet.View{Verdict: v}
}

func TestAdvice(t *testing.T) {
	learner := func(lag cluster.Opt[uint64]) func(*fleet.View, *Report) {
		return func(v *fleet.View, _ *Report) { v.Verdict.Members[2].Learner, v.Verdict.Members[2].Lag = true, lag }
	}
	fsync := func(s Slow) func(*fleet.View, *Report) {
		return func(_ *fleet.View, r *Report) { r.Members = []Member{{Name: "m0", WALFsync: &s}} }
	}
	advertises := func(urls ...string) func(*fleet.View, *Report) {
		return func(v *fleet.View, _ *Report) { v.Verdict.List = []cluster.ListedMember{{ID: 1, ClientURLs: urls}} }
	}
	peersAt := func(hosts ...string) func(*fleet.View, *Report) {
		return func(v *fleet.View, _ *Report) {
			for i, host := range hosts {
				client := fmt.Sprintf("https://10.0.0.%d:2379", i+1)
				v.Verdict.List = append(v.Verdict.List, cluster.ListedMember{ClientURLs: []string{client}, PeerURLs: []string{"https://" + host + ":2380"}})
			}
		}
	}
	watchers := func(counts ...float64) func(*fleet.View, *Report) {
		return func(v *fleet.View, r *Report) {
			for i, n := range counts {
				r.Clients = append(r.Clients, Clients{Member: v.Verdict.Members[i].Label, Versions: []Request{}, Watchers: &n})
			}
		}
	}
	measured := func(version string, revision int64, name string, value float64) func(*fleet.View, *Report) {
		return func(v *fleet.View, _ *Report) {
			*v = working(3, version)
			v.Verdict.Members[0].Status.Revision = cluster.Known(revision)
			v.Digests = []fleet.Digest{{Member: "m0", Digest: cluster.Digest{Values: []cluster.DigestValue{{Name: name, Value: value}}}}}
		}
	}

	for _, c := range []struct {
		name   string
		change func(*fleet.View, *Report)
		says   string // "" for no advice
	}{
		{"nothing", func(*fleet.View, *Report) {}, ""},
		{"a learner that has caught up", learner(cluster.Known[uint64](3)), "ctl member promote 3"},
		{"a learner that is behind", learner(cluster.Known[uint64](50000)), "50000 entries behind"},
		{"a learner with an unknown lag", learner(cluster.Opt[uint64]{}), "not known how far"},
		{"a learner of an unhealthy cluster", func(v *fleet.View, r *Report) {
			learner(cluster.Known[uint64](3))(v, r)
			v.Health.State = cluster.Unhealthy
		}, "Do not promote it"},
		{"four voters", func(v *fleet.View, _ *Report) { *v = working(4, "3.7.3") }, "no more failures than one of 3"},
		{"an endpoint of no member", func(v *fleet.View, _ *Report) {
			v.Verdict.Failed = []cluster.EndpointFailure{{Endpoint: "http://old:2379", Failure: cluster.Failure{Reason: cluster.ReasonRefused}}}
		}, "Nothing answers at http://old:2379"},
		{"an advertised loopback address", advertises("http://127.0.0.1:2379"), "advertises only http://127.0.0.1:2379"},
		{"an advertised wildcard", advertises("http://0.0.0.0:2379"), "--advertise-client-urls"},
		{"loopback among others", advertises("http://localhost:2379", "http://m0:2379"), ""},
		{"a peer URL at an old address", peersAt("10.0.0.1", "10.0.0.2", "10.0.0.13"), "peer URL https://10.0.0.13:2380"},
		{"peers at the addresses for clients", peersAt("10.0.0.1", "10.0.0.2", "10.0.0.3"), ""},
		{"a network for peers", peersAt("10.9.0.1", "10.9.0.2", "10.9.0.3"), ""},
		{"a network for peers, and a member that has not started", func(v *fleet.View, r *Report) {
			peersAt("10.9.0.1", "10.9.0.2")(v, r)
			v.Verdict.List[1].ClientURLs = nil
		}, ""},
		{"a disk that was slow", fsync(Slow{Seconds: 0.232, SinceStart: true}), "232.0 ms"},
		{"a disk that was fast", fsync(Slow{Seconds: 0.004, SinceStart: true}), ""},
		{"a disk that the health judges", fsync(Slow{Seconds: 0.232}), ""},
		{"an idle member", watchers(400, 380, 2), "Hardly any client uses m2"},
		{"streams at the limit of 3.5", measured("3.5.4", 1, cluster.DigestWatchStreams, 250), "upgrade to 3.5.5"},
		{"streams near the limit of 3.4", measured("3.4.19", 1, cluster.DigestWatchStreams, 240), "upgrade to 3.4.20"},
		{"few streams", measured("3.5.4", 1, cluster.DigestWatchStreams, 100), ""},
		{"streams without a limit", measured("3.5.5", 1, cluster.DigestWatchStreams, 250), ""},
		{"a long history", measured("3.7.3", 50000, cluster.DigestCompactRevision, -1), "--auto-compaction-retention=1h"},
		{"a short history", measured("3.7.3", 500, cluster.DigestCompactRevision, 0), ""},
		{"a compacted history", measured("3.7.3", 50000, cluster.DigestCompactRevision, 7), ""},
		{"an unknown compact revision", measured("3.7.3", 50000, cluster.DigestWatchStreams, 0), ""},
		{"the history of Kubernetes", func(v *fleet.View, r *Report) {
			measured("3.7.3", 50000, cluster.DigestCompactRevision, 0)(v, r)
			v.Kubernetes = cluster.Known(true)
		}, ""},
		{"few clients", watchers(20, 0, 0), ""},
		{"evenly spread clients", watchers(400, 380, 150), ""},
	} {
		view, r := working(3, "3.7.3"), Report{}
		c.change(&view, &r)

		var all []string
		for _, s := range advice(Input{View: view, Config: config.Cluster{Endpoints: []string{"http://m0:2379"}}, Ctl: "etcd-monitor ctl"}, r) {
			all = append(append(all, s.Text), s.Commands...)
		}
		if got := strings.Join(all, "\n"); !strings.Contains(got, c.says) || c.says == "" && got != "" {
			t.Errorf("%s: %q, want %q", c.name, got, c.says)
		}
	}
}

// During an outage, the reader needs the next step, and no list of defects before it.
func TestOutage(t *testing.T) {
	view := working(4, "3.5.2")
	view.Verdict.Members[3].Learner = true
	view.Verdict.HasQuorum, view.Verdict.Members[0].HasLeader = cluster.Known(false), cluster.Known(false)
	view.Verdict.Members[1].Up, view.Verdict.Members[2].Up = cluster.Known(false), cluster.Known(false)

	for code, says := range map[string][]string{
		"quorum_lost":    {"old data", "ctl repair quorum", "docs/platforms.md", "lose transactions", "more findings can wait"},
		"member_down":    {"may refuse new members"},
		"quorum_unknown": {"m0 reports that it has no leader", "m3 is a learner"},
	} {
		view.Health = cluster.Health{State: cluster.Unhealthy, Reasons: []cluster.HealthReason{{Code: code}}}
		var out strings.Builder
		if err := Write(&out, "text", false, New(Input{View: view, Ctl: "etcd-monitor ctl"})); err != nil {
			t.Fatal(err)
		}

		for _, want := range says {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: no %q in\n%s", code, want, out.String())
			}
		}
		if strings.Contains(out.String(), "CVE-") || strings.Contains(out.String(), "UPGRADES") {
			t.Errorf("%s: what can wait is in\n%s", code, out.String())
		}
	}
}

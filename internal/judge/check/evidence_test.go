package check_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestCautionMentionsSlowOrRestartedMembers(t *testing.T) {
	reads := func(count int, seconds float64) Cluster {
		return ThreeHealthy().WithThreshold(config.ThresholdMaxLatency, 0.1).With(ReadsTake(count, seconds, "m1", "m2", "m3"))
	}
	fast := func() Cluster { return reads(10, 0.09) }
	longSyncs := func(n uint64) Cluster {
		buckets := []cluster.DigestBucket{{Upper: 1.024, Count: 20 - n}, {Upper: 4.096, Count: 20}}
		return fast().Metrics(1, nil, cluster.DigestHistogram{Name: cluster.DigestWALFsync, Count: 20, Buckets: buckets})
	}
	started := func(term uint64, secondsAgo ...int64) Cluster {
		c := fast()
		c.Verdict.Term = cluster.Known(term)
		for i, ago := range secondsAgo {
			c = c.Metrics(cluster.ID(i+1), map[string]float64{cluster.DigestStartTime: float64(Now.Unix() - ago)})
		}
		return c
	}

	for name, c := range map[string]struct {
		cluster Cluster
		caution bool
	}{
		"fast":              {cluster: fast()},
		"too few reads":     {cluster: reads(9, 0.09), caution: true},
		"above the limit":   {cluster: reads(10, 0.11), caution: true},
		"a short stall":     {cluster: fast().With(Stalled(cluster.StallDisk, time.Second, 590)), caution: true},
		"an old stall":      {cluster: fast().With(Stalled(cluster.StallDisk, time.Second, 610))},
		"a cause has ended": {cluster: fast().WithSlownessCause(2*time.Minute, cause.Disk, "m1", "It stalled."), caution: true},
		"three long syncs":  {cluster: longSyncs(3), caution: true},
		"two long syncs":    {cluster: longSyncs(2)},
		"between crashes":   {cluster: started(6, 20, 590), caution: true},
		"one restart":       {cluster: started(6, 20, 610)},
		"a new cluster":     {cluster: started(5, 20, 20, 20)},
	} {
		view := c.cluster.CheckedView()
		got := check.Diagnose(view.Health, check.Situation{Evidence: *view.Evidence(Now)}, check.Inquiry{}).Caution
		if (got != "") != c.caution || view.Health.State != cluster.Healthy {
			t.Errorf("%s: %s, with the caution %q", name, view.Health.State, got)
		}
	}
}

func TestFindingsNameRelevantHostSetting(t *testing.T) {
	const loopback = "https://localhost:2379"
	advertises := all(flags("--advertise-client-urls="+loopback), running, answers(WithListedURLs(loopback, peerURL)),
		func(s *scene) { s.cluster.Configured = []string{loopback} })
	mismatch := all(running, silent(timeout), func(s *scene) {
		s.logged = []check.Finding{{ID: check.ClusterIDMismatch, Severity: critical, Source: check.Log, Member: "m1"}}
	})

	for name, c := range map[string]struct {
		given hostChange
		id    check.ID
		names string
	}{
		"clients on the network": {given: advertises, id: check.ClientURLLocal, names: "--advertise-client-urls (etcd.service:"},
		"only local clients":     {given: all(flags("--listen-client-urls="+loopback), advertises), id: check.ClientURLLocal},
		"the state is new":       {given: all(flags("--initial-cluster-state=new"), mismatch), id: check.ClusterIDMismatch, names: "-state (etcd.service:"},
		"it is new by default":   {given: mismatch, id: check.ClusterIDMismatch, names: "--initial-cluster-state"},
	} {
		s := newScene(t, c.given)
		health, e := s.judged()

		got := ""
		for _, f := range check.Advise(health.Findings, check.Situation{Evidence: *e, Host: s.here}) {
			if f.ID == c.id {
				got = fmt.Sprint(f.Figures, f.Steps)
			}
		}
		if !strings.Contains(got, c.names) || (got == "") != (c.names == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.names)
		}
	}
}

func TestLocalRefusalDoesNotMarkRemoteMemberDown(t *testing.T) {
	const client = "http://127.0.0.1:2479"
	for peerURL, down := range map[string]bool{"http://127.0.0.1:2480": true, "http://m3:2380": false} {
		o := Observed(Healthy, Healthy, func(a *cluster.Answer, l *cluster.ListedMember) {
			*a = cluster.Answer{Endpoint: client, Wanted: l.ID}
			Killed(a, l)
			WithListedURLs(client, peerURL)(a, l)
		})
		o.Vantage = cluster.OnDefaultMemberHost

		if v := cluster.Judge(o); cluster.IsFalse(v.Member(3).Up) != down {
			t.Errorf("with the peer URL %s, want down to be %t", peerURL, down)
		}
	}
}

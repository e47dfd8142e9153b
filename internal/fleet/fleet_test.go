package fleet

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// settings returns settings for the clusters, with latency probes every 100 ms.
func settings(t *testing.T, clusters map[string]*fake.Cluster) Settings {
	s := Settings{Schedule: Schedule{
		HealthInterval: time.Minute, MetricsInterval: time.Second, Probe: Probe{Enabled: true, Samples: 10},
	}}
	for name, c := range clusters {
		s.Clusters = append(s.Clusters, config.Cluster{
			Name: name, Endpoints: c.Endpoints(), DialTimeout: 5 * time.Second, Labels: map[string]string{"env": name},
			Network: simulated.Network(t),
		})
	}
	return s
}

// recorder is a Sink that records the last call for each cluster.
type recorder struct {
	mu   sync.Mutex // guards the fields below
	last map[string]string
}

func (r *recorder) note(cluster, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil {
		r.last = map[string]string{}
	}
	r.last[cluster] = text
}

func (r *recorder) of(cluster string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last[cluster]
}

func (r *recorder) Record(name, _, _ string, _, _ time.Duration, failure cluster.Reason) {
	if failure == "" {
		r.note(name, "sample")
	} else {
		r.note(name, "failure")
	}
}

func (r *recorder) Forget(cluster, member string) { r.note(cluster, "without "+member) }
func (r *recorder) ForgetCluster(cluster string)  { r.note(cluster, "gone") }

// TestFleetAddsAndRemovesClusters: clusters are found by name, can be added and removed, and
// leave nothing behind.
func TestFleetAddsAndRemovesClusters(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		red, blue := fake.New(t, 3), fake.New(t, 1)
		sink := &recorder{}
		f := New(Options{Sink: sink})
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": red})))

		if v := f.Latest()[0]; f.Ready() || !v.Verdict.Start.IsZero() || v.Verdict.Cluster != "red" || v.Health.State != cluster.HealthUnknown {
			t.Errorf("before the first round: ready %v, %+v", f.Ready(), v.Health)
		}
		f.Start()
		etcdtest.Eventually(t, 10*time.Second, "readiness", f.Ready)
		v, err := f.View(t.Context(), "red")
		if err != nil || v.Health.State != cluster.Healthy || len(v.Quotas) != 3 || v.Labels["env"] != "red" || !slices.Equal(v.LabelNames, []string{"env"}) {
			t.Errorf("%v, %+v, quotas %v, labels %v", err, v.Health, v.Quotas, v.Labels)
		}
		if latest := f.Latest()[0]; latest.Verdict.Start.Before(v.Verdict.Start) || latest.Health.State != cluster.Healthy {
			t.Errorf("the latest view is from %v, but there was one from %v", latest.Verdict.Start, v.Verdict.Start)
		}
		if _, err := f.View(t.Context(), "blue"); !errors.Is(err, ErrUnknownCluster) {
			t.Errorf("unknown cluster: %v", err)
		}
		etcdtest.Eventually(t, 10*time.Second, "samples", func() bool { return sink.of("red") == "sample" })

		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"blue": blue})))
		if names := f.Names(); !slices.Equal(names, []string{"blue"}) {
			t.Errorf("clusters after the change: %v", names)
		}
		etcdtest.Eventually(t, 10*time.Second, "red to be forgotten", func() bool { return sink.of("red") == "gone" })

		etcdtest.Eventually(t, 10*time.Second, "only the member of blue to be counted", func() bool { return f.size.members.Load() == 1 })

		f.Stop()
		if n := f.size.members.Load(); n != 0 {
			t.Errorf("a stopped fleet still has %d members", n)
		}
		if got := sink.of("blue"); got != "gone" {
			t.Errorf("Stop returned before blue was closed: %s", got)
		}
		if err := f.Apply(settings(t, map[string]*fake.Cluster{"red": red})); err == nil || len(f.Names()) > 0 {
			t.Errorf("a stopped fleet accepts clusters: %v, %v", err, f.Names())
		}

		// simulated.Run fails if a goroutine is left.
		time.Sleep(10 * time.Second)
		for _, m := range slices.Concat(red.Servers(), blue.Servers()) {
			if open, _ := m.Connections(); open > 0 {
				t.Errorf("%d connections to %s are left", open, m.URL)
			}
		}
	})
}

// TestInvalidConfigIsNotPartiallyApplied: if one cluster cannot be created, the others stay as
// they were.
func TestInvalidConfigIsNotPartiallyApplied(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		f := New(Options{})
		defer f.Stop()
		good := settings(t, map[string]*fake.Cluster{"good": fake.New(t, 1)})
		etcdtest.OK(t, f.Apply(good))
		bad := good
		bad.Clusters = append(slices.Clone(good.Clusters), config.Cluster{
			Name: "bad", Endpoints: []string{"https://127.0.0.1:1"}, TLS: config.TLS{CAFile: "/does/not/exist"},
		})
		bad.Clusters[0].Labels = map[string]string{"env": "other"}
		if err := f.Apply(bad); err == nil || !strings.Contains(err.Error(), "cluster bad") {
			t.Errorf("Apply: %v", err)
		}
		if all := f.Configs(); len(all) != 1 || all[0].Labels["env"] != "good" {
			t.Errorf("the settings were applied partially: %+v", all)
		}
	})
}

// TestStopWaitsForOpenMetricsReaders: a cluster stays open until its metrics have been
// read.
func TestStopWaitsForOpenMetricsReaders(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 1)
		exposition := strings.Repeat("# HELP x y\n", 100_000)
		c.SetMetricsText(exposition)
		f := New(Options{})
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": c})))
		f.Views(t.Context())
		member := cluster.ID(c.Server(0).ID)
		for _, missing := range []struct {
			cluster string
			member  cluster.ID
			want    error
		}{{"blue", member, ErrUnknownCluster}, {"red", 1, ErrUnknownMember}} {
			if _, err := f.MemberMetrics(t.Context(), missing.cluster, missing.member); !errors.Is(err, missing.want) {
				t.Errorf("%+v: %v", missing, err)
			}
		}
		body, err := f.MemberMetrics(t.Context(), "red", member)
		etcdtest.OK(t, err)
		stopped := make(chan struct{})
		go func() { defer close(stopped); f.Stop() }()
		etcdtest.Eventually(t, 10*time.Second, "the fleet to stop", func() bool { return len(f.Names()) == 0 })
		text, err := io.ReadAll(body)
		if err != nil || len(text) < len(exposition) {
			t.Errorf("%d bytes of %d: %v", len(text), len(exposition), err)
		}
		select {
		case <-stopped:
			t.Error("the fleet has stopped while metrics were still being read")
		default:
		}
		etcdtest.OK(t, body.Close())
		<-stopped
	})
}

// TestDiskLatencyUsesOnlyRecentObservations: only recent observations in the histograms count.
func TestDiskLatencyUsesOnlyRecentObservations(t *testing.T) {
	t.Parallel()
	var d metricWindows
	fast, slow := uint64(0), uint64(0)
	read := func(minute int) float64 {
		at := began.Add(time.Duration(minute) * time.Minute)
		d.record(1, cluster.Digest{At: at, Histograms: []cluster.DigestHistogram{{
			Name: "wal_fsync_duration_seconds", Count: fast + slow,
			Buckets: []cluster.DigestBucket{{Upper: 0.01, Count: fast}, {Upper: 1, Count: fast + slow}},
		}}}, nil, time.Minute)
		all, _ := d.since(at.Add(-time.Second))
		p99 := all[1].WALFsync
		if !p99.OK {
			return -1
		}
		return p99.V
	}
	var got []string
	for minute := range 31 { // slow for the first ten minutes and the last five
		got = append(got, fmt.Sprintf("%.2f", read(minute)))
		if minute < 10 || minute >= 25 {
			slow += 1000
		} else {
			fast += 1000
		}
	}
	if got[0] != "-1.00" || got[5] != "0.99" || got[24] != "0.01" || got[30] != "0.99" {
		t.Errorf("99th percentiles, minute by minute: %v", got)
	}
	fast, slow = 0, 0
	if p99 := read(31); p99 != -1 {
		t.Errorf("after a restart it is %v", p99)
	}
	d.retain(map[cluster.ID]string{2: "m2"})
	if left, _ := d.since(time.Time{}); len(left) != 0 {
		t.Errorf("readings of removed members are left: %v", left)
	}
}

// TestUsageComputesRequestAndFailureRates: streams do not count as requests, and requests for missing keys do
// not count as failures.
func TestUsageComputesRequestAndFailureRates(t *testing.T) {
	t.Parallel()
	var r metricWindows
	read := func(second int, gets, missing, broken, watches float64) Usage {
		count := func(method, code string, n float64) cluster.DigestValue {
			return cluster.DigestValue{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.KV", method, code}, Value: n}
		}
		r.record(1, cluster.Digest{At: began.Add(time.Duration(second) * time.Second), Values: []cluster.DigestValue{
			{Name: "client_requests_total", Labels: []string{"3.5"}, Value: 1000},
			{Name: "client_requests_total", Labels: []string{"3.6"}, Value: gets},
			{Name: "cpu_seconds_total", Value: float64(second) / 2},
			count("Put", "Unavailable", broken), count("Range", "NotFound", missing), count("Range", "OK", gets), count("Watch", "Unavailable", watches),
			count("RangeStream", "Unavailable", watches),
			{Name: "slow_watchers", Value: 7 - float64(second)/100},
		}}, monitorRequests{"KV/Range": 3 * float64(second)}, 10*time.Second)
		_, usage := r.since(time.Time{})
		return usage[1]
	}
	if u := read(0, 1000, 0, 0, 0); !reflect.DeepEqual(u, Usage{}) {
		t.Errorf("usage from a single reading: %+v", u)
	}
	want := Usage{
		Requests: cluster.Known(10.0), Failures: cluster.Known(2.0), CPU: cluster.Known(0.5),
		Methods:  []cluster.Rate{{Name: "KV/Range", PerSecond: 5}, {Name: "KV/Put", PerSecond: 2, Failed: 2}},
		Versions: []cluster.Rate{{Name: "3.6", PerSecond: 5}},
	}
	if u := read(10, 1050, 30, 20, 500); !reflect.DeepEqual(u, want) {
		t.Errorf("%+v, want %+v", u, want)
	}
	if u := read(300, 1050, 30, 20, 500); u.SlowWatchers != cluster.Known(4.0) {
		t.Errorf("after five minutes, %+v watchers have been slow all the time", u.SlowWatchers)
	}
}

// TestHistoryIsRecordedWithoutScrapes: history has a point for every interval, even if nobody asks
// for a round and the next check is a minute away.
func TestHistoryIsRecordedWithoutScrapes(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := New(Options{})
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": fake.New(t, 1)})))
		f.Start()
		defer f.Stop()

		time.Sleep(2500 * time.Millisecond)
		if points, err := f.History("red", time.Time{}); err != nil || len(points) != 3 {
			t.Errorf("%d points, want 3: %v", len(points), err)
		}
	})
}

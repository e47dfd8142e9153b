package jobs

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func (p pushed) interval(t *testing.T) time.Duration {
	t.Helper()
	decoder := expfmt.NewDecoder(strings.NewReader(p.body), expfmt.NewFormat(expfmt.TypeProtoDelim))
	var family dto.MetricFamily
	for family.GetName() != "etcd_monitor_benchmark_expected_interval_seconds" {
		etcdtest.OK(t, decoder.Decode(&family))
	}
	return time.Duration(family.GetMetric()[0].GetGauge().GetValue() * float64(time.Second))
}

func TestPushedIntervalIncludesThePass(t *testing.T) {
	url, seen := pushTarget(t)
	clusters := []config.Cluster{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	b := New(slog.New(slog.DiscardHandler), nil, func() []config.Cluster { return clusters })
	var took time.Duration
	b.run = func(context.Context, benchmark.Config) (benchmark.Report, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.runs[len(b.runs)-1].Started = time.Now().Add(-took - time.Second)
		return benchmark.Report{Schema: benchmark.Schema}, nil
	}

	for _, pass := range []struct {
		name          string
		took, planned time.Duration
		wantHours     []float64 // for each cluster
	}{
		{name: "first", took: time.Hour, wantHours: []float64{4, 4, 4}},
		{name: "brief, and without c", wantHours: []float64{2, 1}},
		{name: "cut short", planned: 2 * time.Hour, wantHours: []float64{5, 5}},
	} {
		took, clusters = pass.took, clusters[:len(pass.wantHours)]
		b.Follow(Plan{Interval: time.Hour, Config: benchmark.Config{Type: benchmark.Write, Duration: pass.planned}, Gateway: benchmark.GatewayOf(config.Pushgateway{URL: url})})
		b.runPass(t.Context())

		for i, want := range pass.wantHours {
			if got := (<-seen).interval(t); got.Hours() != want {
				t.Errorf("%s: %s is expected every %v, want %vh", pass.name, clusters[i].Name, got, want)
			}
		}
	}
}

package app

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

// slowness is one cycle of a fault that a member goes through again and again.
type slowness func(*rand.Rand, *fake.Server)

// stallsOf stalls a member for about a quarter of the time. The lengths are in seconds.
func stallsOf(least, most float64) slowness {
	return func(random *rand.Rand, m *fake.Server) {
		length := drawSeconds(random, least, most)
		m.Freeze()
		time.Sleep(length)
		m.Thaw()
		time.Sleep(drawSeconds(random, 2*length.Seconds(), 4*length.Seconds()))
	}
}

func delayOf(least, most float64) slowness {
	return func(random *rand.Rand, m *fake.Server) {
		m.SetScript(fake.Script{Delay: drawSeconds(random, least, most)})
		time.Sleep(4 * time.Minute)
	}
}

func restarts(random *rand.Rand, m *fake.Server) {
	m.Kill()
	time.Sleep(drawSeconds(random, 10, 30))
	m.Restart()
	time.Sleep(time.Minute)
}

var slownesses = map[string]slowness{
	"stalls between two probes":  stallsOf(0.2, 1),
	"stalls within the timeout":  stallsOf(2, 4.5),
	"stalls beyond the timeout":  stallsOf(10, 30),
	"stalls of any length":       stallsOf(0.2, 30),
	"a short delay":              delayOf(0.01, 0.9),
	"a delay longer than a turn": delayOf(1.1, 1.9),
	"restarts":                   restarts,
}

func TestProbeLatencyMatchesIndependentClient(t *testing.T) {
	t.Parallel()
	for name, fault := range slownesses {
		t.Run(name, func(t *testing.T) {
			random := suite.Random(t)
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 3)
				slow := members.Server(1)
				s := startWithDefaults(t, members.Endpoints(), withWriteProbe)
				w := startWitness(t, random, slow.URL, 500*time.Millisecond, allKinds...)

				time.Sleep(3 * time.Second)
				for began := time.Now(); time.Since(began) < 4*time.Minute; {
					fault(random, slow)
				}
				s.wantLatencies(w, slow.Name, 0.5, 0.95, 0.99)
			})
		})
	}
}

// wantLatencies compares the percentiles in the metrics and in the API with those of a witness of
// the slowest member.
func (s *scraped) wantLatencies(w *witness.Witness, member string, quantiles ...float64) {
	s.t.Helper()
	metrics := s.exposition()
	api := answerTo[map[string]any](s.t, s, "/api/v1/metrics/latency")

	for op, field := range map[string]string{
		witness.Linearizable: "read_latency", witness.Serializable: "serializable_read_latency", witness.Write: "write_latency",
	} {
		if !w.Sends(op) {
			continue
		}

		label := fmt.Sprintf("op=%q", op)
		samples := metrics.of("probe_latency_seconds_count", member, label)
		for _, q := range quantiles {
			if q == 0.99 && samples < 100 {
				continue
			}

			right := percentileOf(w.Latencies(op, 10*time.Minute), q, samples, timeouts[op])
			percentile := fmt.Sprintf("p%.0f", 100*q)
			right.check(s.t, "the "+percentile+" of "+op, metrics.of("probe_latency_seconds", member, label, fmt.Sprintf(`quantile="%v"`, q)))

			milliseconds, _ := api[field].(map[string]any)[percentile].(float64)
			right.check(s.t, "the API's "+percentile+" of "+op, milliseconds/1000)
		}
	}
}

// The figures must not improve because somebody looks often, or looks in the middle of a stall.
func TestFrequentScrapesDoNotSkewLatency(t *testing.T) {
	t.Parallel()
	random := suite.Random(t)
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 3)
		slow := members.Server(1)
		s := startWithDefaults(t, members.Endpoints(), withWriteProbe)
		w := startWitness(t, random, slow.URL, 500*time.Millisecond, allKinds...)

		time.Sleep(3 * time.Second)
		stallsOf(25, 30)(random, slow)
		for range 150 {
			s.exposition()
		}
		s.wantLatencies(w, slow.Name, 0.95)

		history := answerTo[struct {
			Series []struct{ Points [][2]float64 }
		}](t, s, "/api/v1/metrics/history?metric=member_rtt_seconds&aggregate=p95&step=1h")
		slowest := 0.0
		for _, series := range history.Series {
			for _, point := range series.Points {
				slowest = max(slowest, point[1])
			}
		}
		around(timeouts[witness.Status]).check(t, "the p95 in the history", slowest)

		slow.Freeze()
		time.Sleep(3 * time.Second)
		s.wantLatencies(w, slow.Name, 0.95)
		slow.Thaw()
	})
}

// An outage stays in the percentiles for minutes, but reads are not slow any more.
func TestReadsAreNotReportedSlowAfterOutage(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 3)
		s := startWithDefaults(t, members.Endpoints())
		time.Sleep(20 * time.Second)
		members.Server(1).Isolate()
		time.Sleep(2 * time.Minute)
		members.Heal()
		time.Sleep(time.Second)

		median := s.exposition().of("probe_latency_seconds", "fake-1", `op="read_linearizable"`, `quantile="0.5"`)
		interval{5, 10}.check(t, "the median", median)
		if status := answerTo[verdict](t, s, "/api/v1/cluster/status"); status.State != "healthy" {
			t.Errorf("after the outage, the status is %+v", status)
		}
	})
}

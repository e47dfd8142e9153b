package observe

import (
	"context"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// BenchmarkRound compares a round against three real members with the minimum:
// one Status of each, concurrently, on open connections.
func BenchmarkRound(b *testing.B) {
	const n, pause = 25, 20 * ms
	e := etcdtest.New(b, etcdtest.Options{})
	c := newObserver(b, e.Endpoints())
	wantHealthy(b, c, 3)
	status := e.StatusRound(b)
	self := os.Getpid()
	idle, floor, round := e.NewCostMeter(self), e.NewCostMeter(self), e.NewCostMeter(self)
	for b.Loop() {
		idle.Measure(b, n, pause, func() {})
		floor.Measure(b, n, pause, status)
		round.Measure(b, n, pause, func() { judge(b, c) })
	}
	floor.Subtract(idle)
	round.Subtract(idle)
	floor.Report(b, "status", floor)
	round.Report(b, "round", floor)
	b.ReportMetric(0, "ns/op") // meaningless, as it covers all kinds together
}

// statusOfAll is the minimum to compare with.
func statusOfAll(b *testing.B, endpoints []*endpoint) {
	ctx, cancel := context.WithTimeout(b.Context(), etcd.LocalTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, e := range endpoints {
		wg.Go(func() {
			if _, err := e.Maintenance.Status(ctx, &pb.StatusRequest{}); err != nil {
				b.Error(err)
			}
		})
	}
	wg.Wait()
}

// BenchmarkRoundTrips measures the duration of a round with 102 members in round
// trips of 20 ms: when nothing has changed, with a new leader each time, and with
// one slow member, in units of its own round trip.
func BenchmarkRoundTrips(b *testing.B) {
	const rtt = 20 * ms
	f := fake.New(b, 102)
	for _, s := range f.Servers() {
		s.SetScript(fake.Script{Delay: rtt})
	}
	c := newObserver(b, f.Endpoints())
	wantHealthy(b, c, 102)
	endpoints := c.currentEndpoints()
	timed := func(round func()) time.Duration {
		start := time.Now()
		round()
		return time.Since(start)
	}
	var bare, steady, changed, slow []time.Duration
	leader := 0
	for b.Loop() {
		bare = append(bare, timed(func() { statusOfAll(b, endpoints) }))
		steady = append(steady, timed(func() { judge(b, c) }))
		leader = (leader + 1) % 102
		f.Elect(leader)
		changed = append(changed, timed(func() {
			if v := judge(b, c); v.Leader.Leader != cluster.ID(f.Server(leader).ID) {
				b.Error(summary(v))
			}
		}))
		f.Server(7).SetScript(fake.Script{Delay: 10 * rtt})
		slow = append(slow, timed(func() { judge(b, c) }))
		f.Server(7).SetScript(fake.Script{Delay: rtt})
	}
	in := func(d []time.Duration, unit time.Duration) float64 { return float64(median(d)) / float64(unit) }
	b.ReportMetric(in(bare, rtt), "status-rtt")
	b.ReportMetric(in(steady, rtt), "steady-rtt")
	b.ReportMetric(in(changed, rtt), "changed-rtt")
	b.ReportMetric(in(slow, 10*rtt), "slow-member")
	b.ReportMetric(float64(slices.Min(steady))/float64(rtt), "steady-best-rtt")
	b.ReportMetric(float64(slices.Min(changed))/float64(rtt), "changed-best-rtt")
}

// BenchmarkProbes measures what one probe of each kind to each of three real
// members costs them and us.
func BenchmarkProbes(b *testing.B) {
	const n, pause = 10, 50 * ms
	e := etcdtest.New(b, etcdtest.Options{})
	etcdtest.OK(b, e.Put(b.Context(), 20, 100))
	c := newObserver(b, e.Endpoints())
	wantHealthy(b, c, 3)
	status := e.StatusRound(b)
	self := os.Getpid()
	idle, floor, probes := e.NewCostMeter(self), e.NewCostMeter(self), e.NewCostMeter(self)
	for b.Loop() {
		idle.Measure(b, n, pause, func() {})
		floor.Measure(b, n, pause, status)
		probes.Measure(b, n, pause, func() { probeOnce(b, c) })
	}
	for _, k := range []*etcdtest.CostMeter{floor, probes} {
		k.Subtract(idle)
	}
	floor.Report(b, "status", floor)
	probes.Report(b, "probes", floor)
	b.ReportMetric(0, "ns/op") // meaningless, as it covers all kinds together
}

// probeOnce takes one sample of each kind from every member.
func probeOnce(b *testing.B, c *Observer) {
	s := &samples{}
	p := &prober{observer: c, record: s.Probed}
	for _, e := range c.memberEndpoints() {
		p.start(b.Context(), e, &e.queues.serializable, OpReadSerializable)
		p.start(b.Context(), e, &e.queues.linearizable, OpReadLinearizable)
	}
	p.inFlight.Wait()
	if n, failed := s.total(OpReadLinearizable); n != 3 || failed != 0 {
		b.Errorf("%d linearizable samples, %d failures", n, failed)
	}
}

func median(d []time.Duration) time.Duration {
	if len(d) == 0 {
		return 0
	}
	slices.Sort(d)
	return d[len(d)/2]
}

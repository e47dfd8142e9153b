package observe

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// Every probe that is due during a stall is recorded with its waiting time, although only a few
// requests are sent.
func TestProbeRecordsEverySampleDueDuringStall(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f, c := readyToProbe(t, 1)
		end := time.Now().Add(12 * time.Second)
		f.Server(0).SetScript(fake.Script{Before: func(ctx context.Context, _ string) error {
			background.Sleep(ctx, time.Until(end))
			return ctx.Err()
		}})
		s, stop := probe(t, c, ProbeOptions{Interval: 22 * time.Second, Samples: 10})
		elapse(14 * time.Second)
		stop()

		// Requests time out after 5 and 10 s, for one and two probes. Three more are answered.
		s.want(t, f.Server(0), OpReadLinearizable, 3, 3, cluster.ReasonTimeout)
		var got []time.Duration
		for _, latency := range s.latencies[probed{cluster.ID(f.Server(0).ID), OpReadLinearizable}] {
			got = append(got, latency.Round(100*ms))
		}
		if want := []time.Duration{5000 * ms, 7800 * ms, 5600 * ms, 5400 * ms, 3200 * ms, 1000 * ms, 0}; !slices.Equal(got, want) {
			t.Errorf("latencies %v, want %v", got, want)
		}
	})
}

// Waiting for our own earlier request must not make a slow member look slower.
func TestProbeDoesNotInflateConstantLatency(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const delay = 5 * slot / 2
		f, c := readyToProbe(t, 1)
		f.Server(0).SetScript(fake.Script{Delay: delay})
		s := probeFor(t, c, often, 11)

		got := s.latencies[probed{cluster.ID(f.Server(0).ID), OpReadLinearizable}]
		if want := slices.Repeat([]time.Duration{delay + trip}, 8); !slices.Equal(got, want) {
			t.Errorf("latencies %v, want %v", got, want)
		}
	})
}

// A stall may hit the grant of the lease and be over before the write. Two slow requests do not add
// up, because a client makes only one.
func TestWriteProbeReportsItsSlowerRequest(t *testing.T) {
	for name, delays := range map[string]map[string]time.Duration{
		"grant": {"Lease/LeaseGrant": 3 * time.Second, "KV/Put": time.Second},
		"put":   {"Lease/LeaseGrant": time.Second, "KV/Put": 3 * time.Second},
	} {
		simulate(t, name, func(t *testing.T) {
			f, c := readyToProbe(t, 1)
			f.Server(0).SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
				background.Sleep(ctx, delays[method])
				return ctx.Err()
			}})

			w := &writeProber{observer: c, key: often.Key}
			took, err := w.put(t.Context(), c.currentEndpoints()[0])
			etcdtest.OK(t, err)
			if want := 3*time.Second + trip; took != want {
				t.Errorf("the write took %v, want %v", took, want)
			}
		})
	}
}

// An election interrupts reads, and clients retry them. To clients this is just a
// slow read, so it is counted as a normal sample.
func TestProbeRetriesDuringElection(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 1)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 1)
		f.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
			if method == "KV/Range" {
				return status.Error(codes.Unavailable, "etcdserver: leader changed")
			}
			return nil
		}})
		before := f.Calls()["KV/Range"]
		s, stop := probe(t, c, often)
		etcdtest.Eventually(t, startsWithin, "reads", func() bool { return f.Calls()["KV/Range"]-before > 5 })
		if taken, failed := s.total(OpReadSerializable); taken+failed != 0 {
			t.Errorf("%d samples and %d failures while there is no leader", taken, failed)
		}
		elected := time.Now()
		f.Server(0).SetScript(fake.Script{})
		one := probed{cluster.ID(f.Server(0).ID), OpReadSerializable}
		etcdtest.Eventually(t, startsWithin, "a sample", func() bool { n, _ := s.total(one.op); return n > 0 })
		stop()
		if began := s.at[one][0]; !began.Before(elected) {
			t.Errorf("the first sample began %v after the election", began.Sub(elected))
		}
	})
}

// If the clock is set back by an hour, the lease must still be renewed in time. Simulated time
// has no monotonic reading, so this test uses the real clock, and calls without a deadline.
func TestLeaseRenewalUsesMonotonicClock(t *testing.T) {
	t.Parallel()
	f := fake.New(t, 1)
	c := newObserver(t, f.Endpoints(), func(o *Options) { o.Cluster.DialTimeout = startsWithin })
	w := &writeProber{observer: c, key: often.Key}
	for range 2 {
		etcdtest.OK(t, w.renew(t.Context(), c.currentEndpoints()[0]))
	}
	if at := w.renewed.Load().String(); !strings.Contains(at, " m=") {
		t.Errorf("the lease was renewed at %s, of the wall clock", at)
	}
	if n := f.Calls()["Lease/LeaseGrant"]; n != 1 {
		t.Errorf("%d leases", n)
	}
}

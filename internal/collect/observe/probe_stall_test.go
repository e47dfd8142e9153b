package observe

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// A stall counts as many failures as probes were due during it, not as many as
// were actually sent.
func TestProbeCountsTheSlotsOfAStall(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f, c := readyToProbe(t, 1)
		f.Server(0).Tell(fake.Script{Before: fake.Silent})
		before := f.Calls()
		s, _ := probe(t, c, ProbeOptions{Interval: 3 * time.Second, Samples: 10})
		elapse(5 * time.Second)

		// Seven slots of 300 ms begin within a timeout of 2 s, and 17 within one of 5 s.
		s.want(t, f.Server(0), OpReadSerializable, 0, 2*7, cluster.ReasonTimeout)
		s.want(t, f.Server(0), OpReadLinearizable, 0, 17, cluster.ReasonTimeout)
		if n := cost(f, before)[callRange]; n != 4 {
			t.Errorf("%d calls, want three that failed and one that waits", n)
		}
	})
}

// An election interrupts reads, and clients retry them. To clients this is just a
// slow read, so it is counted as a normal sample.
func TestProbeOutlastsAnElection(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 1)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 1)
		f.Server(0).Tell(fake.Script{Before: func(_ context.Context, method string) error {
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
		f.Server(0).Tell(fake.Script{})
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
func TestLeaseAgesByTheMonotonicClock(t *testing.T) {
	t.Parallel()
	f := fake.New(t, 1)
	c := newObserver(t, f.Endpoints(), func(o *Options) { o.Cluster.DialTimeout = startsWithin })
	w := &writer{c: c, key: often.Key}
	for range 2 {
		etcdtest.OK(t, w.renew(t.Context(), c.current()[0]))
	}
	if at := w.renewed.Load().String(); !strings.Contains(at, " m=") {
		t.Errorf("the lease was renewed at %s, of the wall clock", at)
	}
	if n := f.Calls()["Lease/LeaseGrant"]; n != 1 {
		t.Errorf("%d leases", n)
	}
}

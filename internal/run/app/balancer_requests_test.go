package app

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// With a password, no members are discovered, so the load balancer is the only way to the cluster.
func TestWriteProbeGoesThroughLoadBalancer(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		w := newWorld(t, worldLayout{addressing: byBalancer, login: true}, suite.Random(t))
		w.skip(3 * time.Minute)

		var probes []string
		for series, count := range w.old.scrape("10") {
			if strings.HasPrefix(series, "etcd_monitor_probes_answered_total") && count > 0 {
				probes = append(probes, series)
			}
		}
		if len(probes) != 1 || probes[0] != "etcd_monitor_probes_answered_total{member=,op=write}" {
			t.Errorf("the answered probes are %q, want writes that belong to no member", probes)
		}
	})
}

func TestWriteProbeThroughLoadBalancerRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		var writes atomic.Int64
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{
				Status: func(r *pb.StatusResponse) { r.DbSize, r.DbSizeQuota = 99<<20, 100<<20 },
				Put:    func(*pb.PutRequest) { writes.Add(1) },
			})
		}

		// The load balancer is pointed at members whose database is nearly full. The world's first exporter may have
		// seen the earlier ones, so a second one is asked.
		w := newWorld(t, worldLayout{addressing: byBalancer}, suite.Random(t))
		w.misdirect(w.endpointOf(0), f.Endpoints()...)
		exporter, stop := w.startExporter()
		defer stop()
		w.skip(3 * time.Minute)

		reported := exporter.scrape("10")["etcd_monitor_cluster_blind_spot{subject=write_probe,member=,reason=no_space}"] == 1
		if writes.Load() > 0 || !reported {
			t.Errorf("%d writes to a full database; the suspension is reported: %t", writes.Load(), reported)
		}
	})
}

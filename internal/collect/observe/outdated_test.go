package observe

// These tests check that what an Observer remembers does not outlive a reload or a restore.

import (
	"context"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestReplacingAllEndpointsIsNoSplitBrain(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		old, next := fake.New(t, 3), fake.New(t, 3)
		next.Restore(fake.ClusterID + 1)
		c := newObserver(t, old.Endpoints()[:1])
		wantHealthy(t, c, 3)

		for _, endpoints := range [][]string{old.Endpoints()[1:2], next.Endpoints()[:1]} {
			etcdtest.OK(t, c.SetEndpoints(endpoints))
			if v := judge(t, c); !cluster.IsFalse(v.SplitBrain.ClusterID) || v.VotersUp != cluster.Known(3) {
				t.Errorf("with %v: %s", endpoints, summary(v))
			}
		}
	})
}

func TestWriteProbeReplacesALostLease(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 1)
		c := newObserver(t, f.Endpoints())
		w, e := &writeProber{observer: c, key: "probe"}, c.currentEndpoints()[0]
		_, err := w.put(t.Context(), e)
		etcdtest.OK(t, err)

		scriptAll(f, fake.Script{Before: func(_ context.Context, method string) error {
			if method == "KV/Put" && f.Calls()["Lease/LeaseGrant"] < 2 {
				return rpctypes.ErrGRPCLeaseNotFound
			}
			return nil
		}})
		_, err = w.put(t.Context(), e)
		etcdtest.OK(t, err)
	})
}

func TestCancelledHashComparisonLeavesNoBlindSpot(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		v := judge(t, c)
		scriptAll(f, fake.Script{Before: fake.Silent})

		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if _, err := c.Hashes(ctx, v); err == nil {
			t.Error("the comparison succeeded")
		}
		if spots := c.BlindSpots(&v); len(spots) > 0 {
			t.Errorf("blind spots: %+v", spots)
		}
	})
}

package faulttest

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// starvedFollower resembles a follower in another region: the round trips to it, and the reads through it, are slow.
func starvedFollower() *scenario {
	return &scenario{
		name: "follower starved", fault: "a follower may run for only 2 ms in every 100", cluster: three(),
		inject: func(r *rig) { r.starve(r.Member(r.follower())) },
		repair: undo,
		must:   []string{"EtcdSlowApplies/warning", "EtcdServerSlowApplies/warning", "EtcdProbeLatencyHigh/warning"},
	}
}

// starve pauses a member as a CPU limit would, while it serves 20 reads a second.
func (r *rig) starve(m *etcdtest.Member) {
	cl := r.Client(r.T, m.Endpoint())
	r.repeat(47*time.Millisecond, func(ctx context.Context, _ int) { _, _ = cl.Get(ctx, "one") })

	ctx, cancel := context.WithCancel(r.ctx)
	var wg sync.WaitGroup
	r.undo = func() { cancel(); wg.Wait() }
	r.Cleanup(r.undo)

	wg.Go(func() {
		for ctx.Err() == nil {
			frozen := m.Freeze()
			r.wait(98 * time.Millisecond)
			if err := errors.Join(frozen, m.Thaw()); err != nil {
				r.Error(err)
				return
			}
			r.wait(2 * time.Millisecond)
		}
	})
}

// Both rule sets tell a starved member from a distant one by its fastest answers, even where the latency limit allows
// for distance. The native rules fail if it has too few short round trips, as the runbook of EtcdSlowApplies says.
func TestStarvedMemberWarnsWhereDistanceIsAllowedFor(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	in, _ := starvedFollower().input(t, variant{name: "direct", load: "busy", direct: true})
	for name, runs := range in.Series {
		if strings.HasPrefix(name, "etcd_monitor_threshold{") && strings.Contains(name, `"max_latency_seconds"`) {
			for i := range runs {
				runs[i].First = 0.25
			}
		}
	}

	fired := in.firing(t, withoutAnnotations(t, *rulesDir))
	for _, name := range []string{"EtcdSlowApplies", "EtcdServerSlowApplies"} {
		if got := fired.of(name + "/warning"); len(got) != 1 || got[0].From > 15*time.Minute {
			t.Errorf("%s fires %v, want it for one member within 15 minutes", name, got)
		}
	}
}

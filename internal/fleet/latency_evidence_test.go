package fleet

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// The good latency from before a fault must not be shown during it.
func TestFailingProbesHideEarlierLatency(t *testing.T) {
	for name, test := range map[string]struct {
		fault func(*fake.Cluster)
		want  []string // the probes through the second member that still have a good percentile
	}{
		"no fault":  {fault: func(*fake.Cluster) {}, want: []string{"read_linearizable", "read_serializable", "write"}},
		"no quorum": {fault: func(c *fake.Cluster) { c.Server(0).Kill(); c.Server(2).Kill() }, want: []string{"read_serializable"}},
		"cut off":   {fault: func(c *fake.Cluster) { c.Server(1).Isolate() }, want: []string{"read_serializable"}},
		"no space":  {fault: func(c *fake.Cluster) { c.SetNoSpace(true) }, want: []string{"read_linearizable", "read_serializable"}},
		"frozen":    {fault: func(c *fake.Cluster) { c.Server(1).Freeze() }},
		"new login": {fault: func(c *fake.Cluster) { c.Server(1).SetScript(fake.Script{Token: "wanted"}) }},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				s, f := settings(t, map[string]*fake.Cluster{"red": c}), New(Options{})
				s.Schedule.Probe.Write = true
				etcdtest.OK(t, f.Apply(s))
				f.Start()
				defer f.Stop()

				background.Sleep(t.Context(), 5*time.Second)
				test.fault(c)
				background.Sleep(t.Context(), 10*time.Second)

				var got []string
				for _, l := range f.Views(t.Context())[0].Latency {
					percentiles := slices.Sorted(maps.Values(l.Quantiles))
					if l.Member == c.Server(1).Name && percentiles[0] < 0.1 {
						got = append(got, l.Op)
					}
				}
				if !slices.Equal(got, test.want) {
					t.Errorf("there are latencies of %q, want %q", got, test.want)
				}
			})
		})
	}
}

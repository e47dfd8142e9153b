package fleet

import (
	"fmt"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestPeerLinksApplyOnlyToUnreachableMembers(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		exporter    bool
		unreachable int    // peers that drop our connections but keep voting
		active      string // the gauge of both peers, or "" for no series
		want        cluster.HealthState
	}{
		"disconnected and unreachable": {unreachable: 1, active: "0", want: cluster.Degraded},
		"the same in the exporter":     {exporter: true, unreachable: 1, active: "0", want: cluster.HealthUnknown},
		"disconnected but responding":  {active: "0", want: cluster.Healthy},
		"missing series":               {unreachable: 1, want: cluster.HealthUnknown},
		"port forward":                 {unreachable: 2, active: "1", want: cluster.HealthUnknown},
		"no failed read":               {unreachable: 2, active: "0", want: cluster.Degraded},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				metrics := "etcd_server_is_leader 1\n"
				if test.active != "" {
					const series = "etcd_network_active_peers{Remote=\"%x\"} %s\n"
					metrics += fmt.Sprintf(series+series, c.Server(1).ID, test.active, c.Server(2).ID, test.active)
				}
				c.SetMetricsText(metrics)
				for i := range test.unreachable {
					etcdtest.OK(t, c.Server(2-i).SetConnMode(fake.Hang))
				}

				s := settings(t, map[string]*fake.Cluster{"red": c})
				s.Clusters[0].Endpoints, s.Clusters[0].DiscoverMembers, s.Schedule.Digest = c.Endpoints()[:1], true, true
				f := New(Options{UsePeerLinks: !test.exporter})
				defer f.Stop()
				etcdtest.OK(t, f.Apply(s))
				f.Start()
				time.Sleep(5 * time.Second)

				if h := f.Views(t.Context())[0].Health; h.State != test.want {
					t.Errorf("the cluster is %s, want %s: %s", h.State, test.want, h.Summary())
				}
			})
		})
	}
}

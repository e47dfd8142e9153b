package fleet

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// The load balancer is on the same host as a URL that works, where other failing URLs are left out.
func TestLoadBalancerForMetricsIsABlindSpot(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, true)
		var requests atomic.Int32
		balancer := simulated.WebServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			member := s.members.Server(1 + int(requests.Add(1))%2)
			io.WriteString(w, metricsOf(member, s.activity.Metrics()))
		}))

		clusters := s.Configs()
		clusters[0].MetricsURLs = []string{s.members.Server(0).URL, balancer}
		etcdtest.OK(t, s.Apply(Settings{Clusters: clusters, Schedule: s.schedule}))
		time.Sleep(time.Minute)

		view := s.Latest()[0]
		told := slices.ContainsFunc(view.BlindSpots, func(b cluster.BlindSpot) bool {
			return b.Where == balancer && b.Member == "" && strings.Contains(b.Err, "several members")
		})
		if !told || len(view.Disks) != 1 {
			t.Errorf("the disks of %d members are known, and the blind spots are %+v", len(view.Disks), view.BlindSpots)
		}
	})
}

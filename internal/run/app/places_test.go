package app

import (
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestStalledClientsDoNotBlockScrapes tests that a scrape of a member that does not answer is
// completed, however many clients open pages and streams and read nothing.
func TestStalledClientsDoNotBlockScrapes(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 1)
		etcdtest.OK(t, c.Server(0).SetConnMode(fake.Hang))
		s := start(t, c.Endpoints(), func(o *Options) { o.Web.MaxConnections = 20 })

		var clients sync.WaitGroup
		defer clients.Wait()
		clients.Go(func() {
			for range 10 {
				time.Sleep(150 * time.Millisecond)
				for _, path := range []string{"/", "/live", "/api/v1/events/stream", "/api/v1/openapi.yaml"} {
					stall(t, s, path)
				}
			}
		})

		began := time.Now()
		s.scrape("2").want(t, "beside 200 clients", map[string]any{"cluster_up": 0})
		if took := time.Since(began) - transfer; took != 1750*time.Millisecond {
			t.Errorf("the scrape took %v, want 1.75s", took)
		}
	})
}

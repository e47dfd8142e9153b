package membermetrics

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// monitored is a Reader and an Observer of the same cluster.
type monitored struct {
	*Reader
	client *observe.Observer
	config config.Cluster
}

// monitor monitors a cluster until the test ends.
func monitor(t testing.TB, endpoints []string, alter ...func(*config.Cluster)) *monitored {
	t.Helper()
	c := config.Cluster{Name: "test", Endpoints: endpoints, DialTimeout: 5 * time.Second, DiscoverMembers: true}
	c.Network = simulated.Network(t)
	for _, f := range alter {
		f(&c)
	}
	client, err := observe.New(observe.Options{Cluster: c})
	etcdtest.OK(t, err)
	t.Cleanup(client.Close)
	r := New(Options{Cluster: c.Name, DialTimeout: c.DialTimeout, Network: c.Network})
	t.Cleanup(r.Close)
	return &monitored{Reader: r, client: client, config: c}
}

// observe observes the cluster once, and updates the Reader with the members that
// were found.
func (w *monitored) observe(t testing.TB) cluster.Verdict {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 9500*time.Millisecond)
	defer cancel()
	v := w.client.Observe(ctx).Verdict
	w.FollowMembers(w.config, w.client)
	return v
}

func (w *monitored) refreshQuotas(ctx context.Context) {
	w.RefreshQuotas(ctx, QuotaMissing(w.client.Members()))
}

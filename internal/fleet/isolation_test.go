package fleet

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// blackHole is a network on which, once it is dark, no attempt to connect gets a reply.
type blackHole struct {
	config.Network

	dark atomic.Bool
}

func (b *blackHole) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	if b.dark.Load() {
		background.Sleep(ctx, 5*time.Second)
		return nil, context.DeadlineExceeded
	}
	return b.Network.Dial(ctx, d, network, address)
}

func TestSilentMembersDoNotDelayAHealthyCluster(t *testing.T) {
	t.Parallel()
	const interval = 10 * time.Second

	for name, c := range map[string]struct {
		dark      bool
		bytePause time.Duration // between the bytes of the metrics, after prompt headers
	}{
		"black hole":   {dark: true},
		"no answer":    {},
		"only headers": {bytePause: time.Hour},
		"a trickle":    {bytePause: 200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				healthy, silent := fake.New(t, 3), fake.New(t, 5)
				healthy.SetMetricsText(new(fake.Activity).Metrics())
				network := &blackHole{Network: simulated.Network(t)}
				zone := config.Cluster{Endpoints: silent.Endpoints(), DialTimeout: 5 * time.Second, Network: network}
				if c.bytePause > 0 {
					for range silent.Servers() {
						zone.MetricsURLs = append(zone.MetricsURLs, simulated.WebServer(t, endlessBody(c.bytePause)))
					}
				}

				s := Settings{Schedule: Schedule{HealthInterval: time.Minute, MetricsInterval: interval, Digest: true}}
				for i := range 20 {
					zone.Name = fmt.Sprint("zone-", i)
					s.Clusters = append(s.Clusters, zone)
				}
				s.Clusters = append(s.Clusters, settings(t, map[string]*fake.Cluster{"healthy": healthy}).Clusters...)

				f := New(Options{})
				defer f.Stop()
				etcdtest.OK(t, f.Apply(s))
				f.Start()
				f.AwaitAdmission(t.Context())
				time.Sleep(2 * time.Second)

				network.dark.Store(c.dark)
				for _, member := range silent.Servers() {
					member.Freeze()
				}

				// The healthy cluster was admitted last, at a time that depends on the real CPU. It was first
				// read in the two seconds since, and must keep that rhythm.
				for range 2 {
					time.Sleep(interval)
					view, err := f.View(t.Context(), "healthy")
					etcdtest.OK(t, err)
					if view.Health.State != cluster.Healthy || len(view.Digests) != 3 || len(view.Usage) != 3 {
						t.Fatalf("%s, with %d digests and the load of %d members", view.Health.State, len(view.Digests), len(view.Usage))
					}
					for _, d := range view.Digests {
						if age := time.Since(d.At); age > 2100*time.Millisecond {
							t.Fatalf("the metrics of %s are %v old", d.Member, age)
						}
					}
				}
			})
		})
	}
}

func endlessBody(bytePause time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for {
			io.WriteString(w, "#")
			http.NewResponseController(w).Flush()
			if !background.Sleep(r.Context(), bytePause) {
				return
			}
		}
	}
}

// Unanswered handshakes would use up the process's file descriptors, and the connections allowed to that member.
func TestUnansweredMetricsHandshakesAreGivenUp(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		port := fake.New(t, 1).Server(0)
		etcdtest.OK(t, port.SetConnMode(fake.Hang))
		s := newScheduleRig(t, 1, true)
		clusters := s.Configs()
		clusters[0].MetricsURLs = []string{"https://" + cluster.HostPort(port.URL)}
		etcdtest.OK(t, s.Apply(Settings{Clusters: clusters, Schedule: s.schedule}))

		time.Sleep(time.Minute)
		_, before := port.Connections()
		time.Sleep(time.Minute)
		if _, after := port.Connections(); after == before {
			t.Errorf("there was no attempt after the first %d", before)
		}
	})
}

package fleet

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// period is a span of time, counted from the start of monitoring.
type period struct{ from, to time.Duration }

// stallScene describes the stall of one member of a healthy cluster, and who is silent meanwhile. The healthy
// cluster's metrics are due at every multiple of ten seconds.
type stallScene struct {
	paused   period        // the member answers nothing
	longSync time.Duration // when its metrics begin to show a long sync; 0 for never

	// The metrics of 300 members elsewhere, and those of a peer, are silent in these periods.
	others, peer period
	othersTake   time.Duration // to send their metrics at other times
}

func TestSilentMembersDoNotDelayTheReportOfAStall(t *testing.T) {
	t.Parallel()
	const s, ms = time.Second, time.Millisecond
	always := period{to: time.Hour}
	// The pause outlasts a scheduled read, so the member's own metrics were silent too.
	pause := period{29500 * ms, 35700 * ms}
	shortPause := period{26500 * ms, 31700 * ms}

	for name, c := range map[string]struct {
		scene     stallScene
		cause     string
		tolerance time.Duration
	}{
		"they have never answered": {
			scene: stallScene{paused: pause, others: always, peer: always}, cause: "other", tolerance: 50 * ms,
		},
		"they have just fallen silent": {
			scene: stallScene{paused: shortPause, others: period{29 * s, time.Hour}, peer: period{31 * s, time.Hour}},
			cause: "other", tolerance: 50 * ms,
		},
		"distant ones have just fallen silent": {
			scene: stallScene{paused: pause, others: period{29 * s, time.Hour}, othersTake: 40 * ms},
			cause: "other", tolerance: 300 * ms,
		},
		"only the metrics show the stall": {
			scene: stallScene{longSync: 25 * s, others: always, peer: always}, cause: "disk", tolerance: 300 * ms,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := stallScene{paused: c.scene.paused, longSync: c.scene.longSync}.play(t)
			got := c.scene.play(t)

			if got.cause != c.cause || want.cause != c.cause {
				t.Errorf("the cause is %q, and %q without silent members; want %q", got.cause, want.cause, c.cause)
			}
			if got.after > want.after+c.tolerance {
				t.Errorf("the stall was reported after %v, and after %v without silent members", got.after, want.after)
			}
			if _, known := got.event.Data["leases_expired"]; known == (c.scene.peer != period{}) {
				t.Errorf("expired leases must be known unless a peer is silent: %v", got.event.Data)
			}
		})
	}
}

type stallReport struct {
	event store.Event
	cause any
	after time.Duration // since the start of monitoring
}

// play monitors the scene until the stall is reported.
func (c stallScene) play(t *testing.T) (report stallReport) {
	t.Helper()
	simulated.Run(t, func(t *testing.T) {
		clock := sceneClock{time.Now()}
		events := store.NewEvents(0, time.Now(), nil)
		f := New(Options{Events: events})
		defer f.Stop()

		clusters := append([]config.Cluster{c.healthyCluster(t, clock)}, c.otherClusters(t, clock)...)
		schedule := Schedule{
			HealthInterval: time.Minute, MetricsInterval: 10 * time.Second, Probe: Probe{Enabled: true, Samples: 10}, Digest: true,
		}
		etcdtest.OK(t, f.Apply(Settings{Clusters: clusters, Schedule: schedule}))
		f.Start()

		timeout := time.After(time.Minute)
		for {
			stalls, more := events.List(store.EventFilter{Types: []store.EventType{store.MemberStalled}})
			if len(stalls) > 0 {
				report = stallReport{event: stalls[0], cause: stalls[0].Data["cause"], after: time.Since(clock.start)}
				return
			}

			select {
			case <-more:
			case <-timeout:
				t.Fatal("no stall was reported")
			}
		}
	})
	return report
}

func (c stallScene) healthyCluster(t *testing.T, clock sceneClock) config.Cluster {
	t.Helper()
	members := fake.New(t, 3)
	members.Server(2).SetScript(fake.Script{Before: func(ctx context.Context, _ string) error {
		clock.waitOut(ctx, c.paused)
		return ctx.Err()
	}})

	var activity fake.Activity
	activity.AddSyncs(500, 3*time.Millisecond, 6*time.Millisecond)
	quiet := activity.Metrics()
	activity.AddSyncs(1, 5*time.Second, 5*time.Second)
	afterLongSync := activity.Metrics()

	healthy := settings(t, map[string]*fake.Cluster{"healthy": members}).Clusters[0]
	for i, silence := range []period{{}, c.peer, c.paused} {
		healthy.MetricsURLs = append(healthy.MetricsURLs, metricsServer(t, members.Server(i), func(ctx context.Context) string {
			clock.waitOut(ctx, silence)
			if i == 2 && c.longSync > 0 && time.Since(clock.start) > c.longSync {
				return afterLongSync
			}
			return quiet
		}))
	}
	return healthy
}

// otherClusters returns 60 clusters of five, or none if they are never silent.
func (c stallScene) otherClusters(t *testing.T, clock sceneClock) (clusters []config.Cluster) {
	t.Helper()
	if c.others == (period{}) {
		return nil
	}

	members := fake.New(t, 5)
	metrics := new(fake.Activity).Metrics()
	other := config.Cluster{Endpoints: members.Endpoints()[:1], DialTimeout: 5 * time.Second, Network: simulated.Network(t)}
	for _, member := range members.Servers() {
		other.MetricsURLs = append(other.MetricsURLs, metricsServer(t, member, func(ctx context.Context) string {
			background.Sleep(ctx, c.othersTake)
			clock.waitOut(ctx, c.others)
			return metrics
		}))
	}

	for i := range 60 {
		other.Name = fmt.Sprint("other-", i)
		clusters = append(clusters, other)
	}
	return clusters
}

// metricsServer serves the result of text as the metrics of the member, and returns its URL.
func metricsServer(t *testing.T, member *fake.Server, text func(context.Context) string) string {
	t.Helper()
	return simulated.WebServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, metricsOf(member, text(r.Context())))
	}))
}

// metricsOf puts the member's ID into the metrics of a fake.Activity.
func metricsOf(member *fake.Server, text string) string {
	return strings.Replace(text, `server_id="0"`, fmt.Sprintf(`server_id="%x"`, member.ID), 1)
}

type sceneClock struct{ start time.Time }

// waitOut returns at the end of the period if that has begun, and otherwise at once.
func (c sceneClock) waitOut(ctx context.Context, p period) {
	if now := time.Since(c.start); now >= p.from && now < p.to {
		background.Sleep(ctx, p.to-now)
	}
}

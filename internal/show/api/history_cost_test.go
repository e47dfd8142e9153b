package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// steadyPoints returns the history of a cluster in which one member has missed one round, shortly before the end.
func steadyPoints(end time.Time, length time.Duration, members int) []store.Point {
	var points []store.Point
	one := cluster.Known[int64](1)
	for at := end.Add(-length); at.Before(end); at = at.Add(sampleInterval) {
		p := store.Point{At: at, Values: store.Values{store.Up: one, store.Confirmed: one}}
		for id := range members {
			size, micros := cluster.Known(4096*(10_000+at.Unix()%7)), cluster.Known(500+at.Unix()%8501)
			p.Members = append(p.Members, store.MemberPoint{ID: cluster.ID(id + 1), Values: store.Values{one, one, size, size, one, micros, micros}})
		}
		points = append(points, p)
	}
	points[len(points)-5].Members[0].Values = store.Values{store.Up: cluster.Known[int64](0)}
	return points
}

// TestHistoryCostFollowsTheAnswer is not parallel, because it counts the allocations of the whole process.
func TestHistoryCostFollowsTheAnswer(t *testing.T) {
	suite.Integration(t)
	end := time.Now().Truncate(time.Minute)
	serveStored := func(length time.Duration, members int) http.Handler {
		points, path := steadyPoints(end, length, members), filepath.Join(t.TempDir(), "history.db")
		clusters := &remembering{stub: &stub{views: []fleet.View{named("lab")}}, memory: store.New(store.Options{Points: 20})}
		clusters.memory.Refill(points)
		o := options(t, clusters)
		o.Archive = databaseArchive(t, points, config.Storage{Path: path}, "sqlite", path)
		return forEverybody(newAPI(o))
	}
	allocated := func(h http.Handler, query string) float64 {
		least := ^uint64(0) // The database's maintenance may add to a single measurement.
		for range 3 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			w := httptest.NewRecorder()
			w.Body = nil
			h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("/api/v1/metrics/history?cluster=lab&step=30s&to=%d&%s", end.Unix(), query), nil))
			runtime.ReadMemStats(&after)
			if w.Code != http.StatusOK {
				t.Fatalf("%s: status %d", query, w.Code)
			}
			least = min(least, after.TotalAlloc-before.TotalAlloc)
		}
		return float64(least)
	}

	const hours, rows = 4, 4 * 120 * 4
	usual, longer, wider := serveStored(hours*time.Hour, 3), serveStored(10*hours*time.Hour, 3), serveStored(hours*time.Hour, 30)
	all, one := allocated(usual, "duration=4h"), allocated(usual, "duration=4h&metric=cluster_up")
	allOfLonger := allocated(longer, "duration=40h")
	for _, c := range []struct {
		what        string
		ratio, most float64
	}{
		{"bytes for each row", all / rows, 1200},
		{"CSV against JSON", allocated(usual, "duration=4h&format=csv") / all, 1.5},
		{"a metric of the cluster against all", allocated(longer, "duration=40h&metric=cluster_up") / allOfLonger, 0.35},
		{"a metric of the members against all", allocated(longer, "duration=40h&metric=member_rtt_seconds") / allOfLonger, 0.6},
		{"ten times the period", allOfLonger / all, 15},
		{"the same period of ten times the days", allocated(longer, "duration=4h") / all, 1.2},
		{"a metric of the cluster with ten times the members", allocated(wider, "duration=4h&metric=cluster_up") / one, 3},
	} {
		t.Logf("%s: %.2f", c.what, c.ratio)
		if c.ratio > c.most {
			t.Errorf("%s: %.2f, want at most %v", c.what, c.ratio, c.most)
		}
	}
}

// stuckArchive holds every read of more than a day until the request ends.
type stuckArchive struct {
	archived

	held atomic.Int32
}

func (a *stuckArchive) Past(ctx context.Context, s store.Span) (store.Past, error) {
	if s.To.Sub(s.From) > 24*time.Hour {
		a.held.Add(1)
		<-ctx.Done()
	}
	return a.archived.Past(ctx, s)
}

const longHistory = "/api/v1/metrics/history?cluster=lab&duration=30h&step=10s"

func TestLongHistoryReadsTakeTurnsAndBlockNothingElse(t *testing.T) {
	t.Parallel()
	archive, o := &stuckArchive{}, options(t, &stub{views: []fleet.View{named("lab")}})
	o.Archive, o.Settings.Timeout = archive, time.Hour
	a := newAPI(o)
	a.turns.patience = time.Millisecond
	ask := func(ctx context.Context, path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		forEverybody(a).ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
		return w
	}

	ctx, cancel := context.WithCancel(t.Context())
	var first sync.WaitGroup
	defer first.Wait()
	defer cancel()
	first.Go(func() { ask(ctx, longHistory) })
	etcdtest.Eventually(t, time.Minute, "the first read", func() bool { return archive.held.Load() == 1 })

	second, stop := context.WithTimeout(ctx, 10*time.Second)
	defer stop()
	if w := ask(second, longHistory); w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" {
		t.Errorf("a second long read: status %d, headers %v", w.Code, w.Header())
	}

	// A busy machine can use up a millisecond before a free turn is taken. A read behind the first would still fail.
	a.turns.patience = 10 * time.Second
	for _, path := range []string{
		longHistory + "&source=memory", "/api/v1/metrics/history?cluster=lab", "/api/v1/availability?cluster=lab", "/api/v1/events", "/clusters/lab/history",
		"/api/v1/metrics/history?cluster=lab&duration=23h&step=30s&metric=member_up",
	} {
		if w := ask(ctx, path); w.Code != http.StatusOK {
			t.Errorf("%s: status %d: %s", path, w.Code, strings.TrimSpace(w.Body.String()))
		}
	}
}

// hangingArchive answers no read until its caller gives up.
type hangingArchive struct{ archived }

func (hangingArchive) Past(ctx context.Context, _ store.Span) (store.Past, error) {
	return store.Past{}, hang(ctx)
}

func (hangingArchive) Periods(ctx context.Context, _ store.Span) ([]cluster.Period, bool, error) {
	return nil, false, hang(ctx)
}

func hang(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second) // as the real archives do
	defer cancel()
	<-ctx.Done()
	return ctx.Err()
}

func TestEveryViewerGetsChartsWhileStorageHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := options(t, &stub{views: []fleet.View{named("lab")}})
		o.Archive = hangingArchive{}
		h, start := forEverybody(newAPI(o)), time.Now()

		var viewers sync.WaitGroup
		for range 3 * shortReads {
			viewers.Go(func() {
				w := httptest.NewRecorder()
				h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/clusters/lab/history", nil))
				if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `"partial":true`) || time.Since(start) > defaultTimeout {
					t.Errorf("status %d after %s: %.100s", w.Code, time.Since(start), w.Body)
				}
			})
		}
		viewers.Wait()
	})
}

// turnCounter records how many turns are held while a response is written.
type turnCounter struct {
	http.ResponseWriter

	api  *api
	held int
}

func (c *turnCounter) Write(b []byte) (int, error) {
	for _, turns := range []*historyTurns{c.api.turns, c.api.pageTurns} {
		c.held += len(turns.memory) + len(turns.short) + len(turns.long) + len(turns.records) + len(turns.periods)
	}
	return c.ResponseWriter.Write(b)
}

func TestSlowClientHoldsNoHistoryTurn(t *testing.T) {
	t.Parallel()
	o := options(t, &stub{views: []fleet.View{named("lab")}})
	o.Archive = archived{}
	a := newAPI(o)
	for _, path := range []string{longHistory, longHistory + "&format=csv", "/api/v1/availability?cluster=lab", "/clusters/lab/history"} {
		recorder := httptest.NewRecorder()
		w := &turnCounter{ResponseWriter: recorder, api: a}
		forEverybody(a).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if recorder.Code != http.StatusOK || w.held > 0 {
			t.Errorf("%s: status %d, %d turns held", path, recorder.Code, w.held)
		}
	}
}

package app

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// answerTo returns the response of the API, which must have status 200.
func answerTo[T any](t *testing.T, s *scraped, path string) T {
	t.Helper()
	resp, err := simulated.Client(t).Get(s.url + path)
	etcdtest.OK(t, err)
	defer func() { _ = resp.Body.Close() }()
	var answer T
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s %v", path, resp.Status, err)
	}
	return answer
}

type (
	kept struct {
		Source string
		Series []struct{ Points [][2]float64 }
	}
	happened struct {
		Events []struct{ ID, Type string }
	}
)

// TestStoredHistorySurvivesRestart tests that history in a file is available after a restart, in responses and in
// memory.
func TestStoredHistorySurvivesRestart(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	day := 24 * time.Hour
	keeping := func(o *Options) {
		o.Watch.HealthInterval, o.Watch.MetricsInterval = 500*time.Millisecond, time.Second
		o.LocalTimeout, o.LinearizableTimeout = 20*time.Second, 20*time.Second // A timeout on a busy machine would be a third event.
		o.Storage = config.Storage{
			Path: filepath.Join(t.TempDir(), "history.db"), Metrics: day, Alerts: day, Events: day, Audit: day, Benchmarks: day, Backups: day,
			Rollups: []time.Duration{time.Minute, time.Hour}, Batch: 100, Flush: time.Hour, // the remaining rows are written at the end
		}
	}
	path := ""
	const curve = "/api/v1/metrics/history?metric=member_db_size_bytes&source="
	var first float64
	var connected, kind string
	t.Run("the first", func(t *testing.T) {
		s := start(t, e.Endpoints(), keeping, func(o *Options) { path = o.Storage.Path })
		etcdtest.Eventually(t, time.Minute, "three points", func() bool {
			k := answerTo[kept](t, s, curve+"memory")
			if len(k.Series) == 0 || len(k.Series[0].Points) < 3 {
				return false
			}
			first = k.Series[0].Points[0][0]
			return true
		})
		events := answerTo[happened](t, s, "/api/v1/events").Events
		connected, kind = events[len(events)-1].ID, events[len(events)-1].Type
	})
	s := start(t, e.Endpoints(), keeping, func(o *Options) { o.Storage.Path = path })
	for _, source := range []string{"memory", "storage"} {
		etcdtest.Eventually(t, time.Minute, "the points of before, from "+source, func() bool {
			k := answerTo[kept](t, s, curve+source)
			return len(k.Series) == 1 && k.Series[0].Points[0][0] <= first && (k.Source == "memory") == (source == "memory")
		})
	}

	// A busy machine adds events of other types, such as a stall.
	var ids []string
	defer func() { t.Logf("the events of the type %s are %q, of which %s is from before", kind, ids, connected) }()
	etcdtest.Eventually(t, time.Minute, "both events", func() bool {
		ids = nil
		for _, event := range answerTo[happened](t, s, "/api/v1/events").Events {
			if event.Type == kind {
				ids = append(ids, event.ID)
			}
		}
		return len(ids) == 2 && ids[1] == connected
	})
}

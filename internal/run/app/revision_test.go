package app

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRevisionRollbackIsDetectedAcrossRestarts restores a cluster while the exporter is down. The next exporter must
// notice, and the one after that must still know, although the cluster has passed its old mark.
func TestRevisionRollbackIsDetectedAcrossRestarts(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	etcdtest.OK(t, e.Put(t.Context(), 20, 1))
	old, err := e.Snapshot(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Put(t.Context(), 100, 1))
	path, day := filepath.Join(t.TempDir(), "history.db"), 24*time.Hour
	exporter := func(t *testing.T, wentBack float64) *scraped {
		t.Helper()
		s := start(t, e.Endpoints(), func(o *Options) {
			o.Storage = config.Storage{Path: path, Metrics: day, Alerts: day, Events: day, Audit: day, Benchmarks: day, Backups: day, Batch: 100, Flush: time.Hour}
		})
		etcdtest.Eventually(t, time.Minute, "the metric", func() bool {
			got, ok := s.scrape("10")["etcd_monitor_cluster_revision_went_back"]
			return ok && got == wentBack
		})
		return s
	}

	t.Run("before", func(t *testing.T) { exporter(t, 0) })
	etcdtest.OK(t, e.Rewind(t.Context(), old, 0))
	t.Run("after the restore", func(t *testing.T) { exporter(t, 1) })
	etcdtest.OK(t, e.Put(t.Context(), 200, 1))

	s := exporter(t, 1)
	for path, want := range map[string]string{
		"/api/v1/cluster/status":                 `"revision_went_back"`,
		"/api/v1/events?type=revision_went_back": "went back from 121 to 21",
		"/":                                      "went back from 121 to 21",
	} {
		etcdtest.Eventually(t, time.Minute, want+" in "+path, func() bool {
			resp, err := http.Get(s.url + path)
			etcdtest.OK(t, err)
			body, err := io.ReadAll(resp.Body)
			etcdtest.OK(t, errors.Join(err, resp.Body.Close()))
			return strings.Contains(string(body), want) && strings.Contains(string(body), "went back from 121 to 21")
		})
	}
}

func TestDiagnoseDetectsMemberWithLostRevisions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	binary := build(t)
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	etcdtest.OK(t, e.Put(t.Context(), 200, 1))
	etcdtest.OK(t, e.Member(2).DropRevisions(t.Context(), 195))

	for _, when := range []string{"idle", "busy"} {
		if when == "busy" {
			defer e.StartWriters(t, 4, 10)()
		}
		cmd := suite.Command(t, binary, "diagnose", "--endpoints="+e.Endpoints()[0])
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != 4 || !strings.Contains(string(out), "Member m2 has different data") {
			t.Errorf("%s: %v\n%s", when, err, out)
		}
	}
}

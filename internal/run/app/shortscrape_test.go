package app

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestShortTimeoutScrapesReportLostQuorum tests scrapes that are too short to detect a lost quorum themselves.
// The background rounds detect it. The result persists, causes one event, and ends with the first
// successful read.
func TestShortTimeoutScrapesReportLostQuorum(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		log := &lines{}
		s := start(t, c.Endpoints(), func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(log, nil)) })
		s.scrape("2").want(t, "healthy", map[string]any{"cluster_has_quorum": 1, "cluster_has_leader": 1})
		for _, m := range c.Servers() {
			m.SetScript(fake.Script{Before: silentRead})
		}
		const quorum = "etcd_monitor_cluster_has_quorum"
		etcdtest.Eventually(t, 20*time.Second, "a short scrape to show the lost quorum", func() bool {
			has, known := s.scrape("2")[quorum]
			return known && has == 0
		})
		for range 8 {
			s.scrape("2").want(t, "lost", map[string]any{
				"cluster_up": 1, "cluster_has_quorum": 0, "cluster_has_leader": 0,
				"cluster_quorum_unknown{reason=deadline_too_short}": nil,
			})
		}
		if n := log.count("quorum lost"); n != 1 {
			t.Errorf("the lost quorum was logged %d times", n)
		}
		for _, m := range c.Servers() {
			m.SetScript(fake.Script{})
		}
		// Observations that began before may still hang, and at most two run at a time.
		etcdtest.Eventually(t, 5*time.Second, "a short scrape to show the quorum again", func() bool { return s.scrape("2")[quorum] == 1 })
		s.scrape("2").want(t, "regained", map[string]any{"cluster_has_quorum": 1, "cluster_has_leader": 1})
	})
}

// silentRead is a member without a quorum, which still returns its own status.
func silentRead(ctx context.Context, method string) error {
	if method == "KV/Range" {
		return fake.Silent(ctx, method)
	}
	return nil
}

package app

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestRemediesAreWrittenToAuditLogger(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	o := Options{
		Logger: slog.New(slog.DiscardHandler), AuditLog: true, AuditLogger: slog.New(slog.NewTextHandler(&log, nil)),
		Watch: fleet.Schedule{HealthInterval: time.Minute, MetricsInterval: time.Minute},
	}
	a, err := assemble(o, o.naming(), storage{})
	etcdtest.OK(t, err)
	defer a.fleet.Stop()

	a.remedies.Audit(store.Change{User: "policy often", Action: "defragment", Outcome: store.Done})
	if !strings.Contains(log.String(), "action=defragment") || len(a.auditor.Kept().List()) != 1 {
		t.Errorf("logged %q, kept %v", &log, a.auditor.Kept().List())
	}
}

package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

func TestPlanStopsMemberAfterRefusedForcedStart(t *testing.T) {
	s := newScene(t, flags("--force-new-cluster"))
	s.Forced = &host.Leftover{Setting: s.Settings.Get(host.ForceNewCluster)}
	s.logged = []check.Finding{{ID: check.ForcedStartRefused, Severity: critical, Source: check.Log, Member: "m1"}}

	plan := check.Plan(s.findings())
	text := fmt.Sprint(plan)
	stopsFirst := strings.Contains(plan[0].String(), "systemctl stop")
	if !stopsFirst || strings.Contains(text, "Then start") || !strings.Contains(text, "repair quorum --data-dir=/var/lib/etcd") {
		t.Error(text)
	}
}

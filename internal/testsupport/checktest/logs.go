package checktest

import (
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

// AnalyseLocalLog analyses m1's log as diagnose would on that member's host, and returns the evidence.
func AnalyseLocalLog(log string, here *host.Host, running bool) (check.Logs, error) {
	analysis := logs.New(Now)
	if running {
		analysis.Process = &logs.Process{Name: "m1", Watched: Now.Add(-5 * time.Second), OnHost: here.Has}
	}
	if err := analysis.Read("etcd.log", strings.NewReader(log)); err != nil {
		return check.Logs{}, err
	}

	report, err := analysis.Report()
	if err != nil {
		return check.Logs{}, err
	}
	return check.Logs{}.WithOwn(report.Evidence, "m1"), nil
}

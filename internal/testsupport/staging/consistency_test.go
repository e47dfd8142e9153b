package staging

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// measured gives a latency to each member at whose address something answers.
func measured(c checktest.Cluster) checktest.Cluster {
	for _, m := range c.Verdict.Members {
		if m.Status != nil || len(c.Verdict.ClusterIDs) > 1 {
			c = c.With(checktest.ReadsTake(30, 0.001, m.Label))
		}
	}
	return c
}

func TestDiagnoseIsConsistentForEachCheckExample(t *testing.T) {
	for _, e := range checktest.Examples {
		for _, c := range []checktest.Cluster{e.Cluster, measured(e.Cluster)} {
			for _, wrong := range Inconsistencies(diagnose.New(diagnose.Input{View: c.CheckedView(), Now: checktest.Now})) {
				t.Errorf("%s: %s", e.ID, wrong)
			}
		}
	}
}

// Each log is read on the host of a member that has stopped, and of one that works.
func TestDiagnoseIsConsistentForEachLogExample(t *testing.T) {
	file, err := os.ReadFile("../../../cmd/etcd-monitor/testdata/log_examples.txt")
	etcdtest.OK(t, err)
	now := time.Date(2026, 3, 4, 11, 13, 0, 0, time.UTC)
	member := &host.Member{Definition: "etcd.service", Settings: host.NewSettings([]host.Word{{Text: "--name=m1"}}, nil)}

	for _, section := range strings.Split(string(file), "\n== ")[1:] {
		id, log, _ := strings.Cut(section, "\n")
		analysis := logs.New(now)
		etcdtest.OK(t, analysis.Read("m1", strings.NewReader(log)))
		report, err := analysis.Report()
		etcdtest.OK(t, err)

		var explained []check.Finding
		for _, f := range report.Findings {
			explained = append(explained, f.Finding)
		}

		for _, c := range []checktest.Cluster{checktest.Of(checktest.Killed), measured(checktest.ThreeHealthy())} {
			r := diagnose.New(diagnose.Input{
				View: c.CheckedView(), Now: now, Host: &host.Host{Members: []*host.Member{member}}, Logs: check.Logs{}.WithOwn(report.Evidence, "m1"),
			})
			for _, wrong := range Inconsistencies(r, explained...) {
				t.Errorf("%s: %s", id, wrong)
			}
		}
	}
}

// Each report is held against a truth that only one of its fields contradicts.
func TestFalseClaimsInReportAreDetected(t *testing.T) {
	oneKilled := checktest.Of(checktest.Healthy, checktest.Healthy, checktest.Killed)
	for _, c := range []struct {
		name  string
		seen  checktest.Cluster
		third Condition
		wrong int
	}{
		{name: "all is true", seen: oneKilled, third: Stopped},
		{name: "it still listens", seen: oneKilled, third: Frozen, wrong: 1},
		{name: "it still votes", seen: oneKilled, third: ClientPortClosed, wrong: 1},
		{name: "it does not vote", seen: checktest.ThreeHealthy(), third: Isolated, wrong: 1},
		{name: "it does not answer", seen: checktest.ThreeHealthy(), third: ClientPortClosed, wrong: 1},
	} {
		truth := Truth{Members: map[string]Condition{"m1": 0, "m2": 0, "m3": c.third}}
		report := diagnose.New(diagnose.Input{View: c.seen.CheckedView(), Now: checktest.Now})
		if wrong := truth.Report(report); len(wrong) != c.wrong {
			t.Errorf("%s: got %q, want %d", c.name, wrong, c.wrong)
		}
	}
}

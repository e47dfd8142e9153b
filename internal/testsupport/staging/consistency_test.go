package staging

import (
	"os"
	"path/filepath"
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

func TestReportsOfAllExamplesAreConsistent(t *testing.T) {
	for _, e := range checktest.Examples {
		for _, c := range []checktest.Cluster{e.Cluster, measured(e.Cluster)} {
			for _, wrong := range Inconsistencies(diagnose.New(diagnose.Input{View: c.Judged(), Now: checktest.Now})) {
				t.Errorf("%s: %s", e.ID, wrong)
			}
		}
	}
}

// Each log is read on the host of a member that has stopped, and of one that works.
func TestReportsOfAllLogsAreConsistent(t *testing.T) {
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

		for _, c := range []checktest.Cluster{checktest.Of(checktest.Killed), measured(checktest.Three())} {
			r := diagnose.New(diagnose.Input{
				View: c.Judged(), Now: now, Host: &host.Host{Members: []*host.Member{member}}, Logs: check.Logs{}.WithOwn(report.Evidence, "m1"),
			})
			for _, wrong := range Inconsistencies(r, explained...) {
				t.Errorf("%s: %s", id, wrong)
			}
		}
	}
}

// A claim whose sentence was reworded would never be checked again.
func TestClaimsAreStillMade(t *testing.T) {
	var source strings.Builder
	for _, pattern := range []string{"../../cluster/*.go", "../../judge/check/*.go"} {
		files, err := filepath.Glob(pattern)
		etcdtest.OK(t, err)
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				text, err := os.ReadFile(file)
				etcdtest.OK(t, err)
				source.Write(text)
			}
		}
	}

	for _, c := range claims {
		if !strings.Contains(source.String(), c.words) {
			t.Errorf("no sentence has %q", c.words)
		}
	}
}

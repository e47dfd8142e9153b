package check_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
)

const reportsDir = "testdata/reports"

// TestReportsMatchGoldenFiles records the whole report of diagnose for each example and each case of the host
// tables, so that the side effects of a correction show as a diff.
func TestReportsMatchGoldenFiles(t *testing.T) {
	files := recordReports(t)
	for name, content := range files {
		golden.Check(t, filepath.Join(reportsDir, name), content)
	}

	found, err := os.ReadDir(reportsDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range found {
		path := filepath.Join(reportsDir, file.Name())
		switch {
		case files[file.Name()] != "":
		case !golden.Updating():
			t.Errorf("%s belongs to no check: run make generate", path)
		default:
			if err := os.Remove(path); err != nil {
				t.Error(err)
			}
		}
	}
}

// recordReports returns the content of each golden file by its name. Each check has a file. What most reports
// have in common is only in usual.golden.
func recordReports(t *testing.T) map[string]string {
	onHost := func(given hostChange) reporttest.Report {
		s := newScene(t, given)
		return reporttest.OnHost(s.cluster, s.here, s.logs())
	}
	usual := reporttest.Usual{
		"a healthy cluster":          reporttest.Of(checktest.ThreeHealthy()),
		"a running member":           onHost(running),
		"a stopped member":           onHost(all()),
		"a member that cannot start": onHost(noRoomForALog),
	}

	files := map[string]string{"usual.golden": usual.Whole(t)}
	for _, e := range checktest.Examples {
		files[string(e.ID)+".golden"] += usual.Record(t, "example: "+e.Text, reporttest.Of(e.Cluster))
	}
	for _, entry := range check.All() {
		for _, c := range hostCasesOf(entry.ID) {
			files[string(entry.ID)+".golden"] += usual.Record(t, "host: "+c.name, onHost(c.given))
		}
	}
	return files
}

// logs returns what the member's log shows.
func (s *scene) logs() check.Logs { return check.Logs{Findings: s.logged, Voters: s.Voters()} }

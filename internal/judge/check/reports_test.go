package check_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
)

const reportsDir = "testdata/reports"

// TestReportsMatchGoldenFiles records the whole report of diagnose for each example and each case of the host
// tables, so that the side effects of a correction show as a diff.
func TestReportsMatchGoldenFiles(t *testing.T) {
	files := recordReports(t)
	if *update {
		rewriteReports(t, files)
	}

	for name, got := range files {
		want, err := os.ReadFile(filepath.Join(reportsDir, name))
		if err != nil || got != string(want) {
			t.Errorf("%s is outdated: run go test ./internal/judge/check -update (%v)\n%s", name, err, firstDifference(got, string(want)))
		}
	}

	if found, err := os.ReadDir(reportsDir); err != nil || len(found) != len(files) {
		t.Errorf("%s has %d files, want %d (%v)", reportsDir, len(found), len(files), err)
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

func rewriteReports(t *testing.T, files map[string]string) {
	if err := os.RemoveAll(reportsDir); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(reportsDir, 0o755); err != nil {
		t.Fatal(err)
	}

	for name, content := range files {
		if err := os.WriteFile(filepath.Join(reportsDir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func firstDifference(got, want string) string {
	gotLines, wantLines := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			return fmt.Sprintf("line %d:\n got: %s\nwant: %s", i+1, gotLines[i], wantLines[i])
		}
	}
	return fmt.Sprintf("got %d lines, want %d", len(gotLines), len(wantLines))
}

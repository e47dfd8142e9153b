package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/diskbench"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestBenchmarkCompareChecksEveryFileInBothFormats(t *testing.T) {
	const runs = repo + "/benchmark/testdata/runs/reporting/"
	one, two := runs+"idle-paced/unchanged-1.json", runs+"idle-paced/unchanged-2.json"
	failing, unpaced := runs+"idle-paced/errors.json", runs+"idle-unpaced/unchanged-1.json"
	disk := filepath.Join(t.TempDir(), "disk.json")
	write(t, disk, `{"schema": "`+diskbench.Schema+`"}`)

	for _, test := range []struct {
		files []string
		code  int
		want  string
	}{
		{[]string{one, two, failing}, exitSLOMissed, "errors.json is worse"},
		{[]string{one, failing, failing}, exitSLOMissed, "it is the new result itself"},
		{[]string{one, failing, two}, cli.ExitOK, "errors.json is no valid baseline"},
		{[]string{one, unpaced, two}, cli.ExitFailed, "(" + unpaced + ", then " + two + ")"},
		{[]string{one, disk, two}, cli.ExitFailed, "disk.json: unsupported report"},
		{[]string{one, "absent.json", two}, cli.ExitFailed, "absent.json"},
	} {
		for _, format := range []string{"text", "json"} {
			code, out, errs := commandLine(t.Context(), "benchmark compare --format="+format, test.files...)
			if code != test.code || !strings.Contains(out+errs, test.want) || strings.Contains(errs, "no effect") {
				t.Errorf("%v as %s: exit %d, want %d with %q:\n%s%s", test.files, format, code, test.code, test.want, out, errs)
			}
			if format == "json" && code != cli.ExitFailed && !json.Valid([]byte(out)) {
				t.Errorf("%v: no JSON:\n%s", test.files, out)
			}
		}
	}
}

// TestBenchmarkGateOfManualFailsOnSlowerCluster runs the script as printed. The delays dwarf the machine's own.
func TestBenchmarkGateOfManualFailsOnSlowerCluster(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, ClientProxied: true, LogLevel: "error"})
	d := newSandbox(t, e)
	blocks := readManualPage(t, repo+"/docs/benchmarking.md").blocks
	script := blocks[slices.IndexFunc(blocks, func(b block) bool { return strings.Contains(b.text, "compare baseline/") })].text

	gate := func(branch string, delay time.Duration, wantCode int) (kept []string) {
		t.Helper()
		etcdtest.OK(t, e.DelayClient(0, delay))
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
		cmd.Dir, cmd.Env = d.dir, append(d.env, "BRANCH="+branch)
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != wantCode {
			t.Fatalf("on %s with a delay of %s: %v, want exit code %d:\n%s", branch, delay, err, wantCode, out)
		}

		kept, err := filepath.Glob(d.dir + "/baseline/*")
		etcdtest.OK(t, err)
		return kept
	}

	first := gate("main", 100*time.Millisecond, cli.ExitOK)
	if len(first) != 1 {
		t.Fatalf("the first run kept %v", first)
	}
	report, err := readReport(first[0])
	etcdtest.OK(t, err)
	for i := range 4 {
		report.Started = report.Started.Add(-time.Hour)
		storeReport(t, fmt.Sprintf("%s/baseline/%d.json", d.dir, 1_000_000_000+i), report)
	}

	kept := gate("main", 0, cli.ExitOK)
	if len(kept) != 5 || kept[3] != first[0] {
		t.Fatalf("want the newest five results: %v", kept)
	}
	if after := gate("main", 175*time.Millisecond, exitSLOMissed); !slices.Equal(after, kept) {
		t.Errorf("a worse result entered the baseline: %v", after)
	}
}

func storeReport(t *testing.T, file string, r benchmark.Report) {
	t.Helper()
	f, err := os.Create(file)
	etcdtest.OK(t, err)
	etcdtest.OK(t, r.WriteJSON(f))
	etcdtest.OK(t, f.Close())
}

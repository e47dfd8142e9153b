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
		{[]string{runs + "idle-paced", two}, cli.ExitUsage, "either files, or exactly two directories"},
		{[]string{runs + "idle-paced", "absent"}, cli.ExitFailed, "absent"},
		{[]string{runs + "idle-paced", runs}, cli.ExitFailed, "there are 6 and 0 results"},
		{[]string{runs + "idle-paced", runs + "busy-paced"}, cli.ExitFailed, "not measured in turn"},
	} {
		for _, format := range []string{"text", "json"} {
			code, out, errs := commandLine(t.Context(), "benchmark compare --format="+format, test.files...)
			if code != test.code || !strings.Contains(out+errs, test.want) || strings.Contains(errs, "no effect") {
				t.Errorf("%v as %s: exit %d, want %d with %q:\n%s%s", test.files, format, code, test.code, test.want, out, errs)
			}
			hasVerdict := code == cli.ExitOK || code == exitSLOMissed
			if format == "json" && hasVerdict && !json.Valid([]byte(out)) {
				t.Errorf("%v: no JSON:\n%s", test.files, out)
			}
		}
	}
}

func TestBenchmarkCompareShowsTheLimitThatItApplies(t *testing.T) {
	const runs = repo + "/benchmark/testdata/runs/tuning/idle-unpaced/"
	for flags, want := range map[string]struct {
		code int
		text string
	}{
		"":                             {exitSLOMissed, "allowed regression: 5 %"},
		"--allowed=7%":                 {exitSLOMissed, "allowed regression: 7 %"},
		"--allowed=0.07 --format=json": {exitSLOMissed, `"allowed": 0.07,`},
		"--allowed=900%":               {cli.ExitOK, "allowed regression: 900 %"},
	} {
		code, out, errs := commandLine(t.Context(), "benchmark compare "+flags, runs+"unchanged-1.json", runs+"slow-tail.json")
		if code != want.code || !strings.Contains(out, want.text) {
			t.Errorf("%q: exit %d, want %+v:\n%s%s", flags, code, want, out, errs)
		}
	}
}

// scriptOfManual returns the example in docs/benchmarking.md that contains the given text.
func scriptOfManual(t *testing.T, containing string) string {
	blocks := readManualPage(t, repo+"/docs/benchmarking.md").blocks
	return blocks[slices.IndexFunc(blocks, func(b block) bool { return strings.Contains(b.text, containing) })].text
}

// TestBenchmarkGateInTurnFailsOnSlowerCluster runs the script as printed. The delay dwarfs the machine's own.
func TestBenchmarkGateInTurnFailsOnSlowerCluster(t *testing.T) {
	suite.Integration(t)
	fast := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	slow := etcdtest.New(t, etcdtest.Options{Members: 1, ClientProxied: true, LogLevel: "error"})
	etcdtest.OK(t, slow.DelayClient(0, 10*time.Millisecond))
	d := newSandbox(t, fast)

	cmd := exec.CommandContext(t.Context(), "sh", "-c", scriptOfManual(t, "compare old new"))
	cmd.Dir, cmd.Env = d.dir, append(d.env, "OLD="+fast.Endpoints()[0], "NEW="+slow.Endpoints()[0])
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exitSLOMissed {
		t.Fatalf("%v, want exit code %d:\n%s", err, exitSLOMissed, out)
	}

	// A file manager's hidden files and a user's notes are no results.
	write(t, d.dir+"/old/._1.json", "")
	write(t, d.dir+"/old/notes.txt", "")
	if code, out, errs := commandLine(t.Context(), "benchmark compare", d.dir+"/new", d.dir+"/old"); code != cli.ExitOK {
		t.Errorf("the faster cluster gets exit code %d:\n%s%s", code, out, errs)
	}
}

// TestBenchmarkGateOfManualFailsOnSlowerCluster runs the script as printed. The delays dwarf the machine's own.
func TestBenchmarkGateOfManualFailsOnSlowerCluster(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, ClientProxied: true, LogLevel: "error"})
	d := newSandbox(t, e)
	script := scriptOfManual(t, "compare baseline/")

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

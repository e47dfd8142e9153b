package main

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestSlowKeyPreparationIsAnnouncedWithoutTTY(t *testing.T) {
	populate := func(elapsed time.Duration, done int64, left float64) benchmark.Progress {
		return benchmark.Progress{Phase: "populate", Elapsed: elapsed, Done: done, Total: 10_000, Left: left}
	}
	line := func(keys, left string) string {
		return "etcd-monitor: writing " + keys + " keys before the measurement, which will take about " + left + "\n"
	}

	for name, test := range map[string]struct {
		updates []benchmark.Progress
		quiet   bool
		want    string
	}{
		"short":        {updates: []benchmark.Progress{populate(0, 0, 2), {Phase: "measure", Left: 60}}},
		"quiet":        {updates: []benchmark.Progress{populate(0, 0, 13)}, quiet: true},
		"as planned":   {updates: []benchmark.Progress{populate(0, 0, 13), populate(time.Second, 800, 12)}, want: line("10,000", "13s")},
		"without plan": {updates: []benchmark.Progress{populate(0, 0, -1), populate(time.Second, 100, 99)}, want: line("9,900", "1m39s")},
		"much slower": {
			updates: []benchmark.Progress{populate(0, 0, 13), populate(time.Second, 100, 99)},
			want:    line("10,000", "13s") + line("9,900", "1m39s"),
		},
		"for each step": {
			updates: []benchmark.Progress{populate(0, 0, 13), {Phase: "measure"}, populate(0, 0, 6)},
			want:    line("10,000", "13s") + line("10,000", "6s"),
		},
	} {
		var out strings.Builder
		bar := newProgress(&out, test.quiet)
		for _, update := range test.updates {
			bar.show(update)
		}
		bar.clear()

		if out.String() != test.want {
			t.Errorf("%s: %q, want %q", name, &out, test.want)
		}
	}
}

// Scripts parse the output of "benchmark --format=json >file 2>&1".
func TestProgressMessagesStayOutOfJSONReport(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	args := strings.Fields("benchmark read --format=json --rate=50 --duration=1s --key-space=4500 --endpoints=" + c.Member(0).Endpoint())

	for _, merged := range []bool{true, false} {
		stdout, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
		etcdtest.OK(t, err)
		var separate buffer
		var stderr io.Writer = &separate
		if merged {
			stderr = stdout
		}

		code := runContext(t.Context(), args, stdout, stderr)
		etcdtest.OK(t, stdout.Close())
		report, err := os.ReadFile(stdout.Name())
		etcdtest.OK(t, err)

		if code != cli.ExitOK || !json.Valid(report) {
			t.Errorf("merged %v: exit code %d, output:\n%s", merged, code, report)
		}
		if !merged && !strings.Contains(separate.String(), "before the measurement") {
			t.Errorf("no announcement on a separate stderr: %q", &separate)
		}
	}
}

// Without discovery, the run cannot watch the other members' databases, and warns of that.
func TestWarningsKeepMergedJSONReportValid(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	args := strings.Fields("benchmark write --format=json --rate=20 --duration=1s --no-discover-members --endpoints=" + c.Member(0).Endpoint())
	merged, err := os.Create(filepath.Join(t.TempDir(), "merged"))
	etcdtest.OK(t, err)
	defer merged.Close()

	code := runContext(t.Context(), args, merged, merged)
	text, err := os.ReadFile(merged.Name())
	etcdtest.OK(t, err)

	var report benchmark.Report
	if err := json.Unmarshal(text, &report); err != nil || code != cli.ExitOK || len(report.Warnings) != 1 {
		t.Errorf("exit code %d, error %v, warnings %q:\n%.500s", code, err, report.Warnings, text)
	}
}

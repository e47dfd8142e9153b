package main

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
)

func TestProgressAnnouncesSlowPopulateWithoutTTY(t *testing.T) {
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

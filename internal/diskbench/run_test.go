package diskbench

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// configFor forces the run, because the members of other tests use the same disk.
func configFor(dir string) Config {
	return Config{
		Dir: dir, Duration: time.Hour, Timeout: time.Minute, P99: DefaultP99, Force: true,
		Warn: func(string) {}, Progress: func(int64, time.Duration) {},
	}
}

func isEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && len(entries) == 0
}

func TestVerdictReflectsLatencyAndStalls(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		syncs           map[time.Duration]int
		report          Report
		verdict, reason string
	}{
		"fast":           {syncs: map[time.Duration]int{ms: 995, 50 * ms: 5}, verdict: Pass, reason: "is 1 ms"},
		"slow tail":      {syncs: map[time.Duration]int{ms: 980, 50 * ms: 20}, verdict: Fail, reason: "p99 sync latency is 50 ms"},
		"few and slow":   {syncs: map[time.Duration]int{300 * ms: 30}, verdict: Fail, reason: "median sync latency is 300 ms"},
		"few and fast":   {syncs: map[time.Duration]int{ms: 99}, verdict: Unknown, reason: "there were 99"},
		"none":           {verdict: Unknown, reason: "there were 0"},
		"one stall":      {syncs: map[time.Duration]int{ms: 5000, 2 * time.Second: 1}, verdict: Fail, reason: "stalled for 2 s"},
		"stalled write":  {syncs: map[time.Duration]int{ms: 500}, report: Report{LongestWrite: new(3.0)}, verdict: Fail, reason: "stalled for 3 s"},
		"hung":           {syncs: map[time.Duration]int{ms: 500}, report: Report{Unfinished: &Unfinished{Seconds: 5}}, verdict: Fail, reason: "not returned"},
		"interrupted":    {syncs: map[time.Duration]int{ms: 500}, report: Report{Stopped: "signal"}, verdict: Unknown, reason: "incomplete"},
		"in memory":      {syncs: map[time.Duration]int{ms: 500}, report: Report{InMemory: true}, verdict: PassInMemory, reason: "no disk"},
		"slow in memory": {syncs: map[time.Duration]int{20 * ms: 500}, report: Report{InMemory: true}, verdict: Fail, reason: "20 ms"},
	} {
		h := benchmark.NewHistogram()
		for d, n := range c.syncs {
			for range n {
				h.Add(d)
			}
		}
		r := c.report
		r.Sync = h.Distribution(true)
		r.setVerdict(DefaultP99)

		if r.Verdict != c.verdict || !strings.Contains(r.Reason, c.reason) {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Reason)
		}
		if r.Stopped == "" {
			r.setOutcome(t.Context(), nil)
			want := map[string]string{Pass: "passed", PassInMemory: "passed", Fail: "missed", Unknown: "inconclusive"}
			if string(r.Outcome) != want[c.verdict] {
				t.Errorf("%s: the outcome is %s", name, r.Outcome)
			}
		}
		if (r.Sync.P99 != nil) != (r.Sync.Count >= 100) || (r.Sync.P999 != nil) != (r.Sync.Count >= 1000) {
			t.Errorf("%s: wrong percentiles for %d syncs: %+v", name, r.Sync.Count, r.Sync)
		}
		if pushed := r.ForPush("a", "disk"); (len(pushed.SLOs) == 0) != (c.verdict == PassInMemory) {
			t.Errorf("%s: pushes the targets %v", name, pushed.SLOs)
		}
	}
}

func TestRunRejectsInvalidDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	etcdtest.OK(t, os.WriteFile(file, nil, 0o600))
	for dir, want := range map[string]string{file: "is not a directory", file + "s": "does not exist", "": "does not exist"} {
		if r, err := Run(t.Context(), configFor(dir)); err == nil || !strings.Contains(err.Error(), want) || r.Schema != "" {
			t.Errorf("%q: %v, want %q", dir, err, want)
		}
	}
}

func TestCheckSpaceRejectsLowOrUnknownSpace(t *testing.T) {
	if checkSpace(disk.Space{Free: 200 << 20, Size: 1 << 30}, true) == nil || checkSpace(disk.Space{Free: 1 << 40}, false) == nil {
		t.Error("it runs although space is short or unknown")
	}
	etcdtest.OK(t, checkSpace(disk.Space{Free: 300 << 20, Size: 1 << 30}, true))
}

func TestRunRotatesSegmentsAndStopsOnSyncError(t *testing.T) {
	const perSegment = segmentSize / recordSize
	c, segments, syncs := configFor(t.TempDir()), map[*os.File]bool{}, 0
	c.sync = func(f *os.File) error {
		segments[f] = true
		if syncs++; syncs > perSegment+10 {
			return syscall.EIO
		}
		return nil
	}

	r, err := Run(t.Context(), c)
	if !errors.Is(err, syscall.EIO) || r.Sync.Count != perSegment+10 || len(segments) != 2 || strings.HasPrefix(r.Verdict, Pass) || !isEmpty(c.Dir) {
		t.Errorf("%v, with %d segments: %+v", err, len(segments), r)
	}
}

func TestHangingSyncIsReported(t *testing.T) {
	for interrupt, wait := range map[bool]time.Duration{false: DefaultTimeout + pollInterval, true: time.Millisecond + interruptGrace} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			c, release := configFor(t.TempDir()), make(chan struct{})
			c.Timeout = DefaultTimeout
			c.sync = func(*os.File) error {
				if interrupt {
					<-time.After(time.Millisecond)
					cancel()
				}
				<-release
				return nil
			}

			r, err := Run(ctx, c)
			close(release)
			if (err != nil) != interrupt || r.Interrupted != interrupt || r.Verdict != Fail || r.Unfinished == nil || r.Sync.Max != nil {
				t.Fatalf("interrupt %t: %v: %+v", interrupt, err, r)
			}
			if r.Unfinished.Seconds != wait.Seconds() {
				t.Errorf("interrupt %t: it gave up after %v s, want %v", interrupt, r.Unfinished.Seconds, wait)
			}
			etcdtest.Eventually(t, time.Minute, "the segment is removed", func() bool { return isEmpty(c.Dir) })
		})
	}
}

func TestFailedMemberSearchBlocksRunOnlyInDataDir(t *testing.T) {
	c, unchecked := configFor(t.TempDir()), nearbyMembers{unchecked: []string{"no /proc"}}
	c.Force = false
	if warnings, err := c.checkSafeToRun(volume{}, unchecked); err != nil || len(warnings) != 2 || !strings.Contains(warnings[0], "no /proc") {
		t.Errorf("%q, %v", warnings, err)
	}

	etcdtest.OK(t, os.MkdirAll(filepath.Join(c.Dir, "member", "wal"), 0o700))
	if _, err := c.checkSafeToRun(volume{}, unchecked); err == nil {
		t.Error("it runs in a data directory whose member may be running")
	}
}

package benchmark

// This file measures how often the manual's two gates are wrong on a shared runner. See docs/performance.md.

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const gateTrials = 20

func TestSoakGateInTurnOnASharedRunner(t *testing.T) {
	suite.Soak(t, "it loads the machine for half an hour")
	const pairs = 20
	old, fresh := newGateTarget(t), newGateTarget(t)

	idle := *fresh.measure(5*time.Second, 0).Latency.P50
	delay := time.Duration(0.3 * idle * float64(time.Second))
	t.Logf("without load, the median is %.0f µs, and %.0f µs with %s added", idle*1e6, *fresh.measure(5*time.Second, delay).Latency.P50*1e6, delay)
	disturb(t, suite.Random(t))

	equal, slower := map[string]int{}, map[string]int{}
	for range gateTrials {
		var baseline, unchanged, delayed []Result
		for range pairs {
			unchanged = append(unchanged, fresh.measure(time.Second, 0))
			baseline = append(baseline, old.measure(time.Second, 0))
			delayed = append(delayed, fresh.measure(time.Second, delay))
		}

		c, err := CompareInTurn(baseline, unchanged, 0.05)
		etcdtest.OK(t, err)
		countVerdict(t, "unchanged", c, equal)

		c, err = CompareInTurn(baseline, delayed, 0.05)
		etcdtest.OK(t, err)
		countVerdict(t, "slower", c, slower)
	}

	t.Logf("unchanged: %v; with 30 %% more latency: %v", equal, slower)
	if equal["worse"] > 1 || slower["worse"] < 18 {
		t.Error("want at most one false alarm, and at least 18 regressions found")
	}
}

// The baseline starts with one run and grows to five, as in the manual.
func TestSoakGateWithBaselineOnASharedRunner(t *testing.T) {
	suite.Soak(t, "it loads the machine for eight minutes")
	target := newGateTarget(t)
	disturb(t, suite.Random(t))

	baseline, verdicts := []Result{target.measure(20*time.Second, 0)}, map[string]int{}
	for range gateTrials {
		run := target.measure(20*time.Second, 0)
		c, err := Compare(baseline, run, 0.05)
		etcdtest.OK(t, err)
		countVerdict(t, "unchanged", c, verdicts)

		if !c.Regressed() {
			baseline = append(baseline[max(0, len(baseline)-4):], run)
		}
	}

	t.Logf("unchanged: %v", verdicts)
	if verdicts["worse"] > 1 {
		t.Error("want at most one false alarm")
	}
}

func countVerdict(t *testing.T, staged string, c Comparison, counts map[string]int) {
	counts[verdictName(c.Regressed(), c.Inconclusive())]++
	t.Logf("%s:\n%s", staged, checkedText(t, c))
}

// gateTarget is a real member that syncs to disk, behind a relay that can delay its replies.
type gateTarget struct {
	t     *testing.T
	relay *replyRelay
	runs  int
}

func newGateTarget(t *testing.T) *gateTarget {
	member := etcdtest.New(t, etcdtest.Options{Members: 1, Fsync: true}).Member(0)
	return &gateTarget{t: t, relay: startReplyRelay(t, member.Endpoint())}
}

// measure runs the load of the manual's gates.
func (g *gateTarget) measure(duration, delay time.Duration) Result {
	// A sleep would take longer than asked, most of all on a busy host, and make the regression easier to find.
	g.relay.treatReplies(func() (time.Duration, bool) {
		for end := time.Now().Add(delay); time.Now().Before(end); {
			continue
		}
		return 0, false
	})

	cfg := Default()
	cfg.Cluster = configFor(g.t, g.relay).Cluster
	cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate = Write, 0, duration, 200
	r, err := Run(g.t.Context(), cfg)
	etcdtest.OK(g.t, err)

	g.runs++
	return Result{Report: r, Name: fmt.Sprint("run ", g.runs)}
}

// disturb runs other programs until the test ends. They use the processors, the memory and the disk. Their number
// changes at random after 0.2 to 40 seconds, and is zero a third of the time.
func disturb(t *testing.T, rng *rand.Rand) {
	programs := [][]string{
		{"sh", "-c", "while :; do :; done"},
		{"sh", "-c", "while :; do (:); done"},
		{"dd", "if=/dev/zero", "of=/dev/null", "bs=64M"},
		{"sh", "-c", "while :; do dd if=/dev/urandom of=$$ bs=1M count=4 conv=fsync; rm $$; done"},
	}
	dir := t.TempDir()

	spell := func() {
		length := 0.2 * math.Pow(200, rng.Float64())
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(length*float64(time.Second)))
		defer cancel()

		count := 1 + rng.IntN(3*runtime.NumCPU())
		if rng.IntN(3) == 0 {
			count = 0
		}
		for range count {
			args := programs[rng.IntN(len(programs))]
			cmd := exec.CommandContext(ctx, args[0], args[1:]...)
			cmd.Dir = dir
			if err := etcdtest.StartCommand(cmd); err != nil && ctx.Err() == nil {
				t.Error(err)
			}
			defer func() { _ = cmd.Wait() }() // It always reports that it was killed.
		}
		<-ctx.Done()
	}

	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for t.Context().Err() == nil {
			spell()
		}
	})
}

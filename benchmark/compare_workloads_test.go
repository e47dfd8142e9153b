package benchmark

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// fakeRun describes a run against a fake member that can serve every workload.
type fakeRun struct {
	kind     string
	duration time.Duration
	rate     float64
}

// watchedWriteDelay is the delay of the writes in a watch run, however slow its events are.
const watchedWriteDelay = 40 * time.Millisecond

// record returns the stored report of a run in which whatever the workload measures has the given delay.
func (f fakeRun) record(t *testing.T, delay time.Duration) Report {
	t.Helper()
	var stored bytes.Buffer
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 1)
		cfg := configFor(t, c)
		cfg.Engine, cfg.Connections, cfg.Clients, cfg.Watchers, cfg.Keep = EngineH2, 1, 2, 2, true
		cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate, cfg.RangeSize = f.kind, 0, f.duration, f.rate, 1
		if f.rate > 0 {
			cfg.Clients = 10
		}

		script := new(eventHub).script(delay - watchedWriteDelay)
		script.Delay, script.Fault = delay, confirmDeletions
		script.Range = func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Count, r.Kvs = 1, []*mvccpb.KeyValue{{}} }
		if f.kind == Watch {
			script.Delay = watchedWriteDelay
		}
		c.Server(0).SetScript(script)

		r, err := Run(t.Context(), cfg)
		if err != nil || len(r.Errors) > 0 {
			t.Fatalf("%v: %+v", err, r.Errors)
		}
		r.Server.Client = ClientReport{} // The host's load is real, and must not decide a verdict.
		etcdtest.OK(t, r.WriteJSON(&stored))
	})

	r, err := ReadReport(&stored)
	etcdtest.OK(t, err)
	return r
}

func assertWorse(t *testing.T, figure string, before, after Report) {
	t.Helper()
	c, text := mustCompare(t, before, after)
	if !slices.ContainsFunc(c.Figures, func(f FigureChange) bool { return f.Name == figure && f.Worse }) {
		t.Errorf("%s is not worse:\n%s", figure, text)
	}
}

func assertResult(t *testing.T, want string, before, after Report) {
	t.Helper()
	if _, text := mustCompare(t, before, after); !strings.Contains(text, "result: "+want) {
		t.Errorf("want the result %q:\n%s", want, text)
	}
}

func TestCompareRejectsDoubledLatencyOfEveryWorkload(t *testing.T) {
	for _, kind := range Types() {
		for _, run := range []fakeRun{{kind: kind, duration: 12 * time.Second, rate: 15}, {kind: kind, duration: 3 * time.Second}} {
			t.Run(fmt.Sprintf("%s at rate %g", kind, run.rate), func(t *testing.T) {
				fast, slow := run.record(t, 50*time.Millisecond), run.record(t, 100*time.Millisecond)

				assertWorse(t, "p50", fast, slow)
				if c, text := mustCompare(t, slow, fast); c.Regressed() {
					t.Errorf("half the latency is rejected:\n%s", text)
				}
			})
		}
	}
}

// In a stored report, the time slices of a watch run may be those of its writes.
func TestCompareJudgesEventsOfOlderWatchReports(t *testing.T) {
	run := fakeRun{kind: Watch, duration: 12 * time.Second, rate: 15}
	fast, slow := run.record(t, 200*time.Millisecond), run.record(t, 400*time.Millisecond)
	run.kind = Write
	writes := run.record(t, watchedWriteDelay)

	versions := map[string]func(Report) Report{
		"current": func(r Report) Report { return r },
		"older": func(r Report) Report {
			r.Series, r.Tenths, r.Deliveries = writes.Series, writes.Tenths, &Deliveries{Received: r.Deliveries.Received}
			return r
		},
	}
	paused := fast
	paused.Latency.P99 = slow.Latency.P99

	for firstName, first := range versions {
		for secondName, second := range versions {
			t.Run(firstName+" then "+secondName, func(t *testing.T) {
				assertWorse(t, "p50", first(fast), second(slow))
				assertWorse(t, "p99", first(fast), second(slow))
				assertResult(t, "not worse", first(fast), second(fast))
				assertResult(t, "not worse", first(slow), second(fast))
				assertResult(t, "too noisy", first(fast), second(paused))
			})
		}
	}
}

func TestCompareRejectsLateAndMissingEvents(t *testing.T) {
	run := fakeRun{kind: Watch, duration: 3 * time.Second, rate: 100}
	before := run.record(t, 50*time.Millisecond)

	afterLastWrite := run.record(t, 4*time.Second)
	assertWorse(t, "p50", before, afterLastWrite)

	oneDeafWatcher := before
	oneDeafWatcher.Deliveries = new(*before.Deliveries)
	oneDeafWatcher.Deliveries.Received, oneDeafWatcher.Deliveries.Missing = 300, 300
	assertWorse(t, "errors", before, oneDeafWatcher)
}

// erraticRun returns a run of 20 slices, whose latency in the second half is ten times that in the first.
func erraticRun(width, slowdown float64) Report {
	halves := slices.Concat(slices.Repeat([]float64{slowdown}, 10), slices.Repeat([]float64{10 * slowdown}, 10))
	return slicedRun{width: width, slowdown: halves, failing: make([]float64, 20)}.report()
}

func TestNoiseNeverExcusesDoubledMedian(t *testing.T) {
	for _, width := range []float64{0.1, 1} {
		assertWorse(t, "p50", erraticRun(width, 1), erraticRun(width, 2))
	}
}

func TestCompareRecognisesImprovementOnBusyHost(t *testing.T) {
	onBusyHost := func(r Report) Report {
		r.Schedule = &Schedule{Offered: r.Throughput, Achieved: r.Throughput}
		r.Server.Client.HostBusy = new(1.0)
		return r
	}
	slow, fast := onBusyHost(erraticRun(1, 5)), onBusyHost(erraticRun(1, 1))

	assertResult(t, "not worse", slow, fast)
	assertResult(t, "too noisy to tell", fast, fast)

	fast.Latency.P99 = slow.Latency.P99
	assertResult(t, "p50 improved, but too noisy to tell for p99", slow, fast)
}

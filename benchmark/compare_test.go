package benchmark

import (
	"bytes"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestCompareDetectsRegressions(t *testing.T) {
	run := func(rate, p99, noise float64) Report {
		r := Report{Type: Write, Duration: 30, Engine: "h2", Throughput: rate, Latency: Distribution{P50: new(p99 / 3), P99: &p99}}
		rng := rand.New(rand.NewPCG(uint64(rate), 5))
		for i := range 30 {
			x := 1 + noise*rng.NormFloat64()
			p50, p := p99*x/3, p99*x
			r.Series = append(r.Series, Point{At: float64(i), Seconds: 1, Ops: int64(rate * x), P50: &p50, P99: &p})
		}
		r.Operations.Succeeded = 1000
		return r
	}
	before := run(1000, 0.01, 0.02)
	for _, c := range []struct {
		name      string
		after     Report
		regressed bool
	}{
		{"the same", run(1001, 0.01, 0.02), false},
		{"faster", run(1500, 0.005, 0.02), false},
		{"slower", run(800, 0.01, 0.02), true},
		{"higher latency", run(1000, 0.013, 0.02), true},
		{"slower, but within the limit", run(970, 0.01, 0.005), false},
		{"slower and unsteady", run(800, 0.01, 0.3), true},
	} {
		got, err := compareTwo(before, c.after, 0.05)
		if err != nil || got.Regressed() != c.regressed {
			t.Errorf("%s: %v, %+v", c.name, err, got.Figures)
		}
	}
	if c, text := mustCompare(t, run(1000, 0.01, 0.3), run(930, 0.01, 0.02)); c.Regressed() {
		t.Errorf("the first run's noise does not excuse a small loss:\n%s", text)
	}
	failing := run(1000, 0.01, 0.02)
	failing.Operations.Failed = 500
	if got, err := compareTwo(before, failing, 0.05); err != nil || !got.Regressed() {
		t.Errorf("with a third failing: %v, %+v", err, got)
	}
	other := run(1000, 0.01, 0.02)
	other.Settings.Connections = 3
	if got, err := compareTwo(before, other, 0.05); err != nil || len(got.Difference) != 1 || !strings.Contains(got.Difference[0], "connections") {
		t.Errorf("%v, %v", err, got.Difference)
	}
	short := run(1000, 0.01, 0.02)
	short.Series = short.Series[:4]
	if _, err := compareTwo(before, short, 0.05); err == nil {
		t.Error("a run of four seconds was compared")
	}
}

// steadyReport returns a run of a minute without any noise.
func steadyReport() Report {
	r := Report{
		Type: Write, Duration: 60, Throughput: 1000, MaxErrors: 0.01,
		Operations: Operations{Succeeded: 60_000},
		Latency:    Distribution{P50: new(0.002), P99: new(0.005)},
		Endpoints:  []EndpointReport{{Endpoint: "http://a:2379"}},
		Server: ServerReport{
			Members: []MemberReport{{Member: "a", Version: "3.5.0"}},
			Client:  ClientReport{Cores: 2, Login: new(false)},
		},
	}
	for i := range 60 {
		r.Series = append(r.Series, Point{At: float64(i), Seconds: 1, Ops: 1000, P50: new(0.002), P99: new(0.005), Max: 0.01})
	}
	return r
}

func TestComparePrintsVerdictAndDifferences(t *testing.T) {
	const (
		worse = "result: WORSE"
		fine  = "result: not worse"
		noisy = "result: too noisy to tell"
	)
	slowEnd := func(seconds int, latency float64) func(*Report) {
		return func(r *Report) {
			r.Latency.P99 = new(latency / 2)
			for i := 60 - seconds; i < 60; i++ {
				r.Series[i].P99, r.Series[i].Max = &latency, latency
			}
		}
	}
	timeouts := func(seconds int) func(*Report) {
		return func(r *Report) {
			r.Throughput *= 1 - float64(seconds)/60
			for i := range seconds {
				r.Series[i] = Point{At: float64(i), Seconds: 1, Errors: 1}
			}
		}
	}

	for name, test := range map[string]struct {
		change func(*Report)
		both   bool // the change applies to the first run too
		want   string
	}{
		"a brief pause":         {change: slowEnd(1, 0.3), want: noisy},
		"a stall at the end":    {change: slowEnd(1, 1.5), want: worse},
		"a stall in both":       {change: slowEnd(1, 6), both: true, want: fine},
		"a slow period":         {change: slowEnd(6, 0.04), want: worse},
		"a stall with timeouts": {change: timeouts(6), want: worse},
		"no success":            {change: timeouts(60), want: worse},
		"no success in both":    {change: timeouts(60), both: true, want: noisy},
		"no p99":                {change: func(r *Report) { r.Latency.P99 = nil }, want: noisy},
		"one error":             {change: func(r *Report) { r.Operations.Failed = 1 }, want: fine},
		"many errors":           {change: func(r *Report) { r.Operations.Failed = 2000 }, want: worse},
		"many errors in both":   {change: func(r *Report) { r.Operations.Failed = 2000 }, both: true, want: noisy},
		"tolerated errors":      {change: func(r *Report) { r.Operations.Failed, r.MaxErrors = 2000, 1 }, want: noisy},
		"missing events":        {change: func(r *Report) { r.Deliveries = &Deliveries{Missing: 9} }, want: noisy},
		"aborted":               {change: func(r *Report) { r.Stopped = "no quorum" }, want: worse},
		"both aborted":          {change: func(r *Report) { r.Stopped = "no quorum" }, both: true, want: noisy},
		"interrupted":           {change: func(r *Report) { r.Interrupted = true }, want: noisy},
		"contention":            {change: func(r *Report) { r.Server.Client.HostBusy = new(0.99) }, want: noisy},
		"busy host":             {change: func(r *Report) { r.Server.Client.HostBusy = new(0.99) }, want: "second run: the host's CPU was 99 % busy"},
		"election":              {change: func(r *Report) { r.Server.LeaderChanges = 1 }, both: true, want: "first run: leader changes: 1"},
		"version":               {change: func(r *Report) { r.Server.Members[0].Version = "3.6.0" }, want: "different etcd version: 3.5.0, then 3.6.0"},
		"members":               {change: func(r *Report) { r.Server.Members[0].Member = "b" }, want: "different members: a, then b"},
		"TLS":                   {change: func(r *Report) { r.Endpoints[0].Endpoint = "https://a:2379" }, want: "different TLS: no, then yes"},
		"login":                 {change: func(r *Report) { r.Server.Client.Login = new(true) }, want: "different login: no, then yes"},
		"unknown login":         {change: func(r *Report) { r.Server.Client.Login = nil }, want: "\nlogin: no, then unknown"},
	} {
		before, after := steadyReport(), steadyReport()
		test.change(&after)
		if test.both {
			test.change(&before)
		}

		c, text := mustCompare(t, before, after)
		if !strings.Contains(text, test.want) {
			t.Errorf("%s: want %q:\n%s", name, test.want, text)
		}
		if len(c.Difference) > 0 {
			t.Errorf("%s: the command would reject the pair: %v", name, c.Difference)
		}
	}
}

func TestCompareDetectsSteadyThroughputLoss(t *testing.T) {
	for name, test := range map[string]struct {
		loss, allowed         float64
		busyBefore, busyAfter float64
		worse                 bool
	}{
		"within the limit":        {loss: 0.04, allowed: 0.05},
		"just beyond the limit":   {loss: 0.08, allowed: 0.05, worse: true},
		"beyond a strict limit":   {loss: 0.03, allowed: 0.01, worse: true},
		"host busy in both runs":  {loss: 0.4, allowed: 0.05, busyBefore: 0.95, busyAfter: 0.95, worse: true},
		"host busy in the first":  {loss: 0.4, allowed: 0.05, busyBefore: 0.95, worse: true},
		"host busy in the second": {loss: 0.4, allowed: 0.05, busyAfter: 0.95},
	} {
		before, after := steadyReport(), steadyReport()
		before.Server.Client.HostBusy = &test.busyBefore
		after.Server.Client.HostBusy = &test.busyAfter
		after.Throughput *= 1 - test.loss
		for i := range after.Series {
			after.Series[i].Ops = int64(after.Throughput)
		}

		c, err := compareTwo(before, after, test.allowed)
		etcdtest.OK(t, err)
		if c.Regressed() != test.worse {
			t.Errorf("%s: want worse to be %v: %+v", name, test.worse, c.Figures)
		}
	}
}

func TestCompareAcceptsReportsOfPastReleases(t *testing.T) {
	for _, file := range storedReports {
		raw, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		stored, err := ReadReport(bytes.NewReader(raw))
		etcdtest.OK(t, err)

		current := stored
		current.Server = steadyReport().Server
		if c, text := mustCompare(t, stored, current); c.Regressed() || len(c.Difference) > 0 {
			t.Errorf("%s:\n%s", file, text)
		}
	}
}

// Results that were appended to one file must not be taken for the first of them.
func TestReadReportRejectsConcatenatedReports(t *testing.T) {
	one := `{"schema": "` + Schema + `"}`
	if _, err := ReadReport(strings.NewReader(one + "\nall objectives were met\n")); err != nil {
		t.Error(err)
	}
	if _, err := ReadReport(strings.NewReader(one + "\n" + one)); err == nil || !strings.Contains(err.Error(), "more than one") {
		t.Errorf("two reports: %v", err)
	}
}

// A damaged report must not decide how much memory a comparison takes.
func TestCorruptReportCannotInflateCompareMemory(t *testing.T) {
	if n := len(splitIntoTenths([]Point{{Seconds: 1e15, Ops: 1}})); n > 100 {
		t.Errorf("one slice became %d", n)
	}
}

// These are the p99s, in milliseconds, of two equal runs on one real member.
func TestCompareIsInconclusiveWithSpikyBaseline(t *testing.T) {
	run := func(whole float64, seconds ...float64) Report {
		r := steadyReport()
		r.Duration, r.Series, r.Latency.P99 = float64(len(seconds)), r.Series[:len(seconds)], new(whole/1000)
		for i, p99 := range seconds {
			r.Series[i].P99 = new(p99 / 1000)
		}
		return r
	}
	before := run(1.82, 1.5, 3.4, 1.5, 1.7, 3.1, 1.7, 1.5, 1.8, 1.8, 1.8, 1.4, 1.6, 1.5, 1.7, 2, 1.9, 1.5, 6.2, 2.7, 1.5)
	after := run(4.64, 2.6, 1.7, 2.6, 1.6, 1.8, 1.8, 3.8, 1.4, 2.1, 13.2, 2, 10.1, 6.4, 3.8, 6.4, 4.2, 2.2, 1.4, 2.5, 5.2)

	if c, text := mustCompare(t, before, after); !c.Inconclusive() {
		t.Errorf("want too noisy to tell:\n%s", text)
	}
}

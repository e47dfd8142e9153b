package benchmark

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// hostLoad describes the host of a run. The loads are in cores.
type hostLoad struct {
	etcd, others float64
	runnable     float64 // 0 if the report does not say
}

// onHost returns the run as if it had shared a host of the given size. The benchmark itself may use two cores.
func onHost(r Report, cores int, load hostLoad) Report {
	const benchmarkCores = 0.1
	r.Server.Members = []MemberReport{{Member: "a", CPUCores: &load.etcd}}
	r.Server.Client = ClientReport{
		Cores: 2, HostCores: cores, SameHost: true, CPUSeconds: new(benchmarkCores * r.Duration),
		HostBusy: new((benchmarkCores + load.etcd + load.others) / float64(cores)),
	}
	if load.runnable > 0 {
		r.Server.Client.HostRunnable = &load.runnable
	}
	return r
}

func TestBusierHostIsNoRegression(t *testing.T) {
	const worse, busier = "result: WORSE", "result: too noisy to tell: other programs"
	quiet, busy := hostLoad{etcd: 0.2, others: 0.1, runnable: 1}, hostLoad{etcd: 0.2, others: 1.7, runnable: 4}
	atFullSpeed := hostLoad{etcd: 1.7, others: 0.1, runnable: 4}
	sharedAtFullSpeed := hostLoad{etcd: 0.9, others: 1, runnable: 5}

	inContainer := func(r *Report) { r.Server.Client.SameHost = false }
	fromOlderVersion := func(r *Report) { r.Server.Client.HostCores, r.Server.Client.HostRunnable = 0, nil }

	for name, test := range map[string]struct {
		cores               int // 2 by default
		before, after       hostLoad
		both, first, second func(*Report)
		want                string
	}{
		"a quiet host":                 {before: quiet, after: quiet, want: worse},
		"an equally busy host":         {before: busy, after: busy, want: worse},
		"a quieter host":               {before: busy, after: quiet, want: worse},
		"a little more load":           {before: quiet, after: hostLoad{etcd: 0.2, others: 0.25, runnable: 1.2}, want: worse},
		"a burst of load":              {before: quiet, after: hostLoad{etcd: 0.2, others: 0.4, runnable: 1.4}, want: "35 % busy with 1.4 runnable threads in second run, and 20 % busy with 1.0"},
		"ticks that hit the benchmark": {before: quiet, after: hostLoad{etcd: 0.2, others: 1, runnable: 1}, want: worse},
		"a full host":                  {before: quiet, after: busy, want: busier},
		"a longer queue":               {before: busy, after: hostLoad{etcd: 0.2, others: 1.7, runnable: 9}, want: busier},
		"an older baseline":            {before: quiet, after: busy, both: fromOlderVersion, want: busier},
		"etcd fills the host":          {before: quiet, after: hostLoad{etcd: 1.7, others: 0.2, runnable: 9}, want: worse},
		"etcd fills a busy host":       {before: busy, after: hostLoad{etcd: 0.85, others: 1.05, runnable: 6}, want: worse},
		"etcd fills what others leave": {
			before: hostLoad{etcd: 0.2, others: 1.15, runnable: 1.6}, after: hostLoad{etcd: 0.75, others: 1.15, runnable: 4}, want: worse,
		},
		"an older baseline of a large host": {
			cores: 32, before: hostLoad{etcd: 0.5, others: 8}, after: hostLoad{etcd: 0.5, others: 8}, first: fromOlderVersion, want: worse,
		},
		"etcd fills a large host":    {cores: 32, before: quiet, after: hostLoad{etcd: 30, others: 0.5, runnable: 40}, want: worse},
		"a core of a large host":     {cores: 32, before: quiet, after: busy, want: worse},
		"others fill a large host":   {cores: 32, before: quiet, after: hostLoad{etcd: 2, others: 29, runnable: 40}, want: busier},
		"etcd in a container":        {before: quiet, after: atFullSpeed, both: inContainer, want: worse},
		"others beside a container":  {before: quiet, after: busy, both: inContainer, want: busier},
		"full speed":                 {before: atFullSpeed, after: atFullSpeed, want: worse},
		"more threads at full speed": {before: atFullSpeed, after: hostLoad{etcd: 1.75, others: 0.1, runnable: 6}, want: worse},
		"full speed, then shared":    {before: atFullSpeed, after: sharedAtFullSpeed, want: busier},
		"etcd leaves more to others": {
			before: sharedAtFullSpeed, after: hostLoad{etcd: 0.3, others: 1.6, runnable: 3}, want: worse,
		},
		"an unknown host": {before: quiet, after: busy, both: func(r *Report) { r.Server.Client.HostBusy = nil }, want: worse},
		"unknown members": {before: quiet, after: busy, both: func(r *Report) { r.Server.Members = nil }, want: "perhaps etcd among them"},

		"operations that were never sent": {
			before: quiet, after: busy, second: func(r *Report) { r.Operations.NeverSent = 9000 }, want: busier,
		},
		"timeouts":    {before: quiet, after: busy, second: failing("DeadlineExceeded"), want: busier},
		"an election": {before: quiet, after: busy, second: failing("Unavailable"), want: busier},
		"refusals":    {before: quiet, after: busy, second: failing("PermissionDenied"), want: worse},
		"an abort":    {before: quiet, after: busy, second: func(r *Report) { r.Stopped = "no quorum" }, want: worse},
	} {
		runs := slowerBy(1, 3)
		for i, load := range []hostLoad{test.before, test.after} {
			runs[i] = onHost(runs[i], max(2, test.cores), load)
			if test.both != nil {
				test.both(&runs[i])
			}
		}
		if test.first != nil {
			test.first(&runs[0])
		}
		if test.second != nil {
			test.second(&runs[1])
		}

		if _, text := mustCompare(t, runs[0], runs[1]); !strings.Contains(text, test.want) {
			t.Errorf("%s: want %q:\n%s", name, test.want, text)
		}
	}
}

func failing(code string) func(*Report) {
	return func(r *Report) { r.Operations.Failed, r.Errors = 9000, []ErrorReport{{Code: code, Count: 9000}} }
}

func TestHostMustBeBusierThanInHalfOfTheBaseline(t *testing.T) {
	quiet, busy := hostLoad{etcd: 0.2, others: 0.1}, hostLoad{etcd: 0.2, others: 1.2}
	for quietRuns, want := range []bool{true, true, true, false, false, false} {
		baseline := slowerBy(0.98, 0.99, 1, 1.01, 1.02)
		for i := range baseline {
			load := busy
			if i < quietRuns {
				load = quiet
			}
			baseline[i] = onHost(baseline[i], 2, load)
		}

		if c, text := compareWithBaseline(t, baseline, onHost(slowerBy(3)[0], 2, busy)); c.Regressed() != want {
			t.Errorf("with %d quiet runs of five:\n%s", quietRuns, text)
		}
	}
}

func TestRecordedRunsOnABusyHostAreNoRegression(t *testing.T) {
	for _, pace := range []string{"paced", "unpaced"} {
		const dir = corpusDir + "/" + reportingHalf
		before, after := readRecordedRun(t, dir+"/idle-"+pace+"/unchanged-1.json"), readRecordedRun(t, dir+"/busy-"+pace+"/unchanged-1.json")
		if c, text := mustCompare(t, before, after); c.Regressed() {
			t.Errorf("%s:\n%s", pace, text)
		}
	}
}

func TestRunMeasuresItsHost(t *testing.T) {
	suite.MainJob(t)
	cfg := configFor(t, etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"}))
	cfg.Type, cfg.Ops, cfg.Rate, cfg.Connections = Write, 0, 20, 1
	cfg.Timeout, cfg.Cluster.DialTimeout = time.Minute, time.Minute
	onLinux := runtime.GOOS == "linux"

	// On a busy machine, the first sample can come late.
	var host ClientReport
	for cfg.Duration = 5 * maxSampleGap; cfg.Duration < 20*time.Second; cfg.Duration *= 2 {
		r, err := Run(t.Context(), cfg)
		etcdtest.OK(t, err)
		if host = r.Server.Client; host.HostRunnable != nil || !onLinux {
			break
		}
	}

	if (host.HostRunnable != nil) != onLinux || (host.HostCores >= runtime.NumCPU()) != onLinux {
		t.Errorf("%d cores, and a run queue of %v", host.HostCores, host.HostRunnable)
	}
}

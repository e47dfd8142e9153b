package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// ending is a way in which a benchmark ends.
type ending struct {
	name, line string
	code       int
	outcome    string
	// duration is set for a disk benchmark that needs a p99. It grows until the disk makes enough syncs.
	duration time.Duration
}

// earlierRun is what the Pushgateway has before a run.
type earlierRun struct {
	name              string
	scheduled, pushed bool
	missed            bool
}

// earlierFigure is the throughput and the p99 of an earlier run.
const earlierFigure = 123456789.0

// TestBenchmarkOutcomesReachAlertsAndDashboard follows every ending, after every kind of earlier run, from the command
// through a real Pushgateway to the alerts and the dashboard.
func TestBenchmarkOutcomesReachAlertsAndDashboard(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	write := "write --engine=h2 --connections=1 --timeout=1m --endpoints=" + c.Member(0).Endpoint()
	disk := "disk --force --disk-name=a --timeout=1m " + t.TempDir()
	const easy, hard = " --slo-p99-ms=60000", " --slo-p99-ms=0.000002"
	const brief = 500 * time.Millisecond

	endings := []ending{
		{name: "good", line: write + easy + " --ops=110", outcome: "passed"},
		{name: "missed", line: write + hard + " --ops=110", code: 3, outcome: "missed"},
		{name: "few-and-slow", line: write + hard + " --ops=20", code: 3, outcome: "missed"},
		{name: "few", line: write + easy + " --ops=20", code: 3, outcome: "inconclusive"},
		{name: "errors", line: write + " --ops=3 --value-size=1572864", code: 4, outcome: "too_many_errors"},
		{name: "no-connection", line: "write --endpoints=127.0.0.1:1 --dial-timeout=100ms", code: 1, outcome: "failed"},
		{name: "quota", line: write + easy + " --db-quota-bytes=2147483648 --fuse-quota-share=0.000001", code: 1, outcome: "failed"},
		{name: "interrupted", line: write + easy + " --rate=500 --duration=1m", code: 130, outcome: "interrupted"},
		{name: "refused", line: write + easy + " --ops=110", code: 5, outcome: "passed"},
		{name: "disk-good", line: disk + easy, duration: brief, outcome: "passed"},
		{name: "disk-missed", line: disk + hard, duration: brief, code: 3, outcome: "missed"},
		{name: "disk-few", line: disk + easy + " --duration=1us", code: 3, outcome: "inconclusive"},
		{name: "disk-absent", line: disk + "/absent", code: 1, outcome: "failed"},
		{name: "disk-interrupted", line: disk + easy, code: 130, outcome: "interrupted"},
		{name: "disk-refused", line: disk + easy, duration: brief, code: 5, outcome: "passed"},
	}

	// A Pushgateway rejects a metric that it already has with another type.
	accepting, rejecting := startPushgateway(t), startPushgateway(t)
	const conflict = "# TYPE etcd_monitor_benchmark_operations counter\netcd_monitor_benchmark_operations 1\n"
	_, err := askPushgateway(t, http.MethodPut, rejecting+"/metrics/job/other", conflict)
	etcdtest.OK(t, err)

	var checks []any
	for _, e := range endings {
		if e.code == exitNotPushed {
			e.run(t, rejecting, e.name, earlierRun{scheduled: true})
			checks = append(checks, expectSeries(benchmarkAlert("PushFailing", e.name), true))
			continue
		}

		for _, before := range []earlierRun{
			{name: "by-hand"},
			{name: "first", scheduled: true},
			{name: "after-good", scheduled: true, pushed: true},
			{name: "after-missed", scheduled: true, pushed: true, missed: true},
		} {
			cluster := e.name + "-" + before.name
			inMemory := e.run(t, accepting, cluster, before)
			checks = append(checks, e.checks(t, cluster, before, inMemory)...)
		}
	}
	evaluatePushed(t, append(pushedSeries(t, accepting), pushedSeries(t, rejecting)...), checks)
}

// run runs the command and checks its output. It reports whether the disk was in memory.
func (e ending) run(t *testing.T, gateway, cluster string, before earlierRun) bool {
	t.Helper()
	file := filepath.Join(t.TempDir(), "report.json")
	flags := []string{"--cluster.name=" + cluster, "--pushgateway.url=" + gateway, "--push-required", "--output=" + file}
	if e.duration > 0 {
		flags = append(flags, "--duration="+e.duration.String())
	}

	// After an earlier run, the command has no interval, and must keep that of the group.
	if before.pushed {
		r := benchmark.Report{Cluster: cluster, Type: "write", Throughput: earlierFigure}
		if strings.HasPrefix(e.line, "disk") {
			r.Type = "disk-a"
		}
		r.Latency.P99 = new(earlierFigure)
		r.SLOs = []benchmark.SLOResult{{Name: "p99_latency", Target: 1, Actual: r.Latency.P99, Asked: true, Met: !before.missed}}
		r = r.Conclude(t.Context(), nil)
		etcdtest.OK(t, benchmark.Gateway{URL: gateway, Job: benchmark.DefaultJob, Interval: 5 * time.Minute}.Push(t.Context(), r))
		<-time.After(time.Millisecond) // This is the resolution of the pushed times.
	} else if before.scheduled {
		flags = append(flags, "--pushgateway.expected-interval=5m")
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if e.outcome == "interrupted" {
		time.AfterFunc(300*time.Millisecond, cancel)
	}
	code, stdout, stderr := commandLine(ctx, "benchmark "+e.line, flags...)
	lacksSyncs := e.duration > 0 && strings.Contains(stdout, "a p99 needs")
	if lacksSyncs && e.duration < time.Minute {
		etcdtest.OK(t, benchmark.GatewayOf(config.Pushgateway{URL: gateway}).Delete(t.Context(), pushgateway.Group{Cluster: cluster, Type: "disk-a"}))
		e.duration *= 4
		return e.run(t, gateway, cluster, before)
	}

	if code != e.code || strings.Contains(stderr, "pushed to "+gateway) == (code == exitNotPushed) {
		t.Errorf("%s: exit code %d, want %d and the destination of a push: %s", cluster, code, e.code, stderr)
	}
	if stdout == "" {
		return false
	}
	return e.checkReport(t, cluster, file, stdout)
}

// checkReport checks the stored and the printed outcome. It reports whether the disk was in memory.
func (e ending) checkReport(t *testing.T, cluster, file, stdout string) bool {
	t.Helper()
	var stored struct {
		Outcome  string `json:"outcome"`
		InMemory bool   `json:"in_memory"`
	}
	text, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	etcdtest.OK(t, json.Unmarshal(text, &stored))
	if stored.Outcome != e.outcome || !strings.Contains(stdout, "outcome: "+e.outcome) {
		t.Errorf("%s: stored %q, want %s:\n%s", cluster, stored.Outcome, e.outcome, stdout)
	}
	return stored.InMemory
}

// checks returns what Prometheus must show when the runs have ended like this for half an hour.
func (e ending) checks(t *testing.T, cluster string, before earlierRun, inMemory bool) []any {
	t.Helper()
	passed := e.outcome == "passed"
	failed := !passed && e.code != exitSLOMissed
	missed := e.outcome == "missed" || before.missed && !passed
	measured := !failed || e.code == exitTooManyErrors

	metric := func(name string) string { return fmt.Sprintf("etcd_monitor_benchmark_%s{cluster=%q}", name, cluster) }
	panel := func(title, reads string) string { return benchmarkQuery(t, title, reads, cluster) }
	return []any{
		expectSeries(metric("last_run_success")+" == 1", !failed),
		expectSeries(metric("last_success_timestamp_seconds"), !failed || before.pushed),
		expectSeries(fmt.Sprintf("etcd_monitor_benchmark_last_run_outcome{cluster=%q,result=%q}", cluster, e.outcome), true),
		expectSeries(benchmarkAlert("Failing", cluster), failed && before.scheduled),
		expectSeries(benchmarkAlert("SLOViolated", cluster), missed),
		expectSeries(benchmarkAlert("(Stale|PushFailing)", cluster), false),
		expectSeries(panel("Failed", "last_run_success")+" == 1", failed),
		expectSeries(panel("Objectives missed", "slo_met")+" == 1", missed),
		expectSeries(panel("Last results", "slo_met")+" == 1", passed && !inMemory),
		expectSeries(panel("Last results", "throughput"), measured),
		expectSeries(panel("Last results", "failure")+" > 0", e.code == exitTooManyErrors),
		expectSeries(fmt.Sprint(panel("Latency p99", "p99_seconds"), " == ", earlierFigure), false),
	}
}

func benchmarkAlert(name, cluster string) string {
	return fmt.Sprintf(`ALERTS{alertname=~"EtcdBenchmark%s",alertstate="firing",cluster=%q}`, name, cluster)
}

// benchmarkQuery returns the query of a panel that contains reads.
func benchmarkQuery(t *testing.T, title, reads, cluster string) string {
	t.Helper()
	text, err := os.ReadFile("../../dashboards/benchmark.json")
	etcdtest.OK(t, err)
	d, err := grafanatest.Read(text)
	etcdtest.OK(t, err)

	for _, p := range d.ContentPanels() {
		for _, target := range p.Targets {
			if p.Title == title && strings.Contains(target.Expr, reads) {
				return "(" + strings.NewReplacer("$cluster", cluster, "$type", ".+").Replace(target.Expr) + ")"
			}
		}
	}
	t.Fatalf("no panel %s reads %s", title, reads)
	return ""
}

// expectSeries is a test for promtool of whether a query returns anything.
func expectSeries(query string, want bool) any {
	var samples []any
	if want {
		samples = append(samples, map[string]any{"labels": "{}", "value": 1})
	}
	return map[string]any{"eval_time": "30m", "expr": "group(" + query + ")", "exp_samples": samples}
}

// pushedSeries returns what a Pushgateway has as input for promtool, as if the last run of each
// group was repeated every five minutes.
func pushedSeries(t *testing.T, gateway string) (series []any) {
	t.Helper()
	text, err := askPushgateway(t, http.MethodGet, gateway+"/metrics", "")
	etcdtest.OK(t, err)

	for line := range strings.Lines(text) {
		if !strings.Contains(line, benchmark.DefaultJob) {
			continue
		}

		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		var times string
		if strings.Contains(name, "_timestamp_") {
			times = "0x6"
			if strings.Contains(text, strings.Replace(line, "last_success", "last_run", 1)) {
				times = "0+300x6"
			}
		}
		series = append(series, map[string]string{"series": name, "values": cmp.Or(times, value+"x6")})
	}
	return series
}

func evaluatePushed(t *testing.T, series, checks []any) {
	t.Helper()
	ruleFile, err := filepath.Abs("../../rules/etcd-monitor.rules.yml")
	etcdtest.OK(t, err)
	text, err := json.Marshal(map[string]any{
		"rule_files": []string{ruleFile}, "evaluation_interval": "5m",
		"tests": []any{map[string]any{"interval": "5m", "input_series": series, "promql_expr_test": checks}},
	})
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))

	out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", file).CombinedOutput()
	if err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

// startPushgateway runs a Pushgateway until the test ends, and returns its URL.
func startPushgateway(t *testing.T) string {
	t.Helper()
	address, err := freeport.Addr()
	etcdtest.OK(t, err)
	cmd := suite.Command(t, buildtest.Tool(t, "pushgateway"), "--web.listen-address="+address)
	etcdtest.OK(t, etcdtest.StartCommand(cmd))
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	etcdtest.Eventually(t, time.Minute, "the Pushgateway to answer", func() bool {
		_, err := askPushgateway(t, http.MethodGet, "http://"+address+"/-/ready", "")
		return err == nil
	})
	return "http://" + address
}

func askPushgateway(t *testing.T, method, url, body string) (string, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	etcdtest.OK(t, err)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	return string(text), err
}

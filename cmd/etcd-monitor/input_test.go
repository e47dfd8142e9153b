package main

import (
	"context"
	"encoding/json"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// flagSamples are values other than the default, for flags that take neither 20 nor 20s.
var flagSamples = map[string]string{
	"endpoints": "127.0.0.1:2", "metrics-urls": "http://127.0.0.1:2", "tls-server-name": "a", "api-host": "127.0.0.1",
	"web.external-url": "http://a", "web.listen-address": "127.0.0.1:2", "log.level": "debug", "log.format": "json",
	"benchmark-type": "write", "benchmark-interval": "2h", "storage.prometheus-url": "http://127.0.0.1:2", "pushgateway.url": "http://127.0.0.1:2",
	"max-error-rate": "0.5", "threshold.db-quota-ratio-warning": "0.5", "threshold.keys-fall-ratio": "0.2", "threshold.db-quota-ratio-critical": "0.9",
	"threshold.wal-fsync-p99-seconds-warning": "0.2", "threshold.certificate-warning-seconds": "20d", "probe.key-prefix": "/p",
	"read-ratio": "0.5", "fuse-quota-share": "0.5", "slo-error-rate": "0.5", "slo-profile": "high-throughput", "keys": "zipf", "key-prefix": "/p", "key-size": "40", "key-space": "200",
	"endpoint-mode": "leader", "engine": "grpc", "format": "json", "runbook-base-url": "https://a.example", "dashboard-base-url": "https://a.example",
	"storage.path": "history.db", "label": "a=b", "name": "a", "namespace": "a",
	"dial-timeout": "20s", "health-check-interval": "20s", "metrics-interval": "20s", "collector.timeout": "20s", "collector.hash.interval": "20s",
	"config.poll-interval": "20s", "duration": "20s", "warmup": "20s", "ramp": "20s", "timeout": "20s", "cleanup-timeout": "20s", "find-step": "20s",
	"pushgateway.expected-interval": "20s", "allow-unchecked": "rules", "platform": "k3s",

	"prometheus.cluster-label": "a", "prometheus.keep-labels": "a", "prometheus.etcd-selector": `job="a"`,
	"native-limit.db-quota-ratio-warning": "0.5", "native-limit.db-quota-ratio-critical": "0.9", "native-limit.keys-fall-ratio": "0.2",
	"native-limit.wal-fsync-p99-seconds-warning": "0.2", "prometheus.helper-alerts": "watchdog", "web.telemetry-path": "/a",
}

// sampleOf returns a flag with a value other than its default.
func sampleOf(f *kingpin.FlagModel) string {
	onByDefault := slices.Contains(f.Default, "true") ||
		slices.Contains([]string{"discover-members", "cleanup", "fuse-alarm"}, f.Name)
	switch value, own := flagSamples[f.Name]; {
	case f.IsBoolFlag() && onByDefault:
		return "--no-" + f.Name
	case f.IsBoolFlag():
		return "--" + f.Name
	case own:
		return "--" + f.Name + "=" + value
	}
	return "--" + f.Name + "=20"
}

// judged are the thresholds that the entries of the catalogue compare with.
const judged = "max-latency-ms max-db-size-mb min-available-nodes min-disk-space-percent threshold.db-quota-ratio-* " +
	"threshold.wal-fsync-* threshold.backend-commit-* threshold.certificate-* threshold.snapshot-max-age-seconds " +
	"threshold.watchers threshold.leases threshold.memory-bytes"

// readDirectly has, by command, the flags that are no settings to compare, because the command's own
// function reads their variable. A flag belongs here only if it does so on every path that
// does not warn.
var readDirectly = map[string]string{
	"serve": "run-benchmark", "check config": "print", "token": "group file",
	"diagnose": "cluster format hash duration log web.listen-address " + judged, "top": judged,
	"explain": "format platform", "export": "format", "remedies test": "cluster from to", "remedies reset": "cluster",
	"render dashboards": "out", "render alertmanager": "out secrets-dir", "benchmark compare": "allowed allow-differences format",
	"benchmark disk": "force scenario label",
	// It takes every flag of render rules, so that one set of flags serves both, and tests the rules that they give.
	"render tests": "runbook-base-url dashboard-base-url web.external-url prometheus.helper-alerts",
	// The limits go to the native rules as a whole, and a test of those tries each.
	"render all": "out secrets-dir quota native-limit.*",
}

// arguments has what commands need to get as far as their warnings, and no further.
var arguments = map[string]string{
	"token": "a", "check rules": "absent", "check alertmanager": "absent", "benchmark compare": "absent absent", "render dashboards": "cluster",
	"benchmark disk": "absent", "check prometheus": "http://127.0.0.1:1",
}

func warned(stderr, flag string) bool {
	return strings.Contains(stderr, "warning: --"+flag+": has no effect: ")
}

func cancelled(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// parsed parses flags as those of a command that declare defines.
func parsed[T any](t *testing.T, declare func(*kingpin.CmdClause) T, flags ...string) T {
	t.Helper()
	app := kingpin.New("etcd-monitor", "")
	result := declare(app.Command("command", ""))
	if _, err := app.Parse(append([]string{"command"}, flags...)); err != nil {
		t.Fatalf("%s: %v: add a value to flagSamples", flags, err)
	}
	return result
}

// used returns what a command works with, given these flags, or why it refuses them.
func used(t *testing.T, command string, flags ...string) any {
	t.Helper()
	word, kind, _ := strings.Cut(command, " ")
	switch {
	case command == "serve", command == "check config":
		return usedByServe(t, flags)
	case command == "check prometheus":
		return usedByCheckPrometheus(t, flags)
	case command == "benchmark disk":
		return usedByDisk(t, flags)
	case word == "benchmark" && kind != "compare":
		return usedByBenchmark(t, strings.TrimSuffix(kind, "run"), flags)
	case command == "render all":
		_, _, stderr := commandLine(t.Context(), command+" --out=site", flags...)
		return []any{stderr, filesIn(t, "site")}
	case word == "render":
		_, stdout, stderr := commandLine(t.Context(), command+" "+arguments[command], flags...)
		if stdout == "" {
			return stderr
		}
		return stdout
	}

	file, _, err := parsed(t, func(cmd *kingpin.CmdClause) *settings { return addSettings(cmd) }, flags...).load(t.Context(), config.Load)
	if err != nil {
		return refused(t, err)
	}
	if slices.Contains([]string{"export", "import", "remedies test"}, command) {
		return file.Storage().Path
	}
	c := file.Clusters()[0]
	c.Thresholds = nil // see judged
	return c
}

// refused returns the text of an error that is about a sample which is the name of a file, or that
// needs another flag. Other errors mean that the sample is not valid.
func refused(t *testing.T, err error) string {
	t.Helper()
	if text := err.Error(); !strings.Contains(text, "no such file") && !strings.Contains(text, "needs --") && !strings.Contains(text, "no cluster") {
		t.Errorf("%v: add a value to flagSamples", err)
	}
	return err.Error()
}

func usedByServe(t *testing.T, flags []string) any {
	t.Helper()
	f := parsed(t, newServeFlags, flags...)
	c, err := f.load(t.Context(), config.Load)
	if err != nil {
		return refused(t, err)
	}
	o, err := f.options(t.Context(), c)
	etcdtest.OK(t, err)
	if slices.ContainsFunc(c.Warnings, func(w config.Warning) bool { return w.Origin.Source == config.CommandLine }) {
		return "a warning in the log"
	}
	o.File, o.Load, o.Throttled = nil, nil, nil
	return []any{o, c.File.Logging(), c.File.Prometheus()}
}

func usedByBenchmark(t *testing.T, kind string, flags []string) any {
	t.Helper()
	f := parsed(t, newBenchmarkFlags, flags...)
	file, _, err := f.settings.load(t.Context(), config.Load)
	if err != nil {
		return refused(t, err)
	}
	c, err := f.config(file, kind)
	if err != nil {
		return refused(t, err)
	}
	gateway, _ := f.push.gateway(file) // The settings are compared even if they lack a URL.
	gateway.Naming.LabelsOf = nil      // Functions are never equal.
	return []any{c, gateway, f.push.delete, f.push.required, f.find, f.format, f.output, f.quiet, f.identity, f.labels}
}

// warningsOf returns the standard error of a command that ends before it does anything.
func warningsOf(t *testing.T, command, flag string) string {
	t.Helper()
	ctx, line := cancelled(t), command+" "+arguments[command]
	switch {
	case command == "serve":
		return "" // see usedByServe
	case strings.HasPrefix(command, "benchmark") && command != "benchmark compare" && !strings.HasPrefix(flag, "--output"):
		ctx, line = t.Context(), line+" --output=." // it fails on this before it connects
	}
	_, _, stderr := commandLine(ctx, line, flag)
	return stderr
}

// TestEveryFlagHasAnEffectOrAWarning gives each command each of its flags, and those of its parent.
func TestEveryFlagHasAnEffectOrAWarning(t *testing.T) {
	suite.Rules(t) // It computes for ten seconds.
	t.Chdir(t.TempDir())
	t.Setenv("ETCDCTL_ENDPOINTS", "127.0.0.1:1")
	app, commands := newApp(io.Discard, io.Discard)

	for _, v := range commands {
		first, second, _ := strings.Cut(v.name, " ")
		cmd := app.GetCommand(first)
		flags := cmd.Model().Flags
		if second != "" {
			flags = append(flags, cmd.GetCommand(second).Model().Flags...)
		}

		before := used(t, v.name)
		if !reflect.DeepEqual(before, used(t, v.name)) {
			t.Errorf("%s differs without any flag, so every flag would seem to have an effect", v.name)
		}
		for _, f := range flags {
			// What --local finds depends on the machine, so package hosttest tries it on one of its own.
			if (cli.NoEffectRule{Flags: readDirectly[v.name]}).Covers(f.Name) || v.name == "render config" || f.Name == "local" && second != "disk" && second != "compare" {
				continue
			}
			flag := sampleOf(f)
			if flag == "--benchmark-type="+second {
				flag = "--benchmark-type=read"
			}
			if !warned(warningsOf(t, v.name, flag), f.Name) && reflect.DeepEqual(before, used(t, v.name, flag)) {
				t.Errorf("%s %s changes nothing, and there is no warning", v.name, flag)
			}
		}
	}
}

// TestBenchmarkWarnsAboutFlagsUnusedByWorkload: a benchmark warns of exactly those options that its report does not list.
func TestBenchmarkWarnsAboutFlagsUnusedByWorkload(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	for _, kind := range benchmark.Types() {
		code, stdout, stderr := commandLine(t.Context(), "benchmark "+kind+" --format=json --ops=10 --key-space=10 --connections=1 --clients=2 --timeout=1m "+
			"--read-ratio=0.5 --range-size=2 --count-only --txn-ops=2 --watchers=2 --serializable --endpoints="+e.Endpoints()[0])
		var report struct{ Settings map[string]any }
		if err := json.Unmarshal([]byte(stdout), &report); err != nil || code != cli.ExitOK {
			t.Fatalf("%s: exit %d, %v\n%s", kind, code, err, stderr)
		}

		for _, flag := range []string{"read-ratio", "range-size", "count-only", "txn-ops", "watchers", "serializable"} {
			if _, listed := report.Settings[strings.ReplaceAll(flag, "-", "_")]; listed == warned(stderr, flag) {
				t.Errorf("%s --%s: in the report: %t\n%s", kind, flag, listed, stderr)
			}
		}
	}
}

// TestWarnsIfFlagIsOverriddenOrNeedsAnother: a flag that needs another one, or that another one replaces.
func TestWarnsIfFlagIsOverriddenOrNeedsAnother(t *testing.T) {
	t.Parallel()
	const stop = " --endpoints=127.0.0.1:1 --output=." // before it connects
	for line, want := range map[string]string{
		"check config --no-collector.probes --probe.samples=3":                     "--probe.samples: warning: monitoring.probe.samples: has no effect",
		"check config --collector.hash.interval=1h":                                "it needs --collector.hash",
		"check config --collector.hash.interval=1h --collector.hash":               "",
		"check config --benchmark-ops=5":                                           "it needs --run-benchmark",
		"check config --config.file=" + filepath.Join(repo, "config.example.yaml"): "",

		"benchmark write --ops=5 --duration=1s" + stop:                                    "--ops: has no effect: --duration overrides it",
		"benchmark write --find-rate --slo-p99-ms=5 --rate=5" + stop:                      "--rate: has no effect",
		"benchmark write --find-rate --slo-p99-ms=5 --find-from=200" + stop:               "",
		"benchmark write --benchmark-type=write --benchmark-ops=5" + stop:                 "",
		"benchmark write --pushgateway.url=http://127.0.0.1:1 --pushgateway.job=a" + stop: "",
		"benchmark write --tls-server-name=a --endpoints=http://127.0.0.1:1 --output=.":   "--tls-server-name: has no effect: all endpoints are http",
	} {
		if _, _, stderr := commandLine(t.Context(), line); !strings.Contains(stderr, want) || strings.Count(stderr, "has no effect") != min(len(want), 1) {
			t.Errorf("%s: want %q:\n%s", line, want, stderr)
		}
	}

	_, _, stderr := commandLine(cancelled(t), "serve --run-benchmark --endpoints=127.0.0.1:1 --benchmark-ops=5 --api-port=9")
	if !warned(stderr, "api-port") || strings.Count(stderr, "has no effect") != 1 {
		t.Errorf("serve --run-benchmark:\n%s", stderr)
	}
}

// TestWarnsAboutEnvVarsWithNoEffect checks that an environment variable with no effect causes a warning, unless it
// is meant for another command.
func TestWarnsAboutEnvVarsWithNoEffect(t *testing.T) {
	t.Setenv("ETCD_MONITOR_PUSHGATEWAY_USERNAME", "ann")
	t.Setenv("ETCD_MONITOR_PROBE_KEY_PREFIX", "/p")
	t.Setenv("ETCD_MONITOR_BENCHMARK_ENABLED", "true")
	for line, want := range map[string]string{
		"benchmark write --endpoints=127.0.0.1:1 --output=.": "ETCD_MONITOR_PUSHGATEWAY_USERNAME",
		"check config":                    "ETCD_MONITOR_PROBE_KEY_PREFIX",
		"benchmark compare absent absent": "",
	} {
		if _, _, stderr := commandLine(t.Context(), line); !strings.Contains(stderr, want) || strings.Count(stderr, "has no effect") != min(len(want), 1) {
			t.Errorf("%s: want %q:\n%s", line, want, stderr)
		}
	}
}

func TestWarnsAboutUnknownEnvVars(t *testing.T) {
	t.Parallel()
	environ := []string{
		"HOME=/", "ETCD_MONITOR_LOG_LEVEL=debug", "ETCD_MONITOR_CONFIG_FILE=f", "ETCD_MONITOR_PUSHGATEWAY_URL=u", "ETCD_MONITOR_FORMAT=csv", "ETCD_MONITOR_EMPTY=",
		"ETCD_MONITOR_SERVICE_HOST=10.0.0.1", "ETCD_MONITOR_SERVICE_PORT_HTTP=80", "ETCD_MONITOR_PORT=tcp://10.0.0.1:80", "ETCD_MONITOR_PORT_80_TCP_ADDR=10.0.0.1",
		"ETCD_MONITOR_ENDPOINT=a:1", "ETCD_MONITOR_OPS=5",
	}
	var got []string
	for _, w := range unknownVariables(environ) {
		got = append(got, w.String())
	}
	if len(got) != 2 || !strings.Contains(got[0], "(did you mean ETCD_MONITOR_ENDPOINTS?)") || !strings.HasPrefix(got[1], "ETCD_MONITOR_OPS: has no effect") {
		t.Errorf("%q", got)
	}
}

// TestBadCORSOriginFailsCheckConfigButNotServe uses a CORS origin that can never match. check config fails, but serve
// only warns, because it can still monitor.
func TestBadCORSOriginFailsCheckConfigButNotServe(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "etcd: {endpoints: ['127.0.0.1:1']}\napi: {cors: {enabled: true, allowed_origins: ['a b']}}")
	if code, _, stderr := runCommand(t, "check", "config", file); code != cli.ExitFailed || !strings.Contains(stderr, "can never match") {
		t.Errorf("check config: exit %d\n%s", code, stderr)
	}
	if code, log := startAndStop(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0"); code != cli.ExitOK || !strings.Contains(log, "can never match") {
		t.Errorf("serve: exit %d\n%s", code, log)
	}
}

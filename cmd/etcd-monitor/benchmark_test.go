package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// commandLine runs a command line and returns its exit code and output.
func commandLine(ctx context.Context, line string, more ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = runContext(ctx, append(strings.Fields(line), more...), &out, &errs)
	return code, out.String(), errs.String()
}

// The warning says that the flag has no effect, so the request must still be sent.
func TestPushgatewayPasswordWithoutUserIsIgnored(t *testing.T) {
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
	defer gateway.Close()

	code, _, stderr := commandLine(t.Context(), "benchmark write --pushgateway.delete --pushgateway.password-file=none --pushgateway.url="+gateway.URL)
	if code != cli.ExitOK || !strings.Contains(stderr, "has no effect") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestBenchmarkRejectsInvalidArguments(t *testing.T) {
	for line, want := range map[string]string{
		"benchmark fly":                                      "fly",
		"benchmark write --ops=none":                         `--ops: "none" is not an integer`,
		"benchmark write --ops=-1":                           "--ops: -1 is not between",
		"benchmark write --ops=5 --duration=5s --rate=x":     "--rate",
		"benchmark mixed --read-ratio=1.5":                   "--read-ratio: 1.5 would mean 150%: write 1.5% or 0.015",
		"benchmark mixed --read-ratio=101%":                  "--read-ratio: 101% is more than 100%",
		"benchmark write --fuse-quota-share=80":              "--fuse-quota-share: 80 would mean 8000%: write 80% or 0.8",
		"benchmark write --max-error-rate=2":                 "--max-error-rate: 2 would mean 200%: write 2% or 0.02",
		"benchmark write --slo-error-rate=7":                 "--slo-error-rate: 7 would mean 700%: write 7% or 0.07",
		"benchmark compare a b --allowed=5":                  "--allowed: 5 would mean 500%: write 5% or 0.05",
		"benchmark write --key-size=8":                       "key size: 8 is not between",
		"benchmark write --key-prefix=/registry":             "overlaps with",
		"benchmark write --keys=normal":                      `"normal" is not one of sequential, uniform, zipf`,
		"benchmark write --endpoint-mode=some":               "endpoint mode",
		"benchmark write --slo-profile=gold":                 "--slo-profile",
		"benchmark write --engine=warp":                      `--engine: "warp" is not one of auto, h2, grpc`,
		"benchmark write --format=xml":                       `--format: "xml" is not one of text, json`,
		"benchmark write --find-from=abc":                    `--find-from: "abc" is not a number`,
		"benchmark write --find-most=-1":                     "--find-most: -1 is not between",
		"benchmark write --find-step=10":                     `--find-step: "10" has no unit (write 10s)`,
		"benchmark compare a b --allowed=abc":                `--allowed: "abc" is not a fraction such as 5% or 0.05`,
		"benchmark write --pushgateway.expected-interval=5x": `--pushgateway.expected-interval: "5x" is not a duration`,
		"benchmark write --pushgateway.delete":               "--pushgateway.delete needs a Pushgateway",
		"benchmark write --push-required":                    "--push-required needs a Pushgateway",
		"benchmark write --cluster=other":                    `there is no cluster "other": use one of default`,
		"benchmark write --timeout=5":                        `--timeout: "5" has no unit (write 5s)`,
		"benchmark compare only-one":                         "AFTER",
		"--run-benchmark --benchmark-type=fly":               "--benchmark-type",
		"--run-benchmark --benchmark-ops=0":                  "--benchmark-ops",
		"benchmark write --endpoints=http://":                "--endpoints",
		"benchmark watch --value-size=4":                     "value size",
		"benchmark write --pushgateway.url=gateway:9091":     "--pushgateway.url: must be a URL such as https://",
	} {
		code, _, errs := commandLine(t.Context(), line)
		if code != cli.ExitUsage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d without %q:\n%s", line, code, want, errs)
		}
	}
}

func TestBothSpellingsOfAFractionAreEqual(t *testing.T) {
	for text, want := range map[string]float64{
		"5%": 0.05, "5 %": 0.05, "0.05": 0.05, "33.3%": 0.333, "0.7%": 0.007, "0%": 0, "1": 1, "150%": 1.5,
	} {
		if got, err := parseFraction(text); got != want || err != nil {
			t.Errorf("%s is %v: %v", text, got, err)
		}
	}
	for _, text := range []string{"", "%", "5%%", "-5%", "0,05", "5,5%", "NaN", "Inf%", "1.01"} {
		if got, err := parseFraction(text); err == nil {
			t.Errorf("%q is taken for %v", text, got)
		}
	}
}

// TestBenchmarkRejectsInvalidEnvVars: errors about a variable name its flag.
func TestBenchmarkRejectsInvalidEnvVars(t *testing.T) {
	for name, want := range map[string]string{
		"INSECURE_SKIP_VERIFY": `--pushgateway.insecure-skip-verify: "x" is not true or false`,
		"EXPECTED_INTERVAL":    `--pushgateway.expected-interval: "x" is not a duration`,
	} {
		t.Setenv("ETCD_MONITOR_PUSHGATEWAY_"+name, "x")
		code, _, errs := commandLine(t.Context(), "benchmark write --endpoints=127.0.0.1:1")
		if code != cli.ExitUsage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d without %q:\n%s", name, code, want, errs)
		}
		etcdtest.OK(t, os.Unsetenv("ETCD_MONITOR_PUSHGATEWAY_"+name))
	}
}

// TestBenchmarkOutputAndExitCodes runs benchmarks on a real etcd, with each exit code.
func TestBenchmarkOutputAndExitCodes(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	endpoints := "--endpoints=" + c.Member(0).Endpoint()
	dir := t.TempDir()
	stored := filepath.Join(dir, "a.json")
	rejecting := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if _, err := os.Stat(stored); err != nil {
			t.Errorf("pushed before the report was stored: %v", err)
		}
		http.Error(w, "go away", http.StatusForbidden)
	}))
	defer rejecting.Close()
	for _, test := range []struct {
		line string
		code int
		want []string // on either output
	}{
		{"benchmark write --engine=grpc --ops=500", cli.ExitOK, []string{"write on cluster default, engine grpc", "500 operations", "closed loop", "bottleneck"}},
		{"--run-benchmark --benchmark-type=mixed --benchmark-ops=1000", cli.ExitOK, []string{"mixed on cluster default", "self-check", "1000 operations", "SLO read_throughput: info"}},
		{"benchmark read --engine=h2 --ops=500 --key-space=100 --slo-p99-ms=60000 --slo-error-rate=0", cli.ExitOK, []string{"SLO p99_latency: PASS", "SLO error_rate: PASS"}},
		{"benchmark read --engine=h2 --ops=500 --key-space=100 --slo-read-throughput=1e9", exitSLOMissed, []string{"SLO read_throughput: FAIL", "an SLO was missed"}},
		{"benchmark write --engine=h2 --ops=500 --timeout=1ms --value-size=500000 --max-error-rate=0 --fuse-quota-share=0", exitTooManyErrors, []string{"of the operations failed"}},
		{"benchmark write --engine=h2 --duration=1s --rate=200 --pushgateway.url=" + rejecting.URL + " --push-required --output=" + stored, exitNotPushed, []string{"open loop: 200 operations/s", "403", "could not be pushed"}},
		{"benchmark write --engine=h2 --ops=500 --pushgateway.url=" + rejecting.URL, cli.ExitOK, []string{"warning", "403"}},
		{"benchmark write --engine=h2 --endpoints=localhost:1", cli.ExitFailed, []string{"localhost:1", "refused"}},
	} {
		line := test.line
		if !strings.Contains(line, "--endpoints") {
			line += " " + endpoints
		}
		code, out, errs := commandLine(t.Context(), line)
		if code != test.code {
			t.Errorf("%s: exit %d, want %d", line, code, test.code)
		}
		for _, want := range test.want {
			if !strings.Contains(out+errs, want) {
				t.Errorf("%s: no %q in\n%s%s", line, want, out, errs)
			}
		}
	}
	var r benchmark.Report
	text, err := os.ReadFile(stored)
	etcdtest.OK(t, err)
	etcdtest.OK(t, json.Unmarshal(text, &r))
	if r.Schema != benchmark.Schema || r.Operations.Succeeded != 200 || r.Schedule == nil {
		t.Errorf("stored: %s, %+v, %+v", r.Schema, r.Operations, r.Schedule)
	}
}

// TestInterruptedBenchmarkPrintsPartialResults: Ctrl-C and SIGTERM have different exit codes. The
// partial results are printed, and marked as interrupted.
func TestInterruptedBenchmarkPrintsPartialResults(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	for cause, code := range map[string]int{"interrupt signal received": cli.ExitInterrupted, "terminated signal received": cli.ExitTerminated} {
		ctx, cancel := context.WithCancelCause(t.Context())
		before := c.HandledCalls(t, "Put") // of the previous run
		go func() {
			etcdtest.Eventually(t, time.Minute, "the load to begin", func() bool { return c.HandledCalls(t, "Put") > before })
			cancel(errors.New(cause))
		}()
		got, out, errs := commandLine(ctx, "benchmark write --engine=h2 --rate=200 --duration=1m --format=json --endpoints="+c.Member(0).Endpoint())
		var r benchmark.Report
		if err := json.Unmarshal([]byte(out), &r); err != nil || !r.Interrupted || got != code {
			t.Errorf("%s: exit %d, want %d; %v, interrupted %v\n%s", cause, got, code, err, r.Interrupted, errs)
		}
		cancel(nil)
	}
}

func TestBenchmarkCompare(t *testing.T) {
	dir := t.TempDir()
	write := func(name, engine string, rate int64) string {
		r := benchmark.Report{Schema: benchmark.Schema, Type: benchmark.Write, Duration: 20, Engine: engine, Throughput: float64(rate)}
		for i := range 20 {
			r.Series = append(r.Series, benchmark.Point{At: float64(i), Seconds: 1, Ops: rate + int64(i%3)})
		}
		path := filepath.Join(dir, name)
		f, err := os.Create(path)
		etcdtest.OK(t, err)
		etcdtest.OK(t, r.WriteJSON(f))
		etcdtest.OK(t, f.Close())
		return path
	}
	before, same, slower := write("before.json", "h2", 1000), write("same.json", "h2", 1001), write("slower.json", "h2", 700)
	other := write("other.json", "grpc", 1000)
	for _, test := range []struct {
		flags, after string
		code         int
		want         string
	}{
		{"", same, cli.ExitOK, "+0.1 %"},
		{"", slower, exitSLOMissed, "WORSE"},
		{"", other, cli.ExitFailed, "engine: h2, then grpc"},
		{"--allow-differences", other, cli.ExitOK, "different engine: h2, then grpc"},
		{"", filepath.Join(dir, "absent.json"), cli.ExitFailed, "absent.json"},
	} {
		code, out, errs := commandLine(t.Context(), "benchmark compare "+test.flags, before, test.after)
		if code != test.code || !strings.Contains(out+errs, test.want) {
			t.Errorf("%s: exit %d, want %d with %q:\n%s%s", test.after, code, test.code, test.want, out, errs)
		}
	}
	other = filepath.Join(dir, "future.json")
	etcdtest.OK(t, os.WriteFile(other, []byte(`{"schema": "something/9"}`), 0o600))
	if code, _, errs := commandLine(t.Context(), "benchmark compare", before, other); code != cli.ExitFailed || !strings.Contains(errs, "something/9") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

// TestPushgatewayURLWithPasswordIsRejected: a Pushgateway URL with a password is rejected before
// anything runs, and the error does not contain the password.
func TestPushgatewayURLWithPasswordIsRejected(t *testing.T) {
	for _, url := range []string{"http://u:s3cret@127.0.0.1:9091", "https://s3cret@gateway", "u:s3cret@gateway:9091", "http://u:s3cret@gateway:port"} {
		for _, byVariable := range []bool{false, true} {
			line := "benchmark write --endpoints=127.0.0.1:1"
			if byVariable {
				t.Setenv("ETCD_MONITOR_PUSHGATEWAY_URL", url)
			} else {
				line += " --pushgateway.url=" + url
			}
			code, out, errs := commandLine(t.Context(), line)
			if code != cli.ExitUsage || !strings.Contains(errs, "--pushgateway.url") || strings.Contains(out+errs, "s3cret") {
				t.Errorf("%s, by variable %v: exit %d\n%s%s", url, byVariable, code, out, errs)
			}
			if strings.Contains(url, "//u:s3cret@1") && !strings.Contains(errs, "--pushgateway.password-file") {
				t.Errorf("the error does not suggest a password file: %s", errs)
			}
			etcdtest.OK(t, os.Unsetenv("ETCD_MONITOR_PUSHGATEWAY_URL"))
		}
	}
}

// TestBenchmarkHandlesUnwritableOutput: the benchmark does not start if its output file cannot
// be written. If writing fails later, the results are still printed and pushed.
func TestBenchmarkHandlesUnwritableOutput(t *testing.T) {
	dir := t.TempDir()
	for _, path := range []string{filepath.Join(dir, "none", "x.json"), dir} {
		code, _, errs := commandLine(t.Context(), "benchmark write --endpoints=127.0.0.1:1 --output="+path)
		if code != cli.ExitFailed || !strings.Contains(errs, "--output: ") || strings.Contains(errs, "refused") {
			t.Errorf("%s: exit %d\n%s", path, code, errs)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("files left behind: %v, %v", left, err)
	}

	pushes := 0
	accepts := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			pushes++
		}
	}))
	defer accepts.Close()
	r := benchmark.Report{Schema: benchmark.Schema, Type: benchmark.Write, Cluster: "prod"}
	r.Operations.Succeeded = 4711
	for _, test := range []struct {
		name, output string
		failed       int64
		stdout       io.Writer
		code         int
		want         string
	}{
		{"the directory has disappeared", filepath.Join(dir, "none", "x.json"), 0, &bytes.Buffer{}, cli.ExitFailed, "--output: "},
		{"the directory has disappeared, and operations failed", filepath.Join(dir, "none", "x.json"), 4711, &bytes.Buffer{}, exitTooManyErrors, "--output: "},
		{"standard output is closed", filepath.Join(dir, "x.json"), 0, brokenPipe{}, cli.ExitFailed, "standard output: " + io.ErrClosedPipe.Error()},
	} {
		r.Operations.Failed = test.failed
		f := &benchmarkFlags{output: test.output, format: "text"}
		var errs bytes.Buffer
		code := cli.Fail(&errs, f.finish(t.Context(), r, benchmark.GatewayOf(config.Pushgateway{URL: accepts.URL}), nil, test.stdout, &errs))
		if code != test.code || !strings.Contains(errs.String(), test.want) {
			t.Errorf("%s: exit %d, want %d with %q:\n%s", test.name, code, test.code, test.want, errs.String())
		}
		if out, ok := test.stdout.(*bytes.Buffer); ok && !strings.Contains(out.String(), "4711") {
			t.Errorf("%s: printed %q", test.name, out)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "x.json")); err != nil || pushes != 3 {
		t.Errorf("%d pushes, want 3; stored: %v", pushes, err)
	}
}

// brokenPipe is a pipe whose reader is gone.
type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// TestBenchmarkUsesServiceDiscovery: endpoints can come from a target file, and
// errors of service discovery name the configuration key.
func TestBenchmarkUsesServiceDiscovery(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		etcdtest.OK(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	targets := write("targets.yml", "- targets: ['"+c.Endpoints()[0]+"']\n")
	file := write("file.yml", "clusters:\n  - {name: prod, file: "+targets+"}\n")
	code, out, errs := commandLine(t.Context(), "benchmark write --engine=h2 --ops=100 --config.file="+file)
	if code != cli.ExitOK || !strings.Contains(out, "write on cluster prod") {
		t.Errorf("file: exit %d\n%s%s", code, out, errs)
	}
	dns := write("dns.yml", "clusters:\n  - {name: prod, dns_srv: nothing.invalid}\n")
	code, _, errs = commandLine(t.Context(), "benchmark write --config.file="+dns)
	if code != cli.ExitFailed || !strings.Contains(errs, "cluster prod: dns_srv: ") {
		t.Errorf("dns_srv: exit %d\n%s", code, errs)
	}
}

// TestBenchmarkPushesFailedRuns: a failed run is pushed too, whether or not the
// engine is chosen automatically.
func TestBenchmarkPushesFailedRuns(t *testing.T) {
	for _, engine := range []string{"auto", "h2"} {
		pushes := make(chan string, 10)
		gateway := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { pushes <- r.Method }))
		code, _, errs := commandLine(t.Context(), "benchmark write --endpoints=127.0.0.1:1 --dial-timeout=100ms --engine="+engine+" --pushgateway.url="+gateway.URL)
		gateway.Close()
		close(pushes)
		if got := <-pushes; code != cli.ExitFailed || got != http.MethodPost {
			t.Errorf("%s: exit %d, pushed %q\n%s", engine, code, got, errs)
		}
	}
}

func TestBenchmarkAcceptsTransactionAsAliasForTxn(t *testing.T) {
	c := fake.New(t, 1)
	file := filepath.Join(t.TempDir(), "config.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {default: {type: transaction}}\n"), 0o600))

	for _, line := range []string{
		"benchmark transaction", "--txn-ops=2 benchmark transaction", "benchmark --benchmark-type=transaction",
		"benchmark txn --benchmark-type=transaction", "benchmark --config.file=" + file,
	} {
		code, out, errs := commandLine(t.Context(), line, "--engine=h2", "--ops=1", "--format=json", "--fuse-quota-share=0", "--endpoints="+c.Endpoints()[0])
		if code != cli.ExitOK || !strings.Contains(out, `"type": "txn"`) || strings.Contains(errs, "no effect") {
			t.Errorf("%s: %s%s", line, out, errs)
		}
	}
}

func TestBenchmarkEnforcesOnlyApplicableTargetsOfProfile(t *testing.T) {
	c := fake.New(t, 1)
	file := filepath.Join(t.TempDir(), "config.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {slo: {enforce: true}}\n"), 0o600))

	for flag, judgesReads := range map[string]bool{
		"--slo-profile=high-throughput": false, "--config.file=" + file: false, "--slo-read-throughput=1": true,
	} {
		_, out, errs := commandLine(t.Context(), "benchmark write --engine=h2 --ops=2 --rate=100 --fuse-quota-share=0", flag, "--endpoints="+c.Endpoints()[0])
		if strings.Contains(out, "SLO read_throughput") != judgesReads || strings.Contains(out, "at least 20000/s") == judgesReads {
			t.Errorf("%s: %s%s", flag, out, errs)
		}
	}
}

func TestBenchmarkFlagRestoresPushgatewayVerification(t *testing.T) {
	gateway := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
	defer gateway.Close()
	file := filepath.Join(t.TempDir(), "config.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {pushgateway: {insecure_skip_verify: true, url: '"+gateway.URL+"'}}\n"), 0o600))

	for flag, want := range map[string]int{"": cli.ExitOK, "--no-pushgateway.insecure-skip-verify": cli.ExitFailed} {
		if code, _, errs := commandLine(t.Context(), "benchmark --pushgateway.delete "+flag, "--config.file="+file); code != want {
			t.Errorf("%q: exit %d, want %d: %s", flag, code, want, errs)
		}
	}
}

func TestBenchmarkWarnsAboutConfiguredTargetThatItCannotJudge(t *testing.T) {
	c := fake.New(t, 1)
	file := filepath.Join(t.TempDir(), "config.yml")

	for slo, warns := range map[string]bool{
		"enforce: true, read_throughput: 5": true, "enforce: true, read_throughput: 0": false,
		"enforce: true, write_throughput: 5": false, "read_throughput: 5": false,
	} {
		etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {slo: {"+slo+"}}\n"), 0o600))
		_, _, errs := commandLine(t.Context(), "benchmark write --engine=h2 --ops=2 --rate=100 --fuse-quota-share=0", "--config.file="+file, "--endpoints="+c.Endpoints()[0])
		if strings.Contains(errs, "_throughput: has no effect") != warns {
			t.Errorf("%s: %s", slo, errs)
		}
	}
}

func TestServeWarnsAboutOversizedSchedule(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {default: {value_size: 10485760}}\n"), 0o600))

	for flag, warns := range map[string]bool{"--benchmark-enabled": true, "--no-benchmark-enabled": false} {
		code, out, errs := commandLine(t.Context(), "check config "+flag, file)
		if code != 0 || strings.Contains(out+errs, "every scheduled run will fail") != warns {
			t.Errorf("%s: exit code %d: %s%s", flag, code, out, errs)
		}
	}
}

func TestServeWarnsAboutConfiguredTargetThatItsScheduleCannotJudge(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("benchmark: {slo: {enforce: true, read_throughput: 5}}\n"), 0o600))

	for flags, warns := range map[string]bool{
		"--benchmark-enabled --benchmark-type=write": true,
		"--benchmark-enabled --benchmark-type=mixed": false,
		// The API can start a benchmark of any type.
		"--benchmark-enabled --benchmark-type=write --web.enable-admin-api": false,
		// The file also serves the benchmark command, whose workload is not known here.
		"--benchmark-type=write": false,
	} {
		code, out, errs := commandLine(t.Context(), "check config "+flags, file)
		if code != 0 || strings.Contains(out+errs, "read_throughput: has no effect") != warns {
			t.Errorf("%s: exit code %d: %s%s", flags, code, out, errs)
		}
	}
}

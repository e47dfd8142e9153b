package main

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/diskbench"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// usedByDisk returns what benchmark disk works with, given these flags.
func usedByDisk(t *testing.T, flags []string) any {
	t.Helper()
	f := &diskFlags{benchmarkFlags: parsed(t, newBenchmarkFlags, flags...)}
	c, err := f.diskConfig()
	etcdtest.OK(t, err)
	to, err := f.destination(t.Context(), io.Discard)
	if err != nil {
		return err.Error()
	}
	to.gateway.Naming.LabelsOf = nil // Functions are never equal.
	return []any{c, to, f.format, f.output, f.quiet}
}

func TestBenchmarkDiskRejectsInvalidFlags(t *testing.T) {
	for _, flag := range []string{"--duration=0s", "--duration=5", "--timeout=0s", "--slo-p99-ms=0", "--push-required"} {
		name, _, _ := strings.Cut(flag, "=")
		if code, _, stderr := commandLine(t.Context(), "benchmark disk absent", flag); code != cli.ExitUsage || !strings.Contains(stderr, name) {
			t.Errorf("%s: exit code %d: %s", flag, code, stderr)
		}
	}
}

func TestBenchmarkDiskPrintsSavesAndPushesReport(t *testing.T) {
	pushes := make(chan string, 10)
	gateway := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method == http.MethodPut {
			pushes <- r.URL.Path + " " + string(body)
		}
	}))
	defer gateway.Close()

	output := filepath.Join(t.TempDir(), "disk.json")
	code, stdout, stderr := commandLine(t.Context(), "benchmark disk --force --duration=500ms --timeout=1m --slo-p99-ms=0.000002 --format=json --disk-name=a --cluster.name=prod",
		"--prometheus.cluster-label=etcd", "--output="+output, "--pushgateway.url="+gateway.URL, t.TempDir())
	if code != exitSLOMissed || len(pushes) != 1 || strings.Contains(stderr, "no effect") {
		t.Fatalf("exit code %d, %d pushes: %s", code, len(pushes), stderr)
	}

	var r diskbench.Report
	etcdtest.OK(t, json.Unmarshal([]byte(stdout), &r))
	if stored, err := os.ReadFile(output); err != nil || string(stored) != stdout || r.Schema != diskbench.Schema {
		t.Errorf("printed %s, stored %s: %v", stdout, stored, err)
	}
	pushed := <-pushes
	for _, want := range []string{"/type/disk-a", "/etcd/prod", "etcd_monitor_benchmark_slo_met"} {
		if !strings.Contains(pushed, want) {
			t.Errorf("the push lacks %s: %q", want, pushed)
		}
	}
}

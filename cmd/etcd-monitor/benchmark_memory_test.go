//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// resident runs a benchmark with ops reads, and returns its peak memory in MiB. It is the program as
// it is released: this test binary needs 100 MiB to start with the race detector. The peak is read
// while it runs, because the one that Linux reports at its end is at least that of its parent.
func resident(t *testing.T, program, endpoint, engine string, ops int) (peak float64) {
	t.Helper()
	var out strings.Builder
	cmd := suite.Command(t, program, strings.Fields(fmt.Sprintf(
		"benchmark read --serializable --key-space=1000 --engine=%s --ops=%d --endpoints=%s", engine, ops, endpoint))...)
	cmd.Stdout, cmd.Stderr = &out, &out
	etcdtest.OK(t, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()

	for ticks := time.Tick(10 * time.Millisecond); ; {
		select {
		case err := <-ended:
			if err != nil || peak == 0 {
				t.Fatalf("%v, with %.0f MiB\n%s", err, peak, &out)
			}
			return peak
		case <-ticks:
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may have ended
			_, line, _ := strings.Cut(string(status), "VmHWM:")
			var kiB float64
			if _, err := fmt.Sscan(line, &kiB); err == nil {
				peak = max(peak, kiB/1024)
			}
		}
	}
}

// TestBenchmarkMemoryUseIsBounded: latencies are kept in histograms, so ten times as many
// operations need no more memory.
func TestBenchmarkMemoryUseIsBounded(t *testing.T) {
	suite.Alone(t) // It reads as fast as it can.
	c, program := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"}), buildtest.Program(t, buildtest.Exporter)
	few := resident(t, program, c.Member(0).Endpoint(), "h2", 10_000)
	many := resident(t, program, c.Member(0).Endpoint(), "h2", 100_000)
	t.Logf("10 000 reads: %.0f MiB, 100 000: %.0f MiB", few, many)
	// The heap size varies by several MiB.
	if many > few+16 || many > 100 {
		t.Errorf("10 000 reads take %.0f MiB, 100 000 take %.0f", few, many)
	}
}

// TestSoakBenchmarkMemoryUseIsBounded does the same with 10 million reads.
func TestSoakBenchmarkMemoryUseIsBounded(t *testing.T) {
	suite.Soak(t, "takes long")
	c, program := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"}), buildtest.Program(t, buildtest.Exporter)
	for _, engine := range []string{"h2", "grpc"} {
		many := resident(t, program, c.Member(0).Endpoint(), engine, 10_000_000)
		t.Logf("%s: 10 million reads in %.0f MiB", engine, many)
		if many > 100 {
			t.Errorf("%s: 10 million reads take %.0f MiB", engine, many)
		}
	}
}

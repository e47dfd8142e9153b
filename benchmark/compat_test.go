package benchmark_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
)

// TestReleasedAPIRemainsUsable tests names that programs of other modules use, although this one no
// longer does.
func TestReleasedAPIRemainsUsable(t *testing.T) {
	c := benchmark.Default()
	c.Engine, c.EngineNote = benchmark.GRPC(), "chosen by hand"
	if err := c.Validate(); err != nil && strings.Contains(err.Error(), "Engine") {
		t.Error(err)
	}
	if !slices.Contains(benchmark.Engines(), c.Engine) {
		t.Errorf("%q is not an engine", c.Engine)
	}
	all := []benchmark.Method{benchmark.Put, benchmark.Range, benchmark.DeleteRange, benchmark.Txn, benchmark.LeaseGrant, benchmark.LeaseRevoke}
	if !slices.Equal(benchmark.Methods(), all) {
		t.Errorf("methods are %v", benchmark.Methods())
	}
}

package benchmark

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSlowDiskIsReportedAsBottleneck: if the disk is slow, the report names it as the bottleneck,
// with the member's own metrics as evidence. (Only Linux can slow down the
// disk.)
func TestSlowDiskIsReportedAsBottleneck(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	// Writes also wait for commits of the backend, whose syncs would take the share of the WAL's.
	rareCommits := []string{"--backend-batch-interval=1m"}
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Fsync: true, LogLevel: "error", ExtraFlags: rareCommits})
	cfg := configFor(t, c)
	// One client, so that each write has its own fsync. A p99 needs a hundred.
	cfg.Type, cfg.Ops, cfg.Connections, cfg.Clients = Write, 110, 1, 1
	// The disk must take most of the time also where each write waits 50 ms for the processor.
	const delay = 100 * time.Millisecond
	etcdtest.OK(t, c.Member(0).SlowDisk(delay))
	r, err := Run(t.Context(), cfg)
	etcdtest.OK(t, err)
	m := r.Server.Members[0]
	if m.FsyncP99 == nil || m.FsyncBusy == nil {
		t.Fatalf("the member's syncs were not measured: %+v", m)
	}
	if *m.FsyncP99 < delay.Seconds() || *m.FsyncBusy < 0.6 {
		t.Errorf("fsync p99 %v, busy %v with a disk that takes %v", *m.FsyncP99, *m.FsyncBusy, delay)
	}
	if r.Latency.P50 == nil || *r.Latency.P50 < delay.Seconds() {
		t.Errorf("the median write took %v", r.Latency.P50)
	}

	// The evidence also names the longest syncs, which depend on the machine.
	evidence := strings.Join(r.Bottleneck.Evidence, "; ")
	slowAndBusy := strings.Contains(evidence, "on average") && strings.Contains(evidence, "of the time on WAL fsyncs")
	if r.Bottleneck.What != "disk" || !slowAndBusy {
		t.Errorf("the bottleneck is %s: %s", r.Bottleneck.What, evidence)
	}
}

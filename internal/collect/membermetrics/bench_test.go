package membermetrics

import (
	"os"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// BenchmarkInterval measures what reading the digests of three real members costs
// them and us, compared with the minimum: one Status of each.
func BenchmarkInterval(b *testing.B) {
	const n, pause = 10, 50 * time.Millisecond
	e := etcdtest.New(b, etcdtest.Options{})
	etcdtest.OK(b, e.Put(b.Context(), 20, 100))
	c := monitor(b, e.Endpoints())
	c.observe(b)
	status := e.StatusRound(b)
	self := os.Getpid()
	idle, floor, digests := e.NewCostMeter(self), e.NewCostMeter(self), e.NewCostMeter(self)
	for b.Loop() {
		idle.Measure(b, n, pause, func() {})
		floor.Measure(b, n, pause, status)
		digests.Measure(b, n, pause, func() { c.Refresh(b.Context(), Want{}) })
	}
	got := c.Members()
	if len(got) != 3 {
		b.Errorf("%d digests", len(got))
	}
	for _, m := range got {
		if m.Failure != nil {
			b.Errorf("%s: %+v", m.URL, m.Failure)
		}
	}
	floor.Subtract(idle)
	digests.Subtract(idle)
	floor.Report(b, "status", floor)
	digests.Report(b, "digests", floor)
	b.ReportMetric(0, "ns/op") // meaningless, as it covers all kinds together
}

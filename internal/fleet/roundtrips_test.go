package fleet

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestRoundTripIgnoresTimeBeforeWindow(t *testing.T) {
	t.Parallel()
	var windows metricWindows
	var none monitorRequests
	start := time.Now()

	for i, c := range []struct {
		count uint64
		sum   float64
		want  cluster.Opt[float64]
	}{
		{count: 100_000, sum: 100},
		{count: 100_000, sum: 100},
		{count: 100_004, sum: 102, want: cluster.Known(0.5)},
	} {
		trips := cluster.DigestHistogram{Name: cluster.DigestPeerRoundTrip, Labels: []string{"b"}, Count: c.count, Sum: c.sum}
		windows.record(1, cluster.Digest{At: start.Add(time.Duration(i) * 10 * time.Second), Histograms: []cluster.DigestHistogram{trips}}, none, 10*time.Second)

		_, usage := windows.since(time.Time{})
		if got := usage[1].RoundTrip(0xb); got != c.want {
			t.Errorf("reading %d: %v, want %v", i, got, c.want)
		}
	}
}

package checktest

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Throttled gives the exporter a CPU limit that explains slow probes, except those of the given members.
func (c Cluster) Throttled(slowAnyway ...string) Cluster {
	c.slowProbes = SlowProbesAt("m1", time.Second, 0, 30, 60)
	for _, member := range slowAnyway {
		c.slowProbes = append(c.slowProbes, SlowProbesAt(member, 0, 60)...)
	}
	return c
}

// SlowProbesAt returns a probe of 200 ms for each of the intervals that end at these seconds.
func SlowProbesAt(member string, throttled time.Duration, seconds ...int) (slow []check.SlowProbes) {
	start := Now.Add(-2 * time.Minute)
	for _, s := range seconds {
		at := start.Add(time.Duration(s) * time.Second)
		slow = append(slow, check.SlowProbes{At: at, Member: member, Count: 1, Took: 200 * time.Millisecond, Throttled: throttled})
	}
	return slow
}

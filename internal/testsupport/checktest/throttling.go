package checktest

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Throttled adds slow probes that are explained by CPU throttling of the exporter. The members in slowAnyway
// also get a slow probe that throttling does not explain.
func (c Cluster) Throttled(slowAnyway ...string) Cluster {
	c.slowProbes = SlowProbesAt("m1", time.Second, 0, 30, 60)
	for _, member := range slowAnyway {
		c.slowProbes = append(c.slowProbes, SlowProbesAt(member, 0, 60)...)
	}
	return c
}

// SlowProbesAt returns records of slow probes of a member, one for each value in seconds. Each record holds a
// single probe that took 200 ms, and is dated that many seconds after Now minus two minutes.
func SlowProbesAt(member string, throttled time.Duration, seconds ...int) (slow []check.SlowProbes) {
	start := Now.Add(-2 * time.Minute)
	for _, s := range seconds {
		at := start.Add(time.Duration(s) * time.Second)
		slow = append(slow, check.SlowProbes{At: at, Member: member, Count: 1, Took: 200 * time.Millisecond, Throttled: throttled})
	}
	return slow
}

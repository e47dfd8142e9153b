package api

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// stall is a period of several seconds during which a member made no progress.
type stall struct {
	Time    time.Time          `json:"time"`
	Seconds float64            `json:"seconds"`
	Cause   cluster.StallCause `json:"cause"`
}

// stallsOf returns the number of a member's stalls, and the last one.
func stallsOf(g *unknownFields, view *fleet.View, id cluster.ID) (*uint64, *stall) {
	var count cluster.Opt[uint64]
	var last cluster.Opt[stall]
	why := "neither probes nor the member's own metrics have been examined"

	stalls, examined := view.Stalls[id]
	if examined {
		count, why = cluster.Known(stalls.Count()), "the member has not stalled since etcd-monitor started"
	}
	if s := stalls.Last; s.Length > 0 {
		last = cluster.Known(stall{Time: toUTCMillis(s.Ended), Seconds: s.Length.Round(time.Millisecond).Seconds(), Cause: s.Cause})
	}
	return nullable(g, "stalls", count, why), nullable(g, "last_stall", last, why)
}

package page

import (
	"fmt"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// stallGroup describes a member's stalls. The group is empty if the member has not stalled.
func stallGroup(view *fleet.View, m *cluster.Member, now time.Time) factGroup {
	g, stalls := factGroup{Name: "Stalls"}, view.Stalls[m.ID]
	if last := stalls.Last; last.Length > 0 {
		g.add("Stalls", strconv.FormatUint(stalls.Count(), 10), "since etcd-monitor started")
		g.add("Last one", fmt.Sprintf("about %.1f s", last.Length.Seconds()), "at "+formatTime(last.Ended, now))
		g.add("Cause", string(last.Cause), "")
	}
	return g
}

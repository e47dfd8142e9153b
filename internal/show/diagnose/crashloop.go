package diagnose

// This file recognises a crash loop in what an exporter has seen. Between two crashes, the cluster looks healthy.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// CrashLoop describes the signs of a crash loop in an exporter's findings and events, or returns "". The events
// are sorted oldest first.
//
// The findings count the restarts that show in a member's metrics, however brief. The events cover a member whose
// metrics cannot be read, or that does not live until they are.
func CrashLoop(findings []check.Finding, events []store.Event, now time.Time) string {
	if i := slices.IndexFunc(findings, func(f check.Finding) bool { return f.ID == check.MemberRestarting }); i >= 0 {
		return findings[i].Text
	}

	var lastHour []ExporterEvent
	for _, e := range slices.Backward(events) {
		if now.Sub(e.Time) <= time.Hour {
			lastHour = append(lastHour, ExporterEvent{Type: e.Type, Member: e.Member})
		}
	}

	outages := repeatedOutages(lastHour)
	if len(outages) == 0 {
		return ""
	}

	member, subject := slices.Max(slices.Collect(maps.Keys(outages))), "The cluster"
	if member != "" {
		subject = "Member " + member
	}
	return fmt.Sprintf("%s went down %d times in the last hour. Only the log shows whether it crashed.", subject, outages[member])
}

// repeatedOutages returns the number of outages of each member that had enough of them for a crash loop. Those of
// the whole cluster have the key "". An outage counts once, even if several exporters have recorded it.
func repeatedOutages(newestFirst []ExporterEvent) map[string]int {
	outages, isDown := map[string]int{}, map[string]bool{}
	for _, e := range slices.Backward(newestFirst) {
		switch e.Type {
		case store.MemberDown, store.ClusterUnreachable:
			if !isDown[e.Member] {
				outages[e.Member]++
			}
			isDown[e.Member] = true
		case store.MemberUp, store.ClusterReachable:
			isDown[e.Member] = false
		case store.MemberRemoved:
			outages[e.Member], isDown[e.Member] = 0, false
		default:
		}
	}

	maps.DeleteFunc(outages, func(_ string, count int) bool { return count < cause.CrashLoopRestarts })
	return outages
}

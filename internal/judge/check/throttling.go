package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// MonitorThrottled is the ID of the check for probes that the exporter's own CPU limit may have delayed.
const MonitorThrottled ID = "monitor_throttled"

// Throttling is reported only if it explains slow probes in at least minThrottledIntervals intervals that
// span at least minThrottledSpan. A single burst of work, such as a reload, does not call for a higher CPU
// limit.
const (
	minThrottledIntervals = 3
	minThrottledSpan      = 30 * time.Second
)

// monitorThrottled explains no other finding, because etcd may be slow at the same time. It is
// a remark, and alerts list it after any causes in etcd.
var monitorThrottled = Check{
	ID: MonitorThrottled, Meaning: "The exporter's own CPU limit is throttling it enough to explain slow probes.", Needs: []Source{ClientAPI},
	Traits: Advisory, Thresholds: []string{config.ThresholdMaxLatency}, Runbook: "performance#cpu-limit",
	Limits: fmt.Sprintf("Throttling must explain slow probes in %d metrics intervals, spread over at least %s.",
		minThrottledIntervals, display.Duration(minThrottledSpan)),
	NoAlert: "It does not affect etcd's clients. If a latency alert fires, it reports this finding as a possible cause.",
	Steps: fixedStep("Raise or remove etcd-monitor's CPU limit: resources.limits.cpu in Kubernetes, --cpus in Docker, or CPUQuota in systemd. " +
		"If the probes are still slow after that, the cause is in etcd or the network."),
}

// SlowProbes describes the slow probes of one type through one member in one metrics interval.
type SlowProbes struct {
	At     time.Time // the end of the interval
	Member string
	Count  int
	Took   time.Duration // total duration; probes that shared a request count once
	// Throttled is how long the exporter was throttled during the intervals in which the probes ran.
	Throttled time.Duration
}

// explainedByThrottling reports whether throttling can account for at least half of the total time that the probes took.
// The total is used because the probes run one after another, so a single pause cannot have delayed them all.
func (p SlowProbes) explainedByThrottling() bool { return p.Throttled >= p.Took/2 }

// ThrottlingFindings returns a finding if throttling explains recent slow probes, which must be sorted oldest first.
func ThrottlingFindings(slow []SlowProbes) []Finding {
	slowAnyway := slowBeyondThrottling(slow)

	var intervals []time.Time
	var explained, total int
	for _, p := range slow {
		total += p.Count
		if p.explainedByThrottling() && !slices.Contains(slowAnyway, p.Member) {
			explained += p.Count
			intervals = append(intervals, p.At)
		}
	}

	intervals = slices.CompactFunc(intervals, time.Time.Equal)
	lasts := len(intervals) >= minThrottledIntervals && intervals[len(intervals)-1].Sub(intervals[0]) >= minThrottledSpan
	if !lasts {
		return nil
	}

	f := Finding{
		ID: MonitorThrottled, Severity: cluster.Warning,
		Text:    "etcd-monitor is being throttled by its own CPU limit, so etcd may be faster than the probes suggest.",
		Figures: []string{fmt.Sprintf("The throttling was long enough to explain %d of the last %d slow probes.", explained, total)},

		slowBeyondThrottling: slowAnyway,
	}
	return []Finding{f}
}

// slowBeyondThrottling returns the members for which throttling explains fewer than half of the slow probes.
func slowBeyondThrottling(slow []SlowProbes) (members []string) {
	explained, total := map[string]int{}, map[string]int{}
	for _, p := range slow {
		total[p.Member] += p.Count
		if p.explainedByThrottling() {
			explained[p.Member] += p.Count
		}
	}

	for member := range total {
		if 2*explained[member] < total[member] {
			members = append(members, member)
		}
	}
	slices.Sort(members)
	return members
}

// throttlingExplains reports whether throttling can explain the given member's latency. For an empty member,
// it must do so for most members.
func (f Finding) throttlingExplains(s *Situation, member string) bool {
	if member == "" {
		return 2*len(f.slowBeyondThrottling) < len(s.Verdict.Members)
	}
	return !slices.Contains(f.slowBeyondThrottling, member)
}

package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	rangeMethod = "KV/Range"
	// maxOwnPollRate is an upper bound on our own calls per second to any of polledMethods.
	maxOwnPollRate = 10
	// highWatchEventRate is the number of watch events per second that keeps a member busy.
	highWatchEventRate = 1000
	// maxShownMethods is the number of gRPC methods that a finding lists. Several are listed because the most
	// frequent call is not always the most expensive.
	maxShownMethods = 3
)

var polledMethods = []string{"Maintenance/Status", "Cluster/MemberList", "Health/Check"}

// callsBetween returns the calls per second by method, the most frequent first. ranges is the read rate
// excluding our own probes. It returns nil if either digest may have lost series through truncation.
func callsBetween(before, after cluster.Digest, ranges float64) []cluster.Rate {
	if before.LacksValues() || after.LacksValues() {
		return nil
	}

	var calls []cluster.Rate
	earlier := callCounts(before)
	for method, count := range callCounts(after) {
		rate := (count - earlier[method]) / after.At.Sub(before.At).Seconds()
		if method == rangeMethod {
			rate = ranges
		}
		if rate > 0 && (rate > maxOwnPollRate || !slices.Contains(polledMethods, method)) {
			calls = append(calls, cluster.Rate{Name: method, PerSecond: rate})
		}
	}

	slices.SortFunc(calls, func(a, b cluster.Rate) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), cmp.Compare(a.Name, b.Name))
	})
	return calls
}

// callCounts returns the number of calls per method, summed over all status codes. The method names omit the
// protobuf package.
func callCounts(d cluster.Digest) map[string]float64 {
	counts := map[string]float64{}
	for _, v := range d.Values {
		if v.Name == cluster.DigestGRPCRequests && len(v.Labels) == 3 {
			service := v.Labels[0][strings.LastIndex(v.Labels[0], ".")+1:]
			counts[service+"/"+v.Labels[1]] += v.Value
		}
	}
	return counts
}

// callRate returns how many times per second clients called a method.
func (l Load) callRate(method string) float64 {
	return lists.First(l.Calls, func(r cluster.Rate) bool { return r.Name == method }).PerSecond
}

// hasFrequentLogins reports whether clients keep logging in. Each login takes some 50 ms of CPU time.
func hasFrequentLogins(s suspect) bool { return s.load.callRate("Auth/Authenticate") >= 1 }

// listsLeases reports whether clients keep listing all leases. Those calls produce large responses without
// reading any keys, so they can be mistaken for large reads.
func listsLeases(s suspect) bool { return s.load.callRate("Lease/LeaseLeases") >= 1 }

func sendsManyEvents(s suspect) bool { return s.load.WatchEvents.Or(0) >= highWatchEventRate }

// workFigures describes a member's busiest methods, watch events and CPU usage, as far as they are known.
func workFigures(m Member) []string {
	l := m.load()
	var figures, busiest []string
	for _, call := range l.Calls[:min(len(l.Calls), maxShownMethods)] {
		if call.PerSecond >= 1 {
			busiest = append(busiest, fmt.Sprintf("%s %.0f", call.Name, call.PerSecond))
		}
	}
	if len(busiest) > 0 {
		figures = append(figures, m.formatFigure("busiest methods, in calls per second: %s", strings.Join(busiest, ", ")))
	}

	if events := l.WatchEvents.Or(0); events >= highWatchEventRate/10 {
		figures = append(figures, m.formatFigure("sends %.0f events per second to watchers", events))
	}

	switch used, known := l.CPU.Get(); {
	case known && l.Cores.OK:
		figures = append(figures, m.formatFigure("uses %.2f cores and has threads for %.0f", used, l.Cores.Or(0)))
	case known:
		figures = append(figures, m.formatFigure("uses %.2f cores", used))
	}
	return figures
}

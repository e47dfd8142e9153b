package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	rangeMethod = "KV/Range"
	// ownPolls is more calls a second than we make of any of polledMethods.
	ownPolls = 10
	// manyEvents a second keep a member busy with its watchers.
	manyEvents = 1000
	// shownMethods is how many a figure lists. The most frequent call is not always the most costly.
	shownMethods = 3
)

var polledMethods = []string{"Maintenance/Status", "Cluster/MemberList", "Health/Check"}

// callsBetween returns the calls a second by method, the most frequent first. ranges is the rate of
// reads without our own. It returns none if a missing series may have been cut off.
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
		if rate > 0 && (rate > ownPolls || !slices.Contains(polledMethods, method)) {
			calls = append(calls, cluster.Rate{Name: method, PerSecond: rate})
		}
	}

	slices.SortFunc(calls, func(a, b cluster.Rate) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), cmp.Compare(a.Name, b.Name))
	})
	return calls
}

// callCounts adds up the codes of each method, which it names without the package of its service.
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

// calls returns how often a second clients called a method.
func (l Load) calls(method string) float64 {
	if i := slices.IndexFunc(l.Calls, func(r cluster.Rate) bool { return r.Name == method }); i >= 0 {
		return l.Calls[i].PerSecond
	}
	return 0
}

// checksPasswords reports whether clients keep logging in. Each login takes some 50 ms of CPU time.
func checksPasswords(s suspect) bool { return s.load.calls("Auth/Authenticate") >= 1 }

// listsLeases reports whether clients keep asking for all leases, which is a large response but no read of keys.
func listsLeases(s suspect) bool { return s.load.calls("Lease/LeaseLeases") >= 1 }

func sendsManyEvents(s suspect) bool { return s.load.WatchEvents.Or(0) >= manyEvents }

// workFigures describes what a member is busy with, as far as that is known.
func workFigures(m Member) []string {
	l := m.load()
	var figures, busiest []string
	for _, call := range l.Calls[:min(len(l.Calls), shownMethods)] {
		if call.PerSecond >= 1 {
			busiest = append(busiest, fmt.Sprintf("%s %.0f", call.Name, call.PerSecond))
		}
	}
	if len(busiest) > 0 {
		figures = append(figures, m.figure("busiest methods, in calls per second: %s", strings.Join(busiest, ", ")))
	}

	if events := l.WatchEvents.Or(0); events >= manyEvents/10 {
		figures = append(figures, m.figure("sends %.0f events per second to watchers", events))
	}

	switch used, known := l.CPU.Get(); {
	case known && l.Cores.OK:
		figures = append(figures, m.figure("uses %.2f cores and has threads for %.0f", used, l.Cores.Or(0)))
	case known:
		figures = append(figures, m.figure("uses %.2f cores", used))
	}
	return figures
}

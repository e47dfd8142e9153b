package fleet

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// requestCount holds the request counters for one gRPC method or client version. The total and
// failed fields count from the member's start. The fromMonitor field counts etcd-monitor's requests
// since monitoring began.
type requestCount struct {
	name                       string
	total, failed, fromMonitor float64
}

// monitorRequests are the requests that we have sent to a member, by method.
type monitorRequests map[string]float64

// ownRequestCounter estimates our requests to each member. The zero value is ready to use.
type ownRequestCounter struct {
	calls     map[string]uint64 // to the whole cluster, at the last update
	perMember monitorRequests
}

// update divides the new calls evenly among the members. The result is valid until the next update.
// Dividing the totals instead would redistribute months of requests whenever a member joins or leaves.
func (c *ownRequestCounter) update(calls map[string]uint64, members int) monitorRequests {
	if c.perMember == nil {
		c.perMember = monitorRequests{}
	}

	for method, n := range calls {
		c.perMember[method] += float64(n-c.calls[method]) / float64(max(members, 1))
	}
	c.calls = calls
	return c.perMember
}

func (r monitorRequests) total() float64 {
	sum := 0.0
	for _, n := range r {
		sum += n
	}
	return sum
}

// requestCounts returns the digest's request counters grouped by method, excluding long-lived
// streams, and by client library version. It relies on the values being sorted, so that a method's
// series are adjacent.
func requestCounts(d cluster.Digest, fromMonitor monitorRequests) (methods, versions []requestCount) {
	for _, v := range d.Values {
		switch {
		case v.Name == cluster.DigestClientRequests && len(v.Labels) == 1:
			c := requestCount{name: v.Labels[0], total: v.Value}
			// etcd-monitor sends no client version, so etcd counts its requests as "unknown".
			if c.name == "unknown" {
				c.fromMonitor = fromMonitor.total()
			}
			versions = append(versions, c)
		case v.CountsUnaryRequests():
			name := strings.TrimPrefix(v.Labels[0], cluster.ServicePrefix) + "/" + v.Labels[1]
			last := len(methods) - 1
			if last < 0 || methods[last].name != name {
				methods = append(methods, requestCount{name: name, fromMonitor: fromMonitor[name]})
				last++
			}
			methods[last].total += v.Value
			if cluster.IsServerError(v.Labels[2]) {
				methods[last].failed += v.Value
			}
		}
	}
	return methods, versions
}

// clientRates returns the request rates of clients other than etcd-monitor, highest first. We can
// only estimate how many requests we sent to each member. After subtracting that estimate, a
// remainder of up to 10% of fromMonitor is therefore dropped as noise.
//
// The result is nil if there are no earlier counters, which happens if the member's metrics were
// truncated.
func clientRates(before, after []requestCount, fromMonitor, seconds float64) []cluster.Rate {
	if len(before) == 0 || seconds <= 0 {
		return nil
	}
	var rates []cluster.Rate
	for _, c := range after {
		from := lists.First(before, func(b requestCount) bool { return b.name == c.name }) // A series begins with its first request.
		clientRequests := c.total - from.total - (c.fromMonitor - from.fromMonitor)
		if clientRequests <= 0 || c.fromMonitor > 0 && clientRequests <= fromMonitor/10 || c.failed < from.failed {
			continue
		}
		rates = append(rates, cluster.Rate{Name: c.name, PerSecond: clientRequests / seconds, Failed: min(c.failed-from.failed, clientRequests) / seconds})
	}
	slices.SortFunc(rates, func(a, b cluster.Rate) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), strings.Compare(a.Name, b.Name))
	})
	return rates
}

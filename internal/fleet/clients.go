package fleet

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Rate is how often clients other than etcd-monitor requested something.
type Rate = cluster.Rate

// requestCount counts requests since the member started, own since we did.
type requestCount struct {
	name             string
	all, failed, own float64
}

// ownRequests are the requests that we have sent to a member, by method.
type ownRequests map[string]float64

// perMember returns the requests to one of several members, all of which get about the same.
func perMember(calls map[string]uint64, members int) ownRequests {
	s := make(ownRequests, len(calls))
	for method, n := range calls {
		s[method] = float64(n) / float64(members)
	}
	return s
}

func (s ownRequests) total() float64 {
	sum := 0.0
	for _, n := range s {
		sum += n
	}
	return sum
}

// requestCounts returns the requests in a digest, by method without long streams, and by version of the
// client's library. Values are sorted, so those of one method follow one another.
func requestCounts(d cluster.Digest, own ownRequests) (methods, versions []requestCount) {
	for _, v := range d.Values {
		switch {
		case v.Name == cluster.DigestClientRequests && len(v.Labels) == 1:
			t := requestCount{name: v.Labels[0], all: v.Value}
			if t.name == "unknown" { // we do not send a version
				t.own = own.total()
			}
			versions = append(versions, t)
		case v.Name == cluster.DigestGRPCRequests && len(v.Labels) == 3 && strings.HasPrefix(v.Labels[0], etcdServices) && !slices.Contains(streams, v.Labels[1]):
			name := v.Labels[0][len(etcdServices):] + "/" + v.Labels[1]
			last := len(methods) - 1
			if last < 0 || methods[last].name != name {
				methods = append(methods, requestCount{name: name, own: own[name]})
				last++
			}
			methods[last].all += v.Value
			if cluster.IsServerError(v.Labels[2]) {
				methods[last].failed += v.Value
			}
		}
	}
	return methods, versions
}

// rates returns how fast the counts grew apart from our own requests, the fastest first. As
// those are not shared equally, what is left must exceed a tenth of them. There are no rates if
// nothing was counted before, because the first digest was truncated.
func rates(before, after []requestCount, own, seconds float64) []Rate {
	if len(before) == 0 || seconds <= 0 {
		return nil
	}
	var all []Rate
	for _, t := range after {
		var from requestCount // what has never occurred has no series yet
		if i := slices.IndexFunc(before, func(b requestCount) bool { return b.name == t.name }); i >= 0 {
			from = before[i]
		}
		others := t.all - from.all - (t.own - from.own)
		if others <= 0 || t.own > 0 && others <= own/10 || t.failed < from.failed {
			continue
		}
		all = append(all, Rate{Name: t.name, PerSecond: others / seconds, Failed: min(t.failed-from.failed, others) / seconds})
	}
	slices.SortFunc(all, func(a, b Rate) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), strings.Compare(a.Name, b.Name))
	})
	return all
}

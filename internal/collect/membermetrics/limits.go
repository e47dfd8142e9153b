package membermetrics

// Each metric of a digest has a limit of its own. With a common one, a metric with many series
// would push out whatever follows it in the alphabet, such as the memory of the process.

import (
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxGroupSeries limits the size of a seriesGroup. Each bucket of a histogram counts as a series,
// so this is enough for the round trips to eleven peers.
const maxGroupSeries = 200

// seriesGroup identifies series that share a limit.
type seriesGroup struct {
	metric string
	// clientErrors sets apart the requests that failed through no fault of etcd. They must not
	// push out those from which its error rate is calculated.
	clientErrors bool
}

// reserveSeries counts the current line as a new series, and reports whether it fits into the digest.
func (p *parser) reserveSeries(n native) bool {
	group := seriesGroup{metric: n.name}
	if n.name == cluster.DigestGRPCRequests {
		code := string(p.labels.get("grpc_code"))
		group.clientErrors = code != "OK" && !cluster.IsServerError(code)
	}

	if p.series[group] == maxGroupSeries {
		p.noteLoss(n)
		return false
	}
	p.series[group]++
	return true
}

// noteLoss records that a line of a metric was left out.
func (p *parser) noteLoss(n native) {
	p.truncated = true
	p.lacksValues = p.lacksValues || n.part == whole && !n.byPeer // No sum is taken over the series of peers.
}

// aboutFormerPeer reports whether the current line is about a peer that has left the cluster. etcd
// exposes those until it restarts.
func (p *parser) aboutFormerPeer(n native) bool {
	if !n.byPeer || len(p.members) == 0 {
		return false
	}

	id, err := strconv.ParseUint(string(p.labels.get(n.from[0])), 16, 64)
	return err != nil || !slices.Contains(p.members, cluster.ID(id))
}

package observe

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// leaseListingTimeout is long, because a cluster with millions of leases is the one whose number matters.
const leaseListingTimeout = 5 * time.Minute

// CountLeases lists the leases at a member and returns their number. A failure is also reported as a blind spot.
func (o *Observer) CountLeases(ctx context.Context, member cluster.ID) (int, *cluster.Failure) {
	endpoints := o.clusterEndpoints()
	if len(endpoints) == 0 {
		return 0, &cluster.Failure{Reason: cluster.ReasonOther, Text: "no endpoint belongs to the cluster"}
	}

	// Behind a load balancer, no endpoint leads to one member, and any will do.
	leadsToMember := func(e *endpoint) bool { return e.destination().Member.Member == member }
	e := endpoints[max(slices.IndexFunc(endpoints, leadsToMember), 0)]

	ctx, cancel := context.WithTimeout(ctx, leaseListingTimeout)
	defer cancel()

	count, failure := e.CountLeases(ctx)
	failed := map[requestKey]cluster.Failure{}
	if failure != nil {
		failed[requestKey{subject: cluster.SubjectLeases, target: e.URL}] = *failure
	}
	o.failures.replace(cluster.SubjectLeases, failed)
	return count, failure
}

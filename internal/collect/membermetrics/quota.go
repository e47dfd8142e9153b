package membermetrics

// Before etcd 3.6.6, a member's Status lacks its space quota, and only its metrics show it.

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// quotaRefresh is how often quotas are read. They are set by a flag of etcd, so they only change with a restart.
const quotaRefresh = 5 * time.Minute

// QuotaMissing reports for each member whether its Status lacks the space quota. The result
// is meant for RefreshQuotas.
func QuotaMissing(from []observe.MemberEndpoint) map[cluster.ID]bool {
	missing := make(map[cluster.ID]bool, len(from))
	for _, e := range from {
		missing[e.Member] = e.QuotaMissing
	}
	return missing
}

// RefreshQuotas reads the metrics of members whose quota is missing, unless they were read in the last five
// minutes. It does not wait for the requests, which are cancelled with ctx.
func (r *Reader) RefreshQuotas(ctx context.Context, missing map[cluster.ID]bool) {
	if !slices.Contains(slices.Collect(maps.Values(missing)), true) {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sources {
		switch {
		case s.member() == 0:
			r.ask(r.ctx, s, Want{Priority: Routine}, func() {})
		case missing[s.member()] && time.Since(s.quotaChecked) >= quotaRefresh:
			s.quotaChecked = time.Now()
			r.ask(ctx, s, Want{Priority: Routine}, func() {})
		}
	}
}

// Quota is the space quota from the latest metrics of a member, in bytes; +Inf for no limit.
func (r *Reader) Quota(id cluster.ID) cluster.Opt[float64] {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quotas[id]
}

// Quotas returns the known quotas of the members that answered, as cluster.QuotaOf does.
func (r *Reader) Quotas(members []cluster.Member, configured int64) map[cluster.ID]cluster.Quota {
	quotas := map[cluster.ID]cluster.Quota{}
	for i := range members {
		m := &members[i]
		if q, ok := cluster.QuotaOf(m.Status, r.Quota(m.ID), configured).Get(); ok {
			quotas[m.ID] = q
		}
	}
	return quotas
}

package fleet

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// recheck starts the checks that are rarely repeated, if they are due or the cluster has changed.
func (m *monitor) recheck(ctx context.Context, v *View) {
	reconfigured := m.observer.Recheck(&v.Verdict, certificateAge(v.Health.Findings))
	if reconfigured {
		m.metrics.Expire()
		m.kubernetesDue.Store(true)
	}

	m.follow().RefreshQuotas(ctx, membermetrics.QuotaMissing(m.observer.Members()))
	m.observer.RefreshCertificates()
	m.observer.RefreshAdvertised()
	m.observer.RecheckLogin()
}

// certificateAge returns after how long all certificates must be read again. etcd loads a new one
// without a restart, so nothing else shows that a fault was repaired.
func certificateAge(findings []check.Finding) time.Duration {
	age := time.Hour
	for _, f := range findings {
		switch {
		case f.ID == check.CertificateExpiring:
			age = 5 * time.Minute
		case f.ID == check.CertificateExpired, f.Mismatch() && f.Severity != cluster.Info:
			return time.Minute
		}
	}
	return age
}

// among returns the comparison without the members that were removed since. r may be nil.
func (r *HashReport) among(members map[cluster.ID]string) *HashReport {
	removed := func(h cluster.Hash) bool { return members[h.Member] == "" }
	if r == nil || !slices.ContainsFunc(r.Hashes, removed) {
		return r
	}

	hashes := slices.DeleteFunc(slices.Clone(r.Hashes), removed)
	return &HashReport{At: r.At, Hashes: hashes, Mismatch: cluster.Diverged(hashes)}
}

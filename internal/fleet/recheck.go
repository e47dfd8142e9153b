package fleet

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// recheck starts the infrequent checks (quotas, certificates, advertised URLs and login) if they
// are due or the cluster has changed.
func (m *monitor) recheck(ctx context.Context, v *View) {
	reconfigured := m.observer.Recheck(&v.Verdict, certificateRefreshInterval(v.Health.Findings))
	if reconfigured {
		m.metrics.Expire()
		m.kubernetesDue.Store(true)
	}

	m.metricsReader().RefreshQuotas(ctx, membermetrics.QuotaMissing(m.observer.Members()))
	m.observer.RefreshCertificates()
	m.observer.RefreshAdvertised()
	m.observer.RecheckLogin()
}

// certificateRefreshInterval returns how often to read the certificates again. The interval is
// shorter while there is a certificate problem. etcd reloads certificates without a restart, so
// polling is the only way to notice a fix.
func certificateRefreshInterval(findings []check.Finding) time.Duration {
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

// discardOutdatedHashes drops the last comparison if a round shows that the cluster's data was replaced.
// A restore is the usual repair for a mismatch, and it may keep the members' IDs.
func (m *monitor) discardOutdatedHashes(changes []cluster.Change, findings []cluster.RevisionFinding) {
	replaced := slices.ContainsFunc(changes, func(c cluster.Change) bool { return c.Kind == cluster.ClusterReplaced })
	restored := slices.ContainsFunc(findings, func(f cluster.RevisionFinding) bool { return f.Member == 0 && !f.Minority })
	if replaced || restored {
		m.hash.Store(nil)
	}
}

// restrictedTo returns the report without the hashes of members that have since been removed. The
// receiver may be nil.
func (r *HashReport) restrictedTo(members map[cluster.ID]string) *HashReport {
	removed := func(h cluster.Hash) bool { return members[h.Member] == "" }
	if r == nil || !slices.ContainsFunc(r.Hashes, removed) {
		return r
	}

	hashes := slices.DeleteFunc(slices.Clone(r.Hashes), removed)
	return &HashReport{At: r.At, Hashes: hashes, Mismatch: cluster.Diverged(hashes)}
}

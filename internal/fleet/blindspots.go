package fleet

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// blindSpots gathers what could not be checked, from everything that makes requests.
func (m *monitor) blindSpots(v *View, cfg config.Cluster, w Schedule) []cluster.BlindSpot {
	spots := slices.Concat(v.Verdict.BlindSpots, m.discovery.blindSpots(), m.observer.BlindSpots(&v.Verdict))
	if w.Digest && !cfg.NoMemberMetrics {
		spots = append(spots, m.unreadMetrics(&v.Verdict, cfg, w)...)
		spots = append(spots, truncatedMetrics(v.Digests)...)
	}

	if v.Verdict.LoginUnused {
		login := cluster.BlindSpot{Subject: cluster.SubjectLogin, Reason: cluster.ReasonAuthDisabled}
		if cfg.TLS.CertFile != "" {
			login.Reason = cluster.ReasonAuthNotAsked
		}
		spots = append(spots, login)
	}

	// The last answer about Kubernetes stays valid, and a reload may have ended a check.
	_, kubernetesKnown := v.Kubernetes.Get()
	spots = slices.DeleteFunc(spots, func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectKubernetes && (kubernetesKnown || !w.Digest) ||
			b.Subject == cluster.SubjectWriteProbe && (!w.Probe.Enabled || !w.Probe.Write)
	})
	return cluster.SortedBlindSpots(spots)
}

// truncatedMetrics returns the members whose own metrics were not all kept.
func truncatedMetrics(digests []Digest) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	for i := range digests {
		if d := &digests[i]; d.Truncated {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed(d.Member, d.Endpoint, cluster.Failure{Reason: cluster.ReasonTruncated}))
		}
	}
	return spots
}

// unreadMetrics returns the members that are not down, and whose own metrics cannot be read.
func (m *monitor) unreadMetrics(v *cluster.Verdict, cfg config.Cluster, w Schedule) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	served := map[cluster.ID]bool{} // 0 stands for URLs whose member is not known
	strays, complete := m.metrics.Strays()
	for _, t := range m.metrics.Members() {
		served[t.Member] = true
		if member := v.Member(t.Member); t.Failure != nil && member != nil && !cluster.IsFalse(member.Up) {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed(member.Label, t.URL, *t.Failure))
		}
	}
	if len(cfg.MetricsURLs) == 0 || !v.Up {
		return spots
	}

	var unserved []cluster.BlindSpot
	for i := range v.Members {
		member := &v.Members[i]
		elsewhere := w.Probe.ConfiguredOnly && !member.Configured // it has an exporter of its own
		if !served[member.ID] && cluster.IsTrue(member.Up) && !elsewhere {
			unserved = append(unserved, cluster.BlindSpot{Subject: cluster.SubjectMemberMetrics, Member: member.Label, Reason: cluster.ReasonNoURLForMember})
		}
	}

	// A URL that has never worked is harmless as long as every member has another one.
	if served[0] || len(unserved) > 0 {
		for _, t := range strays {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed("", t.URL, *t.Failure))
		}
	}
	if complete && !served[0] && len(strays) == 0 {
		spots = append(spots, unserved...)
	}
	return spots
}

// blindSpots returns the failure of the last lookup, if it failed.
func (d *discovery) blindSpots() []cluster.BlindSpot {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.problem == "" {
		return nil
	}

	b := cluster.BlindSpot{Subject: cluster.SubjectEndpoints, Where: d.source.String(), Reason: cluster.ReasonDNS, Err: d.problem}
	if d.source.Kind() == "file" {
		b.Reason = cluster.ReasonInvalid
	}
	return []cluster.BlindSpot{b}
}

// blindLog logs each blind spot when it begins and when it ends. The zero value is ready to use.
type blindLog struct {
	mu     sync.Mutex // guards logged
	logged []cluster.BlindSpot
}

// usual are the blind spots that a firewall or a user without any role leaves. They are logged
// as information, not as warnings.
var usual = []cluster.Subject{cluster.SubjectPeerCertificate, cluster.SubjectKubernetes}

// update logs the differences to the last call.
func (l *blindLog) update(log *slog.Logger, spots []cluster.BlindSpot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range spots {
		if hasBlindSpot(l.logged, b) {
			continue
		}
		level := slog.LevelWarn
		if slices.Contains(usual, b.Subject) {
			level = slog.LevelInfo
		}
		log.Log(context.Background(), level, "not checked", "subject", b.Subject, "member", b.Member, "where", b.Where,
			"reason", b.Reason, "err", b.Err, "effect", b.Text(), "advice", b.Advice())
	}

	for _, b := range l.logged {
		if !hasBlindSpot(spots, b) {
			log.Info("blind spot resolved", "subject", b.Subject, "member", b.Member, "where", b.Where, "reason", b.Reason)
		}
	}
	l.logged = spots
}

// hasBlindSpot ignores the text of the error, in which a port changes with each attempt.
func hasBlindSpot(spots []cluster.BlindSpot, b cluster.BlindSpot) bool {
	return slices.ContainsFunc(spots, func(other cluster.BlindSpot) bool {
		other.Err = b.Err
		return other == b
	})
}

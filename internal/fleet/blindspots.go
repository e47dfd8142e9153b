package fleet

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// blindSpots collects the blind spots from all components that query the cluster.
func (m *monitor) blindSpots(v *View, cfg config.Cluster, sched Schedule) []cluster.BlindSpot {
	spots := slices.Concat(v.Verdict.BlindSpots, m.discovery.blindSpots(), m.observer.BlindSpots(&v.Verdict), m.leases.blindSpots())
	if sched.Digest && !cfg.NoMemberMetrics {
		spots = append(spots, m.unreadableMetrics(&v.Verdict, cfg, sched)...)
		spots = append(spots, truncatedMetrics(v.Digests)...)
	}

	if v.Verdict.LoginUnused {
		login := cluster.BlindSpot{Subject: cluster.SubjectLogin, Reason: cluster.ReasonAuthDisabled}
		if cfg.TLS.CertFile != "" {
			login.Reason = cluster.ReasonAuthNotRequired
		}
		spots = append(spots, login)
	}

	// Drop the failures of checks that a reload has disabled. Also drop a failed Kubernetes check if we
	// already know whether Kubernetes uses the cluster.
	_, kubernetesKnown := v.Kubernetes.Get()
	spots = slices.DeleteFunc(spots, func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectKubernetes && (kubernetesKnown || !sched.Digest) ||
			b.Subject == cluster.SubjectLeases && !sched.Digest ||
			b.Subject == cluster.SubjectWriteProbe && (!sched.Probe.Enabled || !sched.Probe.Write)
	})
	return cluster.SortedBlindSpots(spots)
}

// truncatedMetrics returns a blind spot for each member that exposes more series than we keep.
func truncatedMetrics(digests []Digest) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	for i := range digests {
		if d := &digests[i]; d.Truncated {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed(d.Member, d.Endpoint, cluster.Failure{Reason: cluster.ReasonTruncated}))
		}
	}
	return spots
}

// unreadableMetrics returns a blind spot for each member whose metrics cannot be read. Members that
// are down are skipped.
func (m *monitor) unreadableMetrics(v *cluster.Verdict, cfg config.Cluster, sched Schedule) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	// Metrics URLs whose member is unknown are recorded under ID 0.
	hasURL := map[cluster.ID]bool{}
	unmatched, complete := m.metrics.Strays()
	for _, t := range m.metrics.Members() {
		hasURL[t.Member] = true
		if member := v.Member(t.Member); t.Failure != nil && member != nil && !cluster.IsFalse(member.Up) {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed(member.Label, t.URL, *t.Failure))
		}
	}
	if len(cfg.MetricsURLs) == 0 || !v.Up {
		return spots
	}

	var withoutURL []cluster.BlindSpot
	for member := range v.EachMember {
		// With ConfiguredOnly, members without a configured endpoint are left to other exporters.
		monitoredElsewhere := sched.Probe.ConfiguredOnly && !member.Configured
		if !hasURL[member.ID] && cluster.IsTrue(member.Up) && !monitoredElsewhere {
			withoutURL = append(withoutURL, cluster.BlindSpot{Subject: cluster.SubjectMemberMetrics, Member: member.Label, Reason: cluster.ReasonNoURLForMember})
		}
	}

	// Some failing metrics URLs cannot be matched to a member. Report them only if they could be the
	// reason why a member has no metrics.
	if hasURL[0] || len(withoutURL) > 0 {
		for _, t := range unmatched {
			spots = append(spots, cluster.SubjectMemberMetrics.Failed("", t.URL, *t.Failure))
		}
	}
	if complete && !hasURL[0] && len(unmatched) == 0 {
		spots = append(spots, withoutURL...)
	}
	return spots
}

// blindSpots returns a blind spot if the last endpoint lookup failed.
func (d *discovery) blindSpots() []cluster.BlindSpot {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lastErr == "" {
		return nil
	}

	b := cluster.BlindSpot{Subject: cluster.SubjectEndpoints, Where: d.source.String(), Reason: cluster.ReasonDNS, Err: d.lastErr}
	if d.source.Kind() == "file" {
		b.Reason = cluster.ReasonInvalid
	}
	return []cluster.BlindSpot{b}
}

// blindSpotLogger logs each blind spot when it begins and when it ends. The zero value is ready to use.
type blindSpotLogger struct {
	mu     sync.Mutex // guards logged
	logged []cluster.BlindSpot
}

// expectedBlindSpots are common behind a firewall or with an etcd user that has no roles. They are
// logged at info level instead of as warnings.
var expectedBlindSpots = []cluster.Subject{cluster.SubjectPeerCertificate, cluster.SubjectKubernetes, cluster.SubjectLeases}

// update logs the blind spots that have appeared or disappeared since the last call.
func (l *blindSpotLogger) update(log *slog.Logger, spots []cluster.BlindSpot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range spots {
		if hasBlindSpot(l.logged, b) {
			continue
		}
		level := slog.LevelWarn
		if slices.Contains(expectedBlindSpots, b.Subject) {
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

// hasBlindSpot reports whether spots contains b. It ignores the error text, which may include a
// different ephemeral port each time.
func hasBlindSpot(spots []cluster.BlindSpot, b cluster.BlindSpot) bool {
	return slices.ContainsFunc(spots, func(other cluster.BlindSpot) bool {
		other.Err = b.Err
		return other == b
	})
}

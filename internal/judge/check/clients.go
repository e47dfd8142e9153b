package check

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Clients groups the checks on the load from etcd's clients and the problems that they experience.
const Clients Subject = "Clients"

// IDs of the client checks.
const (
	WatchersSlow     ID = "watchers_slow"
	ManyWatchers     ID = "many_watchers"
	LeaseExplosion   ID = "lease_explosion"
	MembersIdle      ID = "members_idle"
	StreamsExhausted ID = "streams_exhausted"
)

const (
	// minBusyLoad is the load, in requests per second or watchers, that the busiest member must have before an
	// imbalance is reported.
	minBusyLoad = 50
	// idleFraction is the fraction of the busiest member's load below which another member counts as idle.
	idleFraction = 0.05
)

var clients = subject{name: Clients, detectors: []func(*detectorRun){
	eachMember(findSlowWatchers), findIdleMembers, eachMember(findExhaustedStreams), eachMember(findManyWatchers), findManyLeases,
}, checks: []Check{
	{
		ID: WatchersSlow, Meaning: "Watchers on a member have been lagging for minutes.", Needs: []Source{MemberMetrics},
		Traits: Remembered, Alert: "EtcdSlowWatchers", Kinds: []string{"slow_watchers"},
	},
	{
		ID: MembersIdle, Meaning: "Some voting members are carrying nearly all the client load.", Needs: []Source{MemberMetrics},
		Limits: fmt.Sprintf("One member has at least %d watchers or requests per second, and another has less than %.0f %% of that.",
			minBusyLoad, 100*idleFraction),
		Steps: spreadClients,
	},
	{
		ID: StreamsExhausted, Meaning: "A member has nearly as many watch streams as its release allows on one TLS connection.",
		Needs: []Source{MemberMetrics}, Limits: fmt.Sprintf("Reported at 90 %% of %d streams.", StreamLimit), Steps: upgradeSteps,
	},
	{
		ID: ManyWatchers, Meaning: "A member has more watchers than the configured limit.", Needs: []Source{MemberMetrics},
		Thresholds: []string{config.ThresholdWatchers}, Runbook: "EtcdWatcherExplosion",
	},
	ruleOnlyCheck("watcher_explosion", "EtcdWatcherExplosion", "The number of watchers has doubled within a day, or has been growing for days."),
	{
		ID: LeaseExplosion, Meaning: "The cluster has more leases than the configured limit.", Needs: []Source{MemberMetrics},
		Traits: Remembered, Thresholds: []string{config.ThresholdLeases}, Alert: "EtcdLeaseExplosion",
		Limits: "If the leases cannot be listed, only those granted since a member started are counted.",
	},
	ruleOnlyCheck("grpc_error_budget_burn", "EtcdGRPCErrorBudgetBurn", "Many requests are failing."),
	ruleOnlyCheck("grpc_errors_slow_burn", "EtcdGRPCErrorsSlowBurn", "Too many requests have failed over several hours."),
	ruleOnlyCheck("apiserver_writes_failing", "EtcdAPIServerWritesFailing", "The API server's writes are failing."),
}}

func findSlowWatchers(s *detectorRun, m *cluster.Member) {
	if n := s.SlowWatchers[m.ID]; n >= 1 {
		s.add(WatchersSlow, cluster.Warning, m.Label,
			"Watchers on member %s cannot keep up: at least %.0f have been behind for minutes. Their clients are acting on stale data.", m.Label, n)
	}
}

func findIdleMembers(s *detectorRun) {
	var most float64
	for i := range s.Verdict.Members {
		most = max(most, s.clientLoad(&s.Verdict.Members[i]).Or(0))
	}
	if most < minBusyLoad {
		return
	}

	idle := s.labels(func(m *cluster.Member) bool {
		load, known := s.clientLoad(m).Get()
		return known && load < idleFraction*most
	})
	if len(idle) > 0 {
		s.add(MembersIdle, cluster.Info, "", "Hardly any client uses %s, so the other members carry all reads and watches.", strings.Join(idle, " or "))
	}
}

func spreadClients(s *Situation, _ Finding) []display.Step {
	if cluster.IsTrue(s.Kubernetes) {
		return singleStep("If each API server uses only the member on its own host, as with kubeadm, " +
			"check that the API server on the idle member's host is running. Otherwise, check that their --etcd-servers lists all members.")
	}
	return singleStep("Clients stay with the member they connected to. Check that they are configured with all endpoints, " +
		"and restart them to spread the load.")
}

// clientLoad returns a voting member's requests per second or its number of watchers, whichever is larger.
func (e *Evidence) clientLoad(m *cluster.Member) cluster.Opt[float64] {
	rates, measured := e.Clients[m.ID]
	if !measured || m.Learner {
		return cluster.Opt[float64]{}
	}

	requests := lists.Sum(rates, func(r cluster.Rate) float64 { return r.PerSecond })
	return cluster.Map(e.Digests[m.ID].Value(cluster.DigestWatchers), func(watchers float64) float64 { return max(requests, watchers) })
}

// findExhaustedStreams reports a member that may be near StreamLimit. This is only a suspicion, because etcd
// does not report how its streams are spread over connections.
func findExhaustedStreams(s *detectorRun, m *cluster.Member) {
	streams, known := s.Digests[m.ID].Value(cluster.DigestWatchStreams).Get()
	if !known || streams < 0.9*StreamLimit || m.Status == nil {
		return
	}

	release, _ := cluster.ParseRelease(m.Status.Version) // An unparsable version matches no known bug.
	if fixed, affected := LimitedStreams.FixedIn(release).Get(); affected {
		s.add(StreamsExhausted, cluster.Info, m.Label, "Member %s has %.0f watch streams, and etcd %s allows %d on one TLS connection. "+
			"All clients of its gRPC gateway, such as APISIX, share one connection. "+
			"If they use TLS and their requests hang, upgrade to %s or later.",
			m.Label, streams, release, StreamLimit, fixed)
	}
}

// findManyWatchers reports only a remark, because a large cluster may always have that many watchers.
func findManyWatchers(s *detectorRun, m *cluster.Member) {
	watchers, known := s.Digests[m.ID].Value(cluster.DigestWatchers).Get()
	if !known || !s.exceeds(watchers, config.ThresholdWatchers) {
		return
	}

	f := s.add(ManyWatchers, cluster.Info, m.Label, "Member %s has %.0f watchers, above the limit of %.0f. "+
		"If their number keeps growing on few streams, a client is not cancelling its watches.", m.Label, watchers, s.limit(config.ThresholdWatchers))
	if streams, known := s.Digests[m.ID].Value(cluster.DigestWatchStreams).Get(); known {
		f.Figures = append(f.Figures, fmt.Sprintf("watch streams: %.0f", streams))
	}
}

func findManyLeases(s *detectorRun) {
	var atLeast float64
	for _, d := range s.Digests {
		atLeast = max(atLeast, cluster.NetLeases(d).Or(0))
	}

	if leases := s.Leases.Or(atLeast); s.exceeds(leases, config.ThresholdLeases) {
		s.add(LeaseExplosion, cluster.Warning, "", "The cluster has at least %.0f leases, above the limit of %.0f. "+
			"A client may be creating leases without revoking them.", leases, s.limit(config.ThresholdLeases))
	}
}

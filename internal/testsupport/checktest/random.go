package checktest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// Random returns a cluster of up to five members with random faults and measurements. It makes up only what
// etcd-monitor observes, and leaves the verdict and the causes to the real code, so that the result is odd but
// possible.
func Random(r *rand.Rand) Cluster { return RandomOfSize(r, OneOf(r, 0, 1, 1, 2, 3, 3, 3, 4, 5)) }

// RandomOfSize is like [Random] for a given number of members.
func RandomOfSize(r *rand.Rand, size int) Cluster {
	// Outages lead to the longest chains of causes and effects, so the fault that members share is often one.
	outage := OneOf(r, Killed, Leaderless, Leaderless, ReadTimesOut(5*time.Second))
	shared := OneOf(r, outage, randomMember(r, size))

	members := make([]Member, size)
	for i := range members {
		members[i] = OneOf(r, Healthy, Healthy, shared, shared, randomMember(r, size))
	}

	o := Observed(members...)
	for range OneOf(r, 0, 0, 1, 2) {
		OneOf(r, observationChanges...)(r, &o)
	}

	c := From(o)
	if r.IntN(4) > 0 { // The exporter checks the peer ports whenever a member has a problem.
		c = c.WithPeerPorts(randomReasons(r, c)...)
	}
	for range r.IntN(4) {
		c = OneOf(r, clusterWideEvidence...)(r, c)
	}
	for range r.IntN(2*len(c.Verdict.Members) + 1) {
		m := OneOf(r, c.Verdict.Members...)
		c = OneOf(r, memberEvidence...)(r, c, &m)
	}
	return withRandomCause(r, c)
}

// OneOf returns one of the choices at random.
func OneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func randomMember(r *rand.Rand, size int) Member {
	anyID := cluster.ID(r.IntN(size + 2)) // This includes no member, and one that is not listed.
	failure := FailsWith(OneOf(r, cluster.Reasons...))
	choices := []Member{
		Killed, FailsWith(cluster.ReasonTimeout), failure, neverReached(failure), neverReached(FailsWith(cluster.ReasonTimeout)),
		Leaderless, Leaderless, ReadTimesOut(5 * time.Second), ReadTimesOut(time.Second),
		slowLogin, readRejected, withoutStatus, withoutFigures, WithoutEndpoint, behindBalancer(r.IntN(2) == 0),
		WithVersion(OneOf(r, "3.3.27", "3.4.0", "3.5.2", "3.5.23", "3.6.8", "3.7.0", "3.8.0-alpha.0", "4.0.0", "")),
		WithDBSize(OneOf(r, 0, 0.6, 0.95, 1.1) * GiB), atRevision(OneOf[int64](r, 1, 50000)),
		WithAlarms(cluster.Alarm{Member: anyID, Type: OneOf(r, cluster.NoSpace, cluster.Corrupt, "MELTING")}),
		WithListedURLs(OneOf(r, "http://0.0.0.0:2379", "unix://socket", "%"), OneOf(r, "http://localhost:2380", "http://old:2380", "%")),
		func(_ *cluster.Answer, l *cluster.ListedMember) { l.ClientURLs, l.PeerURLs = nil, nil },
	}
	if size == 1 {
		return OneOf(r, choices...)
	}

	follows := WithStatus(func(s *cluster.Status) { s.Leader = anyID })
	return OneOf(r, append(choices, Learner, Learner, Unstarted, StrayEndpoint, kineEndpoint, ofAnotherCluster, reportsM2AsLeader, follows)...)
}

// neverReached returns a member that fails at the address that it advertises, which is not configured.
func neverReached(fails Member) Member {
	return func(a *cluster.Answer, l *cluster.ListedMember) {
		*a = cluster.Answer{Endpoint: a.Endpoint, Wanted: l.ID}
		fails(a, l)
	}
}

// withoutStatus is a member that serves reads while its Status is overdue, as during a slow commit.
func withoutStatus(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Status, a.StatusFailure, a.Alive = nil, &cluster.Failure{Reason: cluster.ReasonTimeout, After: 5 * time.Second}, true
}

// withoutFigures is a member whose Status has no valid number.
func withoutFigures(a *cluster.Answer, _ *cluster.ListedMember) {
	s := a.Status
	a.Status = &cluster.Status{ClusterID: s.ClusterID, MemberID: s.MemberID, Version: s.Version, Leader: s.Leader, Term: s.Term, Rejected: cluster.StatusFields}
}

func behindBalancer(perRequest bool) Member {
	return func(a *cluster.Answer, l *cluster.ListedMember) {
		a.Endpoint, a.Last = fmt.Sprintf("http://balancer%d:2379", l.ID), cluster.Identity{}
		a.Balanced, a.Scattered = true, perRequest
	}
}

var observationChanges = []func(*rand.Rand, *cluster.Observation){
	func(_ *rand.Rand, o *cluster.Observation) { o.Lists = nil },
	func(_ *rand.Rand, o *cluster.Observation) { o.Remembered = nil },
	func(_ *rand.Rand, o *cluster.Observation) { o.Lists, o.Remembered = nil, nil },
	func(_ *rand.Rand, o *cluster.Observation) { o.Answers = o.Answers[:min(len(o.Answers), 1)] },
	func(r *rand.Rand, o *cluster.Observation) {
		o.Vantage = OneOf(r, cluster.OnDefaultMemberHost, cluster.OnMemberHost, cluster.OnUnverifiedMemberHost)
	},
	func(_ *rand.Rand, o *cluster.Observation) { o.Disconnected = []cluster.ID{2, 3} },
	func(_ *rand.Rand, o *cluster.Observation) { // The exporter has just started.
		o.Remembered = nil
		for i := range o.Answers {
			o.Answers[i].Last = cluster.Identity{}
		}
	},
}

var clusterWideEvidence = []func(*rand.Rand, Cluster) Cluster{
	func(r *rand.Rand, c Cluster) Cluster { return c.WithNewConnections(randomReasons(r, c)...) },
	func(r *rand.Rand, c Cluster) Cluster { return ForKubernetes(c, OneOf(r, "3.5", "3.6", "3.7")) },
	func(_ *rand.Rand, c Cluster) Cluster { return c.With(hashDenied) },
	func(_ *rand.Rand, c Cluster) Cluster { return c.With(lowerRevision(0)) },
	func(_ *rand.Rand, c Cluster) Cluster { return c.Throttled() },
	func(r *rand.Rand, c Cluster) Cluster {
		backups := OneOf(r, fleet.Backups{Failure: "permission denied"}, fleet.Backups{OK: true}, BackupWithAge(72*time.Hour), endangeredBackup())
		return c.With(func(v *fleet.View) { v.Backups = &backups })
	},
	func(r *rand.Rand, c Cluster) Cluster {
		expires := Now.Add(OneOf(r, -time.Hour, time.Hour))
		return c.WithCertificates(cluster.Certificate{Endpoint: "https://m1:2379", Kind: "server", Subject: "CN=m1", NotAfter: expires})
	},
	func(r *rand.Rand, c Cluster) Cluster {
		if len(c.Verdict.List) < 2 {
			return c
		}
		return OneOf(r, c.With(differentHashes), c.With(lowerRevision(2)), c.WithCertificates(copiedCertificate, PeerCertificate("m1", "02")))
	},
}

// randomReasons returns the result of a connection to each member, in which "" stands for success.
func randomReasons(r *rand.Rand, c Cluster) (reasons []cluster.Reason) {
	for range c.Verdict.List {
		reasons = append(reasons, OneOf(r, "", "", cluster.ReasonTimeout, cluster.ReasonRefused, cluster.ReasonDNS))
	}
	return reasons
}

var memberEvidence = []func(*rand.Rand, Cluster, *cluster.Member) Cluster{
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		return c.With(ReadsTake(OneOf(r, 1, 5, 200), OneOf(r, 0.001, 0.37, 4), m.Label))
	},
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		return c.With(DBGrows(m.ID, OneOf[float64](r, -GiB, 0, GiB/7200.0, GiB)))
	},
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		c = c.With(Stalled(OneOf(r, cluster.StallCauses...), 6*time.Second, OneOf(r, []int{1}, []int{900, 600, 400})...))
		c.Stalls = map[cluster.ID]fleet.Stalls{m.ID: c.Stalls[2]}
		return c
	},
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		c = c.With(SlowRequests(OneOf(r, cluster.RequestWrite, cluster.RequestRead), 15, OneOf[uint64](r, 15, 600)))
		c.Usage = map[cluster.ID]fleet.Usage{m.ID: c.Usage[2]}
		return c
	},
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		c.Disks = map[cluster.ID]cluster.Disk{m.ID: SlowSyncs(OneOf(r, cluster.DigestWALFsync, cluster.DigestBackendCommit)).Disks[2]}
		return c
	},
	func(r *rand.Rand, c Cluster, m *cluster.Member) Cluster {
		if slices.ContainsFunc(c.Digests, func(d fleet.Digest) bool { return d.Member == c.Verdict.LabelOf(m.ID) }) {
			return c
		}
		name := OneOf(r, cluster.DigestResidentMemory, cluster.DigestWatchers, cluster.DigestWatchStreams, cluster.DigestStartTime, cluster.DigestCompactRevision)
		return c.Metrics(m.ID, metricValues{name: OneOf[float64](r, 0, 1000, GiB)}, slowHistogram(cluster.DigestWALFsync))
	},
	func(_ *rand.Rand, c Cluster, _ *cluster.Member) Cluster {
		c.Quotas = nil
		return c
	},
}

// withRandomCause lets package cause explain random measurements, or an earlier stall, as package fleet does.
func withRandomCause(r *rand.Rand, c Cluster) Cluster {
	e := cause.Evidence{Election: r.IntN(5) == 0, OneVoter: c.Verdict.Voters == cluster.Known(1), Limits: cause.Limits{Read: 0.1, FsyncP99: 0.1}}
	for _, m := range c.Verdict.Members {
		e.Members = append(e.Members, cause.Member{
			Label: m.Label, Leader: m.ID == c.Verdict.Leader.Leader, Learner: m.Learner,
			Down: cluster.IsFalse(m.Up) || !m.Started, Unstarted: !m.Started, Isolated: cluster.IsTrue(m.Partition) && cluster.IsFalse(m.HasLeader),
			Restarted: r.IntN(8) == 0, Restarts: OneOf(r, 1, cause.CrashLoopRestarts), FormerLeader: m.ID == 1,
			Load: randomLoad(r), Serializable: randomProbes(r), Linearizable: randomProbes(r),
		})
	}

	if verdict, slow := cause.Judge(e, Now.Add(-OneOf(r, 0, 0, 2*time.Minute))); slow && r.IntN(4) > 0 {
		c.Cause = &verdict
	}
	for member, stalls := range c.Stalls {
		if c.Cause == nil {
			c.Cause = new(cause.ExplainStall(c.Verdict.LabelOf(member), stalls.Last, "A member has stalled."))
		}
	}
	return c
}

func randomProbes(r *rand.Rand) cause.Probes {
	fast := slices.Repeat([]time.Duration{time.Millisecond}, 20)
	slow := slices.Repeat([]time.Duration{300 * time.Millisecond}, 20)
	return cause.ProbesOf(OneOf(r, nil, fast, fast, slow, slices.Concat(fast, slow)), OneOf(r, 0, 0, 0, 3))
}

func randomLoad(r *rand.Rand) cluster.Opt[cause.Load] {
	l := cause.Load{Period: 20, FsyncBusy: cluster.Known(0.01), CommitBusy: cluster.Known(0.01), CPU: cluster.Known(0.1), Cores: cluster.Known(2.0)}
	switch r.IntN(10) {
	case 0, 1:
		return cluster.Opt[cause.Load]{}
	case 2:
		l.Fsyncs = cluster.DigestIncrease{Count: 30, Sum: 18, Buckets: []cluster.DigestBucket{{Upper: 0.512}, {Upper: 1.024, Count: 30}}}
		l.FsyncBusy = cluster.Known(0.9)
	case 3:
		l.CPU = cluster.Known(2.0)
	case 4:
		l.Defragmenting = true
	case 5:
		l.Proposals, l.WrittenBytes, l.Pending = cluster.Known(20_000.0), cluster.Known(100e6), cluster.Known(500.0)
	case 6:
		l.Ranges, l.RangeBusy, l.SentBytes = cluster.Known(5.0), cluster.Known(2.0), cluster.Known(500e6)
	}
	return cluster.Known(l)
}

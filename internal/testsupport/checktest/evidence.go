package checktest

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

type metricValues = map[string]float64

func reportsM2AsLeader(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Status.Leader, a.Status.Term, a.Read.Term = 2, 3, 3
}

func ofAnotherCluster(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Last.Cluster, a.Status.ClusterID, a.Read.From.Cluster, a.Status.Leader = 0xc2, 0xc2, 0xc2, a.Status.MemberID
}

func kineEndpoint(a *cluster.Answer, l *cluster.ListedMember) {
	StrayEndpoint(a, l)
	a.StatusFailure = &cluster.Failure{Reason: cluster.ReasonInvalid, Text: cluster.NoIdentity}
}

func atRevision(revision int64) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) {
		a.Status.Revision, a.Read.Revision = cluster.Known(revision), cluster.Known(revision)
	}
}

func withoutMemberList() Cluster {
	o := Observed(Healthy)
	o.Lists, o.Remembered = nil, nil
	return From(o)
}

// firewalledPeerPort returns a cluster in which a firewall drops the peer traffic of m3. The closed port explains
// the cause that the metrics show, which therefore has no steps of its own.
func firewalledPeerPort() Cluster {
	const cutOff = "Member m3 is cut off from its peers: it is responding but has no leader."
	c := Of(Healthy, Healthy, Leaderless).WithPeerPorts("", "", cluster.ReasonTimeout).WithSlownessCause(0, cause.Network, "m3", cutOff)
	c.Cause.Findings[0].OfRound = true
	return c
}

func differentHashes(v *fleet.View) {
	v.Hash = &fleet.HashReport{At: Now, Mismatch: cluster.Known(true)}
}

func hashDenied(v *fleet.View) {
	v.BlindSpots = []cluster.BlindSpot{{Subject: cluster.SubjectHash, Member: "m1", Reason: cluster.ReasonDenied}}
}

func lowerRevision(member cluster.ID) func(*fleet.View) {
	return func(v *fleet.View) {
		v.Mark.Findings = []cluster.RevisionFinding{{Member: member, Revision: 50, Expected: 500, First: Now, Last: Now}}
	}
}

// unconfirmedRevision returns a cluster whose revision appears to have dropped from 500 to 50, with no second
// response to confirm the drop.
func unconfirmedRevision() Cluster {
	o := Observed(Healthy, Healthy, Healthy)
	c, before := From(o), cluster.RevisionMark{Cluster: clusterID, Revision: 500}

	round := before.Check(o, &c.Verdict)
	round.Passes = append(round.Passes, nil)
	c.Mark, _ = before.Next(&round, Now)
	return c
}

// DBGrows returns an argument for [Cluster.With] that makes a member's database grow at the given rate.
func DBGrows(member cluster.ID, bytesPerSecond float64) func(*fleet.View) {
	return func(v *fleet.View) {
		v.Growth = map[cluster.ID]cluster.Growth{member: {Size: bytesPerSecond, InUse: bytesPerSecond, Over: 2 * time.Minute}}
	}
}

// NotCompactedFor returns a Kubernetes etcd cluster that has not been compacted since its members started. ago is
// the time since that start.
func NotCompactedFor(ago time.Duration) Cluster {
	start := float64(Now.Add(-ago).Unix())
	return ThreeHealthy().Metrics(1, metricValues{cluster.DigestStartTime: start, cluster.DigestLastCompaction: start}).With(func(v *fleet.View) {
		v.Kubernetes = cluster.Known(true)
		v.Usage = map[cluster.ID]fleet.Usage{1: {Methods: []cluster.Rate{{Name: "KV/Txn", PerSecond: 5}}}}
	})
}

// SlowP99 is a lower bound, in seconds, for the 99th percentile latency in SlowSyncs.
const SlowP99 = 0.256

func slowHistogram(name string) cluster.DigestHistogram {
	return cluster.DigestHistogram{Name: name, Count: 1000, Sum: 10, Buckets: []cluster.DigestBucket{
		{Upper: 0.128, Count: 980}, {Upper: 0.256, Count: 980}, {Upper: 0.512, Count: 1000},
	}}
}

// SlowSyncs returns a cluster in which m2 has slow WAL fsyncs or slow backend commits, depending on the
// histogram name.
func SlowSyncs(histogram string) Cluster {
	return ThreeHealthy().Metrics(2, nil, slowHistogram(histogram)).With(func(v *fleet.View) {
		d := v.Digests[0].Digest
		v.Disks = map[cluster.ID]cluster.Disk{2: {
			WALFsync: d.SinceStart(0.99, cluster.DigestWALFsync), BackendCommit: d.SinceStart(0.99, cluster.DigestBackendCommit),
		}}
	})
}

// Stalled returns an argument for [Cluster.With] that records stalls on member m2. ago lists how many seconds
// ago each stall ended, oldest first.
func Stalled(why cluster.StallCause, length time.Duration, ago ...int) func(*fleet.View) {
	var stalls fleet.Stalls
	for _, seconds := range ago {
		stalls.Last = cluster.Stall{Member: 2, Cause: why, Length: length, Ended: Now.Add(-time.Duration(seconds) * time.Second), Fsyncs: cluster.Known(1)}
		stalls.Recent = append(stalls.Recent, stalls.Last)
	}
	return func(v *fleet.View) { v.Stalls = map[cluster.ID]fleet.Stalls{2: stalls} }
}

// ReadsTake returns an argument for [Cluster.With] that records the given number of linearizable reads on
// each member, all with the same latency in seconds.
func ReadsTake(reads int, seconds float64, members ...string) func(*fleet.View) {
	return func(v *fleet.View) {
		for _, m := range members {
			latency := cluster.LatencyOf(slices.Repeat([]float64{seconds}, reads))
			v.Latency = append(slices.Clip(v.Latency), fleet.Latency{Member: m, Op: "read_linearizable", Latency: latency})
		}
	}
}

// OlderReadsTook returns an argument for [Cluster.With], to be applied after [ReadsTake]. It adds older reads
// with the given latency in seconds, until each member has the minimum number of latency samples.
func OlderReadsTook(seconds float64) func(*fleet.View) {
	return func(v *fleet.View) {
		v.Latency = slices.Clone(v.Latency)
		for i, l := range v.Latency {
			older := slices.Repeat([]float64{seconds}, cluster.MinLatencySamples-l.Count)
			recent := slices.Repeat([]float64{l.Max}, l.Count)
			v.Latency[i].Latency = cluster.ExtendLatencyWindow(l.Latency, cluster.LatencyOf(slices.Concat(older, recent)))
		}
	}
}

// CertExpiresIn returns a cluster whose server certificate expires after the given duration.
func CertExpiresIn(in time.Duration) Cluster {
	return ThreeHealthy().WithCertificates(cluster.Certificate{Endpoint: "https://m1:2379", Kind: "server", Subject: "CN=m1", NotAfter: Now.Add(in)})
}

// PeerCertificate returns a peer certificate for host, issued by the CA with the given key ID.
func PeerCertificate(host, keyID string) cluster.Certificate {
	return cluster.Certificate{Kind: "peer", Endpoint: "https://" + host + ":2380", Subject: "CN=" + host, Issuer: "CN=ca", IssuerKeyID: keyID}
}

var (
	copiedCertificate = cluster.Certificate{Kind: "peer", Endpoint: "https://m2:2380", Subject: "CN=m1", MissingName: "m2", Names: "m1"}
	clientCertificate = cluster.Certificate{Kind: "peer", Endpoint: "https://m2:2380", Subject: "CN=m2", NotForServers: true}
)

// ForKubernetes returns a copy of c that serves Kubernetes API servers with the given etcd client library versions.
func ForKubernetes(c Cluster, libraries ...string) Cluster {
	var rates []cluster.Rate
	for _, version := range libraries {
		rates = append(rates, cluster.Rate{Name: version, PerSecond: 8})
	}
	c.Kubernetes = cluster.Known(true)
	return c.Requests(1, rates...)
}

func slowWatchers(v *fleet.View) {
	v.Usage = map[cluster.ID]fleet.Usage{2: {SlowWatchers: cluster.Known(3.0)}}
}

// WithWatchers returns a three-member cluster with the given number of watchers on each member.
func WithWatchers(m1, m2, m3 float64) Cluster {
	c := ThreeHealthy()
	for i, watchers := range []float64{m1, m2, m3} {
		c = c.Requests(cluster.ID(i+1)).Metrics(cluster.ID(i+1), metricValues{cluster.DigestWatchers: watchers})
	}
	return c
}

// BackedUp returns a healthy three-member cluster with the given backups.
func BackedUp(b fleet.Backups) Cluster {
	return ThreeHealthy().With(func(v *fleet.View) { v.Backups = &b })
}

// BackupWithAge returns a backup state with a single backup of the given age.
func BackupWithAge(age time.Duration) fleet.Backups {
	return fleet.Backups{OK: true, Count: 1, Last: Now.Add(-age)}
}

func endangeredBackup() fleet.Backups {
	b := BackupWithAge(time.Hour)
	b.Hazards = []backup.Hazard{{Text: "k3s counts our records as snapshots.", Backups: []string{"/backups/etcd-snapshot-1"}}}
	return b
}

// SlowRequests returns an argument for [Cluster.With] that records requests to member m2. The all argument is
// the total number of requests, and slow is how many of them took 1.5 s. The rest took 1 ms.
func SlowRequests(op string, slow, all uint64) func(*fleet.View) {
	fast := all - slow
	latency := cluster.RequestLatency{
		Op: op, Source: cluster.FromRequestHistogram, Period: 5 * time.Minute,
		Durations: cluster.DigestIncrease{
			Buckets: []cluster.DigestBucket{{Upper: 0.002, Count: fast}, {Upper: 1.024, Count: fast}, {Upper: 2.048, Count: all}},
			Count:   all, Sum: 0.001*float64(fast) + 1.5*float64(slow),
		},
	}
	return func(v *fleet.View) {
		v.Usage = map[cluster.ID]fleet.Usage{2: {RequestLatencies: []cluster.RequestLatency{latency}}}
	}
}

package collector

import (
	"fmt"
	"math"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Helpers to write down views: each takes what the endpoints of a cluster
// responded, and cluster.Judge turns that into the verdict that a scrape shows.

const theCluster cluster.ID = 0xcdf818194e3a8c32

// Three members, with IDs like etcd's.
var (
	m1 = cluster.ListedMember{ID: 0x8211f1d0f64f3269, Name: "m1", ClientURLs: []string{"http://m1:2379"}}
	m2 = cluster.ListedMember{ID: 0x91bc3c398fb3c146, Name: "m2", ClientURLs: []string{"http://m2:2379"}}
	m3 = cluster.ListedMember{ID: 0xfd422379fda50e48, Name: "m3", ClientURLs: []string{"http://m3:2379"}}
)

var roundStart = time.Unix(1_700_000_000, 0)

// answer is the response of one endpoint.
type answer struct{ cluster.Answer }

// served: Status responded, and the linearizable read succeeded. m1 is the
// leader.
func served(m cluster.ListedMember) answer {
	who := cluster.Identity{Cluster: theCluster, Member: m.ID}
	return answer{cluster.Answer{
		Endpoint: m.ClientURLs[0], Configured: true, Last: who,
		Status: &cluster.Status{
			ClusterID: who.Cluster, MemberID: who.Member, Leader: m1.ID, Term: 4,
			Version: "3.6.18", StorageVersion: "3.6.0",
			RaftIndex: cluster.Known[uint64](1000), Applied: cluster.Known[uint64](998),
			Revision: cluster.Known[int64](700),
			DBSize:   cluster.Known[int64](64 << 20), DBInUse: cluster.Known[int64](48 << 20),
			Quota:            cluster.Known[float64](2 << 30),
			DowngradeEnabled: cluster.Known(false),
			Took:             2 * time.Millisecond,
		},
		Read: cluster.Read{
			Outcome: cluster.ReadServed, From: who, Term: 4,
			Revision: cluster.Known[int64](700), Took: 3 * time.Millisecond,
		},
	}}
}

// gone: nothing listens at that endpoint any more.
func gone(m cluster.ListedMember) answer { return failed(m, cluster.ReasonRefused, time.Millisecond) }

// failed: there was no response, for that reason, after that time.
func failed(m cluster.ListedMember, why cluster.Reason, after time.Duration) answer {
	f := cluster.Failure{Reason: why, Text: "it says so", After: after}
	a := served(m)
	a.Status, a.StatusFailure = nil, &f
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: f}
	return a
}

// leaderless: the member responds but sees no leader, and its read timed out.
func leaderless(m cluster.ListedMember) answer {
	return served(m).status(func(st *cluster.Status) { st.Leader = 0 }).hangs()
}

func (a answer) hangs() answer {
	a.Read = cluster.Read{
		Outcome: cluster.ReadFailed,
		Failure: cluster.Failure{Reason: cluster.ReasonTimeout, After: 5 * time.Second},
	}
	return a
}

func (a answer) status(change func(*cluster.Status)) answer {
	st := *a.Status
	change(&st)
	a.Status = &st
	return a
}

// view is a fleet.View under construction.
type view struct{ fleet.View }

func viewsOf(all ...view) []fleet.View {
	views := make([]fleet.View, len(all))
	for i, v := range all {
		views[i] = v.View
		views[i].Health = check.Assess(v.Evidence(roundStart))
	}
	return views
}

// observed returns the view of a cluster with these members and responses,
// before anything was counted. The member list comes from the first member that
// responds.
func observed(name string, list []cluster.ListedMember, said ...answer) view {
	o := cluster.Observation{
		Cluster: name, Start: roundStart, End: roundStart.Add(7 * time.Millisecond), Remembered: list,
	}
	for _, a := range said {
		o.Answers = append(o.Answers, a.Answer)
		if a.Status != nil && o.Lists == nil {
			o.Lists = []cluster.MemberList{{
				Endpoint: a.Endpoint, Cluster: theCluster, From: a.Status.MemberID, Members: list,
			}}
		}
	}
	v := cluster.Judge(o)
	mark, _ := cluster.RevisionMark{}.Next(new(cluster.RevisionMark{}.Check(o, &v)), o.End)
	return view{fleet.View{
		Verdict:    v,
		Mark:       mark,
		Quotas:     quotas(v, nil),
		Thresholds: config.Thresholds(nil).Effective(v.Voters.V, v.Voters.OK),
		Rounds:     12,
		RPCs: map[string]uint64{
			"Maintenance/Status": 36, "KV/Range": 36, "Cluster/MemberList": 12, "Auth/Authenticate": 0,
		},
		SnapshotAge: 8 * time.Millisecond,
	}}
}

// quotas returns the quotas that members report in Status, or else in their
// metrics.
func quotas(v cluster.Verdict, metrics map[cluster.ID]float64) map[cluster.ID]cluster.Quota {
	all := map[cluster.ID]cluster.Quota{}
	for _, m := range v.Members {
		bytes, ok := metrics[m.ID]
		if q := cluster.QuotaOf(m.Status, cluster.Opt[float64]{V: bytes, OK: ok}, 0); q.OK {
			all[m.ID] = q.V
		}
	}
	return all
}

// withHistory adds data that outlive a round: an observed election, growth,
// latency windows, and a hash comparison.
func (v view) withHistory() view {
	v.KeysLost, v.Leases = cluster.Known[int64](1200), cluster.Known(150.0)
	v.Stalls = map[cluster.ID]fleet.Stalls{v.Verdict.Members[0].ID: {
		Total: map[cluster.StallCause]uint64{cluster.StallDisk: 2}, Last: cluster.Stall{Length: 6 * time.Second},
	}}
	before := v.Verdict
	before.Leader = cluster.Claim{Leader: m2.ID, Term: 3}
	before.Start = roundStart.Add(-time.Minute)
	v.Availability = cluster.Totals{{Length: time.Hour, Last: v.Verdict.Start}}
	v.Track, _ = cluster.Track{}.Next(before)
	v.Track, _ = v.Track.Next(v.Verdict)

	v.Growth = map[cluster.ID]cluster.Growth{m1.ID: {Size: 1024, InUse: 1000}, m2.ID: {}}
	v.Quotas = quotas(v.Verdict, map[cluster.ID]float64{m3.ID: math.Inf(1)})
	samples := make([]float64, 0, 100)
	for ms := range 100 {
		samples = append(samples, float64(ms+1)/1000)
	}
	v.Latency = []fleet.Latency{
		{Member: "m1", Op: "read_linearizable", Latency: cluster.LatencyOf(samples)},
		{Member: "m1", Op: "read_serializable", Latency: cluster.LatencyOf(samples[:9])},
	}
	hashes := []cluster.Hash{
		{Member: m1.ID, Label: "m1", Hash: 1, Revision: 690, CompactRevision: 500},
		{Member: m2.ID, Label: "m2", Hash: 1, Revision: 690, CompactRevision: 500},
	}
	v.Hash = &fleet.HashReport{At: roundStart, Hashes: hashes, Mismatch: cluster.Diverged(hashes)}
	v.Rejected = []store.Rejected{{Member: "m3", Field: "dbSize", Count: 2}}
	never := time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
	v.Config.ScheduledDefrag = true
	v.Backups = &fleet.Backups{
		OK: true, Proof: true,
		Count: 3, Last: roundStart.Add(-time.Hour), Size: 48 << 20, CountProven: 2, Proven: roundStart.Add(-25 * time.Hour),
		LeftOut: []backup.Note{{Reason: backup.NoBackup}, {Reason: backup.OtherName}, {Reason: backup.NoBackup}}, Unread: []backup.Note{{Reason: backup.Archived}},
	}
	v.Certificates = []cluster.Certificate{
		{Endpoint: "https://m1:2379", Kind: "server", Subject: "CN=m1", NotAfter: roundStart.Add(24 * time.Hour)},
		{File: "/etc/etcd/ca.pem", Kind: "ca", Subject: "CN=ca", NotAfter: never},
	}
	return v
}

// withRefusal makes the first member accept new connections, and the second refuse them.
func (v view) withRefusal() view {
	members := v.Verdict.Members
	v.NewConnections = cluster.NewConnections{
		members[0].ID: nil,
		members[1].ID: {Member: "m2", Endpoint: "http://m2:2379", Failure: cluster.Failure{Reason: cluster.ReasonRefused}},
	}
	return v
}

// withAdvertised adds a client URL that works, and one that cannot work from
// another host.
func (v view) withAdvertised() view {
	v.Advertised = []fleet.Advertised{
		{Member: "m1", URL: "http://m1:2379", Reachable: true},
		{Member: "m2", URL: "http://127.0.0.1:2379"},
	}
	return v
}

// withDigest adds m1's own metrics, one series of each, and a failure of m2.
func (v view) withDigest() view {
	d := fleet.Digest{
		Member: "m1", Endpoint: "http://m1:2379",
		At: roundStart,
	}
	for i, f := range digestFamilies {
		name := strings.TrimPrefix(f.name, "etcd_monitor_member_")
		labels := map[int][]string{
			2: {},
			3: {m2.ID.String()}, // of a round trip: the peer
			4: {cluster.RequestWrite, cluster.FromRequestHistogram},
			5: {"KV", "Range", "OK"},
		}[len(f.labels)]
		if name == "client_requests_total" {
			labels = []string{"3.6"}
		}
		switch {
		case name == cluster.DigestMaxFDs:
			d.Values = append(d.Values, cluster.DigestValue{Name: name, Value: 1024})
		case f == digestTime, f == digestTruncated, f == digestError, f == requestP50, f == requestP95, f == requestP99:
		case f == unaryRequests, f == unaryErrors, f == roundTripFloor:
		case f.kind == dto.MetricType_HISTOGRAM:
			d.Histograms = append(d.Histograms, cluster.DigestHistogram{
				Name: name, Labels: labels, Count: 3, Sum: 0.25,
				Buckets: []cluster.DigestBucket{{Upper: 0.001, Count: 1}, {Upper: 0.002, Count: 2}},
			})
		default:
			d.Values = append(d.Values, cluster.DigestValue{Name: name, Labels: labels, Value: float64(i)})
		}
	}
	d.Values = append(d.Values, cluster.DigestValue{Name: "compact_revision", Value: 512})
	d.Values = append(d.Values,
		cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: []string{"etcdserverpb.KV", "Put", "OK"}, Value: 100},
		cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: []string{"etcdserverpb.KV", "Put", "Unavailable"}, Value: 7},
		cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: []string{"etcdserverpb.KV", "Range", "NotFound"}, Value: 20},
		cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: []string{"etcdserverpb.Watch", "Watch", "Unavailable"}, Value: 3000},
		cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: []string{"grpc.health.v1.Health", "Check", "Unknown"}, Value: 4000},
	)
	floors := cluster.Floors{
		WALFsync: cluster.Known(0.003), BackendCommit: cluster.Known(0.012),
		RoundTrips: []cluster.RoundTripFloor{{Peer: v.Verdict.Members[1].ID.String(), Seconds: 0.0008}},
	}
	writes := cluster.RequestLatencyBetween(nil, d.Histograms[len(d.Histograms)-1])
	v.Usage = map[cluster.ID]fleet.Usage{v.Verdict.Members[0].ID: {RequestLatencies: []cluster.RequestLatency{writes}, Floors: floors}}
	v.Digests = []fleet.Digest{d, {Member: "m2", Endpoint: "http://m2:2379", Failure: cluster.ReasonDenied}}
	v.BlindSpots = []cluster.BlindSpot{{Subject: cluster.SubjectMemberMetrics, Member: "m2", Where: "http://m2:2379", Reason: cluster.ReasonDenied}}
	return v
}

// manyViews returns 34 clusters of three members that have been observed for a
// while.
func manyViews() []fleet.View {
	list := []cluster.ListedMember{m1, m2, m3}
	views := make([]fleet.View, 34)
	for i := range views {
		v := observed(fmt.Sprintf("cluster-%02d", i), list, served(m1), served(m2), served(m3)).withHistory()
		window := v.Latency[0].Latency
		v.Latency = nil
		for j := range v.Verdict.Members {
			m := &v.Verdict.Members[j]
			v.Growth[m.ID] = cluster.Growth{Size: 1, InUse: 1}
			for _, op := range []string{"read_linearizable", "read_serializable"} {
				v.Latency = append(v.Latency, fleet.Latency{Member: m.Label, Op: op, Latency: window})
			}
		}
		views[i] = v.View
	}
	return views
}

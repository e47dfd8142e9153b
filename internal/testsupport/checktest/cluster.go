// Package checktest provides example evidence for each check in the catalogue. The catalogue's tests, its
// reference page and the tests of every output format share these examples.
package checktest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Now is the current time in all examples. It is close to the Unix epoch because promtool's clock starts at zero.
var Now = time.Unix(1200, 0).UTC()

const clusterID = 0xc1

// Member is a function that turns a healthy member's responses and member list entry into those of the member
// under test. Members are named m1, m2 and so on, with IDs 1, 2 and so on, and m1 is the leader.
type Member func(*cluster.Answer, *cluster.ListedMember)

// Healthy is a healthy member.
func Healthy(*cluster.Answer, *cluster.ListedMember) {}

// FailsWith returns a member whose endpoint fails for the given reason.
func FailsWith(why cluster.Reason) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) {
		f := cluster.Failure{Reason: why, After: 5 * time.Second}
		a.Status, a.StatusFailure, a.Read = nil, &f, cluster.Read{Outcome: cluster.ReadFailed, Failure: f}
	}
}

// Killed is a member whose process has exited, so connections to it are refused.
var Killed = FailsWith(cluster.ReasonRefused)

// ReadTimesOut returns a member whose linearizable read timed out after d.
func ReadTimesOut(d time.Duration) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) {
		a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{Reason: cluster.ReasonTimeout, After: d}}
	}
}

// Leaderless is a member that responds but has no leader.
func Leaderless(a *cluster.Answer, l *cluster.ListedMember) {
	a.Status.Leader = 0
	ReadTimesOut(5*time.Second)(a, l)
}

// Unstarted is a member that was added to the cluster but has never started.
func Unstarted(a *cluster.Answer, l *cluster.ListedMember) {
	*a, l.Name, l.ClientURLs = cluster.Answer{}, "", nil
}

// WithoutEndpoint is a member that is in the member list but is not reachable through any endpoint.
func WithoutEndpoint(a *cluster.Answer, _ *cluster.ListedMember) { *a = cluster.Answer{} }

// StrayEndpoint is an endpoint that belongs to no member and refuses connections.
func StrayEndpoint(a *cluster.Answer, l *cluster.ListedMember) {
	Killed(a, l)
	a.Last, l.ID = cluster.Identity{}, 0
}

// Learner is a healthy learner.
func Learner(a *cluster.Answer, l *cluster.ListedMember) {
	a.Status.IsLearner, l.IsLearner, a.Read = true, true, cluster.Read{Outcome: cluster.ReadNotApplicable}
}

// WithStatus returns a member whose Status response is modified by change.
func WithStatus(change func(*cluster.Status)) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) { change(a.Status) }
}

// WithVersion returns a member that reports the given etcd version.
func WithVersion(version string) Member {
	return WithStatus(func(s *cluster.Status) { s.Version = version })
}

// WithDBSize returns a member with the given database size in bytes. Its quota is 1 GiB.
func WithDBSize(bytes float64) Member {
	return WithStatus(func(s *cluster.Status) {
		s.DBSize, s.DBInUse = cluster.Known(int64(bytes)), cluster.Known(int64(bytes))
	})
}

// WithAlarms returns a member that reports the given alarms.
func WithAlarms(alarms ...cluster.Alarm) Member {
	return WithStatus(func(s *cluster.Status) { s.Alarms = alarms })
}

// WithListedURLs returns a member with the given client and peer URLs in the member list.
func WithListedURLs(client, peer string) Member {
	return func(_ *cluster.Answer, l *cluster.ListedMember) {
		l.ClientURLs, l.PeerURLs = []string{client}, []string{peer}
	}
}

// Observed returns an observation of a cluster with the given members. If an endpoint is queried a second
// time to confirm a result, it gives the same responses again.
func Observed(members ...Member) cluster.Observation {
	o := cluster.Observation{Cluster: "main", Start: Now.Add(-time.Second), End: Now}
	for i, change := range members {
		a, l := healthyMember(cluster.ID(i + 1))
		change(&a, &l)
		if a.Endpoint != "" {
			o.Answers = append(o.Answers, a)
		}
		if l.ID != 0 {
			o.Remembered = append(o.Remembered, l)
		}
	}

	if i := slices.IndexFunc(o.Answers, func(a cluster.Answer) bool { return a.Status != nil }); i >= 0 {
		from := o.Answers[i]
		o.Lists = []cluster.MemberList{{Endpoint: from.Endpoint, Cluster: clusterID, From: from.Status.MemberID, Members: o.Remembered}}
	}

	again := cluster.EndpointsToRecheck(o)
	o.Second = slices.DeleteFunc(slices.Clone(o.Answers), func(a cluster.Answer) bool { return !slices.Contains(again, a.Endpoint) })
	return o
}

func healthyMember(id cluster.ID) (cluster.Answer, cluster.ListedMember) {
	name, who := fmt.Sprintf("m%d", id), cluster.Identity{Cluster: clusterID, Member: id}
	answer := cluster.Answer{
		Endpoint: "http://" + name + ":2379", Configured: true, Last: who,
		Status: &cluster.Status{
			ClusterID: clusterID, MemberID: id, Version: "3.7.5", Leader: 1, Term: 2, DBSize: cluster.Known[int64](1 << 20),
			RaftIndex: cluster.Known[uint64](100), Applied: cluster.Known[uint64](100), Revision: cluster.Known[int64](50),
		},
		Read: cluster.Read{Outcome: cluster.ReadServed, From: who, Term: 2, Revision: cluster.Known[int64](50)},
	}
	return answer, cluster.ListedMember{ID: id, Name: name, ClientURLs: []string{answer.Endpoint}, PeerURLs: []string{"http://" + name + ":2380"}}
}

// View is an alias of fleet.View for tests that are not allowed to import package fleet.
type View = fleet.View

// Cluster is a builder for a fleet.View.
type Cluster struct {
	fleet.View

	slowProbes []check.SlowProbes
}

// Of returns a cluster with the given members.
func Of(members ...Member) Cluster { return From(Observed(members...)) }

// ThreeHealthy returns a cluster of three healthy members.
func ThreeHealthy() Cluster { return Of(Healthy, Healthy, Healthy) }

// From builds a cluster from an observation, using the default thresholds.
func From(o cluster.Observation) Cluster {
	v := fleet.View{Verdict: cluster.Judge(o), Quotas: map[cluster.ID]cluster.Quota{}, Endpoints: map[cluster.ID]string{}}
	v.Thresholds, v.BlindSpots = config.Thresholds{}.Effective(v.Verdict.Voters.Get()), v.Verdict.BlindSpots
	for _, a := range o.Answers {
		v.Configured = append(v.Configured, a.Endpoint)
		if a.Status != nil {
			v.Endpoints[a.Status.MemberID] = a.Endpoint
			v.Quotas[a.Status.MemberID] = cluster.Quota{Bytes: 1 << 30, Source: cluster.QuotaFromStatus}
		}
	}
	return Cluster{View: v}
}

// With returns a copy of the cluster with change applied. The copy is shallow, so change must replace maps
// and slices instead of modifying them.
func (c Cluster) With(change func(*fleet.View)) Cluster {
	change(&c.View)
	return c
}

// WithThreshold returns a copy of the cluster with the named threshold set to value.
func (c Cluster) WithThreshold(name string, value float64) Cluster {
	others := slices.DeleteFunc(slices.Clone(c.Thresholds), func(t config.Threshold) bool { return t.Name == name })
	c.Thresholds = append(others, config.Threshold{Name: name, Value: value})
	return c
}

// Metrics returns a copy of the cluster in which a member exposes the given metric values and histograms.
func (c Cluster) Metrics(member cluster.ID, values map[string]float64, histograms ...cluster.DigestHistogram) Cluster {
	d := cluster.Digest{At: Now, Histograms: histograms}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		d.Values = append(d.Values, cluster.DigestValue{Name: name, Value: values[name]})
	}

	c.Digests = append(slices.Clip(c.Digests), fleet.Digest{Member: c.Verdict.LabelOf(member), Endpoint: c.Endpoints[member], Digest: d})
	return c
}

// Requests returns a copy of the cluster in which a member receives requests from the given etcd client
// library versions.
func (c Cluster) Requests(member cluster.ID, versions ...cluster.Rate) Cluster {
	usage := map[cluster.ID]fleet.Usage{member: {Requests: cluster.Known(0.0), Versions: versions}}
	maps.Copy(usage, c.Usage)
	c.Usage = usage
	return c
}

// WithCertificates returns a copy of the cluster in which the given certificates were observed. A certificate without
// NotAfter expires in a year.
func (c Cluster) WithCertificates(certificates ...cluster.Certificate) Cluster {
	c.Certificates = slices.Clone(certificates)
	for i := range c.Certificates {
		if c.Certificates[i].NotAfter.IsZero() {
			c.Certificates[i].NotAfter = Now.AddDate(1, 0, 0)
		}
	}
	return c
}

// WithPeerPorts sets the result of connecting to the peer ports of m1, m2 and so on. Each argument is a failure
// reason, or "" for success.
func (c Cluster) WithPeerPorts(reasons ...cluster.Reason) Cluster {
	c.PeerPorts = nil
	for i, why := range reasons {
		port := cluster.PeerPort{Member: cluster.ID(i + 1), URL: fmt.Sprintf("http://m%d:2380", i+1)}
		if why != "" {
			port.Failure = &cluster.Failure{Reason: why, Text: "dial tcp: " + string(why)}
		}
		c.PeerPorts = append(c.PeerPorts, port)
	}
	return c
}

// WithDefragmentation makes the latest metrics of a member show a defragmentation.
func (c Cluster) WithDefragmentation(member cluster.ID) Cluster {
	c.Defragmenting = []cluster.ID{member}
	return c
}

// WithNewConnections sets the result of opening a new client connection to m1, m2 and so on. Each argument is a failure
// reason, or "" for success.
func (c Cluster) WithNewConnections(reasons ...cluster.Reason) Cluster {
	c.NewConnections = cluster.NewConnections{}
	for i, why := range reasons {
		var failed *cluster.EndpointFailure
		if why != "" {
			label := fmt.Sprint("m", i+1)
			failed = &cluster.EndpointFailure{Member: label, Endpoint: "http://" + label + ":2379", Failure: cluster.Failure{Reason: why}}
		}
		c.NewConnections[cluster.ID(i+1)] = failed
	}
	return c
}

// WithSlownessCause returns a copy of the cluster with a diagnosed cause of slowness. ago is the time since the cause
// was last seen.
func (c Cluster) WithSlownessCause(ago time.Duration, kind cause.Kind, member, text string) Cluster {
	c.Cause = &cause.Verdict{At: Now.Add(-ago), Symptom: "Reads timed out.", Findings: []cause.Finding{{Kind: kind, Member: member, Text: text}}}
	return c
}

// WithLeases returns a copy of the cluster whose leases have been listed.
func (c Cluster) WithLeases(count float64) Cluster {
	c.Leases = cluster.Known(count)
	return c
}

// WithRestarts returns a copy of the cluster in which one member has restarted in the last hour.
func (c Cluster) WithRestarts(member cluster.ID, r check.Restarts) Cluster {
	c.Restarts = map[cluster.ID]check.Restarts{member: r}
	return c
}

// CheckedView runs the health checks on the cluster, as package fleet does, and returns its view with the Health
// field set.
func (c Cluster) CheckedView() fleet.View {
	c.Health = check.Assess(c.Evidence(Now))
	if c.Cause != nil {
		c.Health = c.Health.With(check.CauseFindings(c.Cause, Now)...)
	}
	if found := check.ThrottlingFindings(c.slowProbes); len(found) > 0 {
		c.Health = c.Health.With(found...)
	}

	for i := range c.Health.Findings {
		c.Health.Findings[i].Since = cmp.Or(c.Health.Findings[i].Since, Now)
	}
	return c.View
}

// Findings returns the cluster's findings, including their remediation steps.
func (c Cluster) Findings() []check.Finding {
	v := c.CheckedView()
	return v.Findings(config.Cluster{}, nil, Now)
}

func slowLogin(a *cluster.Answer, l *cluster.ListedMember) {
	FailsWith(cluster.ReasonAuth)(a, l)
	a.StatusFailure.Login, a.Read.Failure.Login = cluster.LoginUnanswered, cluster.LoginUnanswered
}

// readRejected is an etcd 3.4 member that serves Status but rejects reads without a login.
func readRejected(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{Reason: cluster.ReasonAuth}}
}

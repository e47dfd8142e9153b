// Package checktest has an example of the evidence for each entry of the catalogue of checks. The
// tests of the catalogue, its reference page and the tests of all faces use the same examples.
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

// Now is the time of all examples. It is early, because the clock of promtool begins at zero.
var Now = time.Unix(1200, 0).UTC()

const clusterID = 0xc1

// Member changes a member that works. The members are m1, m2 and so on, with the IDs 1, 2 and so
// on, and m1 leads.
type Member func(*cluster.Answer, *cluster.ListedMember)

// Well is a member that works.
func Well(*cluster.Answer, *cluster.ListedMember) {}

// Fails is a member whose endpoint fails for that reason.
func Fails(why cluster.Reason) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) {
		f := cluster.Failure{Reason: why, After: 5 * time.Second}
		a.Status, a.StatusFailure, a.Read = nil, &f, cluster.Read{Outcome: cluster.ReadFailed, Failure: f}
	}
}

// Killed is a member whose process has ended.
var Killed = Fails(cluster.ReasonRefused)

// Waits is a member whose read has timed out after that time.
func Waits(d time.Duration) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) {
		a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{Reason: cluster.ReasonTimeout, After: d}}
	}
}

// Leaderless is a member that answers, and has no leader.
func Leaderless(a *cluster.Answer, l *cluster.ListedMember) {
	a.Status.Leader = 0
	Waits(5*time.Second)(a, l)
}

// Unstarted is a member that was added, and has never run.
func Unstarted(a *cluster.Answer, l *cluster.ListedMember) {
	*a, l.Name, l.ClientURLs = cluster.Answer{}, "", nil
}

// Unasked is a member to which no endpoint leads.
func Unasked(a *cluster.Answer, _ *cluster.ListedMember) { *a = cluster.Answer{} }

// Stray is an endpoint that belongs to no member, and at which nothing listens.
func Stray(a *cluster.Answer, l *cluster.ListedMember) {
	Killed(a, l)
	a.Last, l.ID = cluster.Identity{}, 0
}

// Learner is a learner that works.
func Learner(a *cluster.Answer, l *cluster.ListedMember) {
	a.Status.IsLearner, l.IsLearner, a.Read = true, true, cluster.Read{Outcome: cluster.ReadNotApplicable}
}

// Reports is a member with another status.
func Reports(change func(*cluster.Status)) Member {
	return func(a *cluster.Answer, _ *cluster.ListedMember) { change(a.Status) }
}

// Runs is a member of that release.
func Runs(version string) Member { return Reports(func(s *cluster.Status) { s.Version = version }) }

// Holds is a member whose database has that many bytes. Its quota is 1 GiB.
func Holds(bytes float64) Member {
	return Reports(func(s *cluster.Status) {
		s.DBSize, s.DBInUse = cluster.Known(int64(bytes)), cluster.Known(int64(bytes))
	})
}

// Alarms is a member that reports these alarms.
func Alarms(alarms ...cluster.Alarm) Member {
	return Reports(func(s *cluster.Status) { s.Alarms = alarms })
}

// Listed is a member with these URLs in the member list.
func Listed(client, peer string) Member {
	return func(_ *cluster.Answer, l *cluster.ListedMember) {
		l.ClientURLs, l.PeerURLs = []string{client}, []string{peer}
	}
}

// Observed returns one round of requests to these members. Its second pass has the same answers.
func Observed(members ...Member) cluster.Observation {
	o := cluster.Observation{Cluster: "main", Start: Now.Add(-time.Second), End: Now}
	for i, change := range members {
		a, l := working(cluster.ID(i + 1))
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

func working(id cluster.ID) (cluster.Answer, cluster.ListedMember) {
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

// View is the evidence, for tests that may not import package fleet.
type View = fleet.View

// Cluster is the view of a cluster under construction.
type Cluster struct {
	fleet.View

	slowProbes []check.SlowProbes
}

// Of returns a cluster of these members.
func Of(members ...Member) Cluster { return From(Observed(members...)) }

// Three returns a cluster of three members that work.
func Three() Cluster { return Of(Well, Well, Well) }

// From returns the cluster after that round, with the default thresholds.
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

// With returns the cluster with more evidence. A change must replace maps and slices, not write to them.
func (c Cluster) With(change func(*fleet.View)) Cluster {
	change(&c.View)
	return c
}

// Limit returns the cluster with another value of a threshold.
func (c Cluster) Limit(name string, value float64) Cluster {
	others := slices.DeleteFunc(slices.Clone(c.Thresholds), func(t config.Threshold) bool { return t.Name == name })
	c.Thresholds = append(others, config.Threshold{Name: name, Value: value})
	return c
}

// Metrics returns the cluster with these values among the metrics of a member.
func (c Cluster) Metrics(member cluster.ID, values map[string]float64, histograms ...cluster.DigestHistogram) Cluster {
	d := cluster.Digest{At: Now, Histograms: histograms}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		d.Values = append(d.Values, cluster.DigestValue{Name: name, Value: values[name]})
	}

	c.Digests = append(slices.Clip(c.Digests), fleet.Digest{Member: c.Verdict.LabelOf(member), Endpoint: c.Endpoints[member], Digest: d})
	return c
}

// Requests returns the cluster in which clients with these versions of etcd's library use a member.
func (c Cluster) Requests(member cluster.ID, versions ...cluster.Rate) Cluster {
	usage := map[cluster.ID]fleet.Usage{member: {Requests: cluster.Known(0.0), Versions: versions}}
	maps.Copy(usage, c.Usage)
	c.Usage = usage
	return c
}

// Presents returns the cluster in which these certificates were seen. Those without a date last a year.
func (c Cluster) Presents(certificates ...cluster.Certificate) Cluster {
	c.Certificates = slices.Clone(certificates)
	for i := range c.Certificates {
		if c.Certificates[i].NotAfter.IsZero() {
			c.Certificates[i].NotAfter = Now.AddDate(1, 0, 0)
		}
	}
	return c
}

// PeerPorts returns the cluster in which connections to the peer ports of m1, m2 and so on have
// failed for these reasons, or have succeeded for "".
func (c Cluster) PeerPorts(reasons ...cluster.Reason) Cluster {
	c.View.PeerPorts = nil
	for i, why := range reasons {
		port := cluster.PeerPort{Member: cluster.ID(i + 1), URL: fmt.Sprintf("http://m%d:2380", i+1)}
		if why != "" {
			port.Failure = &cluster.Failure{Reason: why, Text: "dial tcp: " + string(why)}
		}
		c.View.PeerPorts = append(c.View.PeerPorts, port)
	}
	return c
}

// Connects returns the cluster in which new connections to m1, m2 and so on fail for these reasons, or work for "".
func (c Cluster) Connects(reasons ...cluster.Reason) Cluster {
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

// SlowFor returns the cluster with a cause of slowness, which was last seen that long ago.
func (c Cluster) SlowFor(ago time.Duration, kind cause.Kind, member, text string) Cluster {
	c.Cause = &cause.Verdict{At: Now.Add(-ago), Symptom: "Reads timed out.", Findings: []cause.Finding{{Kind: kind, Member: member, Text: text}}}
	return c
}

// Judged returns the view with its health, as the fleet would.
func (c Cluster) Judged() fleet.View {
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

// Findings returns the findings with their steps.
func (c Cluster) Findings() []check.Finding {
	v := c.Judged()
	return v.Findings(config.Cluster{}, "etcd-monitor ctl", Now)
}

func slowLogin(a *cluster.Answer, l *cluster.ListedMember) {
	Fails(cluster.ReasonAuth)(a, l)
	a.StatusFailure.Login, a.Read.Failure.Login = cluster.LoginUnanswered, cluster.LoginUnanswered
}

// readRejected is a member of etcd 3.4 that wants a login.
func readRejected(a *cluster.Answer, _ *cluster.ListedMember) {
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{Reason: cluster.ReasonAuth}}
}

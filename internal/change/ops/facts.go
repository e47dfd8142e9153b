package ops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Facts is the observed state of a cluster, from which an operation is planned and checked.
type Facts struct {
	cluster.Verdict
	Now time.Time
	// Digests are the members' own metrics. Members whose metrics cannot be read
	// are missing.
	Digests map[cluster.ID]cluster.Digest
	Quotas  map[cluster.ID]cluster.Quota // members whose quota is unknown are missing
	// Kubernetes is true if Kubernetes stores its objects in this cluster, in which case Kubernetes also
	// compacts the cluster.
	Kubernetes bool
	// KubernetesUnknown is true if the keys that identify a Kubernetes cluster could not be read.
	KubernetesUnknown bool
	// AddedNames maps members that have never started to the names they were added with. etcd does not store
	// these names, so they are unknown for members that were added with etcdctl.
	AddedNames map[cluster.ID]string
	// KeyUsage is filled in only for operations that need it.
	KeyUsage KeyUsage
	// Data is the last comparison of the members' data, or nil. Only some operations need one.
	Data *Comparison
	// Findings lists the detected anomalies in the members' revisions. The diagnose command uses the same
	// findings to report members with different data.
	Findings []cluster.RevisionFinding
	// TrustedMember names the member whose data is taken to be correct if no majority of members has the same data.
	// It is empty if the operator named no member.
	TrustedMember string
	// Endpoints maps each member to the URL at which it was reached.
	Endpoints map[cluster.ID]string
	// Connection holds the connection settings, which are needed to generate the advice for findings.
	Connection config.Cluster
	// Local is the member on this host, or nil if it was not looked up. Advice is adapted to the way this
	// member is configured.
	Local *host.Member
	// LocalFree is the number of bytes that Local may still write to its disk.
	LocalFree cluster.Opt[int64]
	// Printed is how printed commands reach this cluster. The zero value leaves that to their environment.
	Printed config.Connection
}

// unhealthyReason returns why the cluster cannot rely on a member, or "" if it is
// healthy.
func unhealthyReason(m *cluster.Member) string {
	switch {
	case !m.Listed:
		return "it is not in the member list"
	case !m.Started:
		return "it was added but has never started"
	case m.Status == nil && m.Failure != nil && m.Failure.Reason == cluster.ReasonAuth:
		return m.Failure.Text
	case m.Unreached, !m.Up.OK:
		return "no endpoint reaches it; add its client URL to the endpoints"
	case cluster.IsFalse(m.Up):
		return "it is not responding"
	case m.Learner:
		return ""
	case !m.Confirmed.OK:
		return "it is unknown whether it serves linearizable reads"
	case cluster.IsFalse(m.Confirmed):
		return "it is not serving linearizable reads"
	}

	// An unknown lag is not a problem, because a member serves a linearizable read only once it has caught up.
	if lag, known := m.Lag.Get(); known && lag > cluster.MaxCaughtUpLag {
		return fmt.Sprintf("it is %d raft entries behind", lag)
	}
	return ""
}

// MemberProblems returns a "label: reason" entry for each member that the cluster cannot rely on, including
// learners that are still catching up.
func (f *Facts) MemberProblems() (list []string) {
	for _, m := range f.Members {
		why := unhealthyReason(&m)
		if why == "" && m.Learner {
			if err := f.checkCaughtUp(m.ID); err != nil {
				why = err.Error()
			}
		}
		if why != "" {
			list = append(list, m.Label+": "+why)
		}
	}
	return list
}

// isListed reports whether a member is in the member list.
func (f *Facts) isListed(id cluster.ID) bool {
	m := f.Member(id)
	return m != nil && m.Listed
}

func isLearner(m *cluster.Member) bool { return m.Listed && m.Learner }

// membersWhere returns the members that match.
func (f *Facts) membersWhere(matches func(*cluster.Member) bool) (list []*cluster.Member) {
	for i := range f.Members {
		if m := &f.Members[i]; matches(m) {
			list = append(list, m)
		}
	}
	return list
}

// healthyVoters returns the healthy voters, except for the given ones.
func (f *Facts) healthyVoters(except ...cluster.ID) []*cluster.Member {
	return f.membersWhere(func(m *cluster.Member) bool { return CanLead(m) && !slices.Contains(except, m.ID) })
}

func idsOf(members []*cluster.Member) []cluster.ID {
	return lists.Map(members, func(m *cluster.Member) cluster.ID { return m.ID })
}

func labelsOf(members []*cluster.Member) []string {
	return lists.Map(members, func(m *cluster.Member) string { return m.Label })
}

// alarms returns the active alarms of the given type, including alarms that name a removed member or no member.
func (f *Facts) alarms(kind string) (list []cluster.Alarm) {
	for a := range f.ActiveAlarms {
		if a.Type == kind {
			list = append(list, a)
		}
	}
	return list
}

// NoSpace reports whether the NOSPACE alarm is active for any member.
func (f *Facts) NoSpace() bool { return len(f.alarms("NOSPACE")) > 0 }

// checkChangeable returns an error if checkOperable does, or if the CORRUPT alarm is active. That alarm rules
// out every change that does not help to repair the data.
func (f *Facts) checkChangeable() error {
	err := f.checkOperable()
	if err == nil && f.hasCorruptAlarm() {
		return f.refusedFor(check.AlarmActive, "the CORRUPT alarm is active: at least one member may have wrong data")
	}
	return err
}

// checkStateAllows returns an error if the state of the cluster rules out the operation. The CORRUPT alarm does
// not rule out membership changes, because they are how a corrupt member is repaired.
func (f *Facts) checkStateAllows(o Operation) error {
	if _, update := o.(UpdatePeerURLs); update || needsComparison(o) {
		return f.checkOperable()
	}
	return f.checkChangeable()
}

var errNoLeader = errors.New("the leader is unknown: repeat the command when the election is over")

// memberListTimedOut reports whether a cluster with a quorum was too slow to list its members.
func memberListTimedOut(v *cluster.Verdict) bool {
	return cluster.IsTrue(v.HasQuorum) && slices.ContainsFunc(v.BlindSpots, func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectMembers && b.Reason == cluster.ReasonTimeout
	})
}

// checkOperable returns an error if nothing at all may be changed in this cluster.
func (f *Facts) checkOperable() error {
	if f.Defragmentation() != "" { // This comes first, because it may be why no member responds.
		return errors.New(f.Defragmentation() + ": wait until it responds again, then repeat this command")
	}
	return f.checkQuorate()
}

// checkQuorate returns an error unless there is one cluster, with a quorum, a confirmed member list and a known leader.
func (f *Facts) checkQuorate() error {
	switch {
	case !f.Up:
		return f.refusedFor(check.Unreachable, f.PrependFailures("no member is responding"))
	case cluster.IsTrue(f.SplitBrain.ClusterID):
		return f.refusedFor(check.ClusterIDMismatch, cluster.DescribeSplit(&f.Verdict)+": specify the endpoints of one cluster only")
	case cluster.IsTrue(f.SplitBrain.Leaders):
		return f.refusedFor(check.SplitBrain, cluster.DescribeSplit(&f.Verdict))
	case cluster.IsFalse(f.HasQuorum):
		return f.refusedFor(check.QuorumLost, "the cluster has lost its quorum")
	case !f.HasQuorum.OK:
		return f.refusedFor(check.QuorumUnknown, f.PrependFailures(fmt.Sprintf("it is unknown whether the cluster has a quorum (%s)", f.QuorumUnknown)))
	case memberListTimedOut(&f.Verdict):
		return errors.New("cannot confirm the member list: the request for it timed out")
	case !f.Voters.OK || !f.QuorumSize.OK || !cluster.IsFalse(f.MembershipStale):
		return errors.New("cannot confirm the member list: specify the endpoint of a voting member and a user with permission to list members")
	case f.Leader.Leader == 0:
		return errNoLeader
	}
	return nil
}

// voterCount returns the number of voting members, or 0 if it is unknown. Callers need not handle the unknown
// case, because checkOperable then refuses every plan and step.
func (f *Facts) voterCount() int { return f.Voters.Or(0) }

// quorumSize returns the quorum size, or 0 if it is unknown; see [Facts.voterCount].
func (f *Facts) quorumSize() int { return f.QuorumSize.Or(0) }

// CannotConnect reports whether the state of the cluster is unknown because connections or logins failed.
// Every operation is then refused.
func (f *Facts) CannotConnect() bool {
	rejected := f.QuorumUnknown == cluster.UnknownAuth || f.QuorumUnknown == cluster.UnknownTLS
	return f.Defragmentation() == "" && (!f.Up || !f.HasQuorum.OK && rejected)
}

// PrependFailures returns the connection and login failures, followed by the given message about their
// consequence. The failures come first because they are what the user has to fix.
func (f *Facts) PrependFailures(consequence string) string {
	return strings.Join(append(cluster.DescribeFailures(&f.Verdict), consequence), "; ")
}

// Defragmentation says which member is being defragmented, or returns "" if the metrics show none. A member whose
// metrics cannot be read only looks unresponsive.
func (f *Facts) Defragmentation() string {
	return cluster.DescribeDefragmentation(&f.Verdict, cluster.Defragmenting(f.Digests))
}

// checkCanSpare returns an error if the cluster cannot tolerate the given member being temporarily
// unavailable. A cluster with one or two voters never can, unless outage is true, which means that the
// operator accepts the downtime. If members have failed, an outage is acceptable only to clear the NOSPACE
// alarm.
func (f *Facts) checkCanSpare(id cluster.ID, outage bool) error {
	if len(f.healthyVoters(id)) >= f.quorumSize() || outage && f.NoSpace() && len(f.healthyVoters()) >= f.quorumSize() {
		return nil
	}
	if f.voterCount() > 2 {
		return fmt.Errorf("the cluster would lose its quorum without %s: %s", f.LabelOf(id), f.describeUnhealthy(id))
	}
	if !outage {
		return fmt.Errorf("with only %s, all clients have to wait while %s is being defragmented", display.Count(f.voterCount(), "voting member"), f.LabelOf(id))
	}
	if len(f.healthyVoters()) < f.voterCount() {
		return errors.New(f.describeUnhealthy(id))
	}
	return nil
}

// describeUnhealthy lists the unhealthy voters other than except, with the reason for each.
func (f *Facts) describeUnhealthy(except cluster.ID) string {
	var list []string
	for _, m := range f.Members {
		if why := unhealthyReason(&m); why != "" && !m.Learner && m.ID != except {
			list = append(list, m.Label+": "+why)
		}
	}
	return cmp.Or(strings.Join(list, "; "), "too few other members are healthy")
}

package ops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Facts are the data from which an operation is planned and checked.
type Facts struct {
	cluster.Verdict
	Now time.Time
	// Digests are the members' own metrics. Members whose metrics cannot be read
	// are missing.
	Digests map[cluster.ID]cluster.Digest
	Quotas  map[cluster.ID]cluster.Quota // members whose quota is unknown are missing
	// Kubernetes is true if Kubernetes stores its objects here. It then compacts
	// the cluster itself.
	Kubernetes bool
	// KubernetesUnknown is true if the keys that would show that could not be read.
	KubernetesUnknown bool
	// AddedNames are the names with which members were added that have never started. etcd
	// does not store them; members that were added with etcdctl are missing.
	AddedNames map[cluster.ID]string
	// Prefixes are the largest key prefixes. Only some operations need them.
	Prefixes []Prefix
	// Data is the last comparison of the members' data, or nil. Only some operations need one.
	Data *Comparison
	// Findings are those about the revision, from which diagnose reports other data, too.
	Findings []cluster.RevisionFinding
	// Trust is the member whose data are right if no majority has the same; "" for none.
	Trust string
	// Endpoints has the URL at which each member was reached.
	Endpoints map[cluster.ID]string
	// Connection is how we connect, for the steps of findings.
	Connection config.Cluster
	// Local is the member on this host, whose settings the advice follows; nil if none was looked for.
	Local *host.Member
	// Ctl returns how a command of ctl for this cluster begins, with the connection flags that the
	// user gave. Endpoints, if any, replace the user's. nil means that the environment has them.
	Ctl func(endpoints []string) string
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

	// An unknown lag is no trouble: a member serves a linearizable read only when it has caught up.
	if lag, known := m.Lag.Get(); known && lag > cluster.MaxCaughtUpLag {
		return fmt.Sprintf("it is %d raft entries behind", lag)
	}
	return ""
}

// Troubles returns the members that the cluster cannot rely on, with the reasons. A
// learner that is catching up is one of them.
func (f *Facts) Troubles() (list []string) {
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

// healthyVoters returns the healthy voters, except for the given ones.
func (f *Facts) healthyVoters(except ...cluster.ID) []*cluster.Member {
	var list []*cluster.Member
	for i := range f.Members {
		if m := &f.Members[i]; !m.Learner && unhealthyReason(m) == "" && !slices.Contains(except, m.ID) {
			list = append(list, m)
		}
	}
	return list
}

// alarms returns the alarms of that type, including those of removed members or of none.
func (f *Facts) alarms(kind string) (list []cluster.Alarm) {
	for a := range f.ActiveAlarms {
		if a.Type == kind {
			list = append(list, a)
		}
	}
	return list
}

// NoSpace reports whether the alarm NOSPACE is raised for any member.
func (f *Facts) NoSpace() bool { return len(f.alarms("NOSPACE")) > 0 }

// checkChangeable returns an error if the cluster must not be changed, except to repair wrong data.
func (f *Facts) checkChangeable() error {
	err := f.checkOperable()
	if err == nil && f.corrupt() {
		return f.refusedFor(check.AlarmActive, "the CORRUPT alarm is active: at least one member may have wrong data")
	}
	return err
}

// checkFitFor returns an error if the state of the cluster rules out the operation. The alarm CORRUPT
// does not rule out changes of the members, because they are its cure.
func (f *Facts) checkFitFor(o Operation) error {
	if _, update := o.(UpdatePeerURLs); update || compares(o) {
		return f.checkOperable()
	}
	return f.checkChangeable()
}

var errNoLeader = errors.New("the leader is unknown: repeat the command when the election is over")

// checkOperable returns an error if nothing at all may be changed in this cluster.
func (f *Facts) checkOperable() error {
	switch {
	case !f.Up:
		return f.refusedFor(check.Unreachable, f.AfterFailures("no member is responding"))
	case cluster.IsTrue(f.SplitBrain.ClusterID):
		return f.refusedFor(check.ClusterIDMismatch, "the endpoints belong to different clusters: specify the endpoints of one cluster only")
	case cluster.IsTrue(f.SplitBrain.Leaders):
		return f.refusedFor(check.SplitBrain, "the cluster has split into parts with different leaders")
	case cluster.IsFalse(f.HasQuorum):
		return f.refusedFor(check.QuorumLost, "the cluster has lost its quorum")
	case !f.HasQuorum.OK:
		return f.refusedFor(check.QuorumUnknown, f.AfterFailures(fmt.Sprintf("it is unknown whether the cluster has a quorum (%s)", f.QuorumUnknown)))
	case !f.Voters.OK || !f.QuorumSize.OK || !cluster.IsFalse(f.MembershipStale):
		return errors.New("cannot confirm the member list: specify the endpoint of a voting member and a user with permission to list members")
	case f.Leader.Leader == 0:
		return errNoLeader
	}
	return nil
}

// voters returns the number of voting members, and 0 if it is unknown. No decision rests on
// that 0, because checkOperable then refuses every plan and every step.
func (f *Facts) voters() int { return f.Voters.Or(0) }

// quorum returns the size of the quorum, and like voters 0 if it is unknown.
func (f *Facts) quorum() int { return f.QuorumSize.Or(0) }

// CannotConnect reports whether failed connections or logins hide the state of the cluster. Every
// operation is then refused.
func (f *Facts) CannotConnect() bool {
	rejected := f.QuorumUnknown == cluster.UnknownAuth || f.QuorumUnknown == cluster.UnknownTLS
	return !f.Up || !f.HasQuorum.OK && rejected
}

// AfterFailures puts the failed connections and logins before their consequence, because they are what the
// user has to correct.
func (f *Facts) AfterFailures(consequence string) string {
	return strings.Join(append(cluster.DescribeFailures(&f.Verdict), consequence), "; ")
}

// defragmentingMember returns the member that is being defragmented, according to the members'
// own metrics, or "". If these cannot be read, that shows as a member that serves no reads.
func (f *Facts) defragmentingMember() string {
	for id, d := range f.Digests {
		if n, known := d.Value(cluster.DigestDefragInflight).Get(); known && n > 0 {
			return f.LabelOf(id)
		}
	}
	return ""
}

// checkCanSpare returns an error if the cluster cannot do without that member for a
// while. With one or two voters it never can; outage means that this is accepted.
// If members have failed, an outage is only acceptable to end the alarm NOSPACE.
func (f *Facts) checkCanSpare(id cluster.ID, outage bool) error {
	if defragmentingMember := f.defragmentingMember(); defragmentingMember != "" && defragmentingMember != f.LabelOf(id) {
		return fmt.Errorf("%s is being defragmented", defragmentingMember)
	}
	if len(f.healthyVoters(id)) >= f.quorum() || outage && f.NoSpace() && len(f.healthyVoters()) >= f.quorum() {
		return nil
	}
	if f.voters() > 2 {
		return fmt.Errorf("the cluster would lose its quorum without %s: %s", f.LabelOf(id), f.describeUnhealthy(id))
	}
	if !outage {
		return fmt.Errorf("with only %s, all clients have to wait while %s is being defragmented", display.Count(f.voters(), "voting member"), f.LabelOf(id))
	}
	if len(f.healthyVoters()) < f.voters() {
		return errors.New(f.describeUnhealthy(id))
	}
	return nil
}

// describeUnhealthy returns the other voters that are in trouble, with the reasons.
func (f *Facts) describeUnhealthy(except cluster.ID) string {
	var list []string
	for _, m := range f.Members {
		if why := unhealthyReason(&m); why != "" && !m.Learner && m.ID != except {
			list = append(list, m.Label+": "+why)
		}
	}
	return cmp.Or(strings.Join(list, "; "), "too few other members are healthy")
}

package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// stopMetricsTimeout limits the wait for metrics, so that a silent port does not let the look grow old.
const stopMetricsTimeout = time.Second

// NoLockNote goes with every StopAnswer.
const NoLockNote = "This only reads and is no lock: two callers at the same time can both get a yes."

// StopQuestion asks whether members may be stopped together.
type StopQuestion struct {
	Members []string
	Host    *host.Host    // its members are meant if Members is empty
	Wait    time.Duration // for a yes
}

// StopAnswer answers a StopQuestion.
type StopAnswer struct {
	OK             bool     `json:"ok"`
	WaitingCanHelp bool     `json:"waiting_can_help"` // true for a no that may become a yes
	Reason         string   `json:"reason"`
	Members        []string `json:"members"`          // their labels; empty unless all were found
	Leader         string   `json:"leader,omitempty"` // the label of the cluster's leader, if it is known
	Leads          *bool    `json:"leads,omitempty"`  // whether the leader is among Members, if that is known
	Note           string   `json:"note"`
}

// OKToStop looks at the cluster until the answer is yes, waiting cannot help, or the wait is over. It calls waiting
// for each no that it waits out. The only error is that of ctx.
func (c *Cluster) OKToStop(ctx context.Context, q StopQuestion, waiting func(StopAnswer)) (a StopAnswer, err error) {
	start, lastHope := time.Now(), time.Now()
	_, err = c.looker.Until(ctx, func(l *look.Look) bool {
		brief, cancel := context.WithTimeout(ctx, stopMetricsTimeout)
		defer cancel()
		f := c.factsOf(brief, l.Verdict)

		if a = f.answerStop(q); a.OK {
			if err := c.checkNoOperation(ctx, &f); err != nil {
				a.OK, a.WaitingCanHelp, a.Reason = false, true, err.Error()
			}
		}
		if a.WaitingCanHelp && time.Since(start) < q.Wait && ctx.Err() == nil {
			lastHope = time.Now()
			waiting(a)
			return false
		}

		// A member may yet be found at another of its URLs.
		searching := c.opts.Cluster.DiscoverMembers && !allSeen(&l.Verdict) && time.Since(lastHope) < discoveryTimeout
		waitIsOver := a.WaitingCanHelp && q.Wait > 0
		return a.OK || waitIsOver || !searching
	})
	return a, err
}

// checkNoOperation returns an error if an operation holds the lock, because it may be about to block or remove a member.
// A user who may not read the lock still gets an answer about the quorum.
func (c *Cluster) checkNoOperation(ctx context.Context, f *Facts) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	// etcd lists its roles through the raft log, so ask for them only if they can matter.
	var holders []string
	key, err := c.read(ctx, &pb.RangeRequest{Key: []byte(lockKey), CountOnly: true})
	if key.GetCount() > 0 || err == nil && (c.nearQuota() || f.NoSpace() || f.hasCorruptAlarm()) {
		holders, err = c.holders(ctx)
	}

	switch {
	case len(holders) > 0:
		return Locked{parseHolder(holders[0]), f.quotedCommand("unlock")}
	case err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied):
		return c.explainReadError(err)
	}
	return nil
}

// answerStop decides from the facts alone.
func (f *Facts) answerStop(q StopQuestion) StopAnswer {
	stopped, nameErr := f.membersOf(q)
	a := StopAnswer{Members: append([]string{}, lists.Map(stopped, f.LabelOf)...), Note: NoLockNote}
	if leader := f.Leader.Leader; leader != 0 && nameErr == nil {
		a.Leader, a.Leads = f.LabelOf(leader), new(slices.Contains(stopped, leader))
	}

	others := slices.DeleteFunc(slices.Clone(f.Members), func(m cluster.Member) bool { return !m.Listed || slices.Contains(stopped, m.ID) })
	isSplit := cluster.IsTrue(f.SplitBrain.ClusterID) || cluster.IsTrue(f.SplitBrain.Leaders)
	hasList := f.Voters.OK && !isSplit

	switch stateErr := f.checkQuorate(); {
	case hasList && nameErr != nil:
		a.Reason = nameErr.Error()
	case hasList && !f.mayBecomeQuorum(others) && f.voterCount() > 2:
		a.Reason = fmt.Sprintf("the quorum needs %d of %d voting members: stop fewer at once", f.quorumSize(), f.voterCount())
	case hasList && !f.mayBecomeQuorum(others):
		a.Reason = "a cluster with " + display.Count(f.voterCount(), "voting member") + " cannot spare one: accept the outage, or first grow it to three with " +
			f.quotedCommand("member add NAME --peer-urls=URL --promote")
	case errors.Is(stateErr, errNoLeader) && f.shutOut():
		a.Reason = f.PrependFailures("specify a user with permission to request the members' status")
	case stateErr != nil:
		a.Reason, a.WaitingCanHelp = stateErr.Error(), !isSplit && !f.shutOut()
	default:
		a.OK, a.Reason = f.keepQuorum(others)
		a.WaitingCanHelp = !a.OK && f.mayBecomeQuorum(slices.DeleteFunc(others, f.outOfSight))
	}
	return a
}

// membersOf returns the IDs of the members that the question is about, each once.
func (f *Facts) membersOf(q StopQuestion) (ids []cluster.ID, _ error) {
	for _, name := range q.Members {
		m, err := f.findMember(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(ids, m.ID) {
			ids = append(ids, m.ID)
		}
	}
	if len(ids) > 0 {
		return ids, nil
	}

	for _, local := range q.Host.Members {
		m := q.Host.Identify(local, &f.Verdict).Live
		if m == nil {
			return nil, fmt.Errorf("%s was not found in the member list: name the members to stop", local.Describe())
		}
		ids = append(ids, m.ID)
	}
	return ids, nil
}

// mayBecomeQuorum reports whether these members would be a quorum at their best. That includes the promotion of the
// learners, which platforms such as k3s do by themselves.
func (f *Facts) mayBecomeQuorum(members []cluster.Member) bool {
	learners := lists.Count(members, func(m cluster.Member) bool { return m.Learner })
	return len(members) >= cluster.QuorumSize(f.voterCount()+learners)
}

// keepQuorum reports whether these members would be a quorum now, and why.
func (f *Facts) keepQuorum(members []cluster.Member) (ok bool, reason string) {
	var ready []cluster.ID
	var problems strings.Builder
	for _, m := range members {
		if why := f.unreadyReason(&m); why != "" {
			fmt.Fprintf(&problems, "; %s: %s", f.describeMember(&m), why)
		} else {
			ready = append(ready, m.ID)
		}
	}

	// Reads show only the links to the present leader. A link works if either side could open it.
	canLead := func(a cluster.ID) bool {
		isLinked := func(b cluster.ID) bool { return a == b || !f.Digests[a].LacksLink(b) || !f.Digests[b].LacksLink(a) }
		return a == f.Leader.Leader || lists.Count(ready, isLinked) >= f.quorumSize()
	}

	reason = fmt.Sprintf("the quorum needs %d of %s, and %d would remain ready", f.quorumSize(), display.Count(f.voterCount(), "voting member"), len(ready))
	switch {
	case len(ready) < f.quorumSize():
		return false, reason + problems.String()
	case !slices.ContainsFunc(ready, canLead):
		return false, reason + ", but they are not connected to each other: check their peer ports and certificates" + problems.String()
	}
	return true, reason
}

// unreadyReason returns why the quorum cannot rest on a member, or "" if it can.
func (f *Facts) unreadyReason(m *cluster.Member) string {
	failed := lists.First(f.Failed, func(e cluster.EndpointFailure) bool { return e.Member == m.Label })
	switch {
	case m.Learner:
		return "it is a learner, which has no vote"
	case slices.Contains(cluster.Defragmenting(f.Digests), m.ID):
		return "it is being defragmented"
	case m.Alarms[cluster.Corrupt]:
		return "the CORRUPT alarm names it: see " + f.quotedCommand("repair corrupt")
	case m.Started && !m.Up.OK && failed.Member != "":
		return cluster.DescribeFailure(cluster.SafeEndpoint(failed.Endpoint), failed.Failure) + ": start it, or add a client URL that works from here to the endpoints"
	}
	return unhealthyReason(m)
}

// outOfSight reports whether we could not confirm a member even if it were well.
func (f *Facts) outOfSight(m cluster.Member) bool {
	if !m.Started || m.Up.OK {
		return false
	}

	// A quorum of more voters than we can see proves that the network hides running members from us.
	seen := lists.Count(f.Members, func(m cluster.Member) bool { return m.Listed && !m.Learner && m.Up.OK })
	mayBeDown := func(e cluster.EndpointFailure) bool {
		return (e.Member == m.Label || e.Member == "") && mayPass(e.Failure)
	}
	return m.Unreached && seen < f.quorumSize() || !slices.ContainsFunc(f.Failed, mayBeDown)
}

// shutOut reports whether the endpoints or the credentials are why the cluster's state is unknown.
func (f *Facts) shutOut() bool {
	if slices.ContainsFunc(f.Failed, func(e cluster.EndpointFailure) bool { return mayPass(e.Failure) }) {
		return false
	}

	rejects := func(m cluster.Member) bool { return m.ShutsUsOut() && !m.Read.Failure.Unanswered() }
	misleads := func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectMembers && (b.Reason == cluster.ReasonProxy || !b.Reason.Down())
	}
	onlyLearners := f.QuorumUnknown == cluster.UnknownLearnerOnly
	return len(f.Failed) > 0 || onlyLearners || slices.ContainsFunc(f.Members, rejects) || slices.ContainsFunc(f.BlindSpots, misleads)
}

// mayPass reports whether a failure can be that of a member that is restarting or busy.
func mayPass(f cluster.Failure) bool {
	return f.Reason.Down() || f.Reason == cluster.ReasonOverloaded || f.Unanswered()
}

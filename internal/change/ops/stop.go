package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// A linearizable read shows that a member and the leader reach each other, in both directions. Followers exchange no
// messages, so nothing shows whether they could elect a new leader. A yes therefore requires that the leader stays,
// and that a majority of the voters stays too and has just served such a read.

// stopMetricsTimeout limits the wait for metrics, so that a silent port does not let the look grow old.
const stopMetricsTimeout = time.Second

// NoLockNote goes with every StopAnswer.
const NoLockNote = "This is no lock: two callers at the same time can both get a yes."

// StopQuestion asks whether members may be stopped together.
type StopQuestion struct {
	Members  []string
	Host     *host.Host    // its members are meant if Members is empty
	Wait     time.Duration // for a yes
	HandOver bool          // whether the leadership may be moved to a member that stays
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

// stopDecision is a StopAnswer with what the next step needs to know.
type stopDecision struct {
	StopAnswer

	leadership cluster.Claim
	// lacksFlag is true if the leader is to be stopped, but may not hand over.
	lacksFlag bool
	// transferee is the member to hand over to. It is nil unless only the leadership is in the way of a yes.
	transferee *cluster.Member
}

var errNoYes = errors.New("interrupted without a yes")

// OKToStop looks at the cluster until the answer is yes, waiting cannot help, or the wait is over. It hands over at
// most once, because each attempt costs two elections. It calls notify when it begins to wait, and before it hands
// over. It returns an error only if ctx has ended.
func (c *Cluster) OKToStop(ctx context.Context, q StopQuestion, notify func(string)) (StopAnswer, error) {
	var announce sync.Once
	d, err := c.awaitStopDecision(ctx, q, func(reason string) {
		announce.Do(func() { notify(fmt.Sprintf("waiting up to %s: %s", q.Wait, reason)) })
	})
	if err != nil || d.transferee == nil {
		return d.StopAnswer, err
	}

	notify("asking " + d.Leader + " to transfer leadership to " + d.transferee.Label)
	return c.handOverAndAskAgain(ctx, q, d)
}

// awaitStopDecision only reads. It calls waiting for each no that it waits out.
func (c *Cluster) awaitStopDecision(ctx context.Context, q StopQuestion, waiting func(string)) (stopDecision, error) {
	var d stopDecision
	start, lastHope := time.Now(), time.Now()
	_, err := c.looker.Until(ctx, func(l *look.Look) bool {
		previous := d
		d = c.decideStop(ctx, q, l.Verdict)

		switch {
		case d.OK:
			// An election during a look can pair the reads under one leader with the name of another.
			return previous.OK && previous.leadership == d.leadership
		case d.lacksFlag, d.transferee != nil:
			return true
		case d.WaitingCanHelp && time.Since(start) < q.Wait && ctx.Err() == nil:
			lastHope = time.Now()
			waiting(d.Reason)
			return false
		}

		// A member may yet be found at another of its URLs.
		searching := c.opts.Cluster.Discovers() && !allSeen(&l.Verdict) && time.Since(lastHope) < discoveryTimeout
		waitIsOver := d.WaitingCanHelp && q.Wait > 0
		return waitIsOver || !searching
	})
	if err != nil {
		return stopDecision{}, errNoYes
	}
	return d, nil
}

// decideStop decides from one look and from the cluster lock.
func (c *Cluster) decideStop(ctx context.Context, q StopQuestion, v cluster.Verdict) stopDecision {
	brief, cancel := context.WithTimeout(ctx, stopMetricsTimeout)
	defer cancel()
	f := c.factsOf(brief, v)

	d := f.answerStop(q)
	if !d.OK && d.transferee == nil {
		return d
	}
	if err := c.checkNoOperation(ctx, &f); err != nil {
		d.OK, d.WaitingCanHelp, d.Reason, d.transferee = false, true, err.Error(), nil
	}
	return d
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
func (f *Facts) answerStop(q StopQuestion) stopDecision {
	stopped, nameErr := f.membersOf(q)
	stopsLeader := slices.Contains(stopped, f.Leader.Leader)

	a := stopDecision{leadership: f.Leader}
	a.Members, a.Note = append([]string{}, lists.Map(stopped, f.LabelOf)...), NoLockNote
	if leader := f.Leader.Leader; leader != 0 && nameErr == nil {
		a.Leader, a.Leads = f.LabelOf(leader), new(stopsLeader)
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
	case stopsLeader && !q.HandOver:
		a.lacksFlag = true
		a.Reason = a.Leader + " is the leader, and only a change of leader shows whether the others reach each other: " +
			"add --hand-over"
	default:
		ready, reason := f.readyVoters(others)
		a.Reason = reason
		switch {
		case len(ready) < f.quorumSize():
			a.WaitingCanHelp = f.mayBecomeQuorum(slices.DeleteFunc(others, f.outOfSight))
		case stopsLeader:
			a.Reason, a.WaitingCanHelp, a.transferee = a.Leader+" is still the leader", true, leastBehind(ready)
		default:
			a.OK = true
		}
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

// readyVoters returns those of the members on which the quorum can rest now, and says whether they are enough.
func (f *Facts) readyVoters(members []cluster.Member) (ready []*cluster.Member, reason string) {
	var problems strings.Builder
	for _, m := range members {
		if why := f.unreadyReason(&m); why != "" {
			fmt.Fprintf(&problems, "; %s: %s", f.describeMember(&m), why)
		} else {
			ready = append(ready, &m)
		}
	}

	voters := display.Count(f.voterCount(), "voting member")
	reason = fmt.Sprintf("the quorum needs %d of %s, and %d would remain ready", f.quorumSize(), voters, len(ready))
	if len(ready) < f.quorumSize() {
		reason += problems.String()
	}
	return ready, reason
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

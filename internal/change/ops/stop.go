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
)

// stopMetricsTimeout limits the wait for metrics, so that a silent port does not let the look grow old.
const stopMetricsTimeout = time.Second

// StopAnswer says whether members may be stopped now.
type StopAnswer struct {
	OK     bool   `json:"ok"`
	Reason string `json:"reason"`
	// WaitingCanHelp is true for a no that may become a yes with the same command line.
	WaitingCanHelp bool     `json:"waiting_can_help"`
	Members        []string `json:"members"`          // their labels; empty if they were not found
	Leader         string   `json:"leader,omitempty"` // the label of the cluster's leader, if it is known
	Leads          *bool    `json:"leads,omitempty"`  // whether the leader is among Members, if that is known
}

// OKToStop looks at the cluster until the members may be stopped, waiting cannot help, or the wait is over. It calls
// names for each look, and waiting for each no that it waits out. The only error is that of ctx.
func (c *Cluster) OKToStop(ctx context.Context, names func(*cluster.Verdict) ([]string, error), wait time.Duration, waiting func(StopAnswer)) (a StopAnswer, _ error) {
	start := time.Now()
	lastHope := start

	_, err := c.looker.Until(ctx, func(l *look.Look) bool {
		a = c.answerStop(ctx, l.Verdict, names)
		if a.WaitingCanHelp && time.Since(start) < wait {
			lastHope = time.Now()
			waiting(a)
			return false
		}

		// A member may yet be found at another of its URLs.
		searching := c.opts.Cluster.DiscoverMembers && !allSeen(&l.Verdict) && time.Since(lastHope) < discoveryTimeout
		return a.OK || !searching || wait > 0 && a.WaitingCanHelp
	})
	return a, err
}

// answerStop answers for one look.
func (c *Cluster) answerStop(ctx context.Context, v cluster.Verdict, names func(*cluster.Verdict) ([]string, error)) StopAnswer {
	brief, cancel := context.WithTimeout(ctx, stopMetricsTimeout)
	defer cancel()
	f := c.factsOf(brief, v)

	a := f.answerStop(names)
	if !a.OK {
		return a
	}
	if err := c.checkNoOperation(ctx, &f); err != nil {
		a.OK, a.WaitingCanHelp, a.Reason = false, true, err.Error()
	}
	return a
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
func (f *Facts) answerStop(names func(*cluster.Verdict) ([]string, error)) StopAnswer {
	a := StopAnswer{Members: []string{}}
	ids, nameErr := f.findMembers(names)
	for _, id := range ids {
		a.Members = append(a.Members, f.LabelOf(id))
	}
	if leader := f.Leader.Leader; leader != 0 && len(ids) > 0 {
		a.Leader, a.Leads = f.LabelOf(leader), new(slices.Contains(ids, leader))
	}

	stateErr := f.checkQuorate()
	isSplit := cluster.IsTrue(f.SplitBrain.ClusterID) || cluster.IsTrue(f.SplitBrain.Leaders)
	switch {
	case nameErr != nil && len(f.List) > 0 && !isSplit:
		a.Reason = nameErr.Error()
	case stateErr != nil:
		a.Reason, a.WaitingCanHelp = stateErr.Error(), !isSplit && !f.shutOut()
	default:
		f.countRemaining(&a, ids)
	}
	return a
}

// findMembers returns the IDs of the named members, each once.
func (f *Facts) findMembers(names func(*cluster.Verdict) ([]string, error)) (ids []cluster.ID, _ error) {
	list, err := names(&f.Verdict)
	for _, name := range list {
		m, err := f.findMember(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(ids, m.ID) {
			ids = append(ids, m.ID)
		}
	}
	return ids, err
}

// countRemaining answers for a cluster that has a quorum, by counting the voters that would keep it.
func (f *Facts) countRemaining(a *StopAnswer, stopped []cluster.ID) {
	var ready, problems []string
	others, hidden, learners := 0, 0, 0
	for i := range f.Members {
		m := &f.Members[i]
		if !m.Listed || slices.Contains(stopped, m.ID) {
			continue
		}

		if why := f.unreadyReason(m); why == "" {
			ready = append(ready, m.Label)
		} else {
			problems = append(problems, f.describeMember(m)+": "+why)
		}

		others++
		if m.Learner {
			learners++
		}
		if f.outOfSight(m) {
			hidden++
		}
	}

	// Some platforms promote their learners by themselves, so those are a reason to wait.
	mayBecomeQuorum := func(n int) bool {
		return n >= cluster.QuorumSize(f.voterCount()+learners) || n-learners >= f.quorumSize()
	}
	a.OK = len(ready) >= f.quorumSize()
	a.WaitingCanHelp = !a.OK && mayBecomeQuorum(others-hidden)
	a.Reason = fmt.Sprintf("the quorum is %d of %s, and %d would remain", f.quorumSize(), display.Count(f.voterCount(), "voting member"), len(ready))
	if len(ready) > 0 {
		a.Reason += " (" + strings.Join(ready, ", ") + ")"
	}

	switch {
	case mayBecomeQuorum(others):
	case f.voterCount() > 2:
		problems = append(problems, "stop fewer members at once")
	default:
		problems = append(problems, "accept an outage, or first grow the cluster to three voting members with "+f.quotedCommand("member add NAME --peer-urls=URL --promote"))
	}
	a.Reason = strings.Join(append([]string{a.Reason}, problems...), "; ")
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
func (f *Facts) outOfSight(m *cluster.Member) bool {
	if !m.Started || m.Up.OK {
		return false
	}

	// A quorum of more voters than we can see proves that the network hides running members from us.
	seen := lists.Count(f.Members, func(m cluster.Member) bool { return m.Listed && !m.Learner && m.Up.OK })
	mayBeDown := func(e cluster.EndpointFailure) bool {
		return (e.Member == m.Label || e.Member == "") && mayPass(e.Failure)
	}
	return seen < f.quorumSize() || !slices.ContainsFunc(f.Failed, mayBeDown)
}

// shutOut reports whether the endpoints or the credentials are why the cluster's state is unknown.
func (f *Facts) shutOut() bool {
	if slices.ContainsFunc(f.Failed, func(e cluster.EndpointFailure) bool { return mayPass(e.Failure) }) {
		return false
	}

	rejects := func(m cluster.Member) bool { return m.ShutsUsOut() && !m.Read.Failure.Unanswered() }
	misleads := func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectMembers && !mayPass(cluster.Failure{Reason: b.Reason}) || b.Reason == cluster.ReasonProxy
	}
	return len(f.Failed) > 0 || slices.ContainsFunc(f.Members, rejects) || slices.ContainsFunc(f.BlindSpots, misleads)
}

// mayPass reports whether a failure can be that of a member that is restarting or busy.
func mayPass(f cluster.Failure) bool {
	return f.Reason.Down() || f.Reason == cluster.ReasonOverloaded || f.Unanswered()
}

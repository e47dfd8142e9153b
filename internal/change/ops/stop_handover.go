package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// recheckTimeout is how long to wait for a yes under the new leader. It allows for a second look, because the
	// change of leader can lose a read. It is short, because a member that is now cut off serves no clients.
	recheckTimeout = 7 * time.Second
	// maxHandBacks limits the attempts to hand back. One may not last: without pre-vote, which is the default of
	// etcd 3.4, a member that was cut off returns with a higher term and forces an election.
	maxHandBacks = 3
)

// handOverAndAskAgain transfers leadership as decided, and answers the question from the start. Unless the answer is
// yes, it hands back, even if ctx has ended: the former leader may be the only member that all others reach.
//
// It does not take the cluster lock, which a killed command would leave behind. A new leader needs no cleanup.
func (c *Cluster) handOverAndAskAgain(ctx context.Context, q StopQuestion, before stopDecision) (StopAnswer, error) {
	former, uncancelled := before.leadership.Leader, context.WithoutCancel(ctx)
	transferErr := rpctypes.Error(c.moveLeader(uncancelled, former, before.transferee.ID))
	if errors.Is(transferErr, rpctypes.ErrPermissionDenied) {
		before.WaitingCanHelp, before.Reason = false, "cannot transfer leadership: "+errNeedsRoot.Error()
		return before.StopAnswer, nil
	}

	// A transfer that has failed for us may still have taken place.
	q.Wait = recheckTimeout
	after, err := c.awaitStopDecision(ctx, q, func(string) {})
	a, transfer := after.StopAnswer, "the transfer to "+before.transferee.Label
	if transferErr != nil {
		a.Reason = fmt.Sprintf("%s failed (%v), and now %s", transfer, transferErr, a.Reason)
	} else if !a.OK {
		a.Reason = "after " + transfer + ", " + a.Reason
	}
	if a.OK {
		return a, nil
	}

	outcome := before.Leader + " leads again"
	a.Leader, a.Leads = before.Leader, before.Leads
	if backErr := c.handBack(uncancelled, former); backErr != nil {
		outcome = fmt.Sprintf("the leadership was not handed back to %s: %v", before.Leader, backErr)
		a.Leader, a.Leads = "", nil
	}
	if err != nil {
		return StopAnswer{}, fmt.Errorf("%w; %s", err, outcome)
	}
	a.Reason += "; " + outcome
	return a, nil
}

// handBack makes the former leader lead again. It returns nil once two looks in a row show it in the same term.
func (c *Cluster) handBack(ctx context.Context, former cluster.ID) error {
	var problem error
	v, attempts := c.latestFacts().Verdict, 0
	for limit := time.Now().Add(c.opts.Timeouts.Check); time.Now().Before(limit); {
		previous := v.Leader
		if anotherLeads := previous.Leader != 0 && previous.Leader != former; anotherLeads {
			// A transfer to a member that is down would block all writes until it times out.
			m := v.Member(former)
			switch {
			case m == nil || !CanLead(m):
				problem = errors.New("it is not a healthy voting member")
			case attempts == maxHandBacks:
				return cmp.Or(problem, errors.New("another member was elected each time"))
			default:
				attempts++
				problem = rpctypes.Error(c.moveLeader(ctx, previous.Leader, former))
			}
		}

		background.Sleep(ctx, pollInterval)
		v = c.looker.Once(ctx).Verdict
		if v.Leader == previous && previous.Leader == former {
			return nil
		}
	}
	return cmp.Or(problem, errors.New("the cluster has no steady leader"))
}

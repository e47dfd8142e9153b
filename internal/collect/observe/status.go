package observe

import (
	"context"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// status requests a member's Status, and distinguishes a slow member from one that is down.
//
// Status accesses the member's database twice, and every commit locks the database for two syncs.
// If a sync takes half a second, Status therefore times out occasionally. MemberList is served from
// memory, so we use it as a liveness check when Status is late. If it succeeds, the Status timeout
// is extended to that of a linearizable read.
//
// Once a member has used up this extra time, the normal timeout applies until it responds to Status again. A
// member whose disk hangs permanently is thus reported as down.
func (r *round) status(ctx context.Context, q *query) (*cluster.Status, *cluster.Failure) {
	normalTimeout, maxTimeout := r.observer.opts.LocalTimeout, r.observer.opts.LinearizableTimeout
	extendedCtx, cancel := context.WithTimeout(ctx, maxTimeout)
	defer cancel()

	var lateStatus *cluster.Status
	var lateFailure *cluster.Failure
	done := make(chan struct{})
	timer := time.AfterFunc(normalTimeout/4, func() {
		defer close(done)
		if maxTimeout > normalTimeout && q.endpoint.hasStatusBudget(maxTimeout) && q.endpoint.alive(extendedCtx) {
			r.setAlive(q, true)
			lateStatus, lateFailure = q.endpoint.StatusUntil(extendedCtx)
		}
	})

	began := time.Now()
	st, fail := q.endpoint.Status(ctx)
	r.mu.Lock()
	slow := q.answer.Alive && fail != nil && fail.Reason == cluster.ReasonTimeout
	r.mu.Unlock()
	if !slow {
		cancel()
	}
	if !timer.Stop() {
		<-done
	}

	if slow {
		st, fail = lateStatus, lateFailure
		if fail != nil {
			fail.After = time.Since(began)
		}
	}
	q.endpoint.recordStatusWait(fail, slow)
	r.setAlive(q, slow && fail != nil && fail.Reason == cluster.ReasonTimeout && q.endpoint.hasStatusBudget(maxTimeout))
	return st, fail
}

// setAlive records whether the member is known to be running even though its Status RPC has not
// succeeded.
func (r *round) setAlive(q *query, alive bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Alive = alive
}

// recordStatusWait accumulates the time spent waiting for a slow member's Status across rounds,
// because a short scrape timeout may cut each wait short. Any result other than a timeout resets
// the total.
func (e *endpoint) recordStatusWait(fail *cluster.Failure, slow bool) {
	switch {
	case fail == nil || fail.Reason != cluster.ReasonTimeout:
		e.statusWait.Store(0)
	case slow:
		e.statusWait.Add(int64(fail.After))
	}
}

// hasStatusBudget reports whether the member has used less than 90% of its extended Status timeout.
func (e *endpoint) hasStatusBudget(maxTimeout time.Duration) bool {
	return time.Duration(e.statusWait.Load()) < maxTimeout*9/10
}

// alive reports whether the member responds to MemberList, which does not need the database. A
// rejection counts as a response. It returns false behind a proxy, where the response could come
// from another member.
func (e *endpoint) alive(ctx context.Context) bool {
	behind := e.destination()
	if behind.Kind == cluster.SeveralMembers {
		return false
	}

	list, fail := e.MemberList(ctx, maxMembers)
	if fail != nil {
		return fail.Reason == cluster.ReasonDenied || strings.Contains(fail.Text, "not supported for learner")
	}
	return behind.Kind == cluster.UnknownDestination || list.From == behind.Member.Member
}

package observe

import (
	"context"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// status asks a member for its Status, and tells a slow member from one that is down.
//
// Status waits for the member's database, twice, and each commit locks that for two syncs. With
// syncs of half a second it therefore times out now and then. The member list comes from memory.
// So a member whose Status is late is asked for the list, and if it answers, it is alive and gets as
// long as a linearizable read. A member that has used that up gets no more until it returns a Status
// again: one whose disk hangs for good is down.
func (r *round) status(ctx context.Context, q *question) (*cluster.Status, *cluster.Failure) {
	usual, longest := r.c.opts.LocalTimeout, r.c.opts.LinearizableTimeout
	extended, cancel := context.WithTimeout(ctx, longest)
	defer cancel()

	var lateStatus *cluster.Status
	var lateFailure *cluster.Failure
	done := make(chan struct{})
	late := time.AfterFunc(usual/4, func() {
		defer close(done)
		if longest > usual && q.e.hasWaitLeft(longest) && q.e.alive(extended) {
			r.setAlive(q, true)
			lateStatus, lateFailure = q.e.StatusUntil(extended)
		}
	})

	began := time.Now()
	st, fail := q.e.Status(ctx)
	r.mu.Lock()
	slow := q.answer.Alive && fail != nil && fail.Reason == cluster.ReasonTimeout
	r.mu.Unlock()
	if !slow {
		cancel()
	}
	if !late.Stop() {
		<-done
	}

	if slow {
		st, fail = lateStatus, lateFailure
		if fail != nil {
			fail.After = time.Since(began)
		}
	}
	q.e.addWait(fail, slow)
	r.setAlive(q, slow && fail != nil && fail.Reason == cluster.ReasonTimeout && q.e.hasWaitLeft(longest))
	return st, fail
}

// setAlive records whether the member is known to be alive while its Status is missing.
func (r *round) setAlive(q *question, alive bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Alive = alive
}

// addWait adds up the waits for the Status of a slow member, as a short scrape ends each of them
// early. Any result other than a timeout resets the sum.
func (e *endpoint) addWait(fail *cluster.Failure, slow bool) {
	switch {
	case fail == nil || fail.Reason != cluster.ReasonTimeout:
		e.unanswered.Store(0)
	case slow:
		e.unanswered.Add(int64(fail.After))
	}
}

// hasWaitLeft reports whether the member has a noticeable part of the longest wait left.
func (e *endpoint) hasWaitLeft(longest time.Duration) bool {
	return time.Duration(e.unanswered.Load()) < longest*9/10
}

// alive reports whether the member answers a request that does not need its database, even if only
// to reject it. Behind a proxy the answer may come from another member.
func (e *endpoint) alive(ctx context.Context) bool {
	e.mu.Lock()
	last, shared := e.last.Member, e.balanced || e.scattered
	e.mu.Unlock()
	if shared {
		return false
	}

	list, fail := e.MemberList(ctx, maxMembers)
	if fail != nil {
		return fail.Reason == cluster.ReasonDenied || strings.Contains(fail.Text, "not supported for learner")
	}
	return last == 0 || list.From == last
}

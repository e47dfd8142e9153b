package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// round is one round of questions to all endpoints of a cluster.
//
// Status and the linearizable read are sent together on each open connection, and
// one endpoint is also asked for the member list. In a healthy cluster that is
// all, and it takes one round trip. Everything else (members not known before, a
// list from a better source, a second Status, a second pass) happens only if the
// first answers call for it.
type round struct {
	c          *Observer
	start      time.Time
	prior      cluster.Claim
	remembered []cluster.ListedMember
	mark       cluster.RevisionMark // from before the first request
	// rivals are the cluster IDs of the last round that saw more than one.
	rivals []cluster.ID
	// missing are advertised addresses that are tried in the background, each
	// with its last failure.
	missing []cluster.Answer
	pauses  background.Pauses // of this process, while the round runs

	mu     sync.Mutex // guards the fields below
	asked  []*question
	second []*question // the second pass
	lists  []cluster.MemberList
	over   *Round // nil until the round is over
}

// question is what one endpoint is asked in one pass, and its answer.
type question struct {
	e                *endpoint
	answer           cluster.Answer
	statusAt, readAt time.Time // when sent; zero if answered or not sent
	// checkOnly is set if the member already has an endpoint. This question only checks, for
	// later rounds, whether the member also answers here.
	checkOnly bool
}

func (c *Observer) startRound() startedRound {
	c.begun.Add(1)
	r := &round{c: c, start: time.Now()}
	r.pauses.Saw(r.start)
	c.mu.Lock()
	defer c.mu.Unlock()
	r.prior, r.remembered, r.rivals, r.mark = c.claim, c.list, c.rivals, c.mark
	for _, e := range c.endpoints {
		if e.standby {
			continue
		}
		if q := r.newQuestion(e); q.answer.StatusFailure == nil {
			e.rounds++
			r.asked = append(r.asked, q)
		} else {
			r.missing = append(r.missing, q.answer)
		}
	}
	return r
}

// newQuestion returns the question for an endpoint before it is sent: a caller
// that looks at the round meanwhile sees it as unanswered. An endpoint that is
// still being tried in the background is not asked; its question carries the last
// failure. On the host of a member it is asked, because that failure would be evidence.
func (r *round) newQuestion(e *endpoint) *question {
	e.mu.Lock()
	defer e.mu.Unlock()
	q := &question{
		e: e,
		answer: cluster.Answer{
			Endpoint: e.URL, Configured: !e.Advertised, Wanted: e.wanted, Last: e.last, Former: e.former,
			Reached: e.search.found, Balanced: e.balanced, Scattered: e.scattered,
		},
	}
	if f := e.search.failure; e.Advertised && f != nil && r.c.opts.Vantage == cluster.Anywhere {
		q.answer.StatusFailure = f
		q.answer.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: *f}
		return q
	}
	q.statusAt = time.Now()
	q.readAt = q.statusAt
	return q
}

// run executes the whole round: the first pass, the follow-up questions and the
// judgement.
func (r *round) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { r.pauses.Watch(ctx) })
	detach := context.AfterFunc(r.c.ctx, stop) // Close ends the round
	defer detach()

	r.firstPass(ctx)
	r.followUp(ctx)
	if endpoints := cluster.EndpointsToRecheck(r.observation()); endpoints != nil {
		r.secondPass(ctx, endpoints)
	}
	result := judged(r.observation())
	r.mu.Lock()
	r.over = &result
	r.mu.Unlock()
	found := r.checkRevisions(&result)
	r.c.learn(r, result.Verdict)
	r.c.release(r.asked)
	if r.c.opts.OnRound != nil {
		r.c.opts.OnRound(Round{Observation: result.Observation, Verdict: result.Verdict, Found: found})
	}
}

// firstPass asks all endpoints that are known.
func (r *round) firstPass(ctx context.Context) {
	var wg sync.WaitGroup
	for _, q := range r.asked {
		wg.Go(func() { r.ask(ctx, q) })
	}
	if lister := r.lister(); lister != nil {
		r.askListOrAnother(ctx, lister)
	}

	// Without a quorum, the reads take all the time that diagnose has, so the peers cannot wait for their end.
	if r.c.opts.Vantage != cluster.Anywhere {
		done := make(chan struct{})
		late := time.AfterFunc(roundGrace, func() {
			defer close(done)
			r.askDiscovered(ctx, r.membership())
		})
		defer func() {
			if !late.Stop() {
				<-done
			}
		}()
	}
	wg.Wait()
}

// result implements startedRound.
func (r *round) result() Round {
	r.mu.Lock()
	over := r.over
	r.mu.Unlock()
	if over != nil {
		return *over
	}
	return judged(r.observation())
}

// followUp asks whatever the first answers left open: the member list, if the
// first endpoint did not return it or is not confirmed; members in the list that
// no endpoint reached; and Status again, if members disagree on the leader.
func (r *round) followUp(ctx context.Context) {
	m := r.membership()
	staleStatus, listers := r.staleStatus(), r.betterListers(m)
	var wg sync.WaitGroup
	for _, q := range staleStatus {
		wg.Go(func() { r.statusAgain(ctx, q) })
	}
	for _, q := range listers {
		wg.Go(func() { r.askList(ctx, q) })
	}
	wg.Wait()
	if len(staleStatus)+len(listers) > 0 {
		m = r.membership()
	}

	if balanced := r.detectBalancers(ctx, m); balanced {
		m = r.membership()
	}
	if asked := r.askDiscovered(ctx, m); !asked {
		return
	}
	for _, q := range r.staleStatus() { // the members just found may disagree
		wg.Go(func() { r.statusAgain(ctx, q) })
	}
	wg.Wait()
}

// askDiscovered asks the listed members that have no endpoint yet, and reports whether there were any.
func (r *round) askDiscovered(ctx context.Context, m cluster.Membership) bool {
	var wg sync.WaitGroup
	found := r.c.discover(m)
	for _, e := range found {
		q := r.newQuestion(e)
		q.checkOnly = m.Covers(e.wanted)
		r.mu.Lock()
		r.asked = append(r.asked, q)
		r.mu.Unlock()
		wg.Go(func() { r.ask(ctx, q) })
	}
	wg.Wait()
	return len(found) > 0
}

// membership returns the members of the cluster, as far as the answers so far
// show.
func (r *round) membership() cluster.Membership { return cluster.Judge(r.observation()).Membership() }

// ask sends Status and the linearizable read together.
func (r *round) ask(ctx context.Context, q *question) {
	readCtx, cancelRead := context.WithTimeout(ctx, r.c.opts.LinearizableTimeout)
	defer cancelRead()
	now := time.Now()
	r.mu.Lock()
	q.statusAt, q.readAt = now, now
	r.mu.Unlock()

	var wg sync.WaitGroup
	var giveUp *time.Timer
	wg.Go(func() {
		st, fail := r.status(ctx, q)
		r.withoutOurPause(fail)
		r.mu.Lock()
		q.answer.Status, q.answer.StatusFailure = st, fail
		q.statusAt = time.Time{}
		r.mu.Unlock()
		if fail != nil && fail.Reason.Down() {
			// A member that is down will not confirm anything. Its read is given
			// up as soon as it has lasted long enough to count.
			giveUp = time.AfterFunc(time.Until(now.Add(cluster.MinReadWait+50*time.Millisecond)), cancelRead)
		}
	})
	read := q.e.ConfirmingRead(readCtx)
	r.withoutOurPause(&read.Failure)
	r.mu.Lock()
	q.answer.Read = read
	q.readAt = time.Time{}
	r.mu.Unlock()
	wg.Wait()
	if giveUp != nil {
		giveUp.Stop()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	checkIdentity(&q.answer)
}

// checkIdentity discards the answer if another member answered at an advertised address,
// and records when Status and the read came from different members.
func checkIdentity(a *cluster.Answer) {
	id := a.Identity()
	if from := a.Read.From; from.Member != 0 && from != id {
		a.Balanced = true
	}
	if a.Wanted == 0 || id.Member == 0 || id.Member == a.Wanted {
		return
	}
	f := cluster.Failure{Reason: cluster.ReasonWrongMember, Text: "member " + id.Member.String() + " of cluster " + id.Cluster.String() + " responded at this address"}
	a.Status, a.StatusFailure = nil, &f
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: f}
}

// observation returns the answers so far. Unanswered calls count as timeouts
// after the time waited.
func (r *round) observation() cluster.Observation {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	o := cluster.Observation{
		Cluster: r.c.opts.Cluster.Name, Start: r.start, End: now,
		Lists: slices.Clone(r.lists), Remembered: r.remembered, Rivals: r.rivals, Vantage: r.c.opts.Vantage,
	}
	for _, q := range r.asked {
		if !q.checkOnly {
			o.Answers = append(o.Answers, r.answerSoFar(q, now))
		}
	}
	o.Answers = append(o.Answers, r.missing...)
	for _, q := range r.second {
		o.Second = append(o.Second, r.answerSoFar(q, now))
	}
	return o
}

func (r *round) answerSoFar(q *question, now time.Time) cluster.Answer {
	a := q.answer
	if !q.statusAt.IsZero() {
		a.StatusFailure = &cluster.Failure{Reason: cluster.ReasonTimeout, Text: "no response yet", After: now.Sub(q.statusAt)}
		r.withoutOurPause(a.StatusFailure)
	}
	if !q.readAt.IsZero() {
		a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{
			Reason: cluster.ReasonTimeout, Text: "no response yet", After: now.Sub(q.readAt),
		}}
		r.withoutOurPause(&a.Read.Failure)
	}
	checkIdentity(&a)
	return a
}

// staleStatus returns the endpoints whose Status may be older than their read, as
// the two were sent together. That matters if the read ran in another term, or if
// the leader differs from that of the last round or of another member. It also
// returns members whose read failed: they have had seconds to notice that their
// leader is gone.
//
// A new leader is not in doubt if all members agree on it and their reads ran in
// its term: a Status from before the election would show the previous term.
func (r *round) staleStatus() []*question {
	r.mu.Lock()
	defer r.mu.Unlock()

	claims := map[cluster.Claim]bool{}
	newer := true
	for _, q := range r.asked {
		if c, ok := q.answer.Claim(); ok {
			claims[c] = true
			newer = newer && c.Term > r.prior.Term && q.answer.Read.Term == c.Term
		}
	}
	if r.prior.Leader != 0 && !newer {
		claims[r.prior] = true
	}

	var staleStatus []*question
	for _, q := range r.asked {
		st, read := q.answer.Status, q.answer.Read
		switch {
		case st == nil:
		case read.Outcome == cluster.ReadFailed,
			read.Outcome == cluster.ReadServed && read.Term != st.Term,
			read.Confirmed() && (len(claims) > 1 || st.Leader == 0):
			staleStatus = append(staleStatus, q)
		}
	}
	return staleStatus
}

func (r *round) statusAgain(ctx context.Context, q *question) {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	st, fail := q.e.Status(ctx)
	r.withoutOurPause(fail)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case q.answer.Status == nil:
	case st != nil && st.MemberID == q.answer.Status.MemberID:
		q.answer.Status = st
	case fail != nil && goneSince(fail) && !q.answer.Read.Confirmed():
		// It answered when the round began, and went away before its read was
		// served. The newer answer counts.
		q.answer.Status, q.answer.StatusFailure = nil, fail
	}
}

// goneSince reports whether a second Status failed because the member is down,
// rather than because we did not wait long enough.
func goneSince(f *cluster.Failure) bool {
	return f.Reason.Down() && (f.Reason != cluster.ReasonTimeout || f.After >= followUpTimeout*9/10)
}

// secondPass makes the second pass, which starts after the first has ended.
func (r *round) secondPass(ctx context.Context, endpoints []string) {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()

	var wg sync.WaitGroup
	r.mu.Lock()
	for _, q := range r.asked {
		if slices.Contains(endpoints, q.e.URL) {
			r.second = append(r.second, r.newQuestion(q.e))
		}
	}
	second := slices.Clone(r.second)
	r.mu.Unlock()

	for _, q := range second {
		wg.Go(func() {
			r.ask(ctx, q)
			r.mu.Lock()
			read, st := q.answer.Read, q.answer.Status
			r.mu.Unlock()
			if st != nil && read.Confirmed() && read.Term != st.Term {
				r.statusAgain(ctx, q)
			}
		})
	}
	wg.Wait()
}

// lister returns the endpoint to ask for the member list in the first pass: the
// one whose list was accepted last, otherwise the first.
func (r *round) lister() *question {
	r.c.mu.Lock()
	url := r.c.lister
	r.c.mu.Unlock()
	for _, q := range r.asked {
		if q.e.URL == url {
			return q
		}
	}
	if len(r.asked) == 0 {
		return nil
	}
	return r.asked[0]
}

// askListOrAnother asks for the member list and, if that endpoint does not return
// one, asks all others at once. Waiting until the first pass is over may be too
// late: without a quorum its reads take all the time that a scrape has.
func (r *round) askListOrAnother(ctx context.Context, first *question) {
	if listed := r.askList(ctx, first); listed {
		return
	}
	var wg sync.WaitGroup
	for _, q := range r.asked {
		if q != first {
			wg.Go(func() { r.askList(ctx, q) })
		}
	}
	wg.Wait()
}

// askList asks for the member list and reports whether it got one.
func (r *round) askList(ctx context.Context, q *question) bool {
	l, fail := q.e.MemberList(ctx, maxMembers)
	r.mu.Lock()
	defer r.mu.Unlock()
	if fail != nil {
		q.answer.ListFailure = fail
		return false
	}
	r.lists = append(r.lists, l)
	return true
}

// betterListers returns the endpoints to ask for the member list after the first
// pass. There are none if a confirmed member has returned it. Otherwise one
// confirmed member is enough. If no member is confirmed, all that answer are
// asked, because the most advanced view is wanted.
//
// All are also asked if the list of a confirmed member could not be decoded: in
// some versions of etcd, one name that is not valid UTF-8 spoils the whole list
// of every member; in others it does not. Learners reject the call.
func (r *round) betterListers(m cluster.Membership) []*question {
	if m.Confirmed {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	returned := map[string]bool{}
	for _, l := range r.lists {
		returned[l.Endpoint] = true
	}
	seen := map[cluster.Identity]bool{}
	undecodable := slices.ContainsFunc(r.asked, func(q *question) bool {
		return q.answer.ListFailure != nil && q.answer.Read.Confirmed()
	})

	var answering []*question
	for _, q := range r.asked {
		id, read := q.answer.Identity(), q.answer.Read
		switch {
		case returned[q.e.URL], q.answer.ListFailure != nil, read.Outcome == cluster.ReadNotApplicable,
			!q.answer.Answered(), id.Member != 0 && (id.Cluster != m.Main || seen[id]):
			continue
		}
		seen[id] = true
		if read.Confirmed() && !undecodable {
			return []*question{q}
		}
		answering = append(answering, q)
	}
	return answering
}

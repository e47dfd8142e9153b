package observe

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// round is one set of concurrent requests to all endpoints of a cluster.
//
// A Status RPC and a linearizable read are sent concurrently on each connection, and one endpoint
// is also asked for the member list. A healthy cluster needs nothing more, so the round takes one
// round trip. Depending on the responses, follow-up requests may query new members, fetch a more
// reliable member list, repeat a Status RPC or confirm a split brain.
type round struct {
	observer    *Observer
	start       time.Time
	prevLeader  cluster.Claim
	prevMembers []cluster.ListedMember
	recalled    recollection
	mark        cluster.RevisionMark // the revision high-water mark when the round began
	// conflictingIDs holds the cluster IDs from the last round in which the endpoints belonged to
	// several clusters.
	conflictingIDs []cluster.ID
	// unreachable holds the last failure of each advertised address that is being retried in the
	// background instead of in this round.
	unreachable []cluster.Answer
	dropped     []cluster.Answer  // see cluster.Observation.Dropped
	pauses      background.Pauses // pauses of this process during the round

	mu            sync.Mutex // guards the fields below
	queries       []*query
	secondQueries []*query // the second pass
	lists         []cluster.MemberList
	partLists     []cluster.MemberList
	final         *Round // nil until the round is over
}

// query tracks the requests to one endpoint in one pass, and their results.
type query struct {
	endpoint                 *endpoint
	answer                   cluster.Answer
	statusSentAt, readSentAt time.Time // zero unless the request is pending
	// checkOnly is true if the member already has another endpoint. The query only tests this address
	// for later rounds and does not affect the verdict.
	checkOnly bool
}

func (o *Observer) startRound() startedRound {
	o.roundsStarted.Add(1)
	r := &round{observer: o, start: time.Now()}
	r.pauses.RecordRunning(r.start)
	o.mu.Lock()
	defer o.mu.Unlock()
	r.prevLeader, r.prevMembers, r.conflictingIDs, r.mark = o.leader, o.list, o.conflictingIDs, o.mark
	r.dropped, r.recalled = o.droppedAnswers(), o.recalled
	for _, e := range o.endpoints {
		if e.standby {
			continue
		}
		if q := r.newQuery(e); q.answer.StatusFailure == nil {
			e.activeRounds++
			r.queries = append(r.queries, q)
		} else {
			r.unreachable = append(r.unreachable, q.answer)
		}
	}
	return r
}

// newQuery prepares the query for an endpoint. The query starts out as pending, so partial results
// show it as unanswered.
//
// If the endpoint is still being retried in the background, the query is filled in with the endpoint's last
// failure and should not be sent. The exception is when the failure can count against the member, which
// requires a fresh result.
func (r *round) newQuery(e *endpoint) *query {
	e.mu.Lock()
	defer e.mu.Unlock()
	q := &query{
		endpoint: e,
		answer: cluster.Answer{
			Endpoint: e.URL, Configured: !e.Advertised, Wanted: e.expectedMember, Reached: e.search.found,
			Last: e.behind.Member, Former: e.sightings.FormerCluster(),
			Balanced: e.behind.Kind == cluster.SeveralMembers, Scattered: e.behind.PerCall,
		},
	}
	if f := e.search.failure; e.Advertised && f != nil && !r.observer.opts.judgesUnreached() {
		q.answer.StatusFailure = f
		q.answer.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: *f}
		return q
	}
	q.statusSentAt = time.Now()
	q.readSentAt = q.statusSentAt
	return q
}

// run executes the whole round: the first pass, any follow-up requests and the verdict.
func (r *round) run(ctx context.Context) {
	var pauseWatcher sync.WaitGroup
	defer pauseWatcher.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	pauseWatcher.Go(func() { r.pauses.Watch(ctx) })
	detach := context.AfterFunc(r.observer.ctx, stop) // Closing the Observer cancels the round.
	defer detach()

	r.firstPass(ctx)
	r.askForLeaders(ctx)
	r.followUp(ctx)
	r.fetchPartLists(ctx)
	if endpoints := cluster.EndpointsToRecheck(r.observation()); endpoints != nil {
		r.secondPass(ctx, endpoints)
		r.fetchPartLists(ctx)
	}
	result := judgeRound(r.observation())
	r.mu.Lock()
	r.final = &result
	r.mu.Unlock()
	found := r.checkRevisions(&result)
	r.observer.updateFromRound(r, result.Verdict)
	r.observer.release(r.queries)
	closed := r.observer.ctx.Err() != nil // The cancelled calls would look like an outage.
	if r.observer.opts.OnRound != nil && !closed {
		r.observer.opts.OnRound(Round{Observation: result.Observation, Verdict: result.Verdict, NewFindings: found})
	}
}

// firstPass queries all known endpoints and fetches the member list.
func (r *round) firstPass(ctx context.Context) {
	var wg sync.WaitGroup
	for _, q := range r.queries {
		wg.Go(func() { r.send(ctx, q) })
	}
	if source := r.memberListSource(); source != nil {
		r.fetchMemberListWithFallback(ctx, source)
	}

	// Without a quorum, the reads use up most of the deadline, and a command has no later round. So if the reads
	// are slow, start querying the other members in the list before the reads finish.
	if r.observer.opts.judgesUnreached() || r.prevMembers == nil {
		done := make(chan struct{})
		timer := time.AfterFunc(roundGrace, func() {
			defer close(done)
			r.queryDiscovered(ctx, r.membership())
		})
		defer func() {
			if !timer.Stop() {
				<-done
			}
		}()
	}
	wg.Wait()
}

// result implements startedRound.
func (r *round) result() Round {
	r.mu.Lock()
	final := r.final
	r.mu.Unlock()
	if final != nil {
		return *final
	}
	return judgeRound(r.observation())
}

// followUp sends the requests that the first pass showed to be necessary. It repeats Status calls
// that may be stale, fetches the member list if there is no confirmed one, detects load balancers,
// and queries listed members that have no endpoint yet.
func (r *round) followUp(ctx context.Context) {
	m := r.membership()
	if asked := r.askAgain(ctx, m); asked {
		m = r.membership()
	}
	if balanced := r.detectBalancers(ctx, m); balanced {
		m = r.membership()
	}

	// Newly discovered members may report a different leader, or be the first ones with a quorum.
	if discovered := r.queryDiscovered(ctx, m); discovered {
		r.askAgain(ctx, r.membership())
	}
}

// askAgain repeats the Status calls that may be stale, and asks for a better member list. It reports whether it
// has sent any request.
func (r *round) askAgain(ctx context.Context, m cluster.Membership) bool {
	staleStatus, listSources := r.staleStatus(), r.betterMemberListSources(m)
	var wg sync.WaitGroup
	for _, q := range staleStatus {
		wg.Go(func() { r.refreshStatus(ctx, q) })
	}
	for _, q := range listSources {
		wg.Go(func() { r.fetchMemberList(ctx, q) })
	}
	wg.Wait()
	return len(staleStatus)+len(listSources) > 0
}

// queryDiscovered queries the listed members that have no endpoint yet, and reports whether there
// were any.
func (r *round) queryDiscovered(ctx context.Context, m cluster.Membership) bool {
	if len(m.List) == 0 {
		m.List = r.recalled.membersToAsk(m.Main)
	}

	var wg sync.WaitGroup
	found := slices.Concat(r.joinRecalled(m), r.observer.discover(m))
	for _, e := range found {
		q := r.newQuery(e)
		q.checkOnly = m.Covers(e.expectedMember)
		r.mu.Lock()
		r.queries = append(r.queries, q)
		r.mu.Unlock()
		wg.Go(func() { r.send(ctx, q) })
	}
	wg.Wait()
	return len(found) > 0
}

// queriesWhere returns the queries that match so far. It holds r.mu while it calls matches.
func (r *round) queriesWhere(matches func(*query) bool) []*query {
	r.mu.Lock()
	defer r.mu.Unlock()
	return lists.Filter(r.queries, matches)
}

// queriesAt returns the queries to the given endpoints.
func (r *round) queriesAt(endpoints []string) []*query {
	return r.queriesWhere(func(q *query) bool { return slices.Contains(endpoints, q.endpoint.URL) })
}

// membership returns the cluster's membership according to the responses so far.
func (r *round) membership() cluster.Membership { return cluster.Judge(r.observation()).Membership() }

// send issues the Status call and the linearizable read concurrently, and stores the results in q.
func (r *round) send(ctx context.Context, q *query) {
	readCtx, cancelRead := context.WithTimeout(ctx, r.observer.opts.LinearizableTimeout)
	defer cancelRead()
	now := time.Now()
	r.mu.Lock()
	q.statusSentAt, q.readSentAt = now, now
	r.mu.Unlock()

	var wg sync.WaitGroup
	var cancelTimer *time.Timer
	wg.Go(func() {
		st, fail := r.status(ctx, q)
		r.subtractProcessPause(fail)
		r.mu.Lock()
		q.answer.Status, q.answer.StatusFailure, q.answer.StatusAt = st, fail, timeOfResult(now, fail)
		q.statusSentAt = time.Time{}
		r.mu.Unlock()
		if fail != nil && fail.Reason.Down() {
			// The member is down, so its read will not succeed. Cancel the read as soon as it has waited
			// long enough to count as evidence against a quorum.
			cancelTimer = time.AfterFunc(time.Until(now.Add(cluster.MinReadWait+50*time.Millisecond)), cancelRead)
		}
	})
	read := q.endpoint.ConfirmingRead(readCtx)
	read.Ended = time.Now()
	r.subtractProcessPause(&read.Failure)
	r.mu.Lock()
	q.answer.Read = read
	q.readSentAt = time.Time{}
	r.mu.Unlock()
	wg.Wait()
	if cancelTimer != nil {
		cancelTimer.Stop()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	checkIdentity(&q.answer)
}

// timeOfResult returns cluster.Answer.StatusAt for a request that has just ended.
func timeOfResult(sent time.Time, fail *cluster.Failure) time.Time {
	if fail != nil && fail.Unanswered() {
		return sent
	}
	return time.Now()
}

// observation returns the responses so far. A pending call is reported as a timeout, with the time
// that it has waited.
func (r *round) observation() cluster.Observation {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	obs := cluster.Observation{
		Cluster: r.observer.opts.Cluster.Name, Start: r.start, End: now,
		Lists: slices.Clone(r.lists), PartLists: slices.Clone(r.partLists), Dropped: r.dropped,
		Remembered: r.prevMembers, Rivals: r.conflictingIDs, Vantage: r.observer.opts.Vantage,
	}
	if peerLinks := r.observer.opts.PeerLinks; peerLinks != nil {
		obs.Connected, obs.Disconnected = peerLinks()
	}
	if unheard := r.observer.opts.UnheardByLeader; unheard != nil {
		obs.Unheard = unheard()
	}
	for _, q := range r.queries {
		if !q.checkOnly {
			obs.Answers = append(obs.Answers, r.partialAnswer(q, now))
		}
	}
	obs.Answers = append(obs.Answers, r.unreachable...)
	for _, q := range r.secondQueries {
		obs.Second = append(obs.Second, r.partialAnswer(q, now))
	}
	return r.recalled.applyTo(obs)
}

func (r *round) partialAnswer(q *query, now time.Time) cluster.Answer {
	a := q.answer
	if !q.statusSentAt.IsZero() {
		a.StatusFailure = &cluster.Failure{Reason: cluster.ReasonTimeout, Text: "no response yet", After: now.Sub(q.statusSentAt)}
		a.StatusAt = q.statusSentAt
		r.subtractProcessPause(a.StatusFailure)
	}
	if !q.readSentAt.IsZero() {
		a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: cluster.Failure{
			Reason: cluster.ReasonTimeout, Text: "no response yet", After: now.Sub(q.readSentAt),
		}}
		r.subtractProcessPause(&a.Read.Failure)
	}
	checkIdentity(&a)
	return a
}

// staleStatus returns the queries whose Status should be requested again. Status and the read are
// sent together, so Status may predate an election that the read waited for. We suspect this if the
// read ran in a different term, or if the leader differs between members or from the last round.
// Queries whose read failed are included too, because the member may since have noticed that its
// leader is gone.
//
// After a leader change, the Status RPC is not repeated if all members agree on the new leader and
// served their reads in the new term. A response from before the election would show the previous
// term.
func (r *round) staleStatus() []*query {
	r.mu.Lock()
	defer r.mu.Unlock()

	claims := map[cluster.Claim]bool{}
	allInNewTerm := true
	for _, q := range r.queries {
		if c, ok := q.answer.Claim(); ok {
			claims[c] = true
			allInNewTerm = allInNewTerm && c.Term > r.prevLeader.Term && q.answer.Read.Term == c.Term
		}
	}
	if r.prevLeader.Leader != 0 && !allInNewTerm {
		claims[r.prevLeader] = true
	}

	var staleStatus []*query
	for _, q := range r.queries {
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

func (r *round) refreshStatus(ctx context.Context, q *query) {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	sent := time.Now()
	st, fail := q.endpoint.Status(ctx)
	r.subtractProcessPause(fail)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case q.answer.Status == nil:
	case st != nil && st.MemberID == q.answer.Status.MemberID:
		q.answer.Status = st
	case fail != nil && wentDown(fail) && !q.answer.Read.Confirmed():
		// The member responded at the start of the round but went down before serving the read. Use the
		// newer result.
		q.answer.Status, q.answer.StatusFailure, q.answer.StatusAt = nil, fail, timeOfResult(sent, fail)
		if read := q.answer.Read; read.Failure.Reason == cluster.ReasonUnreachable || read.Failure.Reason == cluster.ReasonRefused {
			q.answer.StatusAt = read.Ended // The broken connection was the first sign.
		}
	}
}

// wentDown reports whether the follow-up Status call failed because the member is down, rather than
// because we did not wait long enough.
func wentDown(f *cluster.Failure) bool {
	return f.Reason.Down() && (f.Reason != cluster.ReasonTimeout || f.After >= followUpTimeout*9/10)
}

// secondPass queries the given endpoints again to confirm a suspected split brain. It must not
// start until the first pass has finished.
func (r *round) secondPass(ctx context.Context, endpoints []string) {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()

	again := lists.Map(r.queriesAt(endpoints), func(q *query) *query { return r.newQuery(q.endpoint) })
	r.mu.Lock()
	r.secondQueries = again
	r.mu.Unlock()

	background.Each(again, func(q *query) {
		r.send(ctx, q)

		r.mu.Lock()
		read, st := q.answer.Read, q.answer.Status
		r.mu.Unlock()
		if st != nil && read.Confirmed() && read.Term != st.Term {
			r.refreshStatus(ctx, q)
		}
	})
}

// memberListSource chooses the endpoint to ask for the member list. It prefers the endpoint that
// last supplied a list or seemed able to, and falls back to the first endpoint.
func (r *round) memberListSource() *query {
	r.observer.mu.Lock()
	url := r.observer.memberListURL
	r.observer.mu.Unlock()
	if len(r.queries) == 0 {
		return nil
	}
	return cmp.Or(lists.First(r.queries, func(q *query) bool { return q.endpoint.URL == url }), r.queries[0])
}

// fetchMemberListWithFallback requests the member list from one endpoint and, if that fails, from
// all the others concurrently. The fallback cannot wait for the first pass to finish, because
// without a quorum the reads use up the scrape's whole deadline.
func (r *round) fetchMemberListWithFallback(ctx context.Context, first *query) {
	if listed := r.fetchMemberList(ctx, first); listed {
		return
	}
	others := r.queriesWhere(func(q *query) bool { return q != first })
	background.Each(others, func(q *query) { r.fetchMemberList(ctx, q) })
}

// fetchMemberList asks for the member list and reports whether it got one.
func (r *round) fetchMemberList(ctx context.Context, q *query) bool {
	l, fail := q.endpoint.MemberList(ctx, maxMembers)
	r.mu.Lock()
	defer r.mu.Unlock()
	if fail != nil {
		q.answer.ListFailure = fail
		return false
	}
	r.lists = append(r.lists, l)
	return true
}

// betterMemberListSources returns the endpoints to ask for the member list after the first pass. It returns
// none if we already have a list from a member with a quorum. Otherwise it picks one member that has a
// quorum. If there is no such member, it returns all responding members so that the most up-to-date list can
// be chosen.
//
// It also returns all responding members if a member with a quorum sent a list that we could not decode. A
// member name with invalid UTF-8 breaks every member's list in some etcd versions, but not in others.
// Learners are skipped because they reject the call.
func (r *round) betterMemberListSources(m cluster.Membership) []*query {
	if m.Confirmed {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	hasMemberList := map[string]bool{}
	for _, l := range r.lists {
		hasMemberList[l.Endpoint] = true
	}
	seen := map[cluster.Identity]bool{}
	undecodable := slices.ContainsFunc(r.queries, func(q *query) bool {
		return q.answer.ListFailure != nil && q.answer.Read.Confirmed()
	})

	var sources []*query
	for _, q := range r.queries {
		id, read := q.answer.Identity(), q.answer.Read
		switch {
		case hasMemberList[q.endpoint.URL], q.answer.ListFailure != nil, read.Outcome == cluster.ReadNotApplicable,
			!q.answer.Answered(), id.Member != 0 && (id.Cluster != m.Main || seen[id]):
			continue
		}
		seen[id] = true
		if read.Confirmed() && !undecodable {
			return []*query{q}
		}
		sources = append(sources, q)
	}
	return sources
}

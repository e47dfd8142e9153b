package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// roundGrace is how long a running round can delay the next one. After that, the two run
// concurrently.
const roundGrace = 250 * time.Millisecond

// minRoundTime is the minimum timeout of a round. A caller with a shorter deadline returns early
// while the round continues. If the round were cancelled instead, its result would show every
// member as unresponsive.
const minRoundTime = time.Second

// overlapGrace replaces roundGrace while two or more rounds are running. It spaces the rounds so
// that no caller waits much longer than one round, even if members hang and every round takes five
// seconds.
const overlapGrace = 1250 * time.Millisecond

// maxRounds is how many rounds may run at once.
const maxRounds = 5

// maxOverrun is how long after its deadline an unfinished round may still supply partial results to callers.
// No responses arrive after the deadline, so the results only get older.
const maxOverrun = 2 * time.Second

// startedRound is the scheduler's interface to a round.
type startedRound interface {
	// run sends the requests and returns when all have finished or ctx ends.
	run(ctx context.Context)
	// result returns the finished round, or the answers so far.
	result() Round
}

// roundScheduler is the second stage of the scrape path. See collector/batch.go for an overview.
//
// It lets concurrent callers share a round without serving stale results. Callers that arrive while
// a round is running all wait for the next one. If the running round is slow, the next one starts
// concurrently. A caller whose deadline expires before its round starts gets the partial results of
// the newest running round, unless that round is stuck.
type roundScheduler struct {
	start func() startedRound
	grace time.Duration

	mu     sync.Mutex     // guards the fields below
	active []*sharedRound // running, oldest first
	// next is the round that new callers wait for. It has not started yet.
	next *sharedRound
	// timer starts the next round after a delay. It is nil if no start is scheduled.
	timer  *time.Timer
	wg     sync.WaitGroup
	closed bool
}

// sharedRound is a round and its waiting callers.
type sharedRound struct {
	began    time.Time
	deadline time.Time     // the latest deadline of the waiting callers
	round    startedRound  // nil until the round starts
	done     chan struct{} // closed when the round has ended, or will never start
}

// cutoff returns the time at which the round's requests are cancelled. The round must have started.
func (r *sharedRound) cutoff() time.Time {
	return r.began.Add(max(r.deadline.Sub(r.began), minRoundTime))
}

// get joins the next round and returns its result. See Observer.Observe.
func (s *roundScheduler) get(ctx context.Context) Round {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(etcd.LocalTimeout + etcd.LinearizableTimeout)
	}

	s.mu.Lock()
	if s.closed || ctx.Err() != nil {
		s.mu.Unlock()
		return emptyRound()
	}
	if s.next == nil {
		s.next = &sharedRound{done: make(chan struct{})}
	}
	joined := s.next
	if deadline.After(joined.deadline) {
		joined.deadline = deadline
	}
	s.advance()
	s.mu.Unlock()

	background.Await(ctx, joined.done)
	s.mu.Lock()
	r := joined.round
	s.mu.Unlock()
	if r != nil {
		return r.result()
	}

	// Our round never started. Use a running round if there is one, because the members may well be
	// responding.
	if other, running := s.partial(); running {
		return other
	}
	return emptyRound()
}

// partial returns the partial result of the newest running round, ignoring a round that is more
// than maxOverrun past its deadline. If overdue rounds occupy all maxRounds slots, it returns an
// empty result marked UnknownStuck.
func (s *roundScheduler) partial() (Round, bool) {
	s.mu.Lock()
	running := len(s.active)
	if running == 0 {
		s.mu.Unlock()
		return Round{}, false
	}
	newest := s.active[running-1]
	s.mu.Unlock()

	switch {
	case time.Since(newest.cutoff()) <= maxOverrun:
		return newest.round.result(), true
	case running == maxRounds:
		return Round{Verdict: cluster.Verdict{QuorumUnknown: cluster.UnknownStuck}}, true
	}
	return Round{}, false
}

// emptyRound returns the result for a caller that ran out of time before any member could be
// queried.
func emptyRound() Round {
	now := time.Now()
	r := judgeRound(cluster.Observation{Start: now, End: now})
	r.Verdict.QuorumUnknown = cluster.UnknownDeadlineTooShort
	return r
}

// advance starts the next round if it may start now, or arranges for it to start
// later. The caller must hold mu.
func (s *roundScheduler) advance() {
	if s.next == nil || len(s.active) >= maxRounds || s.closed {
		return // This method is called again when a running round finishes.
	}
	if n := len(s.active); n > 0 {
		grace := s.grace
		if n > 1 {
			grace = overlapGrace
		}
		if age := time.Since(s.active[n-1].began); age < grace {
			s.advanceIn(grace - age)
			return
		}
	}

	r := s.next
	s.next = nil
	// Skip a round whose deadline has already passed, because every member would appear to be down.
	if !time.Now().Before(r.deadline) {
		close(r.done)
		return
	}
	r.began, r.round = time.Now(), s.start()
	s.active = append(s.active, r)
	s.wg.Go(func() { s.run(r) })
}

// advanceIn calls advance after d. The caller must hold mu.
func (s *roundScheduler) advanceIn(d time.Duration) {
	if s.timer != nil {
		return
	}
	s.wg.Add(1)
	s.timer = time.AfterFunc(d, func() {
		defer s.wg.Done()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.timer = nil
		s.advance()
	})
}

func (s *roundScheduler) run(r *sharedRound) {
	ctx, cancel := context.WithDeadline(context.Background(), r.cutoff())
	defer cancel()
	r.round.run(ctx)
	close(r.done)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = slices.DeleteFunc(s.active, func(a *sharedRound) bool { return a == r })
	s.advance()
}

// close prevents further rounds, and returns when the running ones have ended.
func (s *roundScheduler) close() {
	s.mu.Lock()
	if s.next != nil && !s.closed {
		close(s.next.done)
	}
	s.closed = true
	if s.timer != nil && s.timer.Stop() {
		s.wg.Done()
	}
	s.mu.Unlock()
	s.wg.Wait()
}

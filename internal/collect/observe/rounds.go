package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// roundGrace is the age at which a running round no longer delays the next one,
// which then starts beside it.
const roundGrace = 250 * time.Millisecond

// minRoundTime is the minimum time that a round gets. A caller with less time
// leaves before the end. If the round were cut short with that caller, every
// member would look silent to all the others.
const minRoundTime = time.Second

// overlapGrace replaces roundGrace if two rounds are running. With it, nobody waits much longer
// than for one round, even if members hang and each takes five seconds.
const overlapGrace = 1250 * time.Millisecond

// maxRounds is how many rounds may run at once.
const maxRounds = 5

// maxOverrun is how long after its deadline a round is still shown to callers that arrived after
// it began. Its requests have ended by then, so its answers only get older.
const maxOverrun = 2 * time.Second

// startedRound is a round that has started.
type startedRound interface {
	// run asks the questions and returns when all are answered or ctx ends.
	run(ctx context.Context)
	// result returns the finished round, or the answers so far.
	result() Round
}

// rounds is the second step on the way of a scrape, which collector/batch.go explains.
//
// It shares rounds among callers without ever returning an old one. A caller
// that arrives while a round is running waits for the next, together with all
// others that arrive meanwhile. If the running round takes long, the next one
// starts beside it. Only a caller that has to leave before its round can start
// gets the answers so far of the newest running round, unless that is stuck.
type rounds struct {
	start func() startedRound
	grace time.Duration

	mu     sync.Mutex     // guards the fields below
	active []*sharedRound // running, oldest first
	next   *sharedRound   // not started
	timer  *time.Timer    // starts next; nil if not set
	wg     sync.WaitGroup
	closed bool
}

// sharedRound is a round and its waiting callers.
type sharedRound struct {
	began    time.Time
	deadline time.Time     // the latest deadline of the waiting callers
	r        startedRound  // nil until it starts
	done     chan struct{} // closed when the round has ended, or will never start
}

// cutoff returns when the requests of a round that has started are cancelled.
func (r *sharedRound) cutoff() time.Time {
	return r.began.Add(max(r.deadline.Sub(r.began), minRoundTime))
}

func (s *rounds) get(ctx context.Context) Round {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(etcd.LocalTimeout + etcd.LinearizableTimeout)
	}

	s.mu.Lock()
	if s.closed || ctx.Err() != nil {
		s.mu.Unlock()
		return unanswered()
	}
	if s.next == nil {
		s.next = &sharedRound{done: make(chan struct{})}
	}
	mine := s.next
	if deadline.After(mine.deadline) {
		mine.deadline = deadline
	}
	s.advance()
	s.mu.Unlock()

	select {
	case <-mine.done:
	case <-ctx.Done():
	}
	s.mu.Lock()
	r := mine.r
	s.mu.Unlock()
	if r != nil {
		return r.result()
	}

	// Ours never started, which does not mean that the members are silent.
	if other, running := s.soFar(); running {
		return other
	}
	return unanswered()
}

// soFar returns the answers so far of the newest running round, if there is one. A round that is
// well past its deadline does not count. If such rounds leave no room for another one, the result
// has no answers and says that they are stuck.
func (s *rounds) soFar() (Round, bool) {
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
		return newest.r.result(), true
	case running == maxRounds:
		return Round{Verdict: cluster.Verdict{QuorumUnknown: cluster.UnknownStuck}}, true
	}
	return Round{}, false
}

// unanswered returns an empty round, for callers that come too late to ask any
// member.
func unanswered() Round {
	now := time.Now()
	r := judged(cluster.Observation{Start: now, End: now})
	r.Verdict.QuorumUnknown = cluster.UnknownDeadlineTooShort
	return r
}

// advance starts the next round if it may start now, or arranges for it to start
// later. The caller holds mu.
func (s *rounds) advance() {
	if s.next == nil || len(s.active) >= maxRounds || s.closed {
		return // the end of a running round calls advance again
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
	if !time.Now().Before(r.deadline) { // with no time to answer, every member would look dead
		close(r.done)
		return
	}
	r.began, r.r = time.Now(), s.start()
	s.active = append(s.active, r)
	s.wg.Go(func() { s.run(r) })
}

// advanceIn calls advance after d. The caller holds mu.
func (s *rounds) advanceIn(d time.Duration) {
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

func (s *rounds) run(r *sharedRound) {
	ctx, cancel := context.WithDeadline(context.Background(), r.cutoff())
	defer cancel()
	r.r.run(ctx)
	close(r.done)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = slices.DeleteFunc(s.active, func(a *sharedRound) bool { return a == r })
	s.advance()
}

// close prevents further rounds, and returns when the running ones have ended.
func (s *rounds) close() {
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

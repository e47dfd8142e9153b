package fleet

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// stallFollowUpDelay is how long after a stall its consequences are looked up. A leader looks for expired
// leases every half second.
const stallFollowUpDelay = time.Second

// Stalls are those of one member. A value is immutable.
type Stalls struct {
	Total  map[cluster.StallCause]uint64 // since monitoring began
	Last   cluster.Stall                 // zero if there was none
	Recent []cluster.Stall               // of about the last hour, oldest first
}

// Count is the number of stalls of any cause since monitoring began.
func (s Stalls) Count() (n uint64) {
	for _, total := range s.Total {
		n += total
	}
	return n
}

// with returns the stalls after one more. Of several continuations in a row, the last is kept.
func (s Stalls) with(stall cluster.Stall) Stalls {
	next := Stalls{Total: map[cluster.StallCause]uint64{}, Last: s.Last}
	maps.Copy(next.Total, s.Total)
	if !stall.Continues {
		next.Total[stall.Cause]++
		next.Last = stall
	}

	for _, old := range s.Recent {
		if stall.Ended.Sub(old.Ended) < cluster.StallWindow && (!old.Continues || !stall.Continues) {
			next.Recent = append(next.Recent, old)
		}
	}
	next.Recent = append(next.Recent, stall)
	return next
}

// stalls holds the stalls of a cluster's members, and what is needed to find the next one.
type stalls struct {
	waits waits

	mu        sync.Mutex            // guards the fields below
	byMember  map[cluster.ID]Stalls // replaced, never changed; nil if nothing looks for stalls
	histories map[cluster.ID]*stallHistory
	hashing   cluster.Wait // our last comparison of hashes; To is zero while it runs
}

func newStalls() *stalls {
	return &stalls{
		waits:     waits{ended: make(chan struct{}, 1), probes: map[probeOf]*probing{}, finished: map[cluster.ID][]cluster.Wait{}},
		histories: map[cluster.ID]*stallHistory{},
	}
}

// all returns the stalls by member. The map must not be changed.
func (s *stalls) all() map[cluster.ID]Stalls {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byMember
}

// stallHistory returns the history of a member. The caller holds mu.
func (s *stalls) stallHistory(id cluster.ID) *stallHistory {
	if s.histories[id] == nil {
		s.histories[id] = &stallHistory{}
	}
	return s.histories[id]
}

// record takes note of a round.
func (s *stalls) record(v *cluster.Verdict) {
	s.waits.record(v)

	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range v.Members {
		if m := &v.Members[i]; m.Status != nil {
			s.stallHistory(m.ID).recordSize(m.Status.DBSize, v.Start)
		}
	}
}

// hash records that we begin to compare hashes. The caller must call done afterwards.
func (s *stalls) hash() (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hashing = cluster.Wait{From: time.Now()}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.hashing.To = time.Now()
	}
}

// find examines each member, and returns the new stalls.
func (s *stalls) find(members map[cluster.ID]string, digests map[cluster.ID]cluster.Digest, waits map[cluster.ID][]cluster.Wait) []cluster.Stall {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.histories, func(id cluster.ID, _ *stallHistory) bool { return members[id] == "" })

	var found []cluster.Stall
	next := make(map[cluster.ID]Stalls, len(members))
	for _, id := range slices.Sorted(maps.Keys(members)) {
		past := s.byMember[id]
		e := cluster.StallEvidence{Member: id, Now: time.Now(), Waits: waits[id]}
		if n := len(past.Recent); n > 0 {
			e.Previous = past.Recent[n-1]
		}
		s.stallHistory(id).complete(&e, digests[id], s.hashing)

		for _, stall := range cluster.FindStalls(e) {
			past = past.with(stall)
			if !stall.Continues {
				found = append(found, stall)
			}
		}
		next[id] = past
	}
	s.byMember = next
	return found
}

// leasesExpired counts the leases that have expired since a time. Only the leader counts them, and
// it may have changed, so that there were none is known only from all members.
func (s *stalls) leasesExpired(since time.Time, digests map[cluster.ID]cluster.Digest) cluster.Opt[int] {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum, complete := 0, len(s.histories) > 0
	for id, t := range s.histories {
		n, known := t.leasesExpired(since, digests[id]).Get()
		sum, complete = sum+n, complete && known
	}
	if sum == 0 && !complete {
		return cluster.Opt[int]{}
	}
	return cluster.Known(sum)
}

// monitorStalls looks for stalls whenever a wait has ended or the members' metrics have been read,
// until ctx ends. It makes requests only after a wait or a stall.
func (m *monitor) monitorStalls(ctx context.Context, w Schedule) {
	if !w.Digest && !w.Probe.Enabled {
		return
	}
	ticker := time.NewTicker(w.MetricsInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-m.stalls.waits.ended:
		}

		found := m.findStalls(ctx, w)
		m.reportStalls(ctx, w, found)
	}
}

// metricsWereRead makes monitorStalls examine them.
func (m *monitor) metricsWereRead() { background.Wake(m.stalls.waits.ended) }

// findStalls returns the new stalls. Health and metrics show them at once.
func (m *monitor) findStalls(ctx context.Context, w Schedule) []cluster.Stall {
	members := m.labels.all()
	waits := m.stalls.waits.take(members)
	for id := range waits {
		waits[id] = slices.DeleteFunc(waits[id], func(w cluster.Wait) bool { return ourOwn(w, m.pauses) })
	}
	maps.DeleteFunc(waits, func(_ cluster.ID, list []cluster.Wait) bool { return len(list) == 0 })

	digests := m.stallDigests(ctx, w, len(waits) > 0)
	for id := range waits {
		if digests[id].At.IsZero() { // only the size of its database can reveal a defragmentation
			m.observeNow(ctx)
			break
		}
	}
	if ctx.Err() != nil {
		return nil // the evidence is incomplete
	}

	// The evidence for causes is the same, and complete only now.
	m.causes.measure(members, digests, time.Now().Add(-2*w.MetricsInterval), time.Now())

	found := m.stalls.find(members, digests, waits)
	if len(found) > 0 {
		m.forgetView()
	}
	return found
}

// stallDigests returns the members' own metrics, if they are monitored. If fresh is set, it reads
// them first.
func (m *monitor) stallDigests(ctx context.Context, w Schedule, fresh bool) map[cluster.ID]cluster.Digest {
	if cfg, _ := m.settings(); !w.Digest || cfg.NoMemberMetrics {
		return nil
	}
	if fresh {
		m.follow().Refresh(ctx, 0, m.slots)
	}
	return m.metrics.Digests()
}

// observeNow makes a round that starts after the call.
func (m *monitor) observeNow(ctx context.Context) cluster.Verdict {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	return m.observe(ctx)
}

// reportStalls finds out what followed the stalls, and publishes one event for each. If ctx ends
// first, the events say that it is unknown.
func (m *monitor) reportStalls(ctx context.Context, w Schedule, found []cluster.Stall) {
	if len(found) == 0 {
		return
	}
	labels := m.labels.all()

	var after cluster.Verdict
	var digests map[cluster.ID]cluster.Digest
	if background.Sleep(ctx, stallFollowUpDelay) {
		after = m.observeNow(ctx)
		digests = m.stallDigests(ctx, w, true)
	}

	events := make([]event, len(found))
	for i, s := range found {
		s.Election = m.terms.changed(s.Began, after.Term)
		s.LeasesExpired = m.stalls.leasesExpired(s.Began, digests)
		events[i] = stallEvent(s, labels[s.Member]).at(s.Ended, m.name)
	}
	m.publish(fold(events)...)
}

// stallEvent returns the event of a stall. What is unknown is left out of its data.
func stallEvent(s cluster.Stall, member string) event {
	attrs := []slog.Attr{slog.Float64("seconds", s.Length.Round(time.Millisecond).Seconds()), slog.String("cause", string(s.Cause))}
	if elected, known := s.Election.Get(); known {
		attrs = append(attrs, slog.Bool("election", elected))
	}
	if n, known := s.LeasesExpired.Get(); known {
		attrs = append(attrs, slog.Int("leases_expired", n))
	}
	return newEvent(store.MemberStalled, member, s.Describe(member), attrs...)
}

// recentStalls returns the stalls by which health is judged; nil if there are none.
func recentStalls(all map[cluster.ID]Stalls) (recent map[cluster.ID][]cluster.Stall) {
	for id, s := range all {
		if len(s.Recent) == 0 {
			continue
		}
		if recent == nil {
			recent = map[cluster.ID][]cluster.Stall{}
		}
		recent[id] = s.Recent
	}
	return recent
}

// terms remembers when the current raft term was first seen, to tell whether there was an election.
type terms struct {
	mu     sync.Mutex // guards the fields below
	term   uint64     // 0 before the first round with a leader
	first  time.Time  // the start of that round
	newest time.Time  // the start of the first round that saw term
}

// record takes note of a round.
func (t *terms) record(v *cluster.Verdict) {
	term, known := v.Term.Get()
	t.mu.Lock()
	defer t.mu.Unlock()
	if !known || term == t.term || v.Start.Before(t.newest) {
		return
	}
	if t.term == 0 {
		t.first = v.Start
	}
	t.term, t.newest = term, v.Start
}

// changed reports whether a new term was first seen after a time. It is unknown if the current
// term is.
func (t *terms) changed(since time.Time, current cluster.Opt[uint64]) cluster.Opt[bool] {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := current.Get(); !known {
		return cluster.Opt[bool]{}
	}
	return cluster.Known(t.newest.After(t.first) && t.newest.After(since.Add(-time.Second)))
}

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
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// stallFollowUpDelay is how long we wait after a stall before checking for elections and expired
// leases. The leader checks for expired leases every half second.
const stallFollowUpDelay = time.Second

// Stalls summarises one member's stalls. It is immutable.
type Stalls struct {
	Total  map[cluster.StallCause]uint64 // since monitoring began
	Last   cluster.Stall                 // zero if there was none
	Recent []cluster.Stall               // roughly the last hour's stalls, oldest first
}

// Count is the number of stalls of any cause since monitoring began.
func (s Stalls) Count() (n uint64) {
	for _, total := range s.Total {
		n += total
	}
	return n
}

// with returns a copy of s with the stall added. A stall that merely continues the previous one is not
// counted in Total, and Recent keeps only the latest such continuation.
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

// stallTracker detects and records the stalls of a cluster's members.
type stallTracker struct {
	waits waitTracker

	mu sync.Mutex // guards the fields below
	// byMember is replaced on every update and never modified in place. It is nil if stall detection
	// is not running.
	byMember  map[cluster.ID]Stalls
	histories map[cluster.ID]*stallHistory
	// hashing is the period of our last hash comparison. Its To field is zero while the comparison is
	// running.
	hashing cluster.Wait
}

func newStallTracker() *stallTracker {
	return &stallTracker{
		waits:     waitTracker{ended: make(chan struct{}, 1), probes: map[probeKey]*probeState{}, finished: map[cluster.ID][]cluster.Wait{}},
		histories: map[cluster.ID]*stallHistory{},
	}
}

// all returns the stalls by member. The map must not be changed.
func (s *stallTracker) all() map[cluster.ID]Stalls {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byMember
}

// reset forgets all stalls.
func (s *stallTracker) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byMember = nil
}

// forgetMetricsBefore discards the members' counters that were last read before the given time. Otherwise,
// a long sync at any time in a gap of hours would count as a stall that has just ended.
func (s *stallTracker) forgetMetricsBefore(cutoff time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hist := range s.histories {
		if hist.syncs.At.Before(cutoff) {
			hist.samples = nil
		}
	}
}

// stallHistory returns the history of a member. The caller must hold mu.
func (s *stallTracker) stallHistory(id cluster.ID) *stallHistory {
	if s.histories[id] == nil {
		s.histories[id] = &stallHistory{}
	}
	return s.histories[id]
}

// record updates the wait tracker and the database sizes from a round.
func (s *stallTracker) record(v *cluster.Verdict) {
	s.waits.record(v)

	s.mu.Lock()
	defer s.mu.Unlock()
	for m := range v.EachMember {
		if m.Status != nil {
			s.stallHistory(m.ID).recordSize(m.Status.DBSize, v.Start)
		}
	}
}

// beginHashing records the start of a hash comparison. The caller must call done when it finishes.
func (s *stallTracker) beginHashing() (done func()) {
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
func (s *stallTracker) find(members map[cluster.ID]string, digests map[cluster.ID]cluster.Digest, waits map[cluster.ID][]cluster.Wait) []cluster.Stall {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.histories, func(id cluster.ID, _ *stallHistory) bool { return members[id] == "" })

	var newStalls []cluster.Stall
	next := make(map[cluster.ID]Stalls, len(members))
	for _, id := range slices.Sorted(maps.Keys(members)) {
		memberStalls := s.byMember[id]
		e := cluster.StallEvidence{Member: id, Now: time.Now(), Waits: waits[id]}
		if n := len(memberStalls.Recent); n > 0 {
			e.Previous = memberStalls.Recent[n-1]
		}
		s.stallHistory(id).fillEvidence(&e, digests[id], s.hashing)

		for _, stall := range cluster.FindStalls(e) {
			memberStalls = memberStalls.with(stall)
			if !stall.Continues {
				newStalls = append(newStalls, stall)
			}
		}
		next[id] = memberStalls
	}
	s.byMember = next
	return newStalls
}

// leasesExpired returns the number of leases that have expired since the given time. Only the
// leader counts expiries, and the leader may have changed. A sum of zero is therefore reported as
// unknown unless every member's counter was read.
func (s *stallTracker) leasesExpired(since time.Time, digests map[cluster.ID]cluster.Digest) cluster.Opt[int] {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum, complete := 0, len(s.histories) > 0
	for id, hist := range s.histories {
		n, known := hist.leasesExpired(since, digests[id]).Get()
		sum, complete = sum+n, complete && known
	}
	return cluster.KnownIf(sum, sum > 0 || complete)
}

// monitorStalls checks for stalls after each delayed read and each metrics refresh, until ctx ends.
// It sends extra requests only after a delayed read or a stall.
func (m *monitor) monitorStalls(ctx context.Context, sched Schedule) {
	if !sched.Digest && !sched.Probe.Enabled {
		// A reload may have disabled the probes, and nothing would update what they last showed.
		m.stalls.reset()
		m.causes.reset()
		return
	}
	ticker := time.NewTicker(sched.MetricsInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-m.stalls.waits.ended:
		}

		newStalls := m.findStalls(ctx, sched)
		m.reportStalls(ctx, sched, newStalls)
	}
}

// triggerStallCheck wakes monitorStalls to examine newly fetched metrics.
func (m *monitor) triggerStallCheck() { background.Wake(m.stalls.waits.ended) }

// findStalls detects and returns new stalls. They appear in the health status and metrics
// immediately.
func (m *monitor) findStalls(ctx context.Context, sched Schedule) []cluster.Stall {
	members := m.labels.all()
	waits := m.stalls.waits.take(members)
	for id := range waits {
		waits[id] = slices.DeleteFunc(waits[id], func(w cluster.Wait) bool { return causedByProcessPause(w, m.pauses) })
	}
	maps.DeleteFunc(waits, func(_ cluster.ID, list []cluster.Wait) bool { return len(list) == 0 })

	digests := m.digestsAfterWaits(ctx, sched, waits)
	for id := range waits {
		if digests[id].At.IsZero() { // Without metrics, only the database size can reveal a defragmentation.
			m.observeNow(ctx)
			break
		}
	}
	if ctx.Err() != nil {
		return nil // the evidence is incomplete
	}

	// The cause tracker needs the same up-to-date digests, so update it here.
	m.causes.measure(members, digests, m.digestCutoff(time.Now(), sched.MetricsInterval), time.Now())

	span := maxReadingSpan(m.cadence.fetchInterval(time.Now(), sched.MetricsInterval))
	m.stalls.forgetMetricsBefore(time.Now().Add(-span))
	newStalls := m.stalls.find(members, digests, waits)
	if len(newStalls) > 0 {
		m.invalidateView()
	}
	return newStalls
}

// digestsAfterWaits returns the members' digests, or nil if member metrics are disabled. It waits for new ones
// only from members that kept us waiting, unless their metrics were already silent before.
func (m *monitor) digestsAfterWaits(ctx context.Context, sched Schedule, waits map[cluster.ID][]cluster.Wait) map[cluster.ID]cluster.Digest {
	if cfg, _ := m.settings(); !sched.Digest || cfg.NoMemberMetrics {
		return nil
	}

	if len(waits) > 0 {
		// A stall begins after the last probe that was answered, which is at most an interval earlier.
		began := earliestStart(waits).Add(-sched.MetricsInterval)
		m.metricsReader().Refresh(ctx, membermetrics.Want{
			Priority: membermetrics.Urgent, SkipSilentBefore: began, Awaited: slices.Collect(maps.Keys(waits)),
		})
	}
	return m.metrics.Digests()
}

// followUpDigests returns new digests of the members that have answered the requests from before the follow-up
// delay, or nil if member metrics are disabled.
func (m *monitor) followUpDigests(ctx context.Context, sched Schedule) map[cluster.ID]cluster.Digest {
	if cfg, _ := m.settings(); !sched.Digest || cfg.NoMemberMetrics {
		return nil
	}

	cutoff := time.Now().Add(-stallFollowUpDelay / 2)
	m.metricsReader().Refresh(ctx, membermetrics.Want{Priority: membermetrics.Urgent, SkipSilentBefore: cutoff})

	digests := m.metrics.Digests()
	maps.DeleteFunc(digests, func(_ cluster.ID, d cluster.Digest) bool { return d.At.Before(cutoff) })
	return digests
}

// reportStalls checks whether the stalls were followed by elections or expired leases, and
// publishes one event per stall. If ctx ends first, the events report those consequences as
// unknown.
func (m *monitor) reportStalls(ctx context.Context, sched Schedule, newStalls []cluster.Stall) {
	if len(newStalls) == 0 {
		return
	}
	labels := m.labels.all()

	var after cluster.Verdict
	var digests map[cluster.ID]cluster.Digest
	if background.Sleep(ctx, stallFollowUpDelay) {
		after = m.observeNow(ctx)
		digests = m.followUpDigests(ctx, sched)
	}

	events := make([]event, len(newStalls))
	for i, s := range newStalls {
		s.Election = m.terms.changed(s.Began, after.Term)
		s.LeasesExpired = m.stalls.leasesExpired(s.Began, digests)
		events[i] = stallEvent(s, labels[s.Member], after.Voters).at(s.Ended, m.name)
	}
	m.publish(capEvents(events)...)
}

// stallEvent builds the event for a stall, omitting attributes whose value is unknown.
func stallEvent(s cluster.Stall, member string, voters cluster.Opt[int]) event {
	attrs := []slog.Attr{
		slog.Float64("seconds", s.Length.Round(time.Millisecond).Seconds()), slog.String("cause", string(s.Cause)),
		optAttr("election", s.Election), optAttr("leases_expired", s.LeasesExpired),
	}

	if voters == cluster.Known(1) { // Nobody can replace the only voter, so the message omits elections.
		s.Election = cluster.Opt[bool]{}
	}
	return newEvent(store.MemberStalled, member, s.Describe(member), attrs...)
}

// termTracker remembers when the current raft term was first seen, to tell whether there was an election.
type termTracker struct {
	mu     sync.Mutex // guards the fields below
	term   uint64     // 0 before the first round with a leader
	first  time.Time  // the start of the first round that saw any term
	newest time.Time  // the start of the first round that saw the current term
}

// record updates the current term from a round.
func (t *termTracker) record(v *cluster.Verdict) {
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

// changed reports whether the term has changed since the given time. The result is unknown if the
// current term is unknown.
func (t *termTracker) changed(since time.Time, current cluster.Opt[uint64]) cluster.Opt[bool] {
	t.mu.Lock()
	defer t.mu.Unlock()
	return cluster.KnownIf(t.newest.After(t.first) && t.newest.After(since.Add(-time.Second)), current.OK)
}

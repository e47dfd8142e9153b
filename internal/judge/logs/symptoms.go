package logs

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// symptoms holds the evidence of slowness that one member logged during a period.
type symptoms struct {
	from, to            time.Time
	firstSlow, lastSlow time.Time

	slowRequests tally // all slow requests
	traced       int64 // slow requests that have a trace
	truncated    int64 // lines truncated before a size or a duration
	raftWaits    tally // requests that spent their time waiting for raft
	slowApplies  tally // small writes whose apply was slow
	storeWaits   tally // small requests that were slow in the store
	cpuWaits     tally // small requests that were slow in steps that need only the CPU
	largeReads   requestLoad
	writes       requestLoad // all slow writes
	bigWrites    requestLoad // large values, and deletions of many keys

	unloggedWrites float64 // estimated total seconds of the slow writes dropped by sampling

	firstRevision, lastRevision revisionAt

	syncs, heartbeats, defrags, compactions               tally
	lateReadIndexes, elections, restarts, droppedMessages int64

	timeouts, refusals peerErrors
}

// requestLoad totals the duration and size of requests, and tracks the group that contributes the most.
type requestLoad struct {
	tally

	bytes         float64
	maxBytes      int64
	maxKeys       int64 // the largest number of keys in any one request
	dominantGroup string
	groupWeight   float64
}

func (l *requestLoad) addRequest(r *request, group string) {
	l.merge(requestLoad{
		n: 1, sum: r.took.Seconds(), longest: r.took,
		bytes: float64(r.bytes), maxBytes: r.bytes, maxKeys: r.keys, dominantGroup: group, groupWeight: float64(r.bytes + 100*r.keys + 100),
	})
}

// merge adds other to l. It finds the dominant group with the Boyer-Moore majority vote, which needs no
// counter for each group.
func (l *requestLoad) merge(other requestLoad) {
	l.tally.merge(other.tally)
	l.bytes, l.maxBytes, l.maxKeys = l.bytes+other.bytes, max(l.maxBytes, other.maxBytes), max(l.maxKeys, other.maxKeys)

	switch {
	case l.dominantGroup == other.dominantGroup:
		l.groupWeight += other.groupWeight
	case l.groupWeight < other.groupWeight:
		l.dominantGroup, l.groupWeight = other.dominantGroup, other.groupWeight-l.groupWeight
	default:
		l.groupWeight -= other.groupWeight
	}
}

type revisionAt struct {
	revision int64
	at       time.Time
}

type peerErrors struct {
	n    int64
	last time.Time

	// These fields describe the single error that the report quotes.
	peer     string // the peer's member ID
	text     string
	quotedAt time.Time
}

func (p *peerErrors) merge(other peerErrors) {
	// Prefer quoting a recent "no route" error to a timeout. Hosts rate-limit their ICMP rejections, so the
	// same fault produces both errors.
	saysLess := strings.Contains(p.text, "no route") && strings.Contains(other.text, "timeout") && other.last.Sub(p.quotedAt) < time.Minute
	if other.n > 0 && !saysLess {
		p.peer, p.text, p.quotedAt = other.peer, other.text, other.quotedAt
	}

	p.n += other.n
	p.last = laterTime(p.last, other.last)
}

// slowStepThreshold is the duration from which a step of a small request is too slow to be explained by the request's
// own work.
const slowStepThreshold = 50 * time.Millisecond

func (s *symptoms) addRequest(r *request, group string) {
	s.slowRequests.add(r.took)
	s.firstSlow, s.lastSlow = earlierTime(s.firstSlow, r.end), laterTime(s.lastSlow, r.end)
	if r.lines&traceLine != 0 && !r.stepsLost {
		s.traced++
	}
	if r.revision > 0 && r.op != opRead {
		s.addRevision(revisionAt{r.revision, r.end})
	}
	if r.op == opWrite || r.op == opDelete {
		s.writes.addRequest(r, group)
		s.unloggedWrites += float64(r.droppedBySampling) * r.took.Seconds()
	}

	switch worked := r.isExpensive(); {
	case worked && r.op == opRead:
		s.largeReads.addRequest(r, group)
	case worked:
		s.bigWrites.addRequest(r, group)
	case r.sizeLost:
		s.truncated++
	case r.deletesRange && r.lines&statsLine == 0: // Only that line counts the keys, so the request may have been large.
	case r.steps.computing >= slowStepThreshold && r.keys < largeKeyCount:
		s.cpuWaits.add(r.steps.computing)
	case r.applyTime >= slowStepThreshold: // With a lowered --warning-apply-duration, etcd also logs fast writes.
		s.slowApplies.add(r.applyTime)
	case r.steps.store >= slowStepThreshold:
		s.storeWaits.add(r.steps.store)
	case r.steps.raft > 0:
		s.raftWaits.add(r.steps.raft)
	}
}

func (s *symptoms) addRevision(r revisionAt) {
	if r.revision == 0 {
		return
	}
	if s.firstRevision.revision == 0 || r.revision < s.firstRevision.revision {
		s.firstRevision = r
	}
	if r.revision > s.lastRevision.revision {
		s.lastRevision = r
	}
}

func (s *symptoms) addPeerError(peer, text []byte) {
	one := peerErrors{n: 1, peer: string(peer[:min(len(peer), maxIDLength)]), text: truncateText(text), last: s.to, quotedAt: s.to}

	switch classifyDialError(text) {
	case byTimeouts:
		s.timeouts.merge(one)
	case byRefusals:
		s.refusals.merge(one)
	default:
	}
}

func (s *symptoms) merge(o *symptoms) {
	s.from, s.to = earlierTime(s.from, o.from), laterTime(s.to, o.to)
	s.firstSlow, s.lastSlow = earlierTime(s.firstSlow, o.firstSlow), laterTime(s.lastSlow, o.lastSlow)
	s.slowRequests.merge(o.slowRequests)
	s.raftWaits.merge(o.raftWaits)
	s.slowApplies.merge(o.slowApplies)
	s.storeWaits.merge(o.storeWaits)
	s.cpuWaits.merge(o.cpuWaits)
	s.syncs.merge(o.syncs)
	s.heartbeats.merge(o.heartbeats)
	s.defrags.merge(o.defrags)
	s.compactions.merge(o.compactions)

	s.largeReads.merge(o.largeReads)
	s.writes.merge(o.writes)
	s.bigWrites.merge(o.bigWrites)
	s.addRevision(o.firstRevision)
	s.addRevision(o.lastRevision)

	s.unloggedWrites += o.unloggedWrites
	s.traced += o.traced
	s.truncated += o.truncated
	s.lateReadIndexes += o.lateReadIndexes
	s.elections += o.elections
	s.restarts += o.restarts
	s.droppedMessages += o.droppedMessages
	s.timeouts.merge(o.timeouts)
	s.refusals.merge(o.refusals)
}

// symptomCount counts the lines that show that something was wrong.
func (s *symptoms) symptomCount() int64 {
	n := s.slowRequests.n + s.syncs.n + s.heartbeats.n + s.lateReadIndexes + s.droppedMessages + s.timeouts.n
	if !s.justRestarted() {
		n += s.elections + s.refusals.n
	}
	return n
}

// justRestarted reports whether a restart explains the elections and refused connections.
func (s *symptoms) justRestarted() bool { return s.restarts > 0 && s.elections < 10*s.restarts }

const (
	initialPeriodWidth = 5 // seconds
	maxPeriods         = 6000

	// An episode ends after maxQuietPeriods quiet periods, or once it has lasted for maxEpisodePeriods periods of the
	// initial width.
	maxQuietPeriods   = 2
	maxEpisodePeriods = 24
)

type periodKey struct {
	number int64
	member *member
}

// symptomBuckets holds each member's symptoms in time buckets of a few seconds. The buckets are widened if there are
// too many.
type symptomBuckets struct {
	width int64 // seconds
	all   map[periodKey]*symptoms
}

func newPeriods() symptomBuckets {
	return symptomBuckets{width: initialPeriodWidth, all: map[periodKey]*symptoms{}}
}

func (p *symptomBuckets) at(m *member, t time.Time) *symptoms {
	for len(p.all) >= maxPeriods {
		p.widen()
	}

	key := periodKey{number: max(0, t.Unix()) / p.width, member: m}
	s := p.all[key]
	if s == nil {
		s = &symptoms{}
		p.all[key] = s
	}
	s.from, s.to = earlierTime(s.from, t), laterTime(s.to, t)
	return s
}

func (p *symptomBuckets) widen() {
	wider := map[periodKey]*symptoms{}
	for _, key := range p.sorted() {
		s := p.all[key]
		key.number /= 2
		if wider[key] == nil {
			wider[key] = s
		} else {
			wider[key].merge(s)
		}
	}
	p.width, p.all = 2*p.width, wider
}

func (p *symptomBuckets) sorted() []periodKey {
	return slices.SortedFunc(maps.Keys(p.all), func(a, b periodKey) int { return cmp.Compare(a.number, b.number) })
}

// episode holds each member's symptoms for a span of time that is analysed as a whole. A long log can contain
// many episodes with different causes.
type episode map[*member]*symptoms

func (ep episode) add(m *member, s *symptoms) {
	if ep[m] == nil {
		ep[m] = &symptoms{}
	}
	ep[m].merge(s)
}

// total returns the combined symptoms of all members.
func (ep episode) total() *symptoms {
	var total symptoms
	for _, m := range ep.members() {
		total.merge(ep[m])
	}
	return &total
}

func (ep episode) members() []*member {
	return slices.SortedFunc(maps.Keys(ep), func(a, b *member) int { return cmp.Compare(a.label, b.label) })
}

// episodes yields the episodes in chronological order.
func (p *symptomBuckets) episodes(yield func(episode) bool) {
	current := episode{}
	var first, previous int64
	for _, key := range p.sorted() {
		// The length limit is in seconds, because a widened period can be as long as a whole episode.
		ended := key.number-previous > maxQuietPeriods || (key.number-first)*p.width >= maxEpisodePeriods*initialPeriodWidth
		if len(current) > 0 && ended {
			if !yield(current) {
				return
			}
			current = episode{}
		}

		if len(current) == 0 {
			first = key.number
		}
		previous = key.number
		current.add(key.member.canonical(), p.all[key])
	}
	if len(current) > 0 {
		yield(current)
	}
}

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

	slow       tally // all slow requests
	traced     int64 // slow requests that have a trace
	truncated  int64 // lines truncated before a size or a duration
	waits      tally // requests that spent their time waiting for raft
	applies    tally // small writes whose apply was slow
	locked     tally // small requests that were slow in the store
	starved    tally // small requests that were slow in steps that need only the CPU
	largeReads requestLoad
	writes     requestLoad // all slow writes
	bigWrites  requestLoad // large values, and deletions of many keys

	unloggedWrites float64 // estimated total seconds of the slow writes dropped by sampling

	firstRevision, lastRevision revisionAt

	syncs, heartbeats, defrags, compactions tally
	readIndex, elections, restarts, dropped int64

	timeouts, refusals peerErrors
}

// requestLoad totals the duration and size of requests, and tracks the group that contributes the most.
type requestLoad struct {
	tally

	bytes       float64
	largest     int64
	keys        int64 // the largest number of keys in any one request
	group       string
	groupWeight float64
}

func (l *requestLoad) addRequest(r *request, group string) {
	l.merge(requestLoad{
		tally: tally{n: 1, sum: r.took.Seconds(), longest: r.took},
		bytes: float64(r.bytes), largest: r.bytes, keys: r.keys, group: group, groupWeight: float64(r.bytes + 100*r.keys + 100),
	})
}

// merge adds other to l. It finds the dominant group with the Boyer-Moore majority vote, which needs no
// counter for each group.
func (l *requestLoad) merge(other requestLoad) {
	l.tally.merge(other.tally)
	l.bytes, l.largest, l.keys = l.bytes+other.bytes, max(l.largest, other.largest), max(l.keys, other.keys)

	switch {
	case l.group == other.group:
		l.groupWeight += other.groupWeight
	case l.groupWeight < other.groupWeight:
		l.group, l.groupWeight = other.group, other.groupWeight-l.groupWeight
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
	peer   string // the peer's member ID
	text   string
	quoted time.Time
}

func (p *peerErrors) merge(other peerErrors) {
	// Prefer quoting a recent "no route" error to a timeout. Hosts rate-limit their ICMP rejections, so the
	// same fault produces both errors.
	saysLess := strings.Contains(p.text, "no route") && strings.Contains(other.text, "timeout") && other.last.Sub(p.quoted) < time.Minute
	if other.n > 0 && !saysLess {
		p.peer, p.text, p.quoted = other.peer, other.text, other.quoted
	}

	p.n += other.n
	p.last = latest(p.last, other.last)
}

// slowStep is the duration from which a step of a small request is too slow to be explained by the request's
// own work.
const slowStep = 50 * time.Millisecond

func (s *symptoms) addRequest(r *request, group string) {
	s.slow.add(r.took)
	s.firstSlow, s.lastSlow = earliest(s.firstSlow, r.end), latest(s.lastSlow, r.end)
	if r.lines&traceLine != 0 && !r.stepsLost {
		s.traced++
	}
	if r.revision > 0 && r.op != opRead {
		s.addRevision(revisionAt{r.revision, r.end})
	}
	if r.op == opWrite || r.op == opDelete {
		s.writes.addRequest(r, group)
		s.unloggedWrites += float64(r.unlogged) * r.took.Seconds()
	}

	switch worked := r.isExpensive(); {
	case worked && r.op == opRead:
		s.largeReads.addRequest(r, group)
	case worked:
		s.bigWrites.addRequest(r, group)
	case r.sizeLost:
		s.truncated++
	case r.steps.computing >= slowStep && r.keys < manyKeys:
		s.starved.add(r.steps.computing)
	case r.applyTime > 0:
		s.applies.add(r.applyTime)
	case r.steps.store >= slowStep:
		s.locked.add(r.steps.store)
	case r.steps.raft > 0:
		s.waits.add(r.steps.raft)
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
	one := peerErrors{n: 1, peer: string(peer[:min(len(peer), maxIDLength)]), text: clip(text), last: s.to, quoted: s.to}

	switch classifyDialError(text) {
	case byTimeouts:
		s.timeouts.merge(one)
	case byRefusals:
		s.refusals.merge(one)
	default:
	}
}

func (s *symptoms) merge(o *symptoms) {
	s.from, s.to = earliest(s.from, o.from), latest(s.to, o.to)
	s.firstSlow, s.lastSlow = earliest(s.firstSlow, o.firstSlow), latest(s.lastSlow, o.lastSlow)
	s.slow.merge(o.slow)
	s.waits.merge(o.waits)
	s.applies.merge(o.applies)
	s.locked.merge(o.locked)
	s.starved.merge(o.starved)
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
	s.readIndex += o.readIndex
	s.elections += o.elections
	s.restarts += o.restarts
	s.dropped += o.dropped
	s.timeouts.merge(o.timeouts)
	s.refusals.merge(o.refusals)
}

// symptomCount counts the lines that show that something was wrong.
func (s *symptoms) symptomCount() int64 {
	n := s.slow.n + s.syncs.n + s.heartbeats.n + s.readIndex + s.dropped + s.timeouts.n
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

	// An episode ends after episodeGap quiet periods, or once it has lasted for episodeLength periods of the
	// initial width.
	episodeGap    = 2
	episodeLength = 24
)

type periodKey struct {
	number int64
	member *member
}

// periods holds each member's symptoms in time buckets of a few seconds. The buckets are widened if there are
// too many.
type periods struct {
	width int64 // seconds
	all   map[periodKey]*symptoms
}

func newPeriods() periods { return periods{width: initialPeriodWidth, all: map[periodKey]*symptoms{}} }

func (p *periods) at(m *member, t time.Time) *symptoms {
	for len(p.all) >= maxPeriods {
		p.widen()
	}

	key := periodKey{number: max(0, t.Unix()) / p.width, member: m}
	s := p.all[key]
	if s == nil {
		s = &symptoms{}
		p.all[key] = s
	}
	s.from, s.to = earliest(s.from, t), latest(s.to, t)
	return s
}

func (p *periods) widen() {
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

func (p *periods) sorted() []periodKey {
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
func (p *periods) episodes(yield func(episode) bool) {
	current := episode{}
	var first, previous int64
	for _, key := range p.sorted() {
		// The length limit is in seconds, because a widened period can be as long as a whole episode.
		ended := key.number-previous > episodeGap || (key.number-first)*p.width >= episodeLength*initialPeriodWidth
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
		current.add(key.member.resolved(), p.all[key])
	}
	if len(current) > 0 {
		yield(current)
	}
}

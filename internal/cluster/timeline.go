package cluster

import (
	"cmp"
	"slices"
	"time"
)

const (
	// An outage begins with the first read that was not served, if that was sent within maxProbeGap of the last
	// confirmation. If probes are rarer or off, that would shorten the outage. It is then dated overdueAfter the last
	// confirmation, but at most maxBackdating before the round that proved it.
	maxProbeGap, overdueAfter, maxBackdating = 1500 * time.Millisecond, 350 * time.Millisecond, 5 * time.Second
	// maxTransition is how long rounds may fail to judge before that time counts as unobserved.
	maxTransition = 5 * time.Second
	// minElection is the shortest wait that counts as an election. A leader that hands over causes none.
	minElection = 500 * time.Millisecond
	// minWait is how long a read must take to count as having waited.
	minWait = 100 * time.Millisecond
	// maxPeriods limits the memory of a Timeline. Its totals include the periods that it has dropped.
	maxPeriods = 1000
)

// Timeline divides the time since a cluster's first round into periods. Rounds decide what a period is. The reads
// between rounds, which are more frequent, decide when an outage began and ended. The zero value is ready to use.
type Timeline struct {
	// Each period begins where the previous one ends, and has another status, unless this process was not watching
	// in between. The totals count such a gap as unobserved. No time is ever judged again, so totals only grow.
	periods []Period
	totals  Totals

	withQuorum   Availability // the status of the last round that confirmed a quorum; "" if none has
	quorumLost   bool         // of the last round that knew
	unknownSince time.Time    // the first round after the end of the timeline that could not judge, or zero

	// lastConfirmed is the newest proof of a quorum. firstConfirmed is the oldest one since the last round, or zero.
	firstConfirmed, lastConfirmed time.Time
	// firstUnserved is when the first read after lastConfirmed was sent to a member that had been serving, or zero.
	firstUnserved time.Time

	term        uint64 // of the last round that knew it
	longestWait Period // the longest time since the last round in which a read waited, and none was served
}

// Totals has a Total for each of Availabilities, in the same order.
type Totals [len(Availabilities)]Total

// Total sums up the periods of one Availability.
type Total struct {
	Length time.Duration
	Last   time.Time // the end of the newest period; zero if there is none
}

// Turn is the loss or the return of the quorum.
type Turn struct {
	At        time.Time
	HasQuorum bool
}

// Progress is what a round has added to a Timeline.
type Progress struct {
	Changed []Period // the periods that have begun or grown
	Begun   Period   // the last of them whose status differs from that before the round, or the zero value
	Turns   []Turn

	// Onset is the first sign that reads were no longer served, and Recovery the first sign that they were served
	// again. Neither is an estimate, so neither lies before its cause. Each is zero if the round shows no such change.
	Onset, Recovery time.Time
}

// Clone returns a copy that shares nothing with t.
func (t *Timeline) Clone() Timeline {
	clone := *t
	clone.periods = t.Periods()
	return clone
}

// Periods returns the periods, oldest first.
func (t *Timeline) Periods() []Period { return slices.Clone(t.periods) }

// Totals returns the time spent with each Availability.
func (t *Timeline) Totals() Totals { return t.totals }

// Current returns the period of the last round, or the zero value before the first.
func (t *Timeline) Current() Period {
	if len(t.periods) == 0 {
		return Period{}
	}
	return t.periods[len(t.periods)-1]
}

// Expect records that a linearizable read was sent to a member that has served the previous one.
func (t *Timeline) Expect(sent time.Time) {
	if t.firstUnserved.IsZero() && sent.After(t.lastConfirmed) {
		t.firstUnserved = sent
	}
}

// Confirm records that a linearizable read was served at the given time.
func (t *Timeline) Confirm(sent, at time.Time) {
	// If this read had to wait, so did an earlier one that went to a leader that has failed.
	from := latest(sent, t.lastConfirmed)
	if at.Sub(from) >= minWait && !t.firstUnserved.IsZero() {
		from = earliest(from, t.firstUnserved)
	}
	if at.Sub(from) > t.longestWait.To.Sub(t.longestWait.From) {
		t.longestWait = Period{From: from, To: at}
	}
	if at.After(t.Current().To) && (t.firstConfirmed.IsZero() || at.Before(t.firstConfirmed)) {
		t.firstConfirmed = at
	}
	if !at.Before(t.firstUnserved) {
		t.firstUnserved = time.Time{}
	}
	t.lastConfirmed = latest(t.lastConfirmed, at)
}

// Record extends the timeline to a round, finished or not. If wasWatching is false, the time since the last round
// becomes a gap.
func (t *Timeline) Record(v *Verdict, wasWatching bool) Progress {
	status, confirmed, at := v.Availability(), IsTrue(v.HasQuorum), v.Moment()
	before := t.Current()

	tooShortToTell := v.QuorumUnknown == UnknownDeadlineTooShort && v.Took < MinReadWait
	contradicted := !confirmed && t.lastConfirmed.After(v.Start)
	outdated := !at.After(before.To) // Rounds overlap, and one round may be recorded twice.
	switch {
	case contradicted, outdated, tooShortToTell && before.Status.LacksQuorum():
		return Progress{}
	case tooShortToTell:
		return Progress{Onset: t.firstUnserved} // The round may still show the member that has failed.
	}
	if confirmed {
		t.Confirm(v.Start, at)
	}

	if status == Unobserved && wasWatching && t.mayBeTransition(v) {
		return Progress{}
	}
	if confirmed {
		t.withQuorum = status
	}

	var p Progress
	switch {
	case before.Status == "":
		t.periods = []Period{{From: at, To: at, Status: status}}
	case !wasWatching:
		t.skipTo(at, status)
	case !t.firstConfirmed.IsZero() && (before.Status.LacksQuorum() || t.quorumLost):
		// The quorum has returned since the last round, even if this one finds it lost again.
		t.extend(before.Status, t.firstConfirmed)
		p.Turns, p.Recovery = t.turn(true, t.Current().To), t.Current().To
		t.extend(cmp.Or(t.withQuorum, Unobserved), t.firstConfirmed)
	case before.Status == Available && t.waitedForElection(v):
		t.extend(Available, t.longestWait.From)
		p.Onset, p.Recovery = t.Current().To, earliest(t.longestWait.To, at)
		t.extend(Election, p.Recovery)
		t.extend(Available, p.Recovery)
	}

	t.extend(t.Current().Status, t.endOfCurrent(v))
	turnedAt := t.Current().To
	if status.LacksQuorum() && !t.Current().Status.LacksQuorum() {
		p.Onset = latest(t.firstSignOfOutage(v), turnedAt)
		turnedAt = p.Onset
	}
	if hasQuorum := confirmed || v.QuorumUnknown == UnknownAuth && v.refusesRead; hasQuorum || status == NoQuorum {
		p.Turns = append(p.Turns, t.turn(hasQuorum, turnedAt)...)
	}
	t.extend(status, at)
	t.noteLeadership(v.leadership())

	t.firstConfirmed, t.unknownSince, t.term = time.Time{}, time.Time{}, v.Term.Or(t.term)
	if t.longestWait.From.Before(at) {
		t.longestWait = Period{}
	}

	first := slices.IndexFunc(t.periods, func(p Period) bool { return !p.From.Before(before.From) })
	p.Changed = slices.Clone(t.periods[first:])
	for _, period := range p.Changed {
		if period.Status != before.Status {
			p.Begun = period
		}
	}
	return p
}

// Finish extends the current period as far as the reads since the last round bear it out, and returns it. It is
// for a process that is stopping, and so cannot wait for another round.
func (t *Timeline) Finish(now time.Time) Period {
	switch status := t.Current().Status; {
	case status.LacksQuorum():
		t.extend(status, cmp.Or(t.firstConfirmed, now))
	case status != "":
		t.extend(status, t.lastConfirmed)
	}
	return t.Current()
}

// skipTo leaves a gap until the given time, and begins a period there.
func (t *Timeline) skipTo(at time.Time, status Availability) {
	t.count(Unobserved, t.Current().To, at)
	t.begin(status, at)
}

// noteLeadership records that a round within the current period has confirmed a leadership, unless it is unknown.
func (t *Timeline) noteLeadership(l Leadership) {
	current := &t.periods[len(t.periods)-1]
	current.First, current.Last = cmp.Or(current.First, l), cmp.Or(l, current.Last)
}

// firstSignOfOutage returns when the first read was sent that shows the outage which the round has proved.
func (t *Timeline) firstSignOfOutage(v *Verdict) time.Time {
	return earliest(cmp.Or(t.firstUnserved, v.Start), v.Start)
}

// waitedForElection reports whether reads have waited since the last round, and this one shows a new term.
func (t *Timeline) waitedForElection(v *Verdict) bool {
	from := latest(t.longestWait.From, t.Current().To)
	return t.term > 0 && v.Term.Or(0) > t.term && earliest(t.longestWait.To, v.Moment()).Sub(from) >= minElection
}

// mayBeTransition takes note of a round that could not judge, and reports whether to wait for the next. A round
// during which members stop or return sees a bit of both states, and must not break an outage in two. Outside an
// outage, only a short round is passed over, because a long one may have waited for a quorum in vain.
func (t *Timeline) mayBeTransition(v *Verdict) bool {
	if status := t.Current().Status; !status.Unavailable() && (status != Available || v.Took >= MinReadWait) {
		return false
	}
	if t.unknownSince.IsZero() {
		t.unknownSince = v.Moment()
	}
	return v.Moment().Sub(t.unknownSince) < maxTransition
}

// endOfCurrent returns until when the current period lasted, if the round has another status.
func (t *Timeline) endOfCurrent(v *Verdict) time.Time {
	current, at := t.Current(), v.Moment()
	if v.Availability() == Unobserved && !t.unknownSince.IsZero() {
		return t.unknownSince
	}

	switch {
	case current.Status.LacksQuorum(), current.Status == Unobserved:
		return at
	case !IsTrue(v.HasQuorum):
		start := t.firstSignOfOutage(v)
		if start.Sub(t.lastConfirmed) > maxProbeGap {
			start = t.lastConfirmed.Add(overdueAfter)
		}
		return latest(start, at.Add(-maxBackdating))
	case current.Status == Available && v.Availability().Unavailable():
		return current.To.Add(at.Sub(current.To) / 2) // Only rounds see an alarm, so it was raised between two of them.
	}
	return at
}

// turn records whether there is a quorum from the given time, and returns the change if that is one.
func (t *Timeline) turn(hasQuorum bool, at time.Time) []Turn {
	if hasQuorum == !t.quorumLost {
		return nil
	}
	t.quorumLost = !hasQuorum
	return []Turn{{At: at, HasQuorum: hasQuorum}}
}

// extend gives the time from the end of the timeline until the given time a status.
func (t *Timeline) extend(status Availability, until time.Time) {
	end := t.Current().To
	until = latest(until, end)
	if status != t.Current().Status {
		t.begin(status, end)
	}
	t.periods[len(t.periods)-1].To = until
	t.count(status, end, until)
}

// begin appends an empty period, and drops the oldest one if there is no room.
func (t *Timeline) begin(status Availability, at time.Time) {
	t.periods = append(t.periods[max(len(t.periods)+1-maxPeriods, 0):], Period{From: at, To: at, Status: status})
}

// count adds the time between from and to to the totals.
func (t *Timeline) count(status Availability, from, to time.Time) {
	total := &t.totals[slices.Index(Availabilities[:], status)]
	total.Length, total.Last = total.Length+to.Sub(from), to
}

func earliest(times ...time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }
func latest(times ...time.Time) time.Time   { return slices.MaxFunc(times, time.Time.Compare) }

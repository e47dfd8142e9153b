package cluster

import (
	"cmp"
	"slices"
	"time"
)

const (
	// An outage is dated overdueAfter the last confirmation, which is when the next of three members is probed. That
	// is no later than the round that proved it, and at most maxBackdating earlier, because probes may be rare or off.
	overdueAfter, maxBackdating = 350 * time.Millisecond, 5 * time.Second
	// maxTransition is how long rounds may fail to judge before that time counts as unobserved.
	maxTransition = 5 * time.Second
	// minElection is the shortest wait that counts as an election. A leader that hands over causes none.
	minElection = 500 * time.Millisecond
	// maxPeriods limits the memory of a Timeline. Its totals include the periods that it has dropped.
	maxPeriods = 1000
)

// Timeline divides the time since a cluster's first round into periods. Rounds decide what a period is. The reads
// between rounds, which are more frequent, decide when an outage began and ended. The zero value is ready to use.
type Timeline struct {
	// Each period begins where the previous one ends, and has another status. Time that is in a period is never
	// judged again, so totals only grow.
	periods []Period
	totals  Totals

	withQuorum   Availability // the status of the last round that confirmed a quorum; "" if none has
	quorumLost   bool         // of the last round that knew
	unknownSince time.Time    // the first round after the end of the timeline that could not judge, or zero

	// lastConfirmed is the newest proof of a quorum. firstConfirmed is the oldest one since the last round, or zero.
	firstConfirmed, lastConfirmed time.Time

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

// Confirm records that a linearizable read was served at the given time.
func (t *Timeline) Confirm(sent, at time.Time) {
	if from := latest(sent, t.lastConfirmed); at.Sub(from) > t.longestWait.To.Sub(t.longestWait.From) {
		t.longestWait = Period{From: from, To: at}
	}
	if at.After(t.Current().To) && (t.firstConfirmed.IsZero() || at.Before(t.firstConfirmed)) {
		t.firstConfirmed = at
	}
	t.lastConfirmed = latest(t.lastConfirmed, at)
}

// Record extends the timeline to a round, finished or not. If wasWatching is false, the time since the last round is
// unobserved. It returns the periods that have begun or grown, and how the quorum has changed.
func (t *Timeline) Record(v *Verdict, wasWatching bool) (changed []Period, turns []Turn) {
	status, confirmed, at := v.Availability(), IsTrue(v.HasQuorum), v.Moment()
	before := t.Current()

	tooShortToTell := v.QuorumUnknown == UnknownDeadlineTooShort && v.Took < MinReadWait
	contradicted := !confirmed && t.lastConfirmed.After(v.Start)
	outdated := !at.After(before.To) // Rounds overlap, and one round may be recorded twice.
	if tooShortToTell || contradicted || outdated {
		return nil, nil
	}
	if confirmed {
		t.Confirm(v.Start, at)
	}

	if status == Unobserved && t.mayBeTransition(v) {
		return nil, nil
	}
	if confirmed {
		t.withQuorum = status
	}

	switch {
	case before.Status == "":
		t.periods = []Period{{From: at, To: at, Status: status}}
	case !wasWatching:
		t.extend(Unobserved, at)
	case !t.firstConfirmed.IsZero() && (before.Status.LacksQuorum() || t.quorumLost):
		// The quorum has returned since the last round, even if this one finds it lost again.
		t.extend(before.Status, t.firstConfirmed)
		turns = t.turn(true)
		t.extend(cmp.Or(t.withQuorum, Unobserved), t.firstConfirmed)
	case before.Status == Available && t.waitedForElection(v):
		end := earliest(t.longestWait.To, at)
		t.extend(Available, t.longestWait.From)
		t.extend(Election, end)
		t.extend(Available, end)
	}

	t.extend(t.Current().Status, t.endOfCurrent(v))
	if hasQuorum := confirmed || v.QuorumUnknown == UnknownAuth && v.refusesRead; hasQuorum || status == NoQuorum {
		turns = append(turns, t.turn(hasQuorum)...)
	}
	t.extend(status, at)

	t.firstConfirmed, t.unknownSince, t.term = time.Time{}, time.Time{}, v.Term.Or(t.term)
	if t.longestWait.From.Before(at) {
		t.longestWait = Period{}
	}

	first := slices.IndexFunc(t.periods, func(p Period) bool { return !p.From.Before(before.From) })
	return slices.Clone(t.periods[first:]), turns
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
		overdue := earliest(t.lastConfirmed.Add(overdueAfter), at)
		return latest(overdue, at.Add(-maxBackdating))
	case current.Status == Available && v.Availability().Unavailable():
		return current.To.Add(at.Sub(current.To) / 2) // Only rounds see an alarm, so it was raised between two of them.
	}
	return at
}

// turn records whether there is a quorum at the end of the timeline, and returns the change if that is one.
func (t *Timeline) turn(hasQuorum bool) []Turn {
	if hasQuorum == !t.quorumLost {
		return nil
	}
	t.quorumLost = !hasQuorum
	return []Turn{{At: t.Current().To, HasQuorum: hasQuorum}}
}

// extend gives the time from the end of the timeline until the given time a status.
func (t *Timeline) extend(status Availability, until time.Time) {
	end := t.Current().To
	until = latest(until, end)
	if status != t.Current().Status {
		t.periods = append(t.periods[max(len(t.periods)+1-maxPeriods, 0):], Period{From: end, Status: status})
	}
	t.periods[len(t.periods)-1].To = until

	total := &t.totals[slices.Index(Availabilities[:], status)]
	total.Length, total.Last = total.Length+until.Sub(end), until
}

func earliest(times ...time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }
func latest(times ...time.Time) time.Time   { return slices.MaxFunc(times, time.Time.Compare) }

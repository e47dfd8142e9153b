package fleet

// This file turns rounds into events, and publishes these in their final order. Readers resume after an event's ID,
// so nothing can be inserted later. An event therefore waits for a few seconds if its cause is still being found.

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// maxEventDelay is how long events wait for a cause. It is enough for a round that has just proved a lost quorum to
// ask the members once more, and for us to reconnect to a member that has returned.
const maxEventDelay = 6 * time.Second

// journal holds what a cluster's events are made from. The monitor's recordMu guards all fields but the last two.
type journal struct {
	// queue has the rounds that have not been turned into events yet. It is empty unless awaitsMetrics is true.
	queue         []queuedRound
	awaitsMetrics bool

	// These describe the rounds that have been turned into events.
	previous cluster.Verdict
	state    lastState
	track    cluster.Track // unlike the one that counts changes for the metrics, it may begin with a memory

	// These are true until the first round after a memory, and until the first one that confirms a quorum.
	remembered, remembersLostQuorum bool

	held    []event     // waiting for a cause, or behind an event that is
	release *time.Timer // publishes them after maxEventDelay; nil unless there are any

	listed  atomic.Pointer[faults] // according to the published events; the map is never modified
	fetches background.Group       // runs the requests for metrics
}

// queuedRound is a round that may still be running.
type queuedRound struct {
	verdict    cluster.Verdict
	answers    []cluster.Answer
	progress   cluster.Progress
	findings   []event // about revisions
	unfinished bool
	hasMetrics bool // the metrics that it needs have been requested
}

// faults returns the faults that the published events leave open.
func (j *journal) faults() faults {
	if listed := j.listed.Load(); listed != nil {
		return *listed
	}
	return nil
}

// addToJournal publishes a round's events, now or soon. The caller must hold recordMu.
func (m *monitor) addToJournal(r queuedRound) {
	m.journal.queue = append(m.journal.queue, r)
	m.drainJournal()
}

// drainJournal works through the queue, until a round needs members' metrics. The caller must hold recordMu.
func (m *monitor) drainJournal() {
	j := &m.journal
	for len(j.queue) > 0 && !j.awaitsMetrics {
		r := &j.queue[0]
		if !r.hasMetrics && len(j.state.mayBeDefragmented(&r.verdict)) > 0 {
			suspects := j.takeSuspects()
			j.awaitsMetrics = j.fetches.Go(func() { m.fetchForJournal(suspects) })
			continue
		}

		j.advance(r, len(m.config().Endpoints), m.metrics.Digests())
		order := j.order()
		lacksCause := order.recoveryUnexplained || (order.lossUnexplained && r.unfinished)
		j.queue = slices.Delete(j.queue, 0, 1)

		if lacksCause {
			m.awaitCause()
		} else {
			m.publishHeld(order)
		}
	}
}

// awaitCause asks for another round, and limits how long the held events wait. The caller must hold recordMu.
func (m *monitor) awaitCause() {
	background.Wake(m.availability.wake)
	if m.journal.release == nil {
		m.journal.release = time.AfterFunc(maxEventDelay, func() {
			m.recordMu.Lock()
			defer m.recordMu.Unlock()
			m.publishHeld(m.journal.order())
		})
	}
}

// flushJournal publishes everything without waiting any longer, so that the memory agrees with the events. The caller
// must hold recordMu.
func (m *monitor) flushJournal() {
	j := &m.journal
	for i := range j.queue {
		j.advance(&j.queue[i], len(m.config().Endpoints), m.metrics.Digests())
	}
	j.queue = nil
	m.publishHeld(j.order())
}

// takeSuspects returns the members whose metrics the queued rounds need. One request serves all of these rounds, so
// that the queue cannot grow while requests hang.
func (j *journal) takeSuspects() (members []cluster.ID) {
	for i := range j.queue {
		r := &j.queue[i]
		r.hasMetrics = true
		members = append(members, j.state.mayBeDefragmented(&r.verdict)...)
	}
	return members
}

// fetchForJournal reads the members' metrics, and then goes on with the queue.
func (m *monitor) fetchForJournal(members []cluster.ID) {
	ctx, cancel := context.WithCancel(m.baseCtx)
	defer time.AfterFunc(maxDefragmentationCheck, cancel).Stop() // A deadline would count as a failure of the metrics.
	m.refreshForDefragmentation(ctx, members)
	cancel()

	m.recordMu.Lock()
	defer m.recordMu.Unlock()
	m.journal.awaitsMetrics = false
	m.drainJournal()
}

// advance adds a round's events to those that are held.
func (j *journal) advance(r *queuedRound, endpoints int, digests map[cluster.ID]cluster.Digest) {
	t := transition{
		before: j.previous, lastState: j.state, after: j.state.withoutDefragmented(r.verdict, digests), answers: r.answers, digests: digests,
		endpoints: endpoints, unfinished: r.unfinished, progress: r.progress, remembered: j.remembered,
	}
	j.track, t.changes = j.track.Next(t.after)
	t.progress.Turns = j.turnsSinceMemory(&t.after, r.progress.Turns)

	j.held = slices.Concat(j.held, t.events(), r.findings)
	if !t.outOfOrder() {
		j.previous, j.state, j.remembered = t.after, j.state.next(t.after, digests), false
	}
}

// turnsSinceMemory adapts the timeline's turns if the quorum was already lost when the timeline began.
func (j *journal) turnsSinceMemory(v *cluster.Verdict, turns []cluster.Turn) []cluster.Turn {
	if !j.remembersLostQuorum || (len(turns) == 0 && !cluster.IsTrue(v.HasQuorum)) {
		return turns
	}

	// The loss has been listed. Once the timeline knows of it too, it reports the end itself.
	j.remembersLostQuorum = false
	if len(turns) == 0 {
		return []cluster.Turn{{At: v.Moment(), HasQuorum: true}}
	}
	return slices.DeleteFunc(slices.Clone(turns), func(t cluster.Turn) bool { return t == turns[0] && !t.HasQuorum })
}

// order returns the held events in the order in which they would now be published.
func (j *journal) order() eventOrder { return inCausalOrder(j.held, j.faults(), j.voters()) }

// publishHeld publishes the held events in the given order. The caller must hold recordMu.
func (m *monitor) publishHeld(order eventOrder) {
	j := &m.journal

	// A fault can also end without an event of its own, as when its member is removed.
	maps.DeleteFunc(order.faults, func(f fault, _ time.Time) bool { return f.member != 0 && !j.state.members[f.member].has(f.kind) })
	if j.release != nil {
		j.release.Stop()
	}
	j.held, j.release = nil, nil
	j.listed.Store(&order.faults)
	m.publish(order.events...)
	m.persistMemory()
}

// closeJournal publishes whatever is still waiting. No round may be recorded afterwards.
func (m *monitor) closeJournal() {
	m.journal.fetches.Close()

	m.recordMu.Lock()
	defer m.recordMu.Unlock()
	m.flushJournal()
}

// voters returns the voters in the last member list.
func (j *journal) voters() (voters []voter) {
	for _, m := range j.track.LastList {
		if !m.IsLearner {
			voters = append(voters, voter{id: m.ID, unseen: !j.state.members[m.ID].up.OK})
		}
	}
	return voters
}

// faultsByFinding maps a finding to the event that begins it.
var faultsByFinding = map[check.ID]store.EventType{
	check.Unreachable: store.ClusterUnreachable, check.QuorumLost: store.QuorumLost, check.MemberDown: store.MemberDown,
	check.PartitionSuspected: store.PartitionDetected, check.DefragRunning: store.MemberDefragmenting,
}

// setSince gives each finding the time of the event that began it, if that has been published.
func (f faults) setSince(findings []check.Finding, v *cluster.Verdict) {
	for key, since := range f {
		for i := range findings {
			finding := &findings[i]
			isSameSubject := key.member == 0 || finding.Member == v.LabelOf(key.member)
			if faultsByFinding[finding.ID] == key.kind && isSameSubject {
				finding.Since = since
			}
		}
	}
}

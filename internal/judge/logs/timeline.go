package logs

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// eventType describes a kind of timeline event.
type eventType struct {
	kind         string // the kind field of the event in the JSON output
	text         string // %s is the peer or the problem
	dropPriority int    // events with the highest rank are dropped first from a long timeline
}

var (
	problemEvent    = &eventType{kind: "problem", text: "logs a problem (%s)"}
	started         = &eventType{kind: "start", text: "starts", dropPriority: 1}
	stopped         = &eventType{kind: "stop", text: "is told to stop", dropPriority: 1}
	becameLeader    = &eventType{kind: "election", text: "becomes the leader", dropPriority: 1}
	newLeader       = &eventType{kind: "election", text: "follows %s", dropPriority: 2}
	lostLeader      = &eventType{kind: "election", text: "loses its leader %s", dropPriority: 1}
	steppedDown     = &eventType{kind: "election", text: "steps down because it cannot reach a quorum", dropPriority: 1}
	campaigned      = &eventType{kind: "election", text: "calls an election", dropPriority: 2}
	askedForVote    = &eventType{kind: "election"} // Counted, but not shown in the timeline.
	memberRemoved   = &eventType{kind: "membership", text: "removes member %s", dropPriority: 2}
	slowSync        = &eventType{kind: "stall", text: "waits for its disk (fdatasync)", dropPriority: 1}
	lateHeartbeat   = &eventType{kind: "stall", text: "sends heartbeats late", dropPriority: 3}
	slowRequests    = &eventType{kind: "slow_requests", text: "logs a slow request", dropPriority: 2}
	peerLost        = &eventType{kind: "peer", text: "cannot reach %s", dropPriority: 2}
	peerQueueFull   = &eventType{kind: "peer", text: "drops messages for %s, whose queue is full", dropPriority: 3}
	defragmented    = &eventType{kind: "defragmentation", text: "defragments its database", dropPriority: 1}
	compacted       = &eventType{kind: "compaction", text: "compacts its history", dropPriority: 4}
	snapshotSent    = &eventType{kind: "snapshot", text: "sends a snapshot", dropPriority: 3}
	snapshotApplied = &eventType{kind: "snapshot", text: "replaces its database with a snapshot from the leader", dropPriority: 2}
)

// addEvent updates the timeline and the symptoms from an entry that does not describe a request.
func (a *Analysis) addEvent(m *member, e *etcdlog.Entry) {
	note := func(t *eventType, peer []byte, took time.Duration) *symptoms {
		a.timeline.add(event{eventKey: eventKey{t, m, truncateText(peer)}, from: e.Time, to: e.Time, took: tally{n: 1, longest: took}})
		return a.periods.at(m, e.Time)
	}

	switch message, _, _ := bytes.Cut(e.Message, []byte(";")); string(message) {
	case "slow fdatasync":
		note(slowSync, nil, e.Duration("took")).syncs.add(e.Duration("took"))
	case "leader failed to send out heartbeat on time", "failed to send out heartbeat on time":
		note(lateHeartbeat, nil, e.Duration("exceeded-duration")).heartbeats.add(e.Duration("exceeded-duration"))

	case "starting an etcd server":
		m.startedAt = logPosition{e.Time, a.entryCount}
		s := note(started, nil, 0)
		if a.Process == nil || a.Process.Serves { // Count the restart as an excuse for peer errors only once the member serves.
			s.restarts++
		}
	case "received signal":
		note(stopped, nil, 0).restarts++
	case "ready to serve client requests":
		m.becomeReady(logPosition{e.Time, a.entryCount})
	case "removed member":
		note(memberRemoved, e.Text("removed-remote-peer-id"), 0)

	case "finished scheduled compaction":
		s := note(compacted, nil, e.Duration("took"))
		s.compactions.add(e.Duration("took"))
		if e.IsFieldCutOff("took") {
			s.truncated++
		}
	case "sending database snapshot", "sending database snapshot to client":
		note(snapshotSent, nil, 0)
	case "applied snapshot":
		note(snapshotApplied, nil, 0)

	case "peer became inactive", "peer became inactive (message send to peer failed)", "prober detected unhealthy status":
		peer := slices.Concat(e.Text("peer-id"), e.Text("remote-peer-id")) // Each line has only one of these fields.
		note(peerLost, peer, 0).addPeerError(peer, e.Text("error"))
		m.addDialFailure(peer, e)
	case "established TCP streaming connection with remote peer":
		m.peerReachedAt = logPosition{e.Time, a.entryCount}
	case "dropped internal Raft message since sending buffer is full", "dropped internal Raft message since sending buffer is full (overloaded network)":
		note(peerQueueFull, e.Text("remote-peer-id"), 0).droppedMessages++

	default:
		a.members.recordRaftIdentity(m, e.Message)
		switch t, peer := raftEvent(e.Message); {
		case t == lostLeader, t == campaigned, t == steppedDown:
			note(t, peer, 0).elections++
		case t == askedForVote:
			s := a.periods.at(m, e.Time)
			s.elections = max(s.elections, 1)
		case t != nil:
			note(t, peer, 0)
		case bytes.HasPrefix(message, []byte("waiting for ReadIndex response")), bytes.HasPrefix(message, []byte("timed out waiting for read index")):
			a.periods.at(m, e.Time).lateReadIndexes++
		}
	}
}

// trackDefragmentation records each defragmentation when it ends, whether or not it has succeeded.
func (a *Analysis) trackDefragmentation(m *member, e *etcdlog.Entry) {
	running := !m.defragStartedAt.at.IsZero()
	failed := running && (e.Level == etcdlog.Fatal || hasPrefix(e.Message, "failed to defragment"))

	switch {
	case beginsProcess(e):
		m.defragStartedAt = logPosition{}
	case string(e.Message) == "defragmenting":
		m.defragStartedAt = logPosition{e.Time, a.entryCount}
	case failed, string(e.Message) == "finished defragmenting directory":
		took := e.Duration("took")
		if took == 0 && running { // Failures and etcd 3.4's text log omit the duration.
			took = max(0, e.Time.Sub(m.defragStartedAt.at))
		}
		m.defragStartedAt = logPosition{}

		a.timeline.add(event{typ: defragmented, member: m, from: e.Time, to: e.Time, took: tally{n: 1, longest: took}})
		if took > 0 || !running { // A run within one tick of the log's clock is short, not of unknown length.
			a.periods.at(m, e.Time).defrags.add(took)
		}
	}
}

// raftEvent parses an election event from the text of a raft message, which has no structured fields.
func raftEvent(message []byte) (t *eventType, peer []byte) {
	if !bytes.Contains(message, []byte(" term ")) && !bytes.Contains(message, []byte("stepped down")) {
		return nil, nil
	}
	text := string(message)
	words := strings.Fields(strings.TrimPrefix(text[:min(len(text), maxTextBytes)], "raft.node: "))

	switch {
	case strings.Contains(text, " became leader at term "):
		return becameLeader, nil
	case strings.Contains(text, " is starting a new election at term "):
		return campaigned, nil
	case strings.Contains(text, " sent MsgVote request to "), strings.Contains(text, " sent MsgPreVote request to "):
		return askedForVote, nil
	case strings.Contains(text, "stepped down to follower since quorum is not active"):
		return steppedDown, nil
	case len(words) < 7:
	case words[1] == "lost" && words[2] == "leader":
		return lostLeader, []byte(words[3])
	case words[1] == "elected" && words[3] != words[0]:
		return newLeader, []byte(words[3])
	case words[1] == "changed" && words[6] != words[0]:
		return newLeader, []byte(words[6])
	}
	return nil, nil
}

type eventKey struct {
	typ    *eventType
	member *member
	peer   string
}

// event is something that happened once, or several times in a row.
type event struct {
	eventKey

	from, to time.Time
	took     tally
}

const (
	maxEvents       = 8192 // the maximum number of events kept while the logs are being read
	maxShownEvents  = 60
	initialMergeGap = 30 * time.Second
)

// timeline collects events and merges identical ones that are close in time. The allowed gap grows as the
// timeline gets longer.
type timeline struct {
	events  []event
	gap     time.Duration
	dropped int64
}

func (t *timeline) add(e event) {
	for i := len(t.events) - 1; i >= max(0, len(t.events)-16); i-- {
		if t.events[i].tryMerge(e, max(t.gap, initialMergeGap)) {
			return
		}
	}

	t.events = append(t.events, e)
	if len(t.events) >= maxEvents {
		t.shorten(maxEvents / 2)
	}
}

func (e *event) tryMerge(other event, gap time.Duration) bool {
	if e.eventKey != other.eventKey || other.from.Sub(e.to) > gap || e.from.Sub(other.to) > gap {
		return false
	}
	e.from, e.to = earlierTime(e.from, other.from), laterTime(e.to, other.to)
	e.took.merge(other.took)
	return true
}

// shorten sorts the events by time and merges them until at most limit remain. If merging is not enough, it
// drops the least important events, oldest first.
func (t *timeline) shorten(limit int) {
	const widestGap = 365 * 24 * time.Hour
	byTime := func(a, b event) int { return a.from.Compare(b.from) }
	slices.SortStableFunc(t.events, byTime)

	t.gap = max(t.gap, initialMergeGap)
	for t.mergeEvents(); len(t.events) > limit && t.gap < widestGap; t.mergeEvents() {
		t.gap *= 2
	}
	if len(t.events) <= limit {
		return
	}

	slices.SortStableFunc(t.events, func(a, b event) int { return cmp.Or(cmp.Compare(a.typ.dropPriority, b.typ.dropPriority), byTime(b, a)) })
	for _, e := range t.events[limit:] {
		t.dropped += e.took.n
	}
	t.events = t.events[:limit]
	slices.SortStableFunc(t.events, byTime)
}

// mergeEvents merges nearby identical events, which must be sorted by time. Compactions are routine, so they are
// merged across much longer gaps.
func (t *timeline) mergeEvents() {
	last := map[eventKey]int{}
	folded := t.events[:0]
	for _, e := range t.events {
		gap := t.gap
		if e.typ == compacted {
			gap *= 32
		}
		e.member = e.member.canonical()

		if i, ok := last[e.eventKey]; ok && folded[i].tryMerge(e, gap) {
			continue
		}
		last[e.eventKey] = len(folded)
		folded = append(folded, e)
	}
	t.events = folded
}

func (a *Analysis) reportTimeline() []Event {
	a.timeline.shorten(maxShownEvents)
	events := []Event{}
	for _, e := range a.timeline.events {
		text := e.typ.text
		if strings.Contains(text, "%s") {
			text = fmt.Sprintf(text, cmp.Or(a.members.peerLabel(e.peer), "a peer"))
		}
		events = append(events, Event{
			From: e.from, To: e.to, Member: e.member.displayLabel(), Kind: e.typ.kind, Text: text, Count: e.took.n, LongestSeconds: e.took.longest.Seconds(),
		})
	}
	return events
}

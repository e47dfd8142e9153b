package fleet

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// event describes a state change both as a store.Event and as a log line.
type event struct {
	store.Event
	logMessage string // must be a constant string
	attrs      []slog.Attr

	memberID cluster.ID // the member whose state the event changes, or the new leader; otherwise 0
	// details are listed right after the event, and with its time.
	details []event
}

// eventTypes has the severity and the log message of each type of event.
var eventTypes = map[store.EventType]struct {
	severity   store.Severity
	logMessage string
}{
	store.ClusterConnected:    {store.Info, "connected"},
	store.ClusterUnreachable:  {store.Critical, "cluster is not responding"},
	store.ClusterReachable:    {store.Info, "cluster is responding again"},
	store.QuorumLost:          {store.Critical, "quorum lost"},
	store.QuorumRestored:      {store.Info, "quorum restored"},
	store.ClusterReplaced:     {store.Warning, "cluster ID changed"},
	store.RevisionWentBack:    {store.Critical, "revision went back"},
	store.MemberDataDiffers:   {store.Critical, "member data has diverged"},
	store.LeaderChanged:       {store.Info, "leader changed"},
	store.SplitBrainDetected:  {store.Critical, "split brain"},
	store.SplitBrainCleared:   {store.Info, "split brain resolved"},
	store.PartitionDetected:   {store.Warning, "member appears to be cut off from its peers"},
	store.PartitionHealed:     {store.Info, "member is no longer cut off"},
	store.MemberAdded:         {store.Info, "member added"},
	store.MemberRemoved:       {store.Info, "member removed"},
	store.MemberPromoted:      {store.Info, "member promoted"},
	store.MemberStarted:       {store.Info, "member started"},
	store.MemberDown:          {store.Warning, "member is down"},
	store.MemberUp:            {store.Info, "member is up again"},
	store.MemberStalled:       {store.Warning, "member stalled"},
	store.MemberDefragmenting: {store.Info, "member is being defragmented"},
	store.MemberDefragmented:  {store.Info, "member was defragmented"},
	store.VersionChanged:      {store.Info, "version changed"},
	store.AlarmRaised:         {store.Critical, "alarm raised"},
	store.AlarmCleared:        {store.Info, "alarm cleared"},
	store.EndpointFailed:      {store.Warning, "endpoint status request failed"},
	store.EndpointAnswers:     {store.Info, "endpoint is returning its status again"},
	store.EndpointsFound:      {store.Info, "endpoints found"},
	store.KeysChanged:         {store.Info, "keys changed"},
	store.KeysFell:            {store.Warning, "number of keys dropped"},
	store.EndpointsNotFound:   {store.Warning, "endpoints not found"},
}

// newEvent returns an event about member, or about the whole cluster if member is
// "". The attributes appear both in the event's data and in the log line.
func newEvent(kind store.EventType, member, message string, attrs ...slog.Attr) event {
	t := eventTypes[kind]
	e := event{
		Type: kind, Severity: t.severity, Member: member, Message: message, Data: make(map[string]any, len(attrs)),
		logMessage: t.logMessage, attrs: attrs,
	}
	if member != "" {
		e.attrs = append([]slog.Attr{slog.String("member", member)}, attrs...)
	}
	for _, a := range attrs {
		if a.Key != "" {
			e.Data[a.Key] = a.Value.Any()
		}
	}
	return e
}

// at returns a copy of the event with its time and cluster name set.
func (e event) at(t time.Time, cluster string) event {
	e.Time, e.Cluster = t.UTC(), cluster
	return e
}

// publish logs the events and stores them.
func (m *monitor) publish(events ...event) {
	list := make([]store.Event, len(events))
	for i, e := range events {
		m.log.LogAttrs(context.Background(), e.Severity.Level(), e.logMessage, e.attrs...) //nolint:sloglint // eventTypes has the messages, all of them constant
		list[i] = e.Event
	}
	m.opts.Events.Add(list...)
}

// transition pairs a round with the previous state, so that the changes can be turned into events.
type transition struct {
	// before is the previous round's verdict. Its Start is zero if this is the first round.
	before     cluster.Verdict
	lastState  lastState                     // from earlier rounds
	after      cluster.Verdict               // this round
	answers    []cluster.Answer              // this round's raw responses
	changes    []cluster.Change              // counted by cluster.Track
	endpoints  int                           // number of endpoints of the cluster
	unfinished bool                          // the round is still running
	digests    map[cluster.ID]cluster.Digest // the members' latest metrics

	progress cluster.Progress // of the timeline
	// remembered is true if lastState comes from before this process, so that the changes may be older than the round.
	remembered bool
}

// outOfOrder reports whether this round started earlier than a round that has already been
// recorded. This can happen because rounds overlap.
func (t transition) outOfOrder() bool { return t.after.Start.Before(t.before.Start) }

// events returns one event for each change that this round revealed. Unchanged states and initially
// healthy states produce no event. The effects are in their order, but see inCausalOrder for the rest.
//
// A round that finishes after a newer one is stale, so only its quorum events are kept. Detecting a
// lost quorum takes seconds, so the late round may be the only one that saw the loss.
func (t transition) events() []event {
	if t.outOfOrder() {
		return t.dated(t.quorumEvents())
	}

	returned, vanished := t.reachabilityEvents()
	events := slices.Concat(returned, t.changeEvents(), t.stateEvents(), t.quorumEvents(), vanished)
	if t.lossPrecedesReturn() {
		events = slices.Concat(t.quorumEvents(), returned, t.changeEvents(), t.stateEvents())
	}
	events = t.dated(capEvents(slices.Concat(events, t.endpointEvents())))

	// What has changed in our absence is listed before the state that we found.
	connected := t.dated(t.connectedEvents())
	if !t.remembered {
		return slices.Concat(connected, withEndpointsAsDetails(events))
	}
	for i := range events {
		events[i].Message += " (noticed at startup)"
	}
	for i := range connected {
		connected[i].Time = t.after.Start.Add(t.after.Took).UTC()
	}
	return slices.Concat(withEndpointsAsDetails(events), connected)
}

// lossPrecedesReturn reports whether enough voters have returned while the round was waiting for a quorum in vain.
// The quorum was then lost when nothing responded, although only their response could show that.
func (t transition) lossPrecedesReturn() bool {
	v := &t.after
	return cluster.IsFalse(t.lastState.up) && cluster.IsFalse(v.HasQuorum) && v.VotersUp.Or(0) >= v.QuorumSize.Or(1)
}

// withEndpointsAsDetails attaches an endpoint's event to the one that says the same of its member.
func withEndpointsAsDetails(events []event) []event {
	summaries := map[store.EventType]store.EventType{store.EndpointFailed: store.MemberDown, store.EndpointAnswers: store.MemberUp}

	var kept []event
	for _, e := range events {
		i := slices.IndexFunc(kept, func(other event) bool { return other.Type == summaries[e.Type] && other.Member == e.Member })
		if i < 0 {
			kept = append(kept, e)
			continue
		}
		kept[i].details = append(kept[i].details, e)
	}
	return kept
}

// maxEventsPerType bounds the events of one type that a round can cause. A hostile
// cluster may present hundreds of new members in each round.
const maxEventsPerType = 10

// capEvents keeps at most maxEventsPerType events of each type. It adds the number of dropped
// events to the last one kept.
func capEvents(events []event) []event {
	if len(events) <= maxEventsPerType {
		return events
	}
	last, count := map[store.EventType]int{}, map[store.EventType]int{}
	var kept []event
	for _, e := range events {
		if count[e.Type]++; count[e.Type] <= maxEventsPerType {
			last[e.Type] = len(kept)
			kept = append(kept, e)
		}
	}
	for kind, n := range count {
		if n > maxEventsPerType {
			e := &kept[last[kind]]
			e.Message += fmt.Sprintf(", and %d more like this", n-maxEventsPerType)
			e.Data["more"] = n - maxEventsPerType
			e.attrs = append(e.attrs, slog.Int("more", n-maxEventsPerType))
		}
	}
	return kept
}

// connectedEvents returns the event that describes the cluster's state in the first round.
func (t transition) connectedEvents() []event {
	// A cluster that rejects our requests is up, but has no known members.
	v := t.after
	if !t.before.Start.IsZero() || !v.Up || len(v.Members) == 0 {
		return nil
	}
	leader, version := t.label(v.Leader.Leader), versionOf(v)
	message := "Connected: " + display.Count(len(v.Members), "member")
	if leader != "" {
		message += ", leader " + leader
	}
	if version != "" {
		message += ", version " + version
	}

	// Include the revision. If etcd was restored while the exporter was down, this event may be the only
	// record of how far the revision went back.
	revision := leaderRevision(&v)
	if n, known := revision.Get(); known {
		message += fmt.Sprintf(", revision %d", n)
	}
	return []event{newEvent(store.ClusterConnected, "", message,
		slog.Int("members", len(v.Members)), optAttr("voters", v.Voters), optAttr("quorum", v.HasQuorum),
		slog.String("leader", leader), slog.String("version", version), optAttr("revision", revision))}
}

func leaderRevision(v *cluster.Verdict) cluster.Opt[int64] {
	if leader := v.Member(v.Leader.Leader); leader != nil && leader.Status != nil {
		return leader.Status.Revision
	}
	return cluster.Opt[int64]{}
}

// reachabilityEvents returns an event if the cluster responds again, or one if it no longer does.
func (t transition) reachabilityEvents() (returned, vanished []event) {
	wasUp := t.lastState.up.Or(t.before.Up || t.before.Start.IsZero())
	switch up := isResponding(&t.after).Or(wasUp); {
	case up && !wasUp:
		return []event{newEvent(store.ClusterReachable, "", "The cluster is responding again")}, nil
	case !up && wasUp:
		return nil, []event{newEvent(store.ClusterUnreachable, "", "No endpoint is responding", slog.Int("endpoints", t.endpoints))}
	}
	return nil, nil
}

func (t transition) endpointEvents() []event {
	var events []event
	failedBefore := map[string]cluster.EndpointFailure{}
	for _, f := range t.before.Failed {
		failedBefore[f.Endpoint] = f
	}
	for _, f := range t.after.Failed {
		before, failed := failedBefore[f.Endpoint]
		isOldNews := !failed && f.Failure.Reason.Down() && t.lastState.isDown(f.Member)
		if before.Failure.Reason != f.Failure.Reason && !isOldNews {
			events = append(events, endpointFailed(f).at(f.At, t.after.Cluster))
		}
		delete(failedBefore, f.Endpoint)
	}
	for _, a := range t.answers { // Only endpoints that are still queried can recover.
		if f, failed := failedBefore[a.Endpoint]; failed && a.Status != nil {
			e := newEvent(store.EndpointAnswers, f.Member, a.Endpoint+" is returning its status again", slog.String("endpoint", a.Endpoint))
			events = append(events, e.at(a.StatusAt, t.after.Cluster))
		}
	}
	return events
}

func endpointFailed(f cluster.EndpointFailure) event {
	return newEvent(store.EndpointFailed, f.Member, fmt.Sprintf("%s did not return its status: %s", f.Endpoint, f.Failure.Reason),
		slog.String("endpoint", f.Endpoint), slog.String("reason", string(f.Failure.Reason)), slog.String("err", f.Failure.Text))
}

// changeEvents returns the events for the changes that cluster.Track counted.
func (t transition) changeEvents() []event {
	var events []event
	for _, c := range t.changes {
		switch c.Kind {
		case cluster.LeaderChanged:
			from, to := t.label(c.From.Leader), t.label(c.To.Leader)
			message := fmt.Sprintf("%s is the new leader (previously %s)", to, from)
			if from == to {
				message = to + " is still the leader, in a new term"
			}
			e := newEvent(store.LeaderChanged, to, message, slog.String("from", from), slog.String("to", to), slog.Uint64("term", c.To.Term))
			e.memberID = c.To.Leader
			events = append(events, e)
		case cluster.MembershipChanged:
			events = append(events, t.membershipEvents(c)...)
		case cluster.ClusterReplaced:
			events = append(events, newEvent(store.ClusterReplaced, "",
				fmt.Sprintf("A different cluster is responding at these endpoints, possibly after a snapshot restore: cluster ID %s (previously %s)", c.New, c.Old),
				slog.String("from", c.Old.String()), slog.String("to", c.New.String())))
		}
	}
	return events
}

func (t transition) membershipEvents(c cluster.Change) []event {
	var events []event
	find := func(list []cluster.ListedMember, id cluster.ID) int {
		return slices.IndexFunc(list, func(m cluster.ListedMember) bool { return m.ID == id })
	}

	for _, m := range c.Before {
		if find(c.After, m.ID) < 0 {
			label := t.label(m.ID)
			events = append(events, newEvent(store.MemberRemoved, label, label+" was removed"))
		}
	}

	for _, m := range c.After {
		label := t.label(m.ID)
		i := find(c.Before, m.ID)
		switch {
		case i < 0 && m.IsLearner:
			events = append(events, newEvent(store.MemberAdded, label, label+" was added as a learner", slog.Bool("learner", true)))
		case i < 0:
			events = append(events, newEvent(store.MemberAdded, label, label+" was added", slog.Bool("learner", false)))
		case c.Before[i].IsLearner && !m.IsLearner:
			events = append(events, newEvent(store.MemberPromoted, label, label+" was promoted to a voting member"))
		}
	}
	return events
}

// quorumEvents returns an event for each turn of the quorum.
func (t transition) quorumEvents() []event {
	var events []event
	for _, turn := range t.progress.Turns {
		kind, message := store.QuorumLost, "The quorum is lost"
		if turn.HasQuorum {
			kind, message = store.QuorumRestored, "The quorum is restored"
		}

		// A round counts the voters when it begins. That figure may be from before the quorum returned, or from
		// the next outage.
		v := t.after
		up, upKnown := v.VotersUp.Get()
		voters, votersKnown := v.Voters.Get()
		countedBeforeReturn := turn.HasQuorum && (!cluster.IsTrue(v.HasQuorum) || up < cluster.QuorumSize(voters))
		mayMissAFailure := !turn.HasQuorum && t.unfinished && up >= cluster.QuorumSize(voters)
		switch {
		case countedBeforeReturn, mayMissAFailure, t.lossPrecedesReturn():
			v.VotersUp = cluster.Opt[int]{}
		case upKnown && votersKnown:
			message += fmt.Sprintf(": %d of %s up", up, display.Count(voters, "voter"))
		}

		e := newEvent(kind, "", message, optAttr("voters", v.Voters), optAttr("voters_up", v.VotersUp))
		events = append(events, e.at(turn.At, v.Cluster))
	}
	return events
}

// optAttr returns a log attribute for o. If o is unknown, it returns the empty attribute, which
// slog omits.
func optAttr[T any](key string, o cluster.Opt[T]) slog.Attr {
	value, known := o.Get()
	if !known {
		return slog.Attr{}
	}
	return slog.Any(key, value)
}

// label returns the member's current label, or its last known label if it was removed. It falls
// back to the ID for an unknown member, and returns "" for ID 0.
func (t transition) label(id cluster.ID) string {
	if m, ok := t.lastState.members[id]; ok && t.after.Member(id) == nil {
		return m.label
	}
	if id == 0 {
		return ""
	}
	return t.after.LabelOf(id)
}

// versionOf returns the version of the first member that has a Status.
func versionOf(v cluster.Verdict) string {
	for m := range v.EachMember {
		if m.Status != nil {
			return m.Status.Version
		}
	}
	return ""
}

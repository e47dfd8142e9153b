package cluster

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// rosterEntry groups a round's answers from all endpoints of one member.
type rosterEntry struct {
	id Identity
	// cloneIndex distinguishes running copies of one member, which share its ID. It is normally 0.
	cloneIndex int
	listed     bool
	started    bool
	learner    bool
	voter      bool // taken from the member list, or from Status if there is no list
	// answers omits failures at discovered addresses where the member has never responded.
	answers []Answer
	best    Answer
	// neverReached is true if the member has never responded at its advertised address.
	neverReached bool
	// unheard is true for a voter without answers from which the leader receives nothing.
	unheard bool
}

// roster holds all known members of the main cluster, ordered by ID.
type roster struct {
	entries       []rosterEntry
	names         map[ID]string // as in etcd's member list
	entryOfAnswer map[int]int   // maps an index in Observation.Answers to an index in entries
}

// newRoster combines the member list with the answers. A member known only from an
// earlier round is included if one of the endpoints belongs to it, so that it shows up
// as down.
func newRoster(o Observation, main ID, list chosenList) roster {
	r := roster{names: map[ID]string{}, entryOfAnswer: map[int]int{}}
	for _, m := range o.Remembered {
		r.names[m.ID] = m.Name
	}
	listedByID := map[ID]ListedMember{}
	for _, m := range list.Members {
		listedByID[m.ID] = m
		r.names[m.ID] = m.Name
	}

	type entryKey struct {
		id         Identity
		cloneIndex int
	}
	groups := map[entryKey][]int{}
	clones := cloneIndexes(o)
	for i, a := range o.Answers {
		if a.unattributable(list) {
			continue
		}
		if id := endpointOwner(o, a, main, list); id.Member != 0 {
			groups[entryKey{id, clones[i]}] = append(groups[entryKey{id, clones[i]}], i)
		}
	}
	for id := range listedByID {
		if key := (entryKey{Identity{main, id}, 0}); groups[key] == nil {
			groups[key] = nil
		}
	}

	keys := slices.SortedFunc(maps.Keys(groups), func(a, b entryKey) int {
		return cmp.Or(cmp.Compare(a.id.Member, b.id.Member), cmp.Compare(a.cloneIndex, b.cloneIndex))
	})
	for _, key := range keys {
		m, listed := listedByID[key.id.Member]
		e := rosterEntry{id: key.id, cloneIndex: key.cloneIndex, listed: listed, learner: m.IsLearner}
		for _, i := range groups[key] {
			r.entryOfAnswer[i] = len(r.entries)
			if a := o.Answers[i]; a.uninformative() {
				e.neverReached = a.StatusFailure != nil && a.StatusFailure.Reason.suggestsQuorumLoss()
			} else {
				e.answers = append(e.answers, a)
			}
		}
		e.dropOtherMembers()
		e.best = bestAnswer(e.answers)
		st := e.best.Status
		if st != nil && !listed {
			e.learner = st.IsLearner
		}
		e.started = !listed || list.started(m) || st != nil
		e.voter = !e.learner && (listed || !list.ok)
		e.unheard = e.voter && e.started && len(e.answers) == 0 && slices.Contains(o.Unheard, key.id.Member)
		r.entries = append(r.entries, e)
	}
	return r
}

// dropOtherMembers discards responses that came from another member when we dialled this member's advertised
// address. It does so only if this member has a configured endpoint, which we trust more than the advertised
// address.
func (e *rosterEntry) dropOtherMembers() {
	if e.configured() {
		e.answers = slices.DeleteFunc(e.answers, func(a Answer) bool {
			return !a.Configured && a.StatusFailure != nil && a.StatusFailure.Reason == ReasonWrongMember
		})
	}
}

// endpointOwner returns the member that an endpoint belongs to. In order of preference, this is the
// member that responded, the member that last responded there, or the member that advertises the
// URL. The last two swap places if the former has another endpoint, because it then came here by a wrong DNS answer.
func endpointOwner(o Observation, a Answer, main ID, list chosenList) Identity {
	if id := a.Identity(); id.Member != 0 {
		if id.Cluster != main {
			return Identity{}
		}
		return id
	}

	members := list.Members
	if !list.ok {
		members = o.Remembered
	}
	advertiser := Identity{main, Advertiser(members, a.Endpoint)}

	candidates := []Identity{a.Last, {main, a.Wanted}, advertiser}
	if a.Configured && leadsElsewhereToo(o.Answers, a) {
		candidates = []Identity{advertiser, a.Last}
	}
	return lists.First(candidates, func(id Identity) bool { return id.Member != 0 && id.Cluster == main && !list.excludes(id.Member) })
}

// leadsElsewhereToo reports whether another configured endpoint leads to the member that last responded at this one.
func leadsElsewhereToo(answers []Answer, a Answer) bool {
	return slices.ContainsFunc(answers, func(other Answer) bool {
		return other.Configured && other.Endpoint != a.Endpoint && DestinationOf(other).Member == a.Last
	})
}

// SameEndpoint reports whether two URLs have the same host and port, regardless of the
// scheme.
func SameEndpoint(a, b string) bool {
	x, y := HostPort(a), HostPort(b)
	return x != "" && x == y
}

// HostPort returns the host and port of an endpoint, without the scheme. It returns "" for a URL
// that has no port.
func HostPort(endpoint string) string {
	if !strings.Contains(endpoint, "://") {
		return strings.ToLower(endpoint)
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Port() == "" {
		return ""
	}
	return strings.ToLower(u.Host)
}

// bestAnswer returns the most informative of a member's answers. It prefers an answer with a
// successful linearizable read, then one with a Status, then one from a configured endpoint. If the
// chosen answer has no Status, the Status is copied from another answer.
func bestAnswer(answers []Answer) Answer {
	rank := func(a Answer) int {
		n := 0
		if a.confirmed() {
			n += 4
		}
		if a.Status != nil {
			n += 2
		}
		if a.Configured {
			n++
		}
		return n
	}

	var top Answer
	for i, a := range answers {
		if i == 0 || rank(a) > rank(top) {
			top = a
		}
	}

	for _, a := range answers {
		if top.Status == nil {
			top.Status = a.Status
		}
	}
	return top
}

// up reports whether the member returned its Status or otherwise showed that it is running. The
// result is unknown if nothing is known of a member without an endpoint, the deadline was too short, or the failure
// is inconclusive.
func (e rosterEntry) up() Opt[bool] {
	if len(e.answers) == 0 && !e.unheard {
		return Opt[bool]{}
	}
	if e.responds() || e.best.confirmed() && e.best.Identity() == e.id {
		return Known(true)
	}
	if slices.ContainsFunc(e.answers, func(a Answer) bool { return a.Alive }) {
		return Known(true)
	}
	for _, a := range e.answers {
		if a.StatusFailure == nil || !a.StatusFailure.Reason.Down() || a.deadlineTooShort() {
			return Opt[bool]{}
		}
	}
	return Known(false)
}

// confirmed reports whether a linearizable read through the member succeeded. It is
// false if the read failed in a way that is evidence against a quorum. Otherwise it is
// unknown, and the second result says why.
func (e rosterEntry) confirmed() (Opt[bool], Unknown) {
	if e.best.confirmed() {
		return Known(true), ""
	}
	if !e.started {
		// The member has never started, but raft still counts it as a voter.
		return Known(false), ""
	}
	if e.best.Status != nil {
		return e.best.Read.interpretFailure()
	}
	if len(e.answers) == 0 && !e.unheard {
		return Opt[bool]{}, UnknownUnconfigured
	}
	for _, a := range e.answers {
		if confirmed, why := a.Read.interpretFailure(); !confirmed.OK {
			return confirmed, why
		}
	}
	return Known(false), ""
}

// interpretFailure returns false if the failed read suggests that the quorum is lost. Otherwise it
// returns an unknown value and the reason why the failure is inconclusive.
func (r Read) interpretFailure() (Opt[bool], Unknown) {
	switch {
	case r.SuggestsQuorumLoss():
		return Known(false), ""
	case r.deadlineTooShort():
		return Opt[bool]{}, UnknownDeadlineTooShort
	case r.Outcome == ReadFailed && r.Failure.Reason.isAuthError():
		return Opt[bool]{}, UnknownAuth
	case r.Outcome == ReadFailed && r.Failure.Reason.TLS():
		return Opt[bool]{}, UnknownTLS
	}
	return Opt[bool]{}, UnknownInconclusiveReads
}

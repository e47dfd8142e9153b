// Package store holds the state that outlives a single round of polling a cluster: counters, recent
// changes, windows of latency samples, and points for growth estimates and charts.
//
// Memory use is bounded regardless of what a server returns: a member list that differs in every
// round takes no more memory than one that never changes. [Memory] never reads the clock, because
// the recorded data carry their own timestamps.
package store

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	defaultPoints  = 1000
	defaultChanges = 100
	defaultSamples = 1000
	defaultMaxAge  = 10 * time.Minute

	// maxMembers is the maximum number of members for which data are kept. It exceeds the number of members
	// that a verdict can list, so only members that have not been seen for a while are dropped.
	maxMembers = 256
	// maxRejectedFields limits the number of distinct Status fields per member for which impossible values are
	// counted. A real response has fewer fields.
	maxRejectedFields = 32
)

// Options sets the limits of a Memory. A zero field selects the default.
type Options struct {
	Points  int           // history points; default 1000
	Changes int           // changes of leader or membership; default 100
	Samples int           // latency samples per member and operation; default 1000
	MaxAge  time.Duration // maximum age of latency samples, unless too few remain; default 10 minutes
}

// Memory keeps the history of one cluster in memory. It is safe for concurrent
// use.
type Memory struct {
	opts Options

	mu          sync.Mutex // guards the fields below
	track       cluster.Track
	latest      cluster.Verdict // zero before the first round
	changes     ring[cluster.Change]
	points      deltaRing
	lastPointAt time.Time // start of the round of the newest point
	estimatedAt time.Time // time of the point at which growth was last estimated
	members     lruMap[cluster.ID, memberState]
	rejected    lruMap[string, map[string]uint64] // by member label, then field
	epoch       time.Time                         // time of the first sample; the others are relative to it
}

// memberState holds the growth estimate and the latency windows of one member.
type memberState struct {
	growth  cluster.Opt[cluster.Growth]
	windows map[string]*window // by operation
}

// New returns an empty history.
func New(o Options) *Memory {
	o.Samples, o.MaxAge = cmp.Or(o.Samples, defaultSamples), cmp.Or(o.MaxAge, defaultMaxAge)
	m := &Memory{opts: o, members: lruMap[cluster.ID, memberState]{max: maxMembers}, rejected: lruMap[string, map[string]uint64]{max: maxMembers}}
	m.Resize(o.Points, o.Changes)
	return m
}

// Resize changes how many points and changes are kept. Zero selects the default. If a limit shrinks, the
// oldest entries are dropped.
func (m *Memory) Resize(points, changes int) {
	points, changes = cmp.Or(points, defaultPoints), cmp.Or(changes, defaultChanges)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.points.max = points
	m.points.trimTo(points)
	if changes != m.changes.max {
		m.changes.resize(changes)
	}
}

// MaxPoints returns the maximum number of points that are kept.
func (m *Memory) MaxPoints() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.points.max
}

// Record stores the verdict of one round and returns the changes that it reveals. Each round must be recorded
// once. Rounds may finish out of order, and a round that started before an already recorded one yields no
// changes.
func (m *Memory) Record(v cluster.Verdict) []cluster.Change {
	if v.Start.IsZero() {
		return nil // an empty verdict that no round produced
	}
	m.mu.Lock()
	defer m.mu.Unlock()

	track, changes := m.track.Next(v)
	m.track = track
	for i := range changes {
		changes[i] = compactChange(changes[i])
		m.changes.push(changes[i])
	}
	for i := range v.Members {
		m.recordMember(&v.Members[i], v.Start)
	}

	if v.Start.Before(m.latest.Start) {
		return changes
	}
	m.latest = v
	if cluster.IsFalse(v.MembershipStale) {
		m.dropRemoved(v)
	}
	return changes
}

// recordMember records that a member was seen, and counts the fields with impossible
// values in its Status.
func (m *Memory) recordMember(member *cluster.Member, at time.Time) {
	m.members.touch(member.ID, at)
	if member.Status == nil || len(member.Status.Rejected) == 0 {
		return
	}
	counts := m.rejected.touch(member.Label, at)
	if counts == nil {
		return
	}
	if *counts == nil {
		*counts = map[string]uint64{}
	}
	for _, field := range member.Status.Rejected {
		if _, ok := (*counts)[field]; ok || len(*counts) < maxRejectedFields {
			(*counts)[field]++
		}
	}
}

// dropRemoved drops the data of members that were removed. It must be called only with
// a confirmed member list.
func (m *Memory) dropRemoved(v cluster.Verdict) {
	ids := make(map[cluster.ID]bool, len(v.Members))
	labels := make(map[string]bool, len(v.Members))
	for i := range v.Members {
		ids[v.Members[i].ID] = true
		labels[v.Members[i].Label] = true
	}
	for i := range v.List {
		ids[v.List[i].ID] = true
	}
	m.members.retain(ids)
	m.rejected.retain(labels)
}

// Latest returns the verdict of the round that began last, or false if there is
// none.
func (m *Memory) Latest() (cluster.Verdict, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.latest, !m.latest.Start.IsZero()
}

// Changes returns the last changes, oldest first. In their member lists, names
// are escaped and URLs are left out.
func (m *Memory) Changes() []cluster.Change {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changes.all()
}

// compactChange prepares a change for storage by shortening the names and dropping the URLs in its member lists,
// because these can be arbitrarily long.
func compactChange(c cluster.Change) cluster.Change {
	c.Before, c.After = compactMemberList(c.Before), compactMemberList(c.After)
	return c
}

func compactMemberList(list []cluster.ListedMember) []cluster.ListedMember {
	if list == nil {
		return nil
	}
	slim := make([]cluster.ListedMember, min(len(list), maxMembers))
	for i := range slim {
		slim[i] = cluster.ListedMember{
			ID: list[i].ID, Name: safeName(list[i].Name), IsLearner: list[i].IsLearner,
		}
	}
	return slim
}

// Summary is the part of the history that a scrape needs. It is immutable.
type Summary struct {
	Track     cluster.Track
	Growth    map[cluster.ID]cluster.Growth // only members that have been observed for cluster.GrowthMinSpan
	AnyGrowth map[cluster.ID]cluster.Growth // includes members observed for a shorter time
	Latency   []Latency                     // only windows with recent samples; sorted
	Rejected  []Rejected                    // counts of impossible Status values; sorted
}

// Rejected counts responses of a member in which a field had an impossible value.
type Rejected struct {
	Member string // member label, as used in metrics
	Field  string
	Count  uint64
}

// Summary returns the summary as of now. Latency samples that have expired by then are omitted.
func (m *Memory) Summary(now time.Time) Summary {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := Summary{Track: m.track, Growth: map[cluster.ID]cluster.Growth{}, AnyGrowth: map[cluster.ID]cluster.Growth{}, Latency: m.latencies(now)}
	for id, h := range m.members.entries {
		g, known := h.value.growth.Get()
		if known {
			s.AnyGrowth[id] = g
		}
		if known && g.Over >= cluster.GrowthMinSpan {
			s.Growth[id] = g
		}
	}
	for label, h := range m.rejected.entries {
		for field, n := range h.value {
			s.Rejected = append(s.Rejected, Rejected{label, field, n})
		}
	}
	slices.SortFunc(s.Rejected, func(a, b Rejected) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Field, b.Field))
	})
	return s
}

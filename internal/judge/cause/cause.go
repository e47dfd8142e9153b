// Package cause identifies the probable cause of a slow cluster. It makes no requests, and the same
// evidence always gives the same answer.
//
// Almost every fault affects almost every measurement. A slow disk delays reads, a process that is
// starved of CPU measures slow syncs, and a defragmentation looks like both. Each cause therefore
// has a file of patterns, and each pattern defines the evidence it requires and what rules it out.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Kind is the category of a cause. The values appear in JSON.
type Kind string

// The kinds of causes.
const (
	Disk        Kind = "disk"
	CPU         Kind = "cpu"
	Network     Kind = "network"
	LargeReads  Kind = "large_reads"
	Writes      Kind = "writes"
	Maintenance Kind = "maintenance"
	Restart     Kind = "restart" // the leader restarted, whether on purpose or not
	Unknown     Kind = "unknown" // the evidence does not show the cause
)

// Finding is one cause, with the measurements that support it.
type Finding struct {
	Kind    Kind
	Member  string   // the member's label; "" for the whole cluster
	Text    string   // one sentence; names in it are untrusted remote input
	Figures []string // supporting measurements, each prefixed with the label of its member
	// FromMonitor is true if the network is slow between etcd-monitor and the member, not between members.
	FromMonitor bool
	// OfRound is true if the finding is based on the latest polling round instead of measurements over a
	// period. Such a finding ends as soon as a later round does not confirm it.
	OfRound bool
	// Stall is true if the evidence is a single long sync, rather than a disk that is slow throughout.
	Stall bool
}

// Verdict explains why a cluster was slow, stalled or lost its leader.
type Verdict struct {
	At       time.Time // the end of the period that was examined
	Symptom  string    // a sentence describing the observed symptom
	Findings []Finding // at least one, whose kind may be Unknown
}

// Named reports whether the cause is known.
func (v Verdict) Named() bool { return v.Findings[0].Kind != Unknown }

// pattern recognises one cause in the measurements of a member.
//
// A pattern can be ruled out by another one that produces the same measurements. Two patterns cannot
// rule each other out, because the compiler rejects initialisation cycles.
type pattern struct {
	kind     Kind
	requires condition   // the evidence that the pattern requires
	unless   []condition // any of these rules the pattern out
	// buildFinding builds the finding. The caller sets its kind.
	buildFinding func(suspect) Finding
}

// condition is a predicate on a member. It is false if the measurements that it needs are unknown.
type condition func(suspect) bool

// suspect is the member being examined, together with the evidence for its whole cluster.
type suspect struct {
	Member

	load    Load // all fields are unknown if the member's metrics were not read
	cluster Evidence
}

func (e Evidence) suspect(m Member) suspect { return suspect{Member: m, load: m.load(), cluster: e} }

// matches reports whether the member shows the required evidence and nothing rules the pattern out.
func (g pattern) matches(s suspect) bool { return g.requires(s) && !anyOf(g.unless...)(s) }

func anyOf(conditions ...condition) condition {
	return func(s suspect) bool { return slices.ContainsFunc(conditions, func(c condition) bool { return c(s) }) }
}

// patterns lists all patterns in reporting order. The order does not affect which causes are found.
var patterns = []pattern{
	defragmenting, longMaintenance, snapshotTransfer,
	slowDisk, stalledDisk, hangingDisk, slowSyncPercentile, syncSpikes, saturatedDisk,
	largeResponses, longReads, costlyReads,
	starvedProcess, saturatedCPU,
	writeFlood,
	partitionedMember, distantQuorum, distantFollower, distantFromMonitor,
}

// Find returns all causes that the evidence supports, each at most once per member. It returns nil if no
// pattern matches.
func Find(e Evidence) []Finding {
	members := worstFirst(e.Members, func(m Member) float64 { return m.Linearizable.P90 })

	var found []Finding
	for _, g := range patterns {
		for _, m := range members {
			s := e.suspect(m)
			if !g.matches(s) {
				continue
			}

			f := g.buildFinding(s)
			f.Kind = g.kind
			if !slices.ContainsFunc(found, f.sameCause) {
				found = append(found, f)
			}
		}
	}
	return found
}

func (f Finding) sameCause(other Finding) bool {
	return f.Kind == other.Kind && f.Member == other.Member && f.FromMonitor == other.FromMonitor
}

// finding returns a finding about the member, with formatted text.
func (m Member) finding(figures []string, format string, args ...any) Finding {
	return Finding{Member: m.Label, Text: fmt.Sprintf(format, args...), Figures: figures}
}

// worstFirst returns the members in descending order of the given measurement.
func worstFirst(members []Member, figure func(Member) float64) []Member {
	return slices.SortedStableFunc(slices.Values(members), func(a, b Member) int { return cmp.Compare(figure(b), figure(a)) })
}

// Package cause names the probable cause of a slow cluster. It is pure: it makes no requests,
// and the same evidence always gives the same answer.
//
// Almost every fault shows in almost every figure. A slow disk holds up reads, a process that
// gets no CPU time measures slow syncs, and a defragmentation looks like both. So each cause
// has a file with its signs, and each sign states what must be seen and what rules it out.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Kind is a kind of cause. The values appear in JSON.
type Kind string

// The kinds of causes.
const (
	Disk        Kind = "disk"
	CPU         Kind = "cpu"
	Network     Kind = "network"
	LargeReads  Kind = "large_reads"
	Writes      Kind = "writes"
	Maintenance Kind = "maintenance"
	Unknown     Kind = "unknown" // the evidence does not show the cause
)

// Finding is one cause, with the figures that show it.
type Finding struct {
	Kind    Kind
	Member  string   // its label; "" for the whole cluster
	Text    string   // one sentence; names in it are untrusted remote input
	Figures []string // each begins with the label of the member on which it was measured
	// FromMonitor: the network is slow between us and the member, not between members.
	FromMonitor bool
	// OfRound: the last round has shown it, not a period, so it has ended as soon as a round does not.
	OfRound bool
	// Stall is true if the evidence is a single long sync, rather than a disk that is slow throughout.
	Stall bool
}

// Verdict explains why a cluster was slow, stalled or lost its leader.
type Verdict struct {
	At       time.Time // the end of the period that was examined
	Symptom  string    // a sentence on what was noticed
	Findings []Finding // at least one, whose kind may be Unknown
}

// Named reports whether the cause is known.
func (v Verdict) Named() bool { return v.Findings[0].Kind != Unknown }

// sign is one way in which the measurements of a member show a cause.
//
// A sign may be ruled out by another that produces the same figures. Two signs cannot rule each
// other out, because the compiler rejects variables that depend on each other.
type sign struct {
	kind    Kind
	seen    condition   // the evidence of its own
	unless  []condition // each of these rules it out
	ofRound bool        // see Finding.OfRound
	// describe returns the finding without its kind.
	describe func(suspect) Finding
}

// condition asks something about a member. It is false if its figures are unknown.
type condition func(suspect) bool

// suspect is a member under examination, in its cluster.
type suspect struct {
	Member

	load    Load // everything in it is unknown if the member's metrics were not read
	cluster Evidence
}

func (e Evidence) suspect(m Member) suspect { return suspect{Member: m, load: m.load(), cluster: e} }

// holds reports whether the sign is seen on a member, and nothing rules it out.
func (g sign) holds(s suspect) bool { return g.seen(s) && !anyOf(g.unless...)(s) }

func anyOf(conditions ...condition) condition {
	return func(s suspect) bool { return slices.ContainsFunc(conditions, func(c condition) bool { return c(s) }) }
}

// signs are in the order in which they are reported, which decides nothing else.
var signs = []sign{
	defragmenting, longMaintenance, backup,
	slowDisk, stoppedDisk, hangingDisk, slowSyncPercentile, syncSpikes, saturatedDisk,
	largeResponses, longReads, costlyReads,
	starvedProcess, saturatedCPU,
	writeFlood,
	cutOff, distantQuorum, distantFollower, distantFromMonitor,
}

// Find returns all causes that the evidence shows, each once for a member. It returns none if
// no sign holds.
func Find(e Evidence) []Finding {
	members := worstFirst(e.Members, func(m Member) float64 { return m.Linearizable.P90 })

	var found []Finding
	for _, g := range signs {
		for _, m := range members {
			s := e.suspect(m)
			if !g.holds(s) {
				continue
			}

			f := g.describe(s)
			f.Kind, f.OfRound = g.kind, g.ofRound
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

// finding returns a finding on the member.
func (m Member) finding(figures []string, format string, args ...any) Finding {
	return Finding{Member: m.Label, Text: fmt.Sprintf(format, args...), Figures: figures}
}

// worstFirst returns the members in descending order of a figure.
func worstFirst(members []Member, figure func(Member) float64) []Member {
	return slices.SortedStableFunc(slices.Values(members), func(a, b Member) int { return cmp.Compare(figure(b), figure(a)) })
}

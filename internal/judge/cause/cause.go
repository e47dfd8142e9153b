// Package cause names the probable cause of a slow cluster. It is pure: it makes no requests,
// and the same evidence always gives the same answer.
//
// Almost every fault shows in almost every figure. A slow disk holds up reads, a process that
// gets no CPU time measures slow syncs, and a defragmentation looks like both. Each cause has a
// file with its rule, and Find decides which findings are only consequences of others.
package cause

import (
	"cmp"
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
}

// Verdict explains why a cluster was slow, stalled or lost its leader.
type Verdict struct {
	At       time.Time // the end of the period that was examined
	Symptom  string    // a sentence on what was noticed
	Findings []Finding // the most probable first; at least one, whose kind may be Unknown
}

// Named reports whether the cause is known.
func (v Verdict) Named() bool { return v.Findings[0].Kind != Unknown }

// Find returns the causes that the evidence shows, the most probable first. It returns none
// if nothing is unusual.
func Find(e Evidence) []Finding {
	var found findings

	// The order matters: each rule may decline to name what an earlier finding explains.
	for _, rule := range []func(Evidence, findings) []Finding{maintenance, slowDisks, largeReads, starvedProcesses, writeFlood, network} {
		found = append(found, rule(e, found)...)
	}

	// Any of those causes, except the network, also produces the figures that these rules look for.
	if found.has(Maintenance, Disk, LargeReads, CPU, Writes) {
		return found
	}
	for _, rule := range []func(Evidence) []Finding{saturatedCPUs, busyDisks, slowPeers, snapshots} {
		found = append(found, rule(e)...)
	}
	return found
}

// findings are the causes that have been found so far.
type findings []Finding

// has reports whether a cause of one of these kinds was found anywhere.
func (all findings) has(kinds ...Kind) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return slices.Contains(kinds, f.Kind) })
}

// on reports whether a cause of one of these kinds was found on that member.
func (all findings) on(member string, kinds ...Kind) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return f.Member == member && slices.Contains(kinds, f.Kind) })
}

// worstFirst returns the members in descending order of a figure.
func worstFirst(members []Member, figure func(Member) float64) []Member {
	return slices.SortedStableFunc(slices.Values(members), func(a, b Member) int { return cmp.Compare(figure(b), figure(a)) })
}

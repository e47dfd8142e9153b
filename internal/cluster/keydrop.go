package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

const (
	// keyDropWindow is the period over which key deletions are counted as a single drop in the key
	// count. It is long because Kubernetes takes minutes to empty a namespace.
	keyDropWindow = 5 * time.Minute
	// keyBaselineWindow is the period whose lowest key count serves as the baseline. Keys that are
	// created and deleted within an hour, such as benchmark keys or a burst of Kubernetes Events,
	// therefore do not count as a drop.
	keyBaselineWindow = time.Hour + 2*keyDropWindow
	// keyDropSettleTime is how long the key count must stop falling before a drop is considered over.
	keyDropSettleTime = time.Minute
	// KeyDropRetention is how long a drop is still reported after the key count reached its minimum.
	// The alerting rule extends this to an hour.
	KeyDropRetention = 15 * time.Minute
)

// KeyCount is the number of keys that a cluster had at a revision.
type KeyCount struct {
	At       time.Time
	Keys     int64
	Revision int64
}

// KeyReading is a key count taken from one member's metrics.
type KeyReading struct {
	KeyCount

	Member    ID
	Cluster   ID
	Started   Opt[float64] // the member's process start time, in Unix seconds
	Confirmed bool         // the member is up to date, as a linearizable read or ConfirmByMajority has shown

	runningFor time.Duration // how long KeyHistory has seen this process running
}

// KeyReadingOf extracts the key count from a member's digest. It returns false if the count or the
// revision is missing or implausible.
func KeyReadingOf(m *Member, d Digest) (KeyReading, bool) {
	keys, hasKeys := d.Value(DigestKeys).Get()
	revision, hasRevision := d.Value(DigestCurrentRevision).Get()
	plausible := func(v float64) bool { return v >= 0 && v < 1<<62 }
	if !hasKeys || !hasRevision || !plausible(keys) || !plausible(revision) {
		return KeyReading{}, false
	}

	return KeyReading{
		At: d.At, Keys: int64(keys), Revision: int64(revision),
		Member: m.ID, Cluster: m.ClusterID, Started: d.Value(DigestStartTime), Confirmed: m.Read.Confirmed(),
	}, true
}

// ConfirmByMajority confirms the newest readings if the cluster has a quorum, but no linearizable read could be
// attributed to any of their members, as behind a load balancer. Every majority has a voter that is up to date.
func ConfirmByMajority(v *Verdict, readings []KeyReading) {
	voters := 0
	for _, r := range readings {
		if r.Confirmed {
			return
		}
		if !FindMember(v.List, r.Member).IsLearner {
			voters++
		}
	}

	majority, known := v.QuorumSize.Get()
	if !IsTrue(v.HasQuorum) || !known || voters < majority {
		return
	}

	newest := newestCount(readings)
	for i, r := range readings {
		readings[i].Confirmed = r.Revision == newest.Revision && r.Keys == newest.Keys
	}
}

// KeyDropLimits are the thresholds for reporting a drop in the key count. A drop must reach both.
type KeyDropLimits struct {
	Fraction float64 // the fraction of keys lost, relative to the lowest recent key count
	Keys     float64
}

// reached reports whether the drop between the two key counts reaches both thresholds.
func (l KeyDropLimits) reached(from, to int64) bool {
	lost := float64(from - to)
	return lost > 0 && lost >= l.Keys && lost/float64(from) >= l.Fraction
}

// KeyDrop is a sharp drop in the number of keys.
type KeyDrop struct {
	Before, After KeyCount
	// Continued is true if this is the final report of a drop that grew after it was first reported.
	Continued bool
	// Replaced is true if the keys were not deleted, but the cluster was replaced by one with a
	// different ID and fewer keys.
	Replaced bool
}

// Lost returns the number of keys lost in the drop.
func (f KeyDrop) Lost() int64 { return f.Before.Keys - f.After.Keys }

// Describe explains the drop in one or two sentences.
func (f KeyDrop) Describe() string {
	if f.Replaced {
		return fmt.Sprintf("The number of keys dropped from %d to %d, and the cluster has a new ID: "+
			"it has lost its data, or was restored from an older backup.",
			f.Before.Keys, f.After.Keys)
	}

	numbers := fmt.Sprintf("from %d to %d between revisions %d and %d", f.Before.Keys, f.After.Keys, f.Before.Revision, f.After.Revision)
	if f.Continued {
		return "The number of keys kept dropping, in total " + numbers + "."
	}
	return "The number of keys dropped " + numbers + ". If this was unintended, save a snapshot now, before the next compaction."
}

// KeyHistory tracks a cluster's key count and detects sharp drops. The zero value is ready to use.
// It is not safe for concurrent use.
type KeyHistory struct {
	readAt  map[ID]time.Time  // when each member was last read, to skip duplicate readings
	running map[ID]KeyReading // each member's last accepted reading, to detect restarts

	cluster ID // the cluster that the counts belong to
	// lastRestart holds the counts from just before and after the last full cluster restart.
	lastRestart KeyDrop

	// recent holds the key counts from the last keyDropWindow, plus the last count before that
	// window.
	recent []KeyCount
	// minima is a monotonic queue over the older counts: each entry is lower than all later ones. The
	// first entry is therefore the minimum, which is the baseline.
	minima []KeyCount

	// drop is the latest drop in the key count, or the zero value if there has been none.
	drop KeyDrop
	// reported is the key count at the time the current drop was first reported. It is reset when the
	// drop ends.
	reported KeyCount
}

// Record adds the members' latest readings and returns a drop if there is one to report. A drop is
// reported as soon as it reaches the limits. If it keeps growing, it is reported again when it
// ends.
func (h *KeyHistory) Record(readings []KeyReading, limits KeyDropLimits) (KeyDrop, bool) {
	readings = h.takeNewReadings(readings)
	readingsWithoutRestart := slices.DeleteFunc(slices.Clone(readings), func(r KeyReading) bool { return !h.keptRunning(r) })
	if len(readingsWithoutRestart) == 0 {
		return h.recordRestart(readings, limits)
	}

	for _, r := range readings {
		if last := h.running[r.Member]; h.keptRunning(r) {
			r.runningFor = last.runningFor + r.At.Sub(last.At)
		}
		h.running[r.Member] = r
	}

	current := newestCount(readingsWithoutRestart)
	if last := h.recent[len(h.recent)-1]; current.Revision < last.Revision {
		if current.At.Sub(last.At) < keyDropWindow {
			return KeyDrop{}, false // All readings came from lagging members.
		}
		// A confirmed member does not lag for so long, so it was restored while an old one was still running.
		return h.recordRestart(readings, limits)
	}

	h.add(current)
	if !h.reported.At.IsZero() {
		return h.extendDrop(current)
	}
	return h.detectDrop(current, limits)
}

// Lost returns the number of keys lost in the latest drop, if that drop is more recent than
// KeyDropRetention. Otherwise it returns 0 if the keys were counted within maxAge, and unknown if
// they were not.
func (h *KeyHistory) Lost(now time.Time, maxAge time.Duration) Opt[int64] {
	switch {
	case now.Sub(h.drop.After.At) < KeyDropRetention:
		return Known(h.drop.Lost())
	case len(h.recent) > 0 && now.Sub(h.recent[len(h.recent)-1].At) <= maxAge:
		return Known[int64](0)
	}
	return Opt[int64]{}
}

// Retain forgets the members that are not in the map.
func (h *KeyHistory) Retain(members map[ID]string) {
	maps.DeleteFunc(h.readAt, func(id ID, _ time.Time) bool { return members[id] == "" })
	maps.DeleteFunc(h.running, func(id ID, _ KeyReading) bool { return members[id] == "" })
}

// takeNewReadings returns the key counts that have not been processed yet and marks them as
// processed.
func (h *KeyHistory) takeNewReadings(readings []KeyReading) (newReadings []KeyReading) {
	if h.readAt == nil {
		h.readAt = map[ID]time.Time{}
	}

	for _, r := range readings {
		if r.At.After(h.readAt[r.Member]) {
			h.readAt[r.Member] = r.At
			newReadings = append(newReadings, r)
		}
	}
	return newReadings
}

// keptRunning reports whether the member has not restarted since its last reading.
func (h *KeyHistory) keptRunning(r KeyReading) bool {
	last, known := h.running[r.Member]

	// The start time shifts when the host's clock is adjusted, but a restart moves it by the whole life of the
	// previous process. Half of that allows for the start time's coarse resolution.
	shift := math.Abs(r.Started.Or(0) - last.Started.Or(0))
	sameProcess := shift <= last.runningFor.Seconds()/2
	return known && r.Cluster == last.Cluster && sameProcess && r.Revision >= last.Revision
}

// recordRestart handles the case where every reading comes from a new or restarted member. The cluster may
// have been restored from a backup, so missing keys are not treated as deletions. The baseline is not reset
// to the current key count, which may include temporary keys from a benchmark.
//
// If the cluster ID is unchanged, RevisionMark detects any data loss. Revisions are not comparable
// across cluster IDs, so after an ID change we compare the key counts instead, no matter how long
// the cluster was down.
func (h *KeyHistory) recordRestart(readings []KeyReading, limits KeyDropLimits) (KeyDrop, bool) {
	readings = slices.DeleteFunc(readings, func(r KeyReading) bool { return !r.Confirmed })
	if len(readings) == 0 {
		return KeyDrop{}, false
	}

	h.running = map[ID]KeyReading{}
	for _, r := range readings {
		h.running[r.Member] = r
	}

	change := KeyDrop{After: newestCount(readings), Replaced: readings[0].Cluster != h.cluster}
	if len(h.recent) > 0 {
		change.Before = h.recent[len(h.recent)-1]
	}
	// If a member restarts with the same member ID in a new cluster, we may record the restart before we
	// learn the new cluster ID. In that case, compare with the key count from before the restart.
	unreported := h.lastRestart.Lost() > 0 && !h.lastRestart.Replaced
	if unreported && change.After.At.Sub(h.lastRestart.After.At) < keyDropSettleTime {
		change.Before = h.lastRestart.Before
	}
	h.cluster, h.lastRestart = readings[0].Cluster, change

	h.add(change.After)
	drop, found := h.endDrop()
	if change.Replaced && limits.reached(change.Before.Keys, change.After.Keys) {
		h.drop = change
		return change, true
	}
	return drop, found
}

// newestCount returns the count with the highest revision. On a tie it picks the highest count,
// because a member's count restarts from 0 while it loads a snapshot from the leader.
func newestCount(readings []KeyReading) KeyCount {
	return slices.MaxFunc(readings, func(a, b KeyReading) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Keys, b.Keys))
	}).KeyCount
}

// add appends a key count to h.recent, moves older counts to h.minima and discards expired ones.
func (h *KeyHistory) add(current KeyCount) {
	h.recent = append(h.recent, current)
	h.advanceBaseline(current.At.Add(-keyDropWindow))

	h.minima = slices.DeleteFunc(h.minima, func(c KeyCount) bool { return current.At.Sub(c.At) > keyBaselineWindow })
	// There is no baseline to compare with, so start a new one from the current key count.
	if len(h.minima) == 0 {
		h.recent, h.minima = []KeyCount{current}, []KeyCount{current}
	}
}

// advanceBaseline moves the key counts taken up to the given time from h.recent to h.minima.
func (h *KeyHistory) advanceBaseline(until time.Time) {
	for len(h.recent) > 1 && !h.recent[1].At.After(until) {
		h.recent = h.recent[1:]
		count := h.recent[0]
		h.minima = append(slices.DeleteFunc(h.minima, func(c KeyCount) bool { return c.Keys >= count.Keys }), count)
	}
}

// detectDrop compares the current key count with the baseline. If the decrease reaches the limits,
// it records and returns a new drop.
func (h *KeyHistory) detectDrop(current KeyCount, limits KeyDropLimits) (KeyDrop, bool) {
	baseline := h.minima[0].Keys
	if !limits.reached(baseline, current.Keys) {
		return KeyDrop{}, false
	}

	h.drop, h.reported = KeyDrop{Before: h.dropStart(baseline), After: current}, current
	return h.drop, true
}

// dropStart returns the last count taken before the drop began.
func (h *KeyHistory) dropStart(baseline int64) KeyCount {
	i := len(h.recent) - 1
	for i > 0 && h.recent[i].Keys < baseline {
		i--
	}

	// If the cluster had recently grown, the drop began above the baseline, so keep walking back.
	// Stop at twice the baseline: a drop from higher than that is probably a benchmark cleaning up.
	for i > 0 && h.recent[i-1].Keys > h.recent[i].Keys && h.recent[i-1].Keys <= 2*baseline {
		i--
	}

	// etcd does not sample the key count and the revision atomically, so a reading can pair the count
	// from before a deletion with the revision after it. Undeleting from that revision would miss the
	// deleted keys, so go back one more reading.
	if i > 0 && h.recent[i].Revision == h.recent[i+1].Revision {
		i--
	}
	return h.recent[i]
}

// extendDrop updates a drop that has already been reported. It ends the drop once the count stops
// falling or keyDropWindow has passed.
func (h *KeyHistory) extendDrop(current KeyCount) (KeyDrop, bool) {
	if current.Keys < h.drop.After.Keys {
		h.drop.After = current
	}

	if current.At.Sub(h.drop.After.At) < keyDropSettleTime && current.At.Sub(h.reported.At) < keyDropWindow {
		return KeyDrop{}, false
	}
	return h.endDrop()
}

// endDrop moves all counts into the baseline, so that the same drop is not detected again. It
// returns the drop if more keys were lost after it was first reported.
func (h *KeyHistory) endDrop() (KeyDrop, bool) {
	h.advanceBaseline(h.recent[len(h.recent)-1].At)

	reported := h.reported
	h.reported = KeyCount{}
	if reported.At.IsZero() || h.drop.After.Keys == reported.Keys {
		return KeyDrop{}, false
	}

	h.drop.Continued = true
	return h.drop, true
}

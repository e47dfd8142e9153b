package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// keyFallPeriod is how long a fall may take to count as one. Kubernetes needs minutes to empty
	// a namespace.
	keyFallPeriod = 5 * time.Minute
	// keyLevelPeriod is how far back the lowest number of keys is looked for. Keys that come and go
	// within an hour therefore make no fall, such as those of a benchmark, or a burst of Events.
	keyLevelPeriod = time.Hour + 2*keyFallPeriod
	// keyFallPause is how long the number must reach no new low for a fall to have ended.
	keyFallPause = time.Minute
	// KeyFallKept is how long a fall is reported after its lowest point. The alerting rule extends
	// that to an hour.
	KeyFallKept = 15 * time.Minute
)

// KeyCount is the number of keys that a cluster had at a revision.
type KeyCount struct {
	At       time.Time
	Keys     int64
	Revision int64
}

// KeyReading is what one member's own metrics say about its keys.
type KeyReading struct {
	KeyCount

	Member    ID
	Cluster   ID
	Started   Opt[float64] // when its process started, in Unix seconds
	Confirmed bool         // it served a linearizable read in the last round, so it does not lag
}

// KeyReadingOf returns the reading in a member's digest, and whether the digest has one.
func KeyReadingOf(m *Member, d Digest) (KeyReading, bool) {
	keys, hasKeys := d.Value(DigestKeys).Get()
	revision, hasRevision := d.Value(DigestCurrentRevision).Get()
	possible := func(v float64) bool { return v >= 0 && v < 1<<62 }
	if !hasKeys || !hasRevision || !possible(keys) || !possible(revision) {
		return KeyReading{}, false
	}

	return KeyReading{
		KeyCount: KeyCount{At: d.At, Keys: int64(keys), Revision: int64(revision)},
		Member:   m.ID, Cluster: m.ClusterID, Started: d.Value(DigestStartTime), Confirmed: m.Read.Confirmed(),
	}, true
}

// KeyFallLimits say how many keys must be gone. A fall has to reach both.
type KeyFallLimits struct {
	Fraction float64 // of the lowest recent number of keys
	Keys     float64
}

// reached reports whether a fall between these numbers of keys counts.
func (l KeyFallLimits) reached(from, to int64) bool {
	lost := float64(from - to)
	return lost > 0 && lost >= l.Keys && lost/float64(from) >= l.Fraction
}

// KeyFall is a sharp fall in the number of keys.
type KeyFall struct {
	Before, After KeyCount
	// Continued: the fall was reported before, went on, and these are its final numbers.
	Continued bool
	// Replaced is set if the keys were not deleted: a cluster with another ID lacks them.
	Replaced bool
}

// Lost is how many keys fewer there are.
func (f KeyFall) Lost() int64 { return f.Before.Keys - f.After.Keys }

// Describe returns the fall in a sentence or two.
func (f KeyFall) Describe() string {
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

// KeyHistory follows the number of keys of one cluster, and finds sharp falls. The zero value is
// ready for use. It is not safe for concurrent use.
type KeyHistory struct {
	readAt  map[ID]time.Time  // of each member's last reading, which must not count twice
	running map[ID]KeyReading // members that are known to belong to the history of the counts

	cluster ID // to which the counts belong
	// lastRestart has the counts around the last restart of all members.
	lastRestart KeyFall

	// recent has the counts of the last keyFallPeriod, and the one before them.
	recent []KeyCount
	// lows has the older counts that no later one of them undercuts. The first is the lowest.
	lows []KeyCount

	fall     KeyFall  // the latest one; zero if there was none
	reported KeyCount // the count with which it was reported; zero once it has ended
}

// Record takes the members' latest readings, and returns a fall if there is one to report. That is
// as soon as it reaches the limits, and once more at its end if it went on.
func (h *KeyHistory) Record(readings []KeyReading, limits KeyFallLimits) (KeyFall, bool) {
	readings = h.unseen(readings)
	witnesses := slices.DeleteFunc(slices.Clone(readings), func(r KeyReading) bool { return !h.keptRunning(r) })
	if len(witnesses) == 0 {
		return h.restart(readings, limits)
	}

	for _, r := range readings {
		h.running[r.Member] = r
	}

	now := newestCount(witnesses)
	if now.Revision < h.recent[len(h.recent)-1].Revision { // only members that lag were read
		return KeyFall{}, false
	}

	h.add(now)
	if !h.reported.At.IsZero() {
		return h.followFall(now)
	}
	return h.findFall(now, limits)
}

// Lost returns how many keys the latest fall took, or 0 if it is older than KeyFallKept. Without a
// fall, it is unknown unless the keys were counted within maxAge.
func (h *KeyHistory) Lost(now time.Time, maxAge time.Duration) Opt[int64] {
	switch {
	case now.Sub(h.fall.After.At) < KeyFallKept:
		return Known(h.fall.Lost())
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

// unseen returns the readings that were not recorded before, and takes note of them.
func (h *KeyHistory) unseen(readings []KeyReading) (unseen []KeyReading) {
	if h.readAt == nil {
		h.readAt = map[ID]time.Time{}
	}

	for _, r := range readings {
		if r.At.After(h.readAt[r.Member]) {
			h.readAt[r.Member] = r.At
			unseen = append(unseen, r)
		}
	}
	return unseen
}

// keptRunning reports whether the member has not restarted since its last reading.
func (h *KeyHistory) keptRunning(r KeyReading) bool {
	last, known := h.running[r.Member]
	return known && r.Cluster == last.Cluster && r.Started == last.Started && r.Revision >= last.Revision
}

// restart continues with members that have all just started or are new. The cluster may have been
// restored, so what they lack was not deleted. The older counts stay, as a benchmark may be running.
//
// Lost data then shows as a revision that went back. Revisions under two cluster IDs cannot be
// compared, so in that case the keys are, however long the cluster was down.
func (h *KeyHistory) restart(readings []KeyReading, limits KeyFallLimits) (KeyFall, bool) {
	readings = slices.DeleteFunc(readings, func(r KeyReading) bool { return !r.Confirmed })
	if len(readings) == 0 {
		return KeyFall{}, false
	}

	h.running = map[ID]KeyReading{}
	for _, r := range readings {
		h.running[r.Member] = r
	}

	change := KeyFall{After: newestCount(readings), Replaced: readings[0].Cluster != h.cluster}
	if len(h.recent) > 0 {
		change.Before = h.recent[len(h.recent)-1]
	}
	// The metrics of a member that has kept its own ID may be read before a round shows that of the cluster.
	unreported := h.lastRestart.Lost() > 0 && !h.lastRestart.Replaced
	if unreported && change.After.At.Sub(h.lastRestart.After.At) < keyFallPause {
		change.Before = h.lastRestart.Before
	}
	h.cluster, h.lastRestart = readings[0].Cluster, change

	h.add(change.After)
	fall, found := h.endFall()
	if change.Replaced && limits.reached(change.Before.Keys, change.After.Keys) {
		h.fall = change
		return change, true
	}
	return fall, found
}

// newestCount returns the count at the highest revision. Among equals it takes the highest count,
// because a member counts up from 0 while it loads a snapshot from the leader.
func newestCount(readings []KeyReading) KeyCount {
	return slices.MaxFunc(readings, func(a, b KeyReading) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Keys, b.Keys))
	}).KeyCount
}

// add appends a count, and lets the others age.
func (h *KeyHistory) add(now KeyCount) {
	h.recent = append(h.recent, now)
	h.settle(now.At.Add(-keyFallPeriod))

	h.lows = slices.DeleteFunc(h.lows, func(c KeyCount) bool { return now.At.Sub(c.At) > keyLevelPeriod })
	if len(h.lows) == 0 { // there is nothing to compare with
		h.recent, h.lows = []KeyCount{now}, []KeyCount{now}
	}
}

// settle makes the counts up to a time part of the level with which later ones are compared.
func (h *KeyHistory) settle(until time.Time) {
	for len(h.recent) > 1 && !h.recent[1].At.After(until) {
		h.recent = h.recent[1:]
		count := h.recent[0]
		h.lows = append(slices.DeleteFunc(h.lows, func(c KeyCount) bool { return c.Keys >= count.Keys }), count)
	}
}

// findFall compares the newest count with the lowest of the older ones.
func (h *KeyHistory) findFall(now KeyCount, limits KeyFallLimits) (KeyFall, bool) {
	level := h.lows[0].Keys
	if !limits.reached(level, now.Keys) {
		return KeyFall{}, false
	}

	h.fall, h.reported = KeyFall{Before: h.beginning(level), After: now}, now
	return h.fall, true
}

// beginning returns the last count before a fall below the level.
func (h *KeyHistory) beginning(level int64) KeyCount {
	i := len(h.recent) - 1
	for i > 0 && h.recent[i].Keys < level {
		i--
	}

	// A cluster that had grown was falling before it reached the level. A descent from more than
	// twice the level is rather the clean-up of a benchmark.
	for i > 0 && h.recent[i-1].Keys > h.recent[i].Keys && h.recent[i-1].Keys <= 2*level {
		i--
	}

	// etcd does not read its two metrics at one moment, so a count may have the keys from before a deletion
	// and the revision of that deletion. Whoever undeletes from that revision would miss those keys.
	if i > 0 && h.recent[i].Revision == h.recent[i+1].Revision {
		i--
	}
	return h.recent[i]
}

// followFall extends the fall that was reported, until it pauses or has taken too long.
func (h *KeyHistory) followFall(now KeyCount) (KeyFall, bool) {
	if now.Keys < h.fall.After.Keys {
		h.fall.After = now
	}

	if now.At.Sub(h.fall.After.At) < keyFallPause && now.At.Sub(h.reported.At) < keyFallPeriod {
		return KeyFall{}, false
	}
	return h.endFall()
}

// endFall measures the next fall from the present level. It returns the last fall if that has grown
// since it was reported.
func (h *KeyHistory) endFall() (KeyFall, bool) {
	h.settle(h.recent[len(h.recent)-1].At)

	reported := h.reported
	h.reported = KeyCount{}
	if reported.At.IsZero() || h.fall.After.Keys == reported.Keys {
		return KeyFall{}, false
	}

	h.fall.Continued = true
	return h.fall, true
}

package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// nightClusters are the clusters of every night. Each has three members.
var nightClusters = []string{"north", "south"}

// shared is the owner of exporters that watch both clusters.
const shared = "shared"

// trouble is what is wrong with some members of a cluster, or with some exporters.
type trouble string

const (
	killed       trouble = "members killed"
	nodesLost    trouble = "nodes lost, each with its member and exporter"
	partitioned  trouble = "members cut off"
	full         trouble = "NOSPACE"
	nearlyFull   trouble = "databases nearly full"
	slowSyncs    trouble = "slow disks"
	otherData    trouble = "members with other data"
	twoLeaders   trouble = "split brain"
	expiringSoon trouble = "certificates near their end"
	refusing     trouble = "members refuse new connections"
	unscraped    trouble = "members hidden from Prometheus"
	exporterDead trouble = "exporters dead"
	exporterCut  trouble = "exporters cannot connect"
	lockedOut    trouble = "exporters cannot log in"
)

// drawn has each trouble as often as it is to be drawn.
var drawn = []trouble{
	killed, killed, killed, nodesLost, nodesLost, partitioned, partitioned, partitioned, full, full, nearlyFull, slowSyncs, slowSyncs,
	otherData, twoLeaders, expiringSoon, unscraped, exporterDead, exporterDead, exporterCut, lockedOut, refusing,
}

// fault is a trouble for a time since the epoch. If it flaps, it lasts for on, and then pauses for off.
type fault struct {
	trouble  trouble
	owner    string // a cluster, or shared
	hit      []int  // the members or exporters
	from, to time.Duration
	on, off  time.Duration
}

func (f fault) active(at time.Duration) bool {
	return f.from <= at && at < f.to && (f.off == 0 || (at-f.from)%(f.on+f.off) < f.on)
}

func (f fault) String() string {
	text := fmt.Sprintf("%s: %s %v, from %v to %v", f.owner, f.trouble, f.hit, f.from, f.to)
	if f.off > 0 {
		text += fmt.Sprintf(", %v on and %v off", f.on, f.off)
	}
	return text
}

// press is the input of tools/alertmanager/replay, which describes it.
type press struct {
	At    time.Time
	About string
	Pick  int
}

// setup is how the clusters are monitored.
type setup struct {
	exporters                  int // for each cluster
	sharedExporters            bool
	exporterRules, nativeRules bool
	proxied                    bool // members are scraped through the first exporter
	vanishing                  bool // what is dead is no target
	plain                      bool // Alertmanager has none of our files
	busy                       bool
	shuffle                    uint64
}

// night is the staged truth.
type night struct {
	setup
	faults  []fault
	presses []press
}

func drawNight(r *rand.Rand) night {
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.Int64N(int64(most-least)))).Round(scrapeEvery)
	}

	sets := r.IntN(3)
	n := night{setup: setup{
		exporters: 1 + 2*r.IntN(2), sharedExporters: oneIn(3), exporterRules: sets != 0, nativeRules: sets != 1,
		proxied: oneIn(4), vanishing: oneIn(3), plain: oneIn(3), busy: oneIn(2), shuffle: r.Uint64(),
	}}

	from := time.Minute
	for range 1 + min(r.IntN(5), 2) {
		// Most faults are in the north, so that they meet.
		f := fault{trouble: drawn[r.IntN(len(drawn))], owner: nightClusters[r.IntN(5)/4], hit: r.Perm(3)[:1+r.IntN(3)]}
		f.from, f.to = from, from+between(2*time.Minute, 30*time.Minute)
		if oneIn(20) {
			f.to += time.Hour // longer than most ranges of the rules
		}
		if oneIn(4) {
			f.on, f.off = between(30*time.Second, 6*time.Minute), between(scrapeEvery, 3*time.Minute)
		}
		if f.trouble == exporterDead {
			f.owner = n.ownerOfExporters(f.owner)
		}
		n.faults = append(n.faults, f)

		if oneIn(2) {
			n.presses = append(n.presses, pressAt(from+between(2*time.Minute, 10*time.Minute), f.owner, r.IntN(100)))
		}
		if from += between(0, 12*time.Minute); oneIn(4) {
			from = f.to + between(0, 8*time.Minute)
		}
	}
	return n
}

// pressAt is a second late, so that it does not race with a message.
func pressAt(at time.Duration, about string, pick int) press {
	return press{At: epoch.Add(at + time.Second), About: about, Pick: pick}
}

func (n night) ownerOfExporters(cluster string) string {
	if n.sharedExporters {
		return shared
	}
	return cluster
}

// without returns the night in which nothing happens in a cluster.
func (n night) without(cluster string) night {
	n.faults = slices.DeleteFunc(slices.Clone(n.faults), func(f fault) bool { return f.owner == cluster })
	n.presses = slices.DeleteFunc(slices.Clone(n.presses), func(p press) bool { return p.About == cluster })
	return n
}

func (n night) lastRepair() (at time.Duration) {
	for _, f := range n.faults {
		at = max(at, f.to)
	}
	return at
}

// moment is the truth about one cluster at one time.
type moment struct {
	*night
	cluster string
	at      time.Duration
}

func (m moment) hits(owner string, i int, troubles ...trouble) bool {
	return slices.ContainsFunc(m.faults, func(f fault) bool {
		return f.owner == owner && f.active(m.at) && slices.Contains(f.hit, i) && slices.Contains(troubles, f.trouble)
	})
}

func (m moment) has(i int, troubles ...trouble) bool { return m.hits(m.cluster, i, troubles...) }
func (m moment) anyHas(t trouble) bool               { return m.has(0, t) || m.has(1, t) || m.has(2, t) }

func (m moment) runs(member int) bool      { return !m.has(member, killed, nodesLost) }
func (m moment) connected(member int) bool { return m.runs(member) && !m.has(member, partitioned) }
func (m moment) serves(member int) bool    { return m.connected(member) && m.hasQuorum() }
func (m moment) hasQuorum() bool           { return howMany(m.connected) >= 2 }
func (m moment) writable() bool            { return m.hasQuorum() && !m.anyHas(full) }

func (m moment) accepts(member int) bool { return m.runs(member) && !m.has(member, refusing) }

// locksClientsOut reports whether only clients that are already connected can work.
func (m moment) locksClientsOut() bool { return howMany(m.runs) > 0 && howMany(m.accepts) == 0 }

func (m moment) exporterRuns(i int) bool {
	return i < m.exporters && !m.hits(m.ownerOfExporters(m.cluster), i, exporterDead, nodesLost)
}

func (m moment) exporterSees(i int) bool {
	return m.exporterRuns(i) && !m.has(i, exporterCut, lockedOut) && howMany(m.runs) > 0
}

// scraped reports whether Prometheus gets the member's own metrics, which need no login.
func (m moment) scraped(member int) bool {
	return m.runs(member) && !m.has(member, unscraped) && (!m.proxied || m.exporterRuns(0) && !m.has(0, exporterCut))
}

// observed reports whether any loaded rules get word from a member.
func (m moment) observed() bool {
	return m.exporterRules && howMany(m.exporterSees) > 0 || m.nativeRules && howMany(m.scraped) > 0
}

func howMany(is func(int) bool) (n int) {
	for i := range 3 {
		if is(i) {
			n++
		}
	}
	return n
}

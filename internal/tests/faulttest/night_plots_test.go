package faulttest

import (
	"math/rand/v2"
	"time"
)

// plots take turns, because chance alone rarely stages what some requirements need.
var plots = []func(*author){
	(*author).anything,
	(*author).exporterVanishes,
	(*author).exporterMoves,
	(*author).removal,
	(*author).successorLacksCluster,
	(*author).silenceThenOutage,
	(*author).replacement,
	(*author).threeOutages,
	(*author).flappingQuorum,
	(*author).fillingDatabase,
	(*author).plannedWork,
	(*author).anything,
}

// drawn has each trouble as often as it is to be drawn.
var drawn = []trouble{
	killed, killed, killed, nodesLost, nodesLost, partitioned, partitioned, partitioned, full, full, nearlyFull, slowSyncs, slowSyncs,
	otherData, twoLeaders, expiringSoon, unscraped, exporterDead, exporterDead, exporterCut, lockedOut, refusing,
}

// author draws the details of a plot. Plots happen in the north.
type author struct {
	night
	random *rand.Rand
	plot   int // its index
	turn   int // the number of earlier nights with this plot
}

func drawNight(seed uint64, number int) night {
	a := author{random: rand.New(rand.NewPCG(seed, uint64(number))), plot: number % len(plots), turn: number / len(plots)}
	sets := (a.turn + a.plot) % 3
	a.setup = setup{
		exporters: 1 + 2*a.random.IntN(2), sharedExporters: a.oneIn(3), exporterRules: sets != 0, nativeRules: sets != 1,
		proxied: a.oneIn(4), vanishing: a.oneIn(3), plain: a.oneIn(3), busy: a.oneIn(2),
		barelySlow: a.oneIn(2), floorGauge: a.oneIn(2), shuffle: a.random.Uint64(),
	}

	plots[a.plot](&a)
	return a.night
}

func (a *author) oneIn(n int) bool { return a.random.IntN(n) == 0 }

func (a *author) between(least, most time.Duration) time.Duration {
	return (least + time.Duration(a.random.Int64N(int64(most-least)))).Round(scrapeEvery)
}

func (a *author) minutes(least, most int) time.Duration {
	return a.between(time.Duration(least)*time.Minute, time.Duration(most)*time.Minute)
}

func (a *author) some(count int) []int { return a.random.Perm(3)[:count] }

// stage adds a fault, and returns the time of its repair.
func (a *author) stage(what trouble, hit []int, from, lasts time.Duration) time.Duration {
	a.faults = append(a.faults, fault{trouble: what, owner: "north", hit: hit, from: from, to: from + lasts})
	return from + lasts
}

func (a *author) loseQuorum(from, lasts time.Duration) time.Duration {
	if a.oneIn(2) {
		return a.stage(killed, a.some(2), from, lasts)
	}
	return a.stage(partitioned, a.some(3), from, lasts)
}

// lastingFault stages a fault that must page, from the first minute on.
func (a *author) lastingFault(until time.Duration) {
	outages := []fault{{trouble: killed, hit: a.some(2)}, {trouble: killed, hit: a.some(3)}, {trouble: full, hit: a.some(3)}}
	choices := []fault{
		{trouble: slowSyncs, hit: a.some(1 + a.random.IntN(3))},
		{trouble: otherData, hit: a.some(1)},
		{trouble: twoLeaders, hit: a.some(2)},
		{trouble: refusing, hit: a.some(3)},
		outages[a.random.IntN(len(outages))],
	}

	f := choices[(a.plot+a.turn*4)%len(choices)]
	a.stage(f.trouble, f.hit, time.Minute, until-time.Minute)
}

func (a *author) moveExporters(at time.Duration) {
	a.changes = append(a.changes, change{work: exportersMoved, owner: a.ownerOfExporters("north"), at: at, handover: a.minutes(-1, 1)})
}

// replace stops a member two minutes before another takes its place.
func (a *author) replace(member int, at time.Duration) {
	a.stage(killed, []int{member}, at-2*time.Minute, 2*time.Minute)
	a.changes = append(a.changes, change{work: memberReplaced, owner: "north", at: at, member: member, staleEndpoint: !a.oneIn(4)})
}

func (a *author) anything() { a.anythingAfter(time.Minute) }

// anythingAfter stages up to three faults, and silences.
func (a *author) anythingAfter(from time.Duration) {
	for range 1 + min(a.random.IntN(5), 2) {
		f := a.anyFault(from)
		a.faults = append(a.faults, f)
		if a.oneIn(2) {
			a.presses = append(a.presses, pressAt(from+a.minutes(2, 10), f.owner, a.random.IntN(100)))
		}

		from += a.minutes(0, 12)
		if a.oneIn(4) {
			from = f.to + a.minutes(0, 8)
		}
	}
}

func (a *author) anyFault(from time.Duration) fault {
	f := fault{
		trouble: drawn[a.random.IntN(len(drawn))],
		owner:   nightClusters[a.random.IntN(5)/4], // Most faults are in the north, so that they meet.
		hit:     a.some(1 + a.random.IntN(3)),
		from:    from,
		to:      from + a.minutes(2, 30),
	}
	if a.oneIn(20) {
		f.to += time.Hour // longer than most ranges of the rules
	}
	if f.trouble == exporterDead {
		f.owner = a.ownerOfExporters(f.owner)
	}

	// Data differs from that of a majority, and does not heal by itself.
	if f.trouble == otherData {
		f.hit = f.hit[:1]
	} else if a.oneIn(4) {
		f = f.flapping(a.between(30*time.Second, 6*time.Minute), a.between(scrapeEvery, 3*time.Minute))
	}
	return f
}

// exporterVanishes leaves only the exporters of the south, which have the same job. Later the members vanish too.
func (a *author) exporterVanishes() {
	a.exporterRules = true
	a.vanishing = true
	a.sharedExporters = false

	const outage = delayIfBlind + groupInterval + time.Minute
	end := a.stage(exporterDead, a.some(3), a.minutes(14, 16), a.minutes(20, 25))
	a.lastingFault(end)
	a.stage(killed, a.some(3), end-outage, outage)
}

func (a *author) exporterMoves() {
	a.exporterRules = true
	at := a.minutes(14, 16)
	a.lastingFault(at + a.minutes(16, 20))
	a.moveExporters(at)
}

func (a *author) removal() {
	a.exporterRules = true
	a.sharedExporters = !a.oneIn(4)

	// The cluster is shut down first, which pages too.
	at := a.stage(killed, a.some(2+a.random.IntN(2)), a.minutes(14, 16), a.minutes(4, 6))
	a.lastingFault(at)
	a.changes = append(a.changes, change{work: clusterRemoved, owner: "north", at: at})
}

// successorLacksCluster shares the exporters: only by taking over the south does a new one prove to be the successor.
func (a *author) successorLacksCluster() {
	a.removal()
	a.sharedExporters = true
	a.moveExporters(a.changes[0].at)
}

func (a *author) silenceThenOutage() {
	at := a.minutes(17, 19)
	a.lastingFault(a.loseQuorum(at+time.Minute, a.minutes(10, 12)))

	// If the silenced fault were a lost quorum too, there would be no other fault to report.
	if silenced := &a.faults[len(a.faults)-1]; silenced.trouble == killed {
		silenced.trouble = nearlyFull
	}
	a.presses = append(a.presses, pressAt(at, "north", a.random.IntN(100)))
}

// replacement replaces the member that has caused a page.
func (a *author) replacement() {
	troubles := []trouble{ownCluster, slowSyncs, expiringSoon, nearlyFull, twoLeaders, otherData, full}
	what := troubles[a.turn%len(troubles)]
	a.exporterRules = true
	if what == ownCluster {
		a.nativeRules = false // The nights have no native series for the new cluster.
	}

	hit := a.some(1)
	stopped := a.stage(what, hit, time.Minute, a.minutes(14, 16))
	a.replace(hit[0], stopped+2*time.Minute)
}

// threeOutages has a recovery of six minutes, and one of less than four.
func (a *author) threeOutages() {
	a.plain = false
	repaired := a.loseQuorum(a.minutes(1, 2), a.minutes(4, 9))
	repaired = a.loseQuorum(repaired+6*time.Minute, a.minutes(4, 9))
	a.loseQuorum(repaired+a.between(3*time.Minute, shortRecovery-scrapeEvery), a.minutes(4, 6))
}

func (a *author) flappingQuorum() {
	on := a.between(45*time.Second, 3*time.Minute)
	off := a.between(scrapeEvery, on)
	cycles := int((delayAtMost+groupInterval)/on) + 1

	a.loseQuorum(a.minutes(1, 2), time.Duration(cycles)*(on+off))
	a.faults[0] = a.faults[0].flapping(on, off)
}

func (a *author) fillingDatabase() {
	lasts := 20 * time.Minute
	if a.oneIn(2) {
		lasts = a.minutes(20, 60)
	}

	stopped := a.stage(filling, a.some(3), a.minutes(1, 2), lasts)
	a.stage(full, a.some(3), stopped, a.minutes(5, 10))
}

// plannedWork is no reason for a page, and must not hide later faults.
func (a *author) plannedWork() {
	a.moveExporters(a.minutes(2, 4))
	a.replace(a.random.IntN(3), a.minutes(3, 6))
	a.anythingAfter(a.minutes(10, 14))
}

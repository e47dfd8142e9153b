package faulttest

import "time"

// After a recovery of longRecovery, the next outage is a new one.
const longRecovery = 6 * time.Minute

type quorumState int

const (
	quorumUnseen quorumState = iota // by one of the loaded rule files
	quorumHeld
	quorumLost
)

func (m moment) quorumState() quorumState {
	allScraped := m.howMany(m.runs) > 0 && m.howMany(m.scraped) == m.howMany(m.runs)
	switch {
	case m.exporterRules && !m.seenByExporter(), m.nativeRules && !allScraped:
		return quorumUnseen
	case m.hasQuorum():
		return quorumHeld
	}
	return quorumLost
}

// period is a time in which the state of the quorum does not change.
type period struct {
	state       quorumState
	from, lasts time.Duration
}

func (p period) mustPage() bool { return p.state == quorumLost && p.lasts >= delayIfObserved }

func (n night) periods(cluster string) []period {
	var all []period
	for _, m := range n.moments(cluster, 0, n.end()) {
		if len(all) == 0 || all[len(all)-1].state != m.quorumState() {
			all = append(all, period{state: m.quorumState(), from: m.at})
		}
		all[len(all)-1].lasts += scrapeEvery
	}
	return all
}

// checkSecondOutages has a person who acknowledges the first outage, and goes back to sleep after its repair.
func (j judge) checkSecondOutages(cluster string) {
	if j.plain {
		return
	}

	page := pageFor(cluster, "quorum_lost")
	periods := j.periods(cluster)
	for i := 1; i < len(periods)-1; i++ {
		recovery, second := periods[i], periods[i+1]
		due := second.from + delayIfObserved
		lostAgain := periods[i-1].mustPage() && recovery.state == quorumHeld && second.mustPage()
		if !lostAgain || j.dismissed(due, page) {
			continue
		}

		const detail = "%s loses its quorum again at %v, %v after the repair"
		woken := j.wakes(recovery.from, due, page)
		switch {
		case recovery.lasts >= longRecovery:
			j.require(secondOutageWakes, woken, detail, cluster, second.from, recovery.lasts)
		case recovery.lasts < shortRecovery:
			j.require(relapseWakesNobody, !woken, detail, cluster, second.from, recovery.lasts)
		}
	}
}

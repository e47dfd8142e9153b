package faulttest

import (
	"slices"
	"time"
)

// The delays that docs/alerting.md promises, from the start of an outage until an incident is open.
const (
	delayIfObserved = 4 * time.Minute
	delayIfBlind    = 9 * time.Minute
	// delayAtMost limits the accumulated downtime while members or observers come and go.
	delayAtMost = 15 * time.Minute
	// groupInterval is added where an alert may join a group that has been sent or silenced.
	groupInterval = 5 * time.Minute

	// A recovery of less than shortRecovery does not end an outage.
	shortRecovery = 4 * time.Minute
)

// addedDelay is what rarer scrapes add, and routes that group several clusters together.
func (s setup) addedDelay() time.Duration {
	delay := s.scrapeInterval() - scrapeEvery
	if s.plain {
		delay += groupInterval
	}
	return delay
}

// situation is why clients cannot write, and who could tell.
type situation struct {
	noQuorum, noSpace, observed bool
	running, exporters          int
	seeing, scraped             int
}

func (m moment) situation() situation {
	return situation{
		noQuorum: !m.hasQuorum(), noSpace: m.anyHas(full), observed: m.observed(),
		running: m.howMany(m.runs), exporters: m.howMany(m.exporterRuns), seeing: m.howMany(m.exporterSees), scraped: m.howMany(m.scraped),
	}
}

// kinds returns the pages that fit: that for the worst fault, and those for the only observer left.
func (s situation) kinds() []string {
	var kinds []string
	if s.noQuorum {
		kinds = append(kinds, "quorum_lost")
	} else if s.noSpace {
		kinds = append(kinds, "alarm_active")
	}
	if !s.observed {
		kinds = append(kinds, "cluster_unreachable", "monitor_down", "quorum_unknown")
	}
	return kinds
}

// checkOutagesPage requires a page that fits, once an outage has stayed the same for some minutes.
func (j judge) checkOutagesPage(cluster string) {
	var last situation
	var changed time.Duration
	for _, m := range j.moments(cluster, 0, j.end()) {
		now := m.situation()
		if now != last {
			last, changed = now, m.at
		}

		fits := pageFor(cluster, now.kinds()...)
		if m.writable() || j.dismissed(m.at, fits) {
			continue
		}

		required, delay := blindOutagePages, delayIfBlind
		if now.observed {
			required, delay = seenOutagePages, delayIfObserved
		}
		if m.at >= changed+delay+j.addedDelay() {
			j.require(required, j.rings(m.at, fits), "at %v, %s has none of %v after %v", m.at, cluster, now.kinds(), m.at-changed)
		}
	}
}

// checkDowntimePages covers outages that keep changing or pausing. The page may fit any part of the outage.
func (j judge) checkDowntimePages(cluster string) {
	var downtime, recovery time.Duration
	var kinds []string
	for _, m := range j.moments(cluster, 0, j.end()) {
		if m.writable() {
			recovery += scrapeEvery
			if recovery >= shortRecovery {
				downtime, kinds = 0, nil
			}
			continue
		}

		// If a cluster works some of the time, it is also right to say that too many requests fail.
		if downtime > 0 && recovery > 0 {
			kinds = append(kinds, "latency_slo_burn", "grpc_error_budget_burn")
		}
		kinds = append(kinds, m.situation().kinds()...)
		recovery = 0
		downtime += scrapeEvery

		fits := pageFor(cluster, kinds...)
		if downtime >= delayAtMost+j.addedDelay() && !j.dismissed(m.at, fits) {
			j.require(downtimePages, j.rings(m.at, fits), "at %v, clients of %s have been unable to write for %v in all", m.at, cluster, downtime)
		}
	}
}

// deadline is how long a fault that stops no writes may be visible without a page of its own.
type deadline struct {
	requirement requirement
	kind        string
	within      time.Duration
	visible     func(m moment, member int) bool
}

var deadlines = []deadline{
	{
		requirement: lockoutPages, kind: "clients_locked_out", within: 7 * time.Minute,
		visible: func(m moment, _ int) bool { return m.seenByExporter() && m.locksClientsOut() },
	},
	{
		requirement: splitBrainPages, kind: "split_brain", within: 4 * time.Minute,
		visible: func(m moment, _ int) bool { return m.seenByExporter() && m.anyHas(twoLeaders) },
	},
	{
		requirement: splitBrainPages, kind: "split_brain", within: 4 * time.Minute,
		visible: func(m moment, _ int) bool {
			return m.howMany(func(i int) bool { return m.seenServing(i) && m.leads(i) }) > 1
		},
	},
	{
		requirement: splitBrainPages, kind: "cluster_id_mismatch", within: 4 * time.Minute,
		visible: func(m moment, _ int) bool { return m.seenByExporter() && m.anyHas(ownCluster) },
	},
	{
		requirement: otherDataPages, kind: "member_data_differs", within: 4 * time.Minute,
		visible: func(m moment, i int) bool { return m.seenByExporter() && m.serves(i) && m.has(i, otherData) },
	},
	{
		requirement: otherDataPages, kind: "member_data_differs", within: 15 * time.Minute,
		visible: func(m moment, i int) bool {
			ahead := func(peer int) bool { return m.seenServing(peer) && m.revision(peer) > m.revision(i) }
			return m.seenServing(i) && m.howMany(ahead) > 0
		},
	},
	{
		requirement: slowDiskPages, kind: "wal_fsync_slow", within: 12 * time.Minute,
		visible: func(m moment, i int) bool {
			return m.seenByExporter() && m.collects("digest") && m.serves(i) && m.has(i, slowSyncs)
		},
	},
	{
		requirement: slowDiskPages, kind: "wal_fsync_slow", within: 12 * time.Minute,
		visible: func(m moment, i int) bool { return m.seenServing(i) && m.has(i, slowSyncs) },
	},
}

func (j judge) checkDeadlines(cluster string) {
	for _, d := range deadlines {
		for member := range j.voters() {
			j.checkDeadline(d, cluster, member)
		}
	}
}

func (j judge) checkDeadline(d deadline, cluster string, member int) {
	ofKind := func(a sentAlert) bool { return a.Labels["kind"] == d.kind && (j.plain || a.names(cluster)) }

	var began time.Duration
	for _, m := range j.moments(cluster, 0, j.end()) {
		fits := func(a sentAlert) bool { return ofKind(a) && a.names(cluster) && a.covers(m.name(member)) }
		if !d.visible(m, member) || j.dismissed(m.at, fits) {
			began = m.at
			continue
		}

		// The page waits if it joins the group of another one.
		rings := j.rings(m.at, fits)
		due := began + d.within
		if !rings && (slices.ContainsFunc(j.open(m.at), ofKind) || j.dismissed(m.at, ofKind)) {
			due += groupInterval
		}
		if m.at > due {
			j.require(d.requirement, rings, "at %v, %s of %s has no %s after %v", m.at, m.name(member), cluster, d.kind, m.at-began)
		}
	}
}

func (j judge) checkFillingPages(f fault) {
	if f.trouble == filling {
		paged := j.rings(f.to-scrapeEvery, pageFor(f.owner, j.kindOf(f)))
		j.require(fillingPages, paged, "%v", f)
	}
}

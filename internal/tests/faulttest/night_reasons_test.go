package faulttest

import (
	"slices"
	"strings"
	"time"
)

// reasonLasts is how long after its reason a page may still begin: rates cover five minutes, and pass through recorded series.
const reasonLasts = 7 * time.Minute

func (j judge) checkPagesHaveReasons() {
	for _, m := range j.events {
		for _, a := range m.Alerts {
			staged := slices.ContainsFunc(nightClusters, func(cluster string) bool { return j.hasReason(a, cluster) })
			j.require(pageHasReason, staged, "at %v, %v", a.StartsAt.Sub(epoch), a.Labels)
		}
	}
}

func (n night) hasReason(a sentAlert, cluster string) bool {
	if own := a.Labels["cluster"]; own != "" && own != cluster {
		return false
	}

	// A repair cannot count while it cannot be seen.
	var seenFor time.Duration
	for _, m := range slices.Backward(n.moments(cluster, 0, a.StartsAt.Sub(epoch))) {
		if m.justifies(a) {
			return seenFor <= reasonLasts
		}
		if m.showsSubjectOf(a) {
			seenFor += scrapeEvery
		}
	}
	return false
}

// showsSubjectOf reports whether the rule file of an alert gets word from its member, or from any member if it names none.
func (m moment) showsSubjectOf(a sentAlert) bool {
	if a.native() {
		return m.inSubjectOf(a, m.scraped)
	}
	return m.seenByExporter() && m.inSubjectOf(a, m.runs)
}

func (m moment) inSubjectOf(a sentAlert, is func(member int) bool) bool {
	return m.howMany(func(i int) bool { return a.covers(m.name(i)) && is(i) }) > 0
}

// justifies reports whether what a page says is true. A kind that no night stages is never justified.
func (m moment) justifies(a sentAlert) bool {
	stranded := func(i int) bool { return m.runs(i) && !m.serves(i) }
	above := func(ratio float64) bool {
		return m.inSubjectOf(a, func(i int) bool {
			size, _ := m.database(i)
			return size > ratio*nightQuota
		})
	}

	switch a.Labels["kind"] {
	case "quorum_lost":
		// A minority that is cut off looks the same, if the majority is hidden from Prometheus.
		onlyMinority := a.native() && m.howMany(m.scraped) > 0 && m.howMany(m.seenServing) == 0
		return !m.hasQuorum() || onlyMinority
	case "network_partition":
		return !m.hasQuorum() && m.anyHas(partitioned)
	case "cluster_unreachable":
		if a.native() {
			return m.howMany(m.scraped) == 0
		}
		return m.howMany(m.exporterConnects) == 0
	case "quorum_unknown":
		return m.anyHas(lockedOut) && !m.seenByExporter()
	case "monitor_down":
		instance := a.Labels["instance"]
		ours := instance == "" || strings.HasPrefix(instance, m.ownerOfExporters(m.cluster))
		return ours && m.howMany(m.exporterRuns) == 0
	case "clients_locked_out":
		return m.locksClientsOut()
	case "database_near_quota":
		return above(0.95)
	case "database_filling_up":
		return above(0.5)
	case "grpc_error_budget_burn":
		return m.busy && (!m.writable() || m.howMany(stranded) > 0)
	case "latency_slo_burn":
		probesFail := !m.hasQuorum() || m.howMany(stranded) > 0 || m.anyHas(exporterCut)
		return probesFail || m.anyHas(slowSyncs) || m.anyHas(slowReads)
	}

	return slices.ContainsFunc(m.faults, func(f fault) bool { return f.active(m.at) && m.reports(a, f) })
}

// reports is true for the page that says that this very fault is there.
func (n night) reports(a sentAlert, f fault) bool {
	start := moment{night: &n, cluster: f.owner, at: f.from}
	hit := func(i int) bool { return slices.Contains(f.hit, i) }
	return a.Labels["kind"] == n.kindOf(f) && a.names(f.owner) && start.inSubjectOf(a, hit)
}

// kindOf returns the kind of the page that says that a trouble is there.
func (s setup) kindOf(f fault) string {
	if slices.Contains([]trouble{killed, nodesLost, partitioned}, f.trouble) && s.voters()-len(f.hit) < s.quorum() {
		return "quorum_lost"
	}
	if f.trouble == refusing && len(f.hit) == s.voters() {
		return "clients_locked_out"
	}
	return map[trouble]string{
		full: "alarm_active", nearlyFull: "database_near_quota", filling: "database_filling_up", slowSyncs: "wal_fsync_slow",
		otherData: "member_data_differs", twoLeaders: "split_brain", ownCluster: "cluster_id_mismatch", expiringSoon: "certificate_expiring",
	}[f.trouble]
}

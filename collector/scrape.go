package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	scrapeDuration = gauge("etcd_monitor_scrape_duration_seconds",
		"Duration of the round of checks that produced this scrape's results.", "cluster")
	snapshotAge = gauge("etcd_monitor_scrape_snapshot_age_seconds",
		"Age of the results in this scrape: the time since the round of checks began.", "cluster")
	scrapeRounds = counter("etcd_monitor_scrape_rounds_total",
		"Rounds of checks run against the cluster. Concurrent scrapes share one round.", "cluster")
	scrapeRPCs = counter("etcd_monitor_scrape_rpcs_total",
		"Requests sent to etcd, including probes.", "cluster", "method")
	responsesRejected = counter("etcd_monitor_scrape_answers_rejected_total",
		"Responses from etcd with an invalid value in this field. The value was ignored.", "cluster", "member", "field")
	collectorSuccess = gauge("etcd_monitor_scrape_collector_success",
		"Whether the collector succeeded.", "cluster", "collector")
	collectorDuration = gauge("etcd_monitor_scrape_collector_duration_seconds",
		"How long the collector took, excluding the round of checks.", "cluster", "collector")
)

var scrapeFamilies = []*family{
	scrapeDuration, snapshotAge, scrapeRounds, scrapeRPCs, responsesRejected, collectorSuccess, collectorDuration, blindSpot,
	finding, findingRank,
}

func collectScrape(s *sink, view *fleet.View) {
	if !view.Verdict.Start.IsZero() {
		s.add(scrapeDuration, view.Verdict.Took.Seconds())
		s.add(snapshotAge, view.SnapshotAge.Seconds())
	}
	s.add(scrapeRounds, float64(view.Rounds))
	for method, n := range view.RPCs {
		s.add(scrapeRPCs, float64(n), method)
	}
	collectRejectedResponses(s, view)
	collectBlindSpots(s, view)
	collectFindings(s, view)
	collectFindingRanks(s, view)
}

// collectRejectedResponses exports the number of invalid values received, per member and response field. It
// includes counters that are still 0, because rate() would otherwise miss the first increase.
func collectRejectedResponses(s *sink, view *fleet.View) {
	for _, r := range view.Rejected {
		s.add(responsesRejected, float64(r.Count), r.Member, r.Field)
	}

	for m := range view.Verdict.EachMember {
		for _, field := range cluster.StatusFields {
			s.add(responsesRejected, 0, m.Label, field) // The sink keeps an earlier value.
		}
	}
}

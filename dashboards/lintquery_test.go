package dashboards

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
)

// selector is metric{matchers} in a query, with its context.
type selector struct {
	metric, matchers, before, window string
}

var selecting = regexp.MustCompile(`([a-zA-Z_:][a-zA-Z0-9_:]*)\{([^}]*)\}(?:\[([^\]]*)\])?`)

func selectors(expr string) []selector {
	var all []selector
	for _, at := range selecting.FindAllStringSubmatchIndex(expr, -1) {
		s := selector{metric: expr[at[2]:at[3]], matchers: expr[at[4]:at[5]], before: expr[:at[0]]}
		if at[6] >= 0 {
			s.window = expr[at[6]:at[7]]
		}
		all = append(all, s)
	}
	return all
}

// family returns the name of the metric without the suffix of a histogram
// series.
func (s selector) family(k known) string {
	if _, ok := k.metrics[s.metric]; ok {
		return s.metric
	}
	return regexp.MustCompile(`_(bucket|sum|count)$`).ReplaceAllString(s.metric, "")
}

// eachSelector runs a check on every selector in panels and annotations, and
// collects the problems.
func eachSelector(check func(known, selector) string) func(known, *grafanatest.Dashboard) []string {
	return func(k known, d *grafanatest.Dashboard) []string {
		var out []string
		look := func(where, expr string) {
			for _, s := range selectors(expr) {
				if wrong := check(k, s); wrong != "" {
					out = append(out, where+": "+s.metric+": "+wrong)
				}
			}
		}
		for _, p := range d.ContentPanels() {
			for _, t := range p.Targets {
				look(p.Title+"/"+t.RefID, t.Expr)
			}
		}
		for _, a := range d.Annotations.List {
			look(a.Name, a.Expr)
		}
		return out
	}
}

// query replaces the first query of the dashboard, to introduce a mistake.
func query(expr string) func(*grafanatest.Dashboard) {
	return func(d *grafanatest.Dashboard) { first(d, "timeseries").Targets[0].Expr = expr }
}

// levels are gauges in etcd that only increase, and so may be used with rate().
// amounts are counters whose value or difference has a meaning, so they may be
// used without it.
var (
	levels  = words("etcd_monitor_member_raft_index etcd_monitor_member_proposals_committed etcd_server_proposals_committed_total")
	amounts = words(`etcd_monitor_member_leases_granted_total etcd_monitor_member_leases_revoked_total
		etcd_monitor_cluster_leader_changes_total etcd_mvcc_put_total
		etcd_debugging_lease_granted_total etcd_debugging_lease_revoked_total grpc_server_started_total grpc_server_handled_total`)
)

// lookup selects series that Native joins with the chosen targets. TestNativeDashboardShowsOnlySelectedClusters checks those joins.
const lookup = `job=~"$job"`

var queryRules = []rule{
	{"metrics exist", eachSelector(func(k known, s selector) string {
		if _, ok := k.metrics[s.family(k)]; !ok {
			return "does not exist"
		}
		return ""
	}), query(`etcd_monitor_no_such_thing{cluster=~"$cluster"}`)},
	{"every metric in a query has matchers, or these rules would not find it", func(_ known, d *grafanatest.Dashboard) []string {
		var out []string
		for _, p := range d.ContentPanels() {
			for _, t := range p.Targets {
				bare := selecting.ReplaceAllString(t.Expr, "")
				if m := regexp.MustCompile(`\b(etcd|process|go|grpc_server)_\w+`).FindString(bare); m != "" || len(selectors(t.Expr)) == 0 {
					out = append(out, p.Title+": "+m)
				}
			}
		}
		return out
	}, query(`sum(etcd_monitor_cluster_up)`)},
	{"matchers use labels that the metric has", eachSelector(func(k known, s selector) string {
		labels := k.metrics[s.family(k)].labels
		for _, m := range regexp.MustCompile(`(\w+)(?:=~|!~|!=|=)"`).FindAllStringSubmatch(s.matchers, -1) {
			if labels != nil && !labels[strings.TrimPrefix(m[1], "exported_")] && m[1] != "le" {
				return m[1]
			}
		}
		return ""
	}), query(`etcd_monitor_cluster_up{cluster=~"$cluster",member=~"$member"}`)},
	{"queries select the chosen clusters, without a fixed job, instance or cluster", eachSelector(func(_ known, s selector) string {
		if s.matchers == lookup {
			return ""
		}
		if strings.Contains(s.matchers, `job=~"$cluster"`) || s.metric == "ALERTS" && strings.HasPrefix(s.matchers, `cluster="",`) {
			return "" // The job stands in for a missing cluster, and some alerts have none.
		}
		if !strings.Contains(s.matchers, `cluster=~"$cluster`) || regexp.MustCompile(`\b(job|instance|cluster|pod|namespace)!?="`).MatchString(s.matchers) {
			return s.matchers
		}
		return ""
	}), query(`etcd_monitor_cluster_up{job="etcd-monitor"}`)},
	{"rate() is used for counters and histograms, and for nothing else", eachSelector(func(k known, s selector) string {
		rated := strings.HasSuffix(s.before, "rate(") || strings.HasSuffix(s.before, "increase(") || strings.HasSuffix(s.before, "resets(")
		kind := k.metrics[s.family(k)].kind
		if counts := kind == "counter" || kind == "histogram"; counts != rated && !levels[s.metric] && !amounts[s.metric] {
			return kind
		}
		return ""
	}), query(`max by (cluster) (rate(etcd_monitor_cluster_up{cluster=~"$cluster"}[$__rate_interval]))`)},
	{"rates use $__rate_interval, or an hour if the threshold is per hour", eachSelector(func(_ known, s selector) string {
		if strings.HasSuffix(s.before, "_over_time(") || strings.HasSuffix(s.before, "resets(") {
			return ""
		}
		if s.window == "5m" && strings.HasPrefix(s.metric, "etcd_monitor_probe_") {
			return "" // Read p99 is a single figure, with the window of its alert.
		}
		if s.window == "" || s.window == "$__rate_interval" || s.window == "1h" && !strings.HasSuffix(s.before, "rate(") {
			return ""
		}
		return s.window
	}), query(`max by (cluster) (rate(etcd_monitor_cluster_leader_changes_total{cluster=~"$cluster"}[5m]))`)},
	{"rate() comes before aggregation, and scrape labels are aggregated away", func(_ known, d *grafanatest.Dashboard) []string {
		var out []string
		for _, p := range d.ContentPanels() {
			for _, t := range p.Targets {
				if wrong := unaggregated(d.UID, t.Expr); wrong != "" {
					out = append(out, p.Title+": "+wrong)
				}
			}
		}
		return out
	}, query(`rate(sum(etcd_monitor_cluster_up{cluster=~"$cluster"})[5m:])`)},
	{"a panel that reads classic buckets reads the native histogram too", func(k known, d *grafanatest.Dashboard) []string {
		var out []string
		for _, p := range d.ContentPanels() {
			var all []selector
			for _, t := range p.Targets {
				all = append(all, selectors(t.Expr)...)
			}
			for _, s := range all {
				if !slices.ContainsFunc(all, func(native selector) bool { return native.metric == s.family(k) && native.matchers == s.matchers }) {
					out = append(out, p.Title+": "+s.metric)
				}
			}
		}
		return out
	}, query(`sum by (le) (rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster=~"$cluster"}[$__rate_interval]))`)},
	{"thresholds exist", eachSelector(func(_ known, s selector) string {
		m := regexp.MustCompile(`name="(\w+)"`).FindStringSubmatch(s.matchers)
		if s.metric == "etcd_monitor_threshold" && (m == nil || !slices.Contains(config.ThresholdNames(), m[1])) {
			return s.matchers
		}
		return ""
	}), query(`min(max by (cluster) (etcd_monitor_threshold{cluster=~"$cluster",name="much"}))`)},
}

var (
	subquery = regexp.MustCompile(`(?s)(rate|increase)\(.*\[[^\]]*:[^\]]*\]`)
	// The function or operator around a selector without aggregation.
	aggregation = regexp.MustCompile(`(sum|max|min|count|group)( by \([^)]*\))? ?\(`)
)

// unaggregated reports what is wrong with the aggregation in a query. In the
// exporter's dashboards, scrape labels must not be kept either.
func unaggregated(uid, expr string) string {
	if subquery.MatchString(expr) {
		return "a subquery: rate() after aggregation"
	}
	for _, m := range kept.FindAllStringSubmatch(expr, -1) {
		for l := range words(m[1]) {
			// The job of a benchmark is chosen by whoever pushes it.
			identifies := uid == "etcd-monitor-native" || uid == "etcd-monitor-benchmark" && l == "job"
			if l == "pod" || l == "namespace" || !identifies && (l == "instance" || l == "job") {
				return "it keeps " + l
			}
		}
	}
	for _, s := range selectors(expr) {
		if !insideAggregation(s.before) {
			return s.metric + " is not aggregated"
		}
	}
	return ""
}

// insideAggregation reports whether text ends inside an open aggregation.
func insideAggregation(before string) bool {
	for _, at := range aggregation.FindAllStringIndex(before, -1) {
		depth := 1
		for _, c := range before[at[1]:] {
			switch c {
			case '(':
				depth++
			case ')':
				depth--
			}
			if depth == 0 {
				break
			}
		}
		if depth > 0 {
			return true
		}
	}
	return false
}

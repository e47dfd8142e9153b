package main

import (
	"fmt"
	"strings"
)

// scope is a list of label matchers that applies a dashboard's variables to a query. Its methods build
// queries on etcd-monitor's own metrics, and their "by" argument lists the labels to group by. Scrape labels
// such as instance, job and pod are aggregated away, so two exporters that monitor one cluster produce a
// single line. rate() is applied before the aggregation, because a counter reset would otherwise look like an
// increase.
type scope string

const (
	clusterScope scope = `cluster=~"$cluster"`
	memberScope  scope = `cluster=~"$cluster",member=~"$member"`
)

// These are the label lists that most queries aggregate by.
const (
	perCluster = "cluster"
	perMember  = "cluster, member"
)

// selector returns a selector for metric, with the scope's matchers and any additional ones.
func (s scope) selector(metric string, matchers ...string) string {
	return metric + "{" + strings.Join(append([]string{string(s)}, matchers...), ",") + "}"
}

// gauge returns a query for the highest value of metric that any exporter reports.
func (s scope) gauge(by, metric string, matchers ...string) string {
	return aggregate("max", by, s.selector(metric, matchers...))
}

// rate returns a query for the highest per-second rate of metric that any exporter reports.
func (s scope) rate(by, metric string, matchers ...string) string {
	return aggregate("max", by, s.perSecond(metric, matchers...))
}

// perSecond returns a query for the per-second rate of each series, leaving aggregation to the caller.
func (s scope) perSecond(metric string, matchers ...string) string {
	return "rate(" + s.selector(metric, matchers...) + "[$__rate_interval])"
}

// hourlyIncrease returns a query for a counter's increase over the last hour, for comparison with hourly thresholds.
func (s scope) hourlyIncrease(by, metric string, matchers ...string) string {
	return aggregate("max", by, "increase("+s.selector(metric, matchers...)+"[1h])")
}

// aggregate applies an aggregation operator, such as max or sum, to query, grouping by the given labels.
func aggregate(how, by, query string) string { return fmt.Sprintf("%s by (%s) (%s)", how, by, query) }

// quantile returns a query for quantile q of a histogram. It uses the classic buckets, and falls back to the
// native histogram if Prometheus stores only that form.
func (s scope) quantile(q, by, metric string, matchers ...string) string {
	classic := aggregate("sum", by+", le", "rate("+s.selector(metric+"_bucket", matchers...)+"[$__rate_interval])")
	native := aggregate("sum", by, "rate("+s.selector(metric, matchers...)+"[$__rate_interval])")
	return fmt.Sprintf("histogram_quantile(%s, %s)\nor histogram_quantile(%s, %s)", q, classic, q, native)
}

// Graphs calculate rates over rateInterval. Single values use alertWindow, so that they do not depend on the
// dashboard's time range.
const rateInterval, alertWindow = "[$__rate_interval]", "[5m]"

// probeQuantile returns a query for quantile q of each member's latency for the probe op, including timeouts.
// It mirrors the recording rule etcd_monitor:probe_latency_seconds:p99.
func (s scope) probeQuantile(q, op, window string) string {
	rate := func(suffix string) string {
		return "rate(" + s.selector("etcd_monitor_probe_duration_seconds"+suffix, fmt.Sprintf("op=%q", op)) + window + ")"
	}

	classic, native := aggregate("sum", perMember+", le", rate("_bucket")), aggregate("sum", perMember, rate(""))
	return fmt.Sprintf("histogram_quantile(%[1]s, %[2]s) >= 0\nor histogram_quantile(%[1]s, %[3]s)", q, classic, native)
}

func jobAsCluster(query string) string {
	return "label_replace(" + query + `, "cluster", "$1", "job", "(.*)")`
}

// positive filters query to results greater than 0, which also drops NaN.
func positive(query string) string { return "(" + query + ") > 0" }

// orZero extends query with a 0 for each series of base for which query has no result.
func orZero(query, base string) string { return fmt.Sprintf("(%s or %s * 0)", query, base) }

// quorumQuery returns a query that is 1 if a cluster has a quorum, 0 if it does not, and -1 if that is unknown.
func quorumQuery() string {
	return clusterScope.gauge(perCluster, "etcd_monitor_cluster_has_quorum") + "\nor\n-" + knownClusters()
}

// leaderQuery returns a query that is 1 for the leader, provided that it serves linearizable reads.
func leaderQuery() string {
	return aggregate("max", perMember, clusterScope.selector("etcd_monitor_member_is_leader")+" == 1 and on (cluster, member) "+
		clusterScope.selector("etcd_monitor_member_confirmed")+" == 1")
}

// memberStateQuery returns a query that encodes each member's state as a sum: 1 if it responds, 2 if it serves
// linearizable reads, 4 if it is the leader and 8 if it is a learner. As special cases, the value is 2 if the
// member responds but nothing else is known, and -1 if nothing is known. stateMappings maps the values to text.
func memberStateQuery() string {
	of := func(metric string) string { return memberScope.gauge(perMember, metric) }
	up := of("etcd_monitor_member_up")
	return up + " + 8 * (" + of("etcd_monitor_member_is_learner") + " == 1)" +
		"\nor (" + up + " == 1) + 2 * " + of("etcd_monitor_member_confirmed") + " + 4 * " + of("etcd_monitor_member_is_leader") +
		"\nor 2 * " + up +
		"\nor -" + knownMembers()
}

// alarms returns a query for the number of active alarms.
func (s scope) alarms(by string) string {
	return aggregate("sum", by, s.gauge("cluster, member, alarm", "etcd_monitor_member_alarm_active"))
}

// quotaUsedRatio returns a query for the size of each member's database file as a fraction of its quota.
func (s scope) quotaUsedRatio() string {
	return s.gauge(perMember, "etcd_monitor_member_db_size_bytes") + "\n/\n" + s.gauge(perMember, "etcd_monitor_member_db_quota_bytes")
}

// serverErrorCodes matches the gRPC status codes that indicate a server error. unaryMethods excludes the streaming
// methods, because a stream ends whenever the client closes it, which is not an etcd error.
const (
	serverErrorCodes = `code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"`
	unaryMethods     = `method!~"Watch|LeaseKeepAlive|Snapshot|RangeStream"`
)

// unaryRequests returns a query for the rate of the unary gRPC requests that the alerts count, summed by the given
// labels. It counts each member's series once, even if several exporters report it. It matches the
// gRPC service in either the service or the exported_service label, because without honor_labels Prometheus
// renames the label if the scrape target has a service label too.
func (s scope) unaryRequests(by string, matchers ...string) string {
	rate := func(label string) string {
		return s.perSecond("etcd_monitor_member_grpc_requests_total", append([]string{label + `=~"etcdserverpb[.].+"`, unaryMethods}, matchers...)...)
	}
	// The target's own service label may be all that distinguishes two scrapes of one exporter.
	distinct := "label_join(" + rate("exported_service") + ", 'was', '', 'service')"
	renamed := "label_replace(" + distinct + ", 'service', '$1', 'exported_service', '(.+)')"

	return aggregate("sum", by, aggregate("max", "cluster, member, service, method, code", rate("service")+" or "+renamed))
}

// errorRatio returns a query for the fraction of unary requests that failed with a server error. The query
// has no result if there are no requests.
func (s scope) errorRatio(by string) string {
	all := s.unaryRequests(by)
	return orZero(s.unaryRequests(by, serverErrorCodes), all) + "\n/\n(" + all + " > 0)"
}

// alerts returns a query for the firing alerts, keeping the labels that distinguish them. It omits alerts on
// etcd's own metrics, which duplicate the exporter's alerts and appear on the Native dashboard.
func (s scope) alerts(severities string) string {
	return aggregate("max", "severity, alertname, cluster, member", s.selector("ALERTS", `alertname=~"Etcd.*"`, `origin!="native"`, `alertstate="firing"`, severities))
}

// listedSeverities matches the alerts that appear in tables, and problemSeverities matches those that count
// as problems. Alerts with severity info are listed but not counted.
const listedSeverities, problemSeverities = `severity!="none"`, `severity!~"none|info"`

// noCluster selects alerts without a cluster label, such as those about the exporter itself.
const noCluster scope = `cluster=""`

func allAlerts(severities string) string {
	return clusterScope.alerts(severities) + "\nor\n" + noCluster.alerts(severities)
}

package main

import (
	"fmt"
	"strings"
)

// scope is the selection made in a dashboard's variables. Its methods build
// queries on etcd-monitor's own metrics and take the labels to keep. Scrape
// labels such as instance, job and pod are aggregated away, so two exporters that
// monitor one cluster draw one line. rate() comes before the aggregation,
// otherwise a counter reset would look like an increase.
type scope string

const (
	clusters scope = `cluster=~"$cluster"`
	members  scope = `cluster=~"$cluster",member=~"$member"`
)

// The labels that queries usually keep.
const (
	perCluster = "cluster"
	perMember  = "cluster, member"
)

// of selects the series of a metric.
func (s scope) of(metric string, matchers ...string) string {
	return metric + "{" + strings.Join(append([]string{string(s)}, matchers...), ",") + "}"
}

// gauge is the largest value that any exporter reports.
func (s scope) gauge(by, metric string, matchers ...string) string {
	return most("max", by, s.of(metric, matchers...))
}

// rate is the rate per second.
func (s scope) rate(by, metric string, matchers ...string) string {
	return most("max", by, s.perSecond(metric, matchers...))
}

// perSecond is the rate of each series, for a caller that aggregates them.
func (s scope) perSecond(metric string, matchers ...string) string {
	return "rate(" + s.of(metric, matchers...) + "[$__rate_interval])"
}

// lastHour is the increase of a counter within an hour, to compare with limits
// per hour.
func (s scope) lastHour(by, metric string, matchers ...string) string {
	return most("max", by, "increase("+s.of(metric, matchers...)+"[1h])")
}

// most aggregates a query with max, min, sum or count.
func most(how, by, query string) string { return fmt.Sprintf("%s by (%s) (%s)", how, by, query) }

// quantile is a quantile of a histogram, from the classic buckets, or from the
// native histogram if Prometheus stores only that.
func (s scope) quantile(q, by, metric string, matchers ...string) string {
	classic := most("sum", by+", le", "rate("+s.of(metric+"_bucket", matchers...)+"[$__rate_interval])")
	native := most("sum", by, "rate("+s.of(metric, matchers...)+"[$__rate_interval])")
	return fmt.Sprintf("histogram_quantile(%s, %s)\nor\nhistogram_quantile(%s, %s)", q, classic, q, native)
}

// Graphs calculate rates over rateInterval. A single figure uses alertWindow, so that it does not
// depend on the time range.
const rateInterval, alertWindow = "[$__rate_interval]", "[5m]"

// probeQuantile is a quantile of each member's latency for one kind of probe, including timeouts. It is
// built like the recorded series etcd_monitor:probe_latency_seconds:p99.
func (s scope) probeQuantile(q, op, window string) string {
	rate := func(suffix string, matchers ...string) string {
		return "rate(" + s.of("etcd_monitor_probe_"+suffix, append(matchers, fmt.Sprintf("op=%q", op))...) + window + ")"
	}

	timeouts := "label_replace(" + rate("errors_total", `reason="timeout"`) + `, "le", "+Inf", "", "")`
	classic := most("sum", perMember+", le", rate("duration_seconds_bucket")+" or "+timeouts)
	native := most("sum", perMember, rate("wait_seconds")+" or "+rate("duration_seconds"))
	return fmt.Sprintf("histogram_quantile(%s, %s) >= 0\nor\nhistogram_quantile(%s, %s)", q, classic, q, native)
}

func jobAsCluster(query string) string {
	return "label_replace(" + query + `, "cluster", "$1", "job", "(.*)")`
}

// positive leaves out the results that are 0 or NaN.
func positive(query string) string { return "(" + query + ") > 0" }

// orZero returns query, or 0 where only base has a value.
func orZero(query, base string) string { return fmt.Sprintf("(%s or %s * 0)", query, base) }

// quorum is 1 or 0, or -1 if unknown.
func quorum() string {
	return clusters.gauge(perCluster, "etcd_monitor_cluster_has_quorum") + "\nor\n-" + knownClusters()
}

// leader is 1 for the member that leads, confirmed by a read.
func leader() string {
	return most("max", perMember, clusters.of("etcd_monitor_member_is_leader")+" == 1 and on (cluster, member) "+
		clusters.of("etcd_monitor_member_confirmed")+" == 1")
}

// state encodes the state of a member: the sum of 1 if it responds, 2 if it
// serves linearizable reads, 4 if it leads, and 8 if it is a learner. It is 2 if it is only known
// to respond, and -1 if nothing is known. stateWords has the texts for it.
func state() string {
	of := func(metric string) string { return members.gauge(perMember, metric) }
	up := of("etcd_monitor_member_up")
	return up + " + 8 * (" + of("etcd_monitor_member_is_learner") + " == 1)" +
		"\nor (" + up + " == 1) + 2 * " + of("etcd_monitor_member_confirmed") + " + 4 * " + of("etcd_monitor_member_is_leader") +
		"\nor 2 * " + up +
		"\nor -" + knownMembers()
}

// alarms is the number of active alarms.
func (s scope) alarms(by string) string {
	return most("sum", by, s.gauge("cluster, member, alarm", "etcd_monitor_member_alarm_active"))
}

// quotaShare is the fraction of its quota that a member's database file has used.
func (s scope) quotaShare() string {
	return s.gauge(perMember, "etcd_monitor_member_db_size_bytes") + "\n/\n" + s.gauge(perMember, "etcd_monitor_member_db_quota_bytes")
}

// Status codes that are the server's fault, and streaming methods, whose
// streams end whenever the client closes them, which is not an error of etcd's.
const (
	serverFault = `code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"`
	unary       = `method!~"Watch|LeaseKeepAlive|Snapshot"`
)

// requests is the rate per second by the given labels. It counts each series of
// a member once.
func (s scope) requests(by string, matchers ...string) string {
	return most("sum", by, s.rate("cluster, member, service, method, code", "etcd_monitor_member_grpc_requests_total", matchers...))
}

// unaryRequests is like requests, for the methods that the alerts count. Without honor_labels,
// Prometheus renames the service label if the target has one too.
func (s scope) unaryRequests(by string, matchers ...string) string {
	rate := func(label string) string {
		return s.perSecond("etcd_monitor_member_grpc_requests_total", append([]string{label + `=~"etcdserverpb[.].+"`, unary}, matchers...)...)
	}
	renamed := "label_replace(" + rate("exported_service") + `, "service", "$1", "exported_service", "(.+)")`

	return most("sum", by, most("max", "cluster, member, service, method, code", rate("service")+" or "+renamed))
}

// errorRatio is the fraction of requests that failed through the server's fault.
// It has no value without requests.
func (s scope) errorRatio(by string) string {
	all := s.unaryRequests(by)
	return orZero(s.unaryRequests(by, serverFault), all) + "\n/\n(" + all + " > 0)"
}

// alerts selects firing alerts, with the labels that tell them apart. Alerts on
// etcd's own metrics are left out, since they duplicate these; the native
// dashboard shows them.
func (s scope) alerts(severities string) string {
	return most("max", "severity, alertname, cluster, member", s.of("ALERTS", `alertname=~"Etcd.*"`, `origin!="native"`, `alertstate="firing"`, severities))
}

// Alerts of the severity info are listed, but they are not counted as problems.
const listed, problems = `severity!="none"`, `severity!~"none|info"`

// noCluster selects the alerts that name no cluster, such as the exporter's own.
const noCluster scope = `cluster=""`

func allAlerts(severities string) string {
	return clusters.alerts(severities) + "\nor\n" + noCluster.alerts(severities)
}

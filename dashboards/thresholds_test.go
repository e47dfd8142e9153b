package dashboards

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// comparison quotes the rules: a value, and the thresholds that alerts compare it with.
type comparison struct {
	value      string
	thresholds []string
	op         string // the kind of probe, if any
}

func compared(value string, thresholds ...string) comparison {
	return comparison{value: value, thresholds: thresholds}
}

func configured(name string) string { return `etcd_monitor:threshold{name="` + name + `"}` }

func probeP99(op string) comparison {
	return comparison{value: "etcd_monitor:probe_latency_seconds:p99", thresholds: []string{configured("max_latency_seconds")}, op: op}
}

func roundTrip(classic, native string) comparison {
	const floor = "0.0001 * 2 ^ (ceil(log2(( histogram_quantile(0.25, %s) or histogram_quantile(0.25, %s) ) / 0.0001)) - 1)"
	return compared(fmt.Sprintf(floor, classic, native), "0.15")
}

const (
	exportedCommits   = "last_over_time(etcd_monitor_member_backend_commit_p99_floor_seconds[3m])"
	exportedRoundTrip = "last_over_time(etcd_monitor_member_peer_round_trip_p25_floor_seconds[3m])"
)

// asCounted restates what the exporter counts for the rules, in terms of the series that the panels read.
var asCounted = strings.NewReplacer(
	"rate(etcd_monitor_member_requests_total[5m])", unaryRequests(".+"),
	"rate(etcd_monitor_member_request_errors_total[5m])", unaryRequests("Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"),
	exportedCommits, "0.001 * 2 ^ (ceil(log2(histogram_quantile(0.99, rate(etcd_monitor_member_backend_commit_duration_seconds_bucket[5m])) / 0.001)) - 1)",
	exportedRoundTrip, roundTrip("rate(etcd_monitor_member_peer_round_trip_duration_seconds_bucket[5m])",
		"rate(etcd_monitor_member_peer_round_trip_duration_seconds[5m])").value,
)

func unaryRequests(codes string) string {
	return `sum without (service, method, code) (rate(etcd_monitor_member_grpc_requests_total{service=~"etcdserverpb[.].+",` +
		`method!~"Watch|LeaseKeepAlive|Snapshot|RangeStream",code=~"` + codes + `"}[5m]))`
}

var quotaUsed = compared("etcd_monitor:db_quota_ratio",
	"min by (cluster) ( "+configured("db_quota_ratio_warning")+" or 1 - "+configured("min_free_quota_ratio")+" )",
	configured("db_quota_ratio_critical"))

// comparisons has an entry for each graph with a threshold line, by "dashboard/title" or else by title.
var comparisons = map[string]comparison{
	"Read latency p99":                           probeP99("read_linearizable"),
	"Read latency p99 (slowest member)":          probeP99("read_linearizable"),
	"Linearizable read latency":                  probeP99("read_linearizable"),
	"Linearizable read latency (slowest member)": probeP99("read_linearizable"),
	"Serializable read latency":                  probeP99("read_serializable"),
	"Serializable read latency (slowest member)": probeP99("read_serializable"),
	"Write latency (slowest member)":             probeP99("write"),

	"Quota used":                  quotaUsed,
	"Quota used (fullest member)": quotaUsed,
	"cluster/Error rate":          compared("etcd_monitor:grpc_errors:ratio5m", configured("max_error_ratio")),
	"WAL fsync p99 (lower bound)": compared("etcd_monitor:wal_fsync_seconds:p99_floor",
		configured("wal_fsync_p99_seconds_warning"), configured("wal_fsync_p99_seconds_critical")),
	"Backend commit p99 (lower bound)":       compared("max by (cluster, member) ("+exportedCommits+")", configured("backend_commit_p99_seconds")),
	"Peer round-trip time p25 (lower bound)": compared("max by (cluster, member, peer) ("+exportedRoundTrip+")", "0.15"),
	"Pending proposals": compared("max by (cluster, member) (min_over_time(etcd_monitor_member_proposals_pending[3m]))",
		configured("max_pending_proposals")),
	"Leader changes (1h)": compared("etcd_monitor:leader_changes:count1h", "( "+configured("max_leader_changes_per_hour")+
		" + on (cluster) clamp_min(max by (cluster) (max_over_time(etcd_monitor_cluster_voters[1h])) - 3, 0) )"),

	"native/Error rate":                       compared("etcd_server:grpc_errors:ratio5m", "0.0144"),
	"native/Pending proposals":                compared("min_over_time(etcd_server_proposals_pending[3m])", "100"),
	"native/WAL fsync p99 (lower bound)":      compared("etcd_server:wal_fsync_seconds:p99_floor", "0.1", "0.5"),
	"native/Backend commit p99 (lower bound)": compared("etcd_server:backend_commit_seconds:p99_floor", "0.25"),
	"native/File descriptors (% of limit)":    compared("last_over_time(process_open_fds[3m]) / last_over_time(process_max_fds[3m])", "0.8"),
	"native/Apply lag": compared(
		"last_over_time(etcd_server_proposals_committed_total[3m]) - last_over_time(etcd_server_proposals_applied_total[3m])", "1000"),
	"native/Quota used": compared(
		"last_over_time(etcd_mvcc_db_total_size_in_bytes[3m]) / (last_over_time(etcd_server_quota_backend_bytes[3m]) > 0)", "0.8", "0.95"),
	"native/Peer round-trip time p25 (lower bound)": roundTrip(
		"rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])", "rate(etcd_network_peer_round_trip_time_seconds[5m])"),

	"apiserver/Request latency p99": compared("etcd_apiserver:request_duration_seconds:p99", "1"),
	"apiserver/Write error rate":    compared("etcd_apiserver:write_errors:ratio_rate5m", "0.05", "0.5"),
}

// ruleBook has the expressions of the bundled rules.
type ruleBook struct {
	text    string // all expressions, with single spaces
	records map[string]string
}

func readRuleBook(t *testing.T) ruleBook {
	t.Helper()
	var words []string
	records := map[string]string{}
	for _, set := range []string{"monitor", "native", "apiserver"} {
		var file struct {
			Groups []struct {
				Rules []struct{ Record, Expr string }
			}
		}
		must(t, yaml.Unmarshal([]byte(text(t, "../rules/etcd-"+set+".rules.yml")), &file))
		for _, group := range file.Groups {
			for _, r := range group.Rules {
				words = append(words, strings.Fields(r.Expr)...)
				if r.Record != "" {
					records[r.Record] = r.Expr
				}
			}
		}
	}
	return ruleBook{text: strings.Join(words, " "), records: records}
}

func (b ruleBook) compares(value, threshold string) bool {
	const exceeds = ` >=? (bool )?(on \(cluster\) )?(group_left \(\) )?`
	return regexp.MustCompile(regexp.QuoteMeta(value) + exceeds + regexp.QuoteMeta(threshold) + "[ )]").MatchString(b.text)
}

var (
	recordedName = regexp.MustCompile(`etcd_(monitor|server):[\w:]+(\{[^}]*\})?`)
	recordedPast = regexp.MustCompile(recordedName.String() + `(?P<past>\[| offset )`)
)

// expanded replaces recorded series by their definitions, so that rules and panels read the same samples.
// within has the records that are being expanded.
func (b ruleBook) expanded(query string, within ...string) string {
	query = strings.ReplaceAll(query, "etcd_monitor:threshold", "etcd_monitor_threshold")
	query = recordedPast.ReplaceAllString(query, "no_earlier_result${past}") // The scene has no recorded past.
	return recordedName.ReplaceAllStringFunc(query, func(selected string) string {
		name, matchers, filtered := strings.Cut(selected, "{")

		// Some rules read their own last result to bridge gaps, directly or through another record.
		if slices.Contains(within, name) {
			return "no_earlier_result"
		}

		definition := b.expanded(b.records[name], append(within, name)...)
		if filtered {
			definition = strings.ReplaceAll(definition, "{", "{"+strings.TrimSuffix(matchers, "}")+",")
		}
		return "(" + definition + ")"
	})
}

// thresholdScene is a recorded cluster, changed so that no value is 0 and every term of a threshold matters.
func thresholdScene(t *testing.T) replay {
	t.Helper()
	constants := map[string]string{
		"etcd_monitor_cluster_voters": "5", "etcd_monitor_member_proposals_pending": "7", "etcd_server_proposals_pending": "7",
		"etcd_server_proposals_applied_total": "1",
	}
	r := readRecording(t).with(func(s *recordedSeries) bool {
		if value, ok := constants[s.Labels["__name__"]]; ok {
			s.Values = held(value)
		}
		if s.Labels["name"] == "min_free_quota_ratio" {
			s.Values = held("0.3")
		}
		for _, prefix := range []string{"", "grpc_"} {
			if s.Labels[prefix+"method"] == "Put" && s.Labels[prefix+"code"] == "OK" {
				s.Labels[prefix+"code"] = "DataLoss"
			}
		}
		return s.Labels["cluster"] == memberDown
	})

	writes := r.with(func(s *recordedSeries) bool {
		op := s.Labels["op"]
		s.Labels["op"] = "write"
		return op == "read_linearizable"
	})
	r.Series = append(r.Series, writes.Series...)
	r.addAPIServer(memberDown)
	return r.replay(t)
}

// graphQueries returns the queries for the data of a graph, and those for its threshold lines.
func graphQueries(p grafanatest.Panel) (data, thresholds []string) {
	for _, q := range p.Targets {
		if q.RefID == "Limit" || q.RefID == "Critical" {
			thresholds = append(thresholds, q.Expr)
		} else {
			data = append(data, q.Expr)
		}
	}

	if field := p.FieldConfig.Defaults; field.Custom["thresholdsStyle"] != nil {
		for _, s := range field.Thresholds.Steps[1:] {
			thresholds = append(thresholds, fmt.Sprint(s.Value))
		}
	}
	return data, thresholds
}

// highest returns the highest result of the queries, with rates over five minutes as in the rules.
// If op is set, it ignores other kinds of probe.
func highest(t *testing.T, v *grafanatest.View, op string, queries ...string) float64 {
	t.Helper()
	var values []float64
	for _, query := range queries {
		if !strings.Contains(query, "_") {
			query = "vector(" + query + ")" // It is a constant.
		}
		series, err := v.Query(t.Context(), grafanatest.Target{Expr: strings.ReplaceAll(query, "$__rate_interval", "5m"), Instant: true})
		must(t, err)
		for _, s := range series {
			if s.Last() > 0 && (op == "" || s.Labels["op"] == op) {
				values = append(values, s.Last())
			}
		}
	}

	if len(values) == 0 {
		t.Fatalf("no positive result from %q", queries)
	}
	return slices.Max(values)
}

// A graph crosses its threshold line when the alert's value crosses the alert's threshold.
func TestThresholdLinesMatchAlerts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	book, r := readRuleBook(t), thresholdScene(t)

	for name, d := range bundled(t) {
		v := r.open(t, d, nil)
		for _, p := range d.ContentPanels() {
			c, ok := comparisons[name+"/"+p.Title]
			if !ok && p.Type == "timeseries" {
				c = comparisons[p.Title]
			}
			c.check(t, book, v, p)
		}
	}
}

func (c comparison) check(t *testing.T, book ruleBook, v *grafanatest.View, p grafanatest.Panel) {
	t.Helper()
	where := v.Title + ": " + p.Title
	data, drawn := graphQueries(p)
	if len(drawn) != len(c.thresholds) {
		t.Errorf("%s has %d threshold lines, but comparisons lists %d", where, len(drawn), len(c.thresholds))
		return
	}
	if len(drawn) == 0 {
		return
	}

	if got, want := highest(t, v, "", data...), highest(t, v, c.op, asCounted.Replace(book.expanded(c.value))); math.Abs(got/want-1) > 1e-6 {
		t.Errorf("%s shows %g, but the alert uses %g", where, got, want)
	}

	for i, threshold := range c.thresholds {
		if !book.compares(c.value, threshold) {
			t.Errorf("%s: no rule compares %s with %s", where, c.value, threshold)
		}
		if got, want := highest(t, v, "", drawn[i]), highest(t, v, "", book.expanded(threshold)); got != want {
			t.Errorf("%s has a line at %g, but the alert's threshold is %g", where, got, want)
		}
	}
}

package benchmark

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/push"
	promconfig "github.com/prometheus/common/config"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/webclient"
)

// Gateway is a Pushgateway and its credentials.
type Gateway struct {
	URL, Job                  string
	Username, PasswordFile    string
	CAFile, CertFile, KeyFile string
	InsecureSkipVerify        bool
	Timeout                   time.Duration // per push; 10 s if it is not positive
	// Interval is the planned time between runs like this one, for an alert if
	// they stop; 0 if there is no schedule.
	Interval time.Duration
}

// GatewayOf returns the Pushgateway from a configuration.
func GatewayOf(p config.Pushgateway) Gateway {
	return Gateway{
		URL: p.URL, Job: p.Job, Username: p.Username, PasswordFile: p.PasswordFile,
		CAFile: p.CAFile, CertFile: p.CertFile, KeyFile: p.KeyFile, InsecureSkipVerify: p.InsecureSkipVerify,
	}
}

// maxReply is the maximum size of a Pushgateway's response, which is an error text, in bytes.
const maxReply = 1 << 20

// DefaultJob is the label job of the results.
const DefaultJob = "etcd-monitor-benchmark"

// Push replaces the results of the same cluster and type. For a run that failed
// or was cut short, it pushes only that fact: the last successful results stay,
// with a metric that shows that they are older. A run without an interval keeps that of the
// scheduled runs.
func (g Gateway) Push(ctx context.Context, r Report, success bool) error {
	return g.do(ctx, r.Cluster, r.Type, func(ctx context.Context, c *http.Client, p *push.Pusher) error {
		at, interval := time.Now(), g.Interval
		if success && interval <= 0 { // the push replaces all metrics of the group
			interval = g.planned(ctx, c, r.Cluster, r.Type)
		}
		register(p, outcomeMetrics(success, at, interval))
		if !success {
			return p.AddContext(ctx)
		}
		register(p, resultMetrics(r))
		return p.PushContext(ctx)
	})
}

// PushOther replaces the metrics of a cluster that are no results of a benchmark. They have a
// job of their own.
func (g Gateway) PushOther(ctx context.Context, cluster string, metrics prometheus.Gatherer) error {
	return g.do(ctx, cluster, "", func(ctx context.Context, _ *http.Client, p *push.Pusher) error {
		return p.Gatherer(metrics).PushContext(ctx)
	})
}

// Delete removes the results of a cluster and type, which would otherwise stay
// forever.
func (g Gateway) Delete(ctx context.Context, cluster, kind string) error {
	return g.do(ctx, cluster, kind, func(_ context.Context, _ *http.Client, p *push.Pusher) error { return p.Delete() })
}

// do sends a request to the Pushgateway, for the group of a cluster and type. The type may be
// empty.
func (g Gateway) do(ctx context.Context, cluster, kind string, exchange func(context.Context, *http.Client, *push.Pusher) error) error {
	base, err := g.base()
	if err != nil {
		return fmt.Errorf("pushgateway: %w", err)
	}
	client, err := g.client()
	if err != nil {
		return fmt.Errorf("pushgateway %s: %w", base, err)
	}
	defer client.CloseIdleConnections()
	timeout := cmp.Or(max(g.Timeout, 0), 10*time.Second)
	// The list of groups may be long, other responses are not.
	list := webclient.New(client.Transport, timeout, maxGroups)
	client = webclient.New(client.Transport, timeout, maxReply)
	p := push.New(base, g.job()).Client(escaping{ctx, client}).Grouping("cluster", cluster)
	if kind != "" {
		p = p.Grouping("type", kind)
	}
	if err := exchange(ctx, list, p); err != nil {
		return fmt.Errorf("pushgateway %s: %w", base, err)
	}
	return nil
}

func (g Gateway) job() string { return cmp.Or(g.Job, DefaultJob) }

// escaping corrects the path of a push. The client library escapes a space as +, which the
// Pushgateway takes literally: the label would be "prod+eu" for the cluster "prod eu". A real
// plus is escaped as %2B.
type escaping struct {
	ctx    context.Context // the library has none for a deletion
	client *http.Client
}

func (e escaping) Do(r *http.Request) (*http.Response, error) {
	path := r.URL.EscapedPath()
	if i := strings.LastIndex(path, "/metrics/job"); i >= 0 {
		path = path[:i] + strings.ReplaceAll(path[i:], "+", "%20")
	}
	plain, err := url.PathUnescape(path)
	if err != nil {
		return nil, err
	}
	r.URL.Path, r.URL.RawPath = plain, path
	return e.client.Do(r.WithContext(e.ctx))
}

// maxGroups is the maximum size of the Pushgateway's list of groups, in bytes.
const maxGroups = 64 << 20

// planned returns the interval that scheduled runs have pushed for a cluster and type. It is 0
// if there is none, or if the server cannot list its groups, as those that only accept pushes.
func (g Gateway) planned(ctx context.Context, client *http.Client, cluster, kind string) time.Duration {
	base, _ := g.base() // cannot fail: do has checked it
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base, "/")+"/api/v1/metrics", http.NoBody)
	if err != nil {
		return 0
	}
	resp, err := client.Do(r)
	if err != nil {
		return 0
	}
	defer func() { _ = resp.Body.Close() }()
	var groups struct {
		Data []struct {
			Labels   map[string]string `json:"labels"`
			Interval struct {
				Metrics []struct {
					Value float64 `json:"value,string"`
				} `json:"metrics"`
			} `json:"etcd_monitor_benchmark_expected_interval_seconds"`
		} `json:"data"`
	}
	if json.NewDecoder(resp.Body).Decode(&groups) != nil {
		return 0
	}
	for _, group := range groups.Data {
		l := group.Labels
		if l["job"] == g.job() && l["cluster"] == cluster && l["type"] == kind && len(group.Interval.Metrics) > 0 {
			return time.Duration(group.Interval.Metrics[0].Value * float64(time.Second))
		}
	}
	return 0
}

// base returns the URL if it is safe to display, because errors contain it.
func (g Gateway) base() (string, error) {
	base := g.URL
	if !strings.Contains(base, "://") {
		base = "http://" + base
	}
	u, err := url.Parse(base)
	switch {
	case err != nil || u.Hostname() == "":
		return "", errors.New("the URL is malformed")
	case u.User != nil:
		return "", errors.New("the URL contains a user name or password: set Username and PasswordFile instead")
	}
	return base, nil
}

func (g Gateway) client() (*http.Client, error) {
	c := promconfig.DefaultHTTPClientConfig
	if g.Username != "" {
		c.BasicAuth = &promconfig.BasicAuth{Username: g.Username, PasswordFile: g.PasswordFile}
	} else if g.PasswordFile != "" {
		return nil, errors.New("a password file needs a user name")
	}
	c.TLSConfig = promconfig.TLSConfig{
		CAFile: g.CAFile, CertFile: g.CertFile, KeyFile: g.KeyFile, InsecureSkipVerify: g.InsecureSkipVerify,
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return promconfig.NewClientFromConfig(c, "pushgateway")
}

// metric is one of the pushed metrics. All are gauges, because they describe
// only the last run.
type metric struct {
	name, help string
	label      string // "" for none
	values     byLabel
}

// byLabel holds the values of a metric by the value of its label. Missing
// measurements are left out.
type byLabel map[string]float64

// outcomeMetrics are pushed for every run.
func outcomeMetrics(success bool, at time.Time, interval time.Duration) []metric {
	var planned byLabel
	if interval > 0 {
		planned = single(interval.Seconds())
	}
	return []metric{
		{"etcd_monitor_benchmark_last_run_success", "Whether the last run was successful.", "", single(toFloat(success))},
		{"etcd_monitor_benchmark_last_run_timestamp_seconds", "When the last run ended.", "", single(float64(at.UnixMilli()) / 1000)},
		{"etcd_monitor_benchmark_expected_interval_seconds", "Planned interval between runs.", "", planned},
	}
}

// resultMetrics are pushed for successful runs.
func resultMetrics(r Report) []metric {
	o := r.Operations
	operations := byLabel{"success": float64(o.Succeeded), "failure": float64(o.Failed), "never_sent": float64(o.NeverSent)}
	buckets, failures, targets, met := byLabel{}, byLabel{}, byLabel{}, byLabel{}
	for _, b := range r.Latency.Buckets {
		buckets[b.Name] = float64(b.Count)
	}
	for _, e := range r.Errors {
		failures[e.Code] += float64(e.Count)
	}
	for _, s := range r.SLOs {
		if s.Asked {
			targets[s.Name], met[s.Name] = s.Target, toFloat(s.Met)
		}
	}
	return []metric{
		{"etcd_monitor_benchmark_throughput_ops_per_second", "Successful operations per second.", "", single(r.Throughput)},
		{"etcd_monitor_benchmark_latency_p50_seconds", "Median latency.", "", measured(r.Latency.P50)},
		{"etcd_monitor_benchmark_latency_p95_seconds", "95th percentile of latency.", "", measured(r.Latency.P95)},
		{"etcd_monitor_benchmark_latency_p99_seconds", "99th percentile of latency.", "", measured(r.Latency.P99)},
		{"etcd_monitor_benchmark_latency_min_seconds", "Smallest latency.", "", measured(r.Latency.Min)},
		{"etcd_monitor_benchmark_latency_max_seconds", "Largest latency.", "", measured(r.Latency.Max)},
		{"etcd_monitor_benchmark_latency_operations", "Successful operations by latency range.", "bucket", buckets},
		{"etcd_monitor_benchmark_operations", "Operations by result.", "result", operations},
		{"etcd_monitor_benchmark_errors", "Failed operations by gRPC code.", "code", failures},
		{"etcd_monitor_benchmark_slo_target", "Targets of the run.", "slo", targets},
		{"etcd_monitor_benchmark_slo_met", "Whether the run met the target.", "slo", met},
	}
}

// MetricNames returns the names of all pushed metrics.
func MetricNames() []string {
	var names []string
	for _, m := range slices.Concat(outcomeMetrics(false, time.Time{}, 0), resultMetrics(Report{})) {
		names = append(names, m.name)
	}
	return names
}

// single returns the value of a metric without labels.
func single(v float64) byLabel { return byLabel{"": v} }

// measured is single for a value that may be missing.
func measured(v *float64) byLabel {
	if v == nil {
		return nil
	}
	return single(*v)
}

// register adds metrics to a push.
func register(to *push.Pusher, metrics []metric) {
	for _, m := range metrics {
		for value, v := range m.values {
			o := prometheus.GaugeOpts{Name: m.name, Help: m.help}
			if m.label != "" {
				o.ConstLabels = prometheus.Labels{m.label: value}
			}
			to.Collector(prometheus.NewGaugeFunc(o, func() float64 { return v }))
		}
	}
}

func toFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

package app

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// pace is the speed of an alerting test. The bundled rules wait for minutes and hours. A test
// divides all durations by a factor, and changes no threshold.
type pace struct {
	factor int
	scrape time.Duration // interval of scrapes, and of evaluations
}

var (
	// quick divides by ten. Scrapes remain long enough to distinguish a lost quorum from an
	// election, which always takes two seconds.
	quick = pace{factor: 10, scrape: 2500 * time.Millisecond}
	// real uses the bundled rules, with scrapes and evaluations every 5 s.
	real = pace{factor: 1, scrape: 5 * time.Second}
)

// alerting is the whole path of an alert: the exporter, a real Prometheus with the bundled
// rules, a real Alertmanager with the bundled configuration, and receivers for its
// notifications.
type alerting struct {
	t          *testing.T
	pace       pace
	clusters   map[string]*etcdtest.Cluster
	app        *App
	stop       func() // the exporter
	log        *syncBuffer
	prometheus *prometheus
	am         *alerttest.Alertmanager
	sinks      *alerttest.Sinks
}

// syncBuffer is a log that may be read while it is written.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// startAlerting starts everything for healthy clusters, and waits until Prometheus has
// scraped them and the dead-man's switch has arrived.
func startAlerting(t *testing.T, p pace, clusters map[string]*etcdtest.Cluster) *alerting {
	t.Helper()
	return startAlertingWith(t, p, "../../../rules", clusters)
}

// startAlertingWith is like startAlerting, but takes the rules, routes and templates from the directory source.
func startAlertingWith(t *testing.T, p pace, source string, clusters map[string]*etcdtest.Cluster) *alerting {
	t.Helper()
	a := &alerting{t: t, pace: p, clusters: clusters, log: &syncBuffer{}, sinks: alerttest.NewSinks(t)}
	a.startExporter()
	address := a.app.Addrs()[0].String()
	routes := a.sinks.WriteConfig(t, source, p.factor, "http://"+address+"/api/v1/alerts/webhook")
	if p == quick { // Each quiet period waits for the next dead-man's switch, so it comes with every group_interval.
		text, err := os.ReadFile(routes)
		etcdtest.OK(t, err)
		write(t, routes, strings.Replace(string(text), "repeat_interval: 27000ms", "repeat_interval: 3s", 1))
	}
	a.am = alerttest.Run(t, buildtest.Tool(t, "alertmanager"), routes)

	dir := t.TempDir()
	var files []string
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		files = append(files, alerttest.CopyRulesScaled(t, filepath.Join(source, name), dir, p.factor))
	}
	interval := fmt.Sprintf("%dms", p.scrape.Milliseconds())
	// members.yml: etcd's own metrics through the exporter, for the native rules.
	text := adapt(t, "members.yml", address, interval)
	text = regexp.MustCompile(`rule_files: .*`).ReplaceAllString(text, "rule_files: ["+strings.Join(files, ", ")+"]")
	a.prometheus = servePrometheus(t, strings.NewReplacer("evaluation_interval: 10s", "evaluation_interval: "+interval,
		"alertmanager:9093", strings.TrimPrefix(a.am.URL, "http://")).Replace(text))
	members, quorum := map[string]string{}, map[string]string{}
	for name, c := range clusters {
		quorum[name] = "1"
		for _, m := range c.Members() {
			members[name+"/"+m.Name()] = "1"
		}
	}
	a.prometheus.await("etcd_monitor_cluster_has_quorum", quorum, "cluster")
	a.prometheus.await(`up{via="proxy"}`, members, "instance")
	a.sinks.Await(t, time.Minute, "the dead-man's switch", func(n alerttest.Notification) bool { return n.Channel == "watchdog" })
	return a
}

func (a *alerting) startExporter() {
	a.t.Helper()
	o := Options{
		Access: everybody, Watch: fleet.Schedule{
			HealthInterval: max(30*time.Second/time.Duration(a.pace.factor), time.Second), Digest: true,
			MetricsInterval: max(10*time.Second/time.Duration(a.pace.factor), time.Second),
			Probe:           fleet.Probe{Enabled: true, Samples: max(10/a.pace.factor, 2)},
		}, Remedies: remedy.Settings{
			Remediation: config.Remediation{Enabled: true, DryRun: true, Policies: config.BundledPolicies()}, Interval: 10 * time.Second,
		},
		Alerts: Alerts{TokenFile: filepath.Join(a.sinks.SecretsDir, "webhook_token"), Log: true},
		Web:    httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}},
		Logger: slog.New(slog.NewTextHandler(a.log, nil)),
	}
	for name, c := range a.clusters {
		monitored := clusterAt(name, c.Endpoints())
		if a.pace.factor > 1 { // In shortened rules, the 99th percentile is the slowest probe, which depends on the machine.
			monitored.Thresholds = config.Thresholds{config.ThresholdMaxLatency: 1}
		}
		o.Clusters = append(o.Clusters, monitored)
	}
	if a.pace.factor > 1 { // a read times out within a scrape
		o.LinearizableTimeout = 2 * time.Second
	}
	slices.SortFunc(o.Clusters, func(x, y config.Cluster) int { return strings.Compare(x.Name, y.Name) })
	app, err := New(o)
	if err != nil {
		a.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(a.t.Context()))
	done := make(chan error, 1)
	go func() { done <- app.Run(ctx) }()
	a.app = app
	a.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			a.t.Errorf("Run: %v", err)
		}
	})
	a.t.Cleanup(a.stop)
}

// scaled divides the documented time of the bundled rules; the result is at least 20 s.
func (a *alerting) scaled(d time.Duration) time.Duration {
	return max(d/time.Duration(a.pace.factor), 20*time.Second)
}

// notified waits until every channel has received an alert, and returns when the last one did.
func (a *alerting) notified(limit time.Duration, alert, cluster string, resolved bool, channels ...string) time.Time {
	a.t.Helper()
	var last time.Time
	for _, channel := range channels {
		if channel == "console" {
			a.logged(limit, alert, cluster, resolved)
			continue
		}
		n := a.sinks.Await(a.t, limit, fmt.Sprintf("%s of %s by %s, resolved: %v", alert, cluster, channel, resolved), func(n alerttest.Notification) bool {
			return n.Channel == channel && n.Alert == alert && n.Cluster == cluster && n.Resolved == resolved
		})
		if n.At.After(last) {
			last = n.At
		}
	}
	return last
}

// logged waits until etcd-monitor's webhook has an alert, in memory and in the log.
func (a *alerting) logged(limit time.Duration, alert, cluster string, resolved bool) {
	a.t.Helper()
	etcdtest.Eventually(a.t, limit, fmt.Sprintf("%s of %s in our history, resolved: %v", alert, cluster, resolved), func() bool {
		for _, c := range a.app.alerts.Changes() {
			if c.Labels["alertname"] == alert && c.Labels["cluster"] == cluster && c.Firing != resolved {
				return true
			}
		}
		return false
	})
	word := map[bool]string{false: "firing", true: "resolved"}[resolved]
	line := regexp.MustCompile(`msg="alert ` + word + `" alertname=` + alert + ` cluster=` + cluster + ` `)
	if !line.MatchString(a.log.String()) {
		a.t.Errorf("no line %q in the log", line)
	}
}

// slow returns the alerts about latency and repeated elections, each as "name cluster". They may be
// true in clusters that have had a fault. The cluster "" is for alerts about the exporter.
func (a *alerting) slow(clusters ...string) []string {
	a.t.Helper()
	var names []string
	for _, file := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		text, err := os.ReadFile(filepath.Join("../../../rules", file))
		etcdtest.OK(a.t, err)
		for _, m := range regexp.MustCompile(`(?s)- alert: (\w+)\n.*?type: (\w+)`).FindAllStringSubmatch(string(text), -1) {
			if m[2] == "high_latency" || m[1] == "EtcdMonitorScrapeSlow" || strings.HasSuffix(m[1], "LeaderFlapping") {
				for _, cluster := range clusters {
					names = append(names, m[1]+" "+cluster)
				}
			}
		}
	}
	if len(names) < 10 {
		a.t.Fatalf("only %v are about latency", names)
	}
	return names
}

// nothingElse fails the test for every notification except those of the expected alerts and of
// those in let, each as "name cluster".
func (a *alerting) nothingElse(when string, let []string, expected ...string) {
	a.t.Helper()
	seen := map[string]bool{}
	for _, n := range a.sinks.Notifications() {
		what := n.Alert + " " + n.Cluster
		if n.Channel == "watchdog" || slices.Contains(expected, what) || slices.Contains(let, what) || seen[what+n.Channel] {
			continue
		}
		seen[what+n.Channel] = true
		a.t.Errorf("%s: %s received an unexpected notification of %s: %.600s", when, n.Channel, what, n.Text)
	}
	for _, c := range a.app.alerts.Changes() {
		what := c.Labels["alertname"] + " " + c.Labels["cluster"]
		if !slices.Contains(expected, what) && !slices.Contains(let, what) && !seen[what] {
			seen[what] = true
			a.t.Errorf("%s: unexpected alert %s in the console: %s", when, what, c.Annotations["description"])
		}
	}
}

// noRemedy checks that no policy proposes anything, not even with reasons against it.
func (a *alerting) noRemedy(cluster string) {
	a.t.Helper()
	for _, p := range a.app.remedies.Report(cluster).Proposals {
		a.t.Errorf("the policy %s proposes %s", p.Policy.Name, p.Command)
	}
}

// muted waits until Alertmanager suppresses an alert.
func (a *alerting) muted(alert, cluster string) {
	a.t.Helper()
	etcdtest.Eventually(a.t, a.scaled(5*time.Minute), alert+" of "+cluster+" to be suppressed", func() bool {
		for _, s := range a.am.Alerts() {
			if s.Labels["alertname"] == alert && s.Labels["cluster"] == cluster && len(s.Status.InhibitedBy) > 0 {
				return true
			}
		}
		return false
	})
}

// clear deletes the data that fills a cluster, then disarms its alarms, as in the runbook.
// Then clients write again, because etcd's own metrics show the end of the alarm only after
// a write.
func (a *alerting) clear(c *etcdtest.Cluster) {
	a.t.Helper()
	cl := c.Client(a.t)
	ctx, cancel := context.WithTimeout(a.t.Context(), time.Minute)
	defer cancel()
	resp, err := cl.Delete(ctx, "etcdtest/", clientv3.WithPrefix())
	etcdtest.OK(a.t, err)
	_, err = cl.Compact(ctx, resp.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(a.t, err)
	for _, e := range c.Endpoints() {
		_, err = cl.Defragment(ctx, e)
		etcdtest.OK(a.t, err)
	}
	etcdtest.OK(a.t, c.DisarmNoSpace(ctx))
	etcdtest.OK(a.t, c.Put(ctx, 3, 100))
}

package promcheck

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// listening starts a program, and returns its address.
func listening(t *testing.T, program string, args ...string) string {
	address := freeport.For(t)
	cmd := suite.Command(t, program, append(args, "--web.listen-address="+address, "--log.level=warn")...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	etcdtest.OK(t, etcdtest.StartCommand(cmd))
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s: %.2000s", program, &output)
		}
	})
	return address
}

func startPrometheus(t *testing.T, configuration string, flags ...string) Server {
	return Server{URL: "http://" + listening(t, buildtest.Tool(t, "prometheus"),
		append(flags, "--config.file="+tempFile(t, configuration), "--storage.tsdb.path="+t.TempDir())...)}
}

// awaitReport repeats the check until wrong returns "".
func awaitReport(t *testing.T, o Options, wrong func(Report) string) Report {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(3 * time.Second) {
		f := emptyFacts(t, o.Site)
		err := f.collect(t.Context(), o)
		r := judge(f, nil)
		if err == nil && wrong(r) == "" {
			return r
		}
		if time.Now().After(end) {
			t.Fatalf("%s (%v)\n%.6000s", wrong(r), err, r.Text())
		}
	}
}

func wantCodes(want string) func(Report) string {
	return func(r Report) string {
		if got := codes(r); got != want {
			return fmt.Sprintf("found %q, want %q", got, want)
		}
		return ""
	}
}

func TestCheckAgainstRealEtcdAndPrometheus(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	etcd := etcdtest.New(t, etcdtest.Options{Members: 3})
	members := strings.ReplaceAll(strings.Join(etcd.Endpoints(), ", "), "http://", "")
	exporter := listening(t, buildtest.Program(t, buildtest.Exporter),
		"--config.file="+tempFile(t, "etcd: {name: prod, endpoints: ["+members+"]}"))

	t.Run("wired", func(t *testing.T) { testWired(t, exporter, members) })
	t.Run("each metric dropped", func(t *testing.T) { testEachDropped(t, exporter, etcd.Member(0).Endpoint()) })
}

func testWired(t *testing.T, exporter, members string) {
	site := promql.Site{Keep: []string{"team"}}
	var files []string
	for _, set := range []string{rules.Exporter, rules.Native} {
		text, err := rules.Render(set, rules.Options{Site: site, NoHelpers: true, Links: rules.Links{Runbooks: "https://wiki.example/"}})
		etcdtest.OK(t, err)
		files = append(files, tempFile(t, string(text)))
	}

	sink := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(sink.Close)
	delivery, err := rules.Alertmanager(config.Alerts{}, rules.DeliveryOptions{Site: site})
	etcdtest.OK(t, err)
	var routes map[string]any
	etcdtest.OK(t, parseYAML(string(delivery.Config), &routes))
	etcdtest.OK(t, parseYAML(`
route: {receiver: nobody, group_by: ["..."], routes: [{receiver: pager, matchers: [site=eu, severity=~critical|warning, relabelled=yes]}]}
receivers: [{name: nobody}, {name: pager, webhook_configs: [{url: "`+sink.URL+`"}]}]`, &routes))
	alertmanager := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), yamlFile(t, routes))

	o := Options{Site: site, Alertmanager: Server{URL: alertmanager.URL}}
	o.Prometheus = startPrometheus(t, fmt.Sprintf(`
global: {scrape_interval: 5s, evaluation_interval: 5s, external_labels: {site: eu}}
rule_files: [%s]
alerting:
  alert_relabel_configs: [{target_label: relabelled, replacement: "yes"}]
  alertmanagers: [{static_configs: [{targets: [%s]}]}]
scrape_configs:
  - {job_name: monitor, static_configs: [{targets: [%s], labels: {team: db}}]}
  - {job_name: 'kv ("a"|b)', static_configs: [{targets: [%s], labels: {team: db, cluster: prod}}]}
`, strings.Join(files, ", "), strings.TrimPrefix(alertmanager.URL, "http://"), exporter, members))

	r := awaitReport(t, o, func(r Report) string {
		if len(r.Targets) != 4 {
			return "not all targets are scraped"
		}
		return wantCodes("")(r)
	})
	t.Log(r.Text())
	// Servers that are built from their Go modules have no version.
	unchecked := filter(r.NotChecked, func(u Unchecked) bool { return !strings.HasPrefix(u.Reason, "the version") })
	if terminalRows(r.Text()) > screenRows || len(unchecked) > 0 {
		t.Errorf("%d rows, and not checked: %v", terminalRows(r.Text()), unchecked)
	}
	if r.Health != cluster.Healthy || len(r.Routes) != 1 || describeReceivers(r.Routes[0].Receivers) != `"pager" (webhook)` ||
		r.Routes[0].Example["team"] != "db" {
		t.Errorf("%s, with the routes %+v", r.Health, r.Routes)
	}

	plain := `{route: {receiver: all, group_by: ["..."]}, receivers: [{name: all, webhook_configs: [{url: "` + sink.URL + `"}]}]}`
	for text, want := range map[string]string{plain: "", releasedFile(t, "1.1.0"): "inhibitions_mute_pages"} {
		// The receivers of the released file are replaced, and only its inhibition rules are left.
		var file map[string]any
		etcdtest.OK(t, parseYAML(text, &file))
		etcdtest.OK(t, parseYAML(plain, &file))
		delete(file, "global")
		other := o
		other.Alertmanager.URL = alerttest.Run(t, buildtest.Tool(t, "alertmanager"), yamlFile(t, file)).URL
		awaitReport(t, other, wantCodes(want))
	}

	o.Site = promql.Site{}
	awaitReport(t, o, wantCodes("rules_other_settings"))
}

// testEachDropped has a job for each expected metric, which drops it and names its cluster after it.
func testEachDropped(t *testing.T, exporter, member string) {
	f, want := healthyFacts(t), map[string]bool{}
	jobs := "global: {scrape_interval: 15s}\nscrape_configs:\n"
	for i, address := range []string{exporter, member} {
		for _, input := range f.sets[i].inputs {
			expected := len(f.sets[i].readers[input]) > 0 && exceptionFor(input, &scrapedCluster{versions: []string{"3.6.0"}}).prefixes == ""
			if expected && input != "up" && !slices.Contains(f.sets[i].inputs, input+"_bucket") {
				want[input] = true
				jobs += fmt.Sprintf(`  - {job_name: %[1]s, static_configs: [{targets: [%[2]s], labels: {cluster: %[1]s}}], `+
					"metric_relabel_configs: [{source_labels: [__name__], regex: %[1]s, action: drop}]}\n", input, address)
			}
		}
	}

	awaitReport(t, Options{Prometheus: startPrometheus(t, jobs)}, func(r Report) string {
		// A slow scrape may lack more, so each job has to be right once.
		for _, c := range r.Clusters {
			if slices.Equal(c.Missing, []string{c.Labels["cluster"]}) {
				delete(want, c.Missing[0])
			}
		}
		return strings.Join(slices.Sorted(maps.Keys(want)), " ")
	})
}

// serveTLS starts a server with a certificate of the authority.
func serveTLS(t *testing.T, ca *etcdtest.CA, c etcdtest.Cert, clients tls.ClientAuthType, h http.Handler) string {
	files, err := ca.Issue(c)
	etcdtest.OK(t, err)
	pair, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile)
	etcdtest.OK(t, err)

	s := httptest.NewUnstartedServer(h)
	s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: clients}
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestRealScrapeErrorsAreClassified(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	suite.Starts(t, "Prometheus")
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.WriteHeader(code)
		}
		if r.URL.Path == "/slow" {
			<-r.Context().Done()
		}
		fmt.Fprint(w, "a 1\nb 1\n")
	})
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)

	valid := etcdtest.Cert{Name: "a", Hosts: []string{"127.0.0.1"}}
	expired := etcdtest.Cert{Name: "b", Hosts: valid.Hosts, NotAfter: time.Now().Add(-time.Minute)}
	plain, secure := server.Listener.Addr().String(), serveTLS(t, ca, valid, tls.NoClientCert, handler)
	trusting := "scheme: https, tls_config: {ca_file: " + ca.File + "}"
	jobs := map[string]struct{ address, settings string }{
		"needs_http":               {plain, trusting},
		"needs_https":              {secure, "scheme: http"},
		"tls_unknown_ca":           {secure, "scheme: https"},
		"tls_name_mismatch":        {serveTLS(t, ca, etcdtest.Cert{Name: "c", Hosts: []string{"c"}}, tls.NoClientCert, handler), trusting},
		"tls_expired":              {serveTLS(t, ca, expired, tls.NoClientCert, handler), trusting},
		"tls_client_cert_rejected": {serveTLS(t, ca, valid, tls.RequireAnyClientCert, handler), trusting},
		"grpc_only":                {plain, "metrics_path: /415"},
		"auth":                     {plain, "metrics_path: /401"},
		"denied":                   {plain, "metrics_path: /403"},
		"not_found":                {plain, "metrics_path: /404"},
		"other":                    {plain, "metrics_path: /500"},
		"refused":                  {freeport.For(t), "params: {token: [s3cret]}"},
		"timeout":                  {plain, "metrics_path: /slow"},
		"limit":                    {plain, "sample_limit: 1"},
	}
	text := "global: {scrape_interval: 2s}\nscrape_configs:\n"
	for reason, job := range jobs {
		text += fmt.Sprintf("  - {job_name: etcd-%s, static_configs: [{targets: [%s]}], %s}\n", reason, job.address, job.settings)
	}

	awaitReport(t, Options{Prometheus: startPrometheus(t, text)}, func(r Report) string {
		if strings.Contains(fmt.Sprint(r), "s3cret") {
			t.Fatalf("the report has the token of a job:\n%s", r.Text())
		}
		for _, target := range r.Targets {
			if target.Labels["job"] == "etcd-"+target.Reason {
				delete(jobs, target.Reason)
			}
		}
		return strings.Join(slices.Sorted(maps.Keys(jobs)), " ")
	})
}

// TestRouteMatchingAgreesWithAlertmanager sends alerts through random trees of routes, and asks Alertmanager where they went.
func TestRouteMatchingAgreesWithAlertmanager(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	random := suite.Random(t)
	conditions := []string{
		"matchers: []", "matchers: [a=x]", "matchers: ['b!=x']", `matchers: ['a=~"x|"', 'b!~"x.+"']`, `matchers: ['{a="x y",b=""}']`,
		"match: {b: x}", "match: {a: ''}", "match_re: {a: x}", "match_re: {b: 'y|x.*'}",
	}
	receivers := []string{"{name: r0}"}
	var tree func(condition string, depth int) string
	tree = func(condition string, depth int) string {
		var children []string
		for range random.IntN(2*depth + 1) {
			children = append(children, tree(conditions[random.IntN(len(conditions))], depth-1))
		}
		if name := fmt.Sprint("r", len(receivers)); random.IntN(4) > 0 {
			condition, receivers = condition+", receiver: "+name, append(receivers, "{name: "+name+"}")
		}
		return fmt.Sprintf("{%s, continue: %t, routes: [%s]}", condition, random.IntN(2) == 0, strings.Join(children, ", "))
	}

	var trees []string
	var sent []alerttest.Alert
	for i := range 30 {
		trees = append(trees, tree(fmt.Sprintf("matchers: [alertname=t%d]", i), 3))
		for n, values := 0, []string{"", "x", "x y"}; n < 9; n++ {
			alert := labels{"alertname": fmt.Sprint("t", i), "a": values[n/3], "b": values[n%3]}
			sent = append(sent, alerttest.Alert{Labels: alert.without()})
		}
	}
	text := fmt.Sprintf("route: {receiver: r0, routes: [%s]}\nreceivers: [%s]",
		strings.Join(trees, ", "), strings.Join(receivers, ", "))
	alertmanager := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), tempFile(t, text))
	alertmanager.Post(sent...)

	c, err := Server{URL: alertmanager.URL}.client()
	etcdtest.OK(t, err)
	var status alertmanagerStatus
	etcdtest.OK(t, c.apiV2(t.Context(), "status", nil, &status))
	routes, err := parseRouting(status.Config.Original)
	etcdtest.OK(t, err)
	routed := alertmanager.Alerts()
	if len(routed) != len(sent) {
		t.Fatalf("%d of %d alerts have arrived", len(routed), len(sent))
	}
	for _, alert := range routed {
		got := routes.receivers(routes.Route.matchingRoutes(alert.Labels))
		if !slices.EqualFunc(got, alert.Receivers, func(a Receiver, b struct{ Name string }) bool { return a.Name == b.Name }) {
			t.Errorf("%v: %v, but Alertmanager has %v", alert.Labels, got, alert.Receivers)
		}
	}
}

package main

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// fleetTimeout is for a fault to pass through scrapes, rules and Alertmanager on a busy machine.
const fleetTimeout = 4 * time.Minute

// fleetPrometheus starts a Prometheus that also receives remote writes, and returns its URL.
func fleetPrometheus(t *testing.T, configuration string) string {
	t.Helper()
	dir, address, log := t.TempDir(), freeport.For(t), &buffer{}
	write(t, filepath.Join(dir, "prometheus.yml"), configuration)
	cmd := suite.Command(t, buildtest.Tool(t, "prometheus"), "--web.listen-address="+address,
		"--web.enable-remote-write-receiver", "--log.level=warn")
	cmd.Dir, cmd.Stderr = dir, log
	etcdtest.OK(t, etcdtest.StartCommand(cmd))
	t.Cleanup(func() {
		_, _ = cmd.Process.Kill(), cmd.Wait()
		if t.Failed() {
			t.Logf("prometheus: %.3000s", log)
		}
	})

	etcdtest.Eventually(t, fleetTimeout, "Prometheus listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return "http://" + address
}

// sitePrometheus starts the Prometheus of a site, which it names in the external label cluster.
func sitePrometheus(t *testing.T, site, hub, configuration string) string {
	t.Helper()
	return fleetPrometheus(t, fmt.Sprintf(`
global: {scrape_interval: 5s, evaluation_interval: 5s, external_labels: {cluster: %s}}
remote_write: [{url: "%s/api/v1/write", queue_config: {batch_send_deadline: 1s}}]
%s`, site, hub, configuration))
}

func hasResult(t *testing.T, prometheus, query string) bool {
	t.Helper()
	_, answer := get(t, prometheus+"/api/v1/query?query="+url.QueryEscape(query))
	return strings.Contains(answer, `"value"`)
}

func awaitResult(t *testing.T, prometheus, query string) {
	t.Helper()
	etcdtest.Eventually(t, fleetTimeout, query, func() bool { return hasResult(t, prometheus, query) })
}

// nothingRejected also checks what causes a rejection, because whether two writers collide depends on timing.
func nothingRejected(t *testing.T, hub string, sites []string) {
	t.Helper()
	// By default, alerts keep the job as their cluster, and one on latency may be pending on a busy machine.
	if hasResult(t, hub, `{__name__=~".+", alertname="", cluster!~"north|south"}`) {
		t.Error("some series have lost the name of their site")
	}
	for _, site := range sites {
		_, metrics := get(t, site+"/metrics")
		failed := regexp.MustCompile(`(?m)^prometheus_remote_storage_samples_failed_total.*`).FindString(metrics)
		if !strings.HasSuffix(failed, " 0") {
			t.Errorf("samples were rejected: %q", failed)
		}
	}
}

func TestDefaultRulesDoNotCollideAcrossTwoSites(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	hub, native := fleetPrometheus(t, "{}"), filepath.Join(renderSite(t, "{}").dir, "prometheus/etcd-native.rules.yml")

	var sites []string
	for _, name := range []string{"north", "south"} {
		member := etcdtest.New(t, etcdtest.Options{Members: 1}).Member(0)
		sites = append(sites, sitePrometheus(t, name, hub, fmt.Sprintf(
			"rule_files: [%q]\nscrape_configs: [{job_name: kube-etcd, static_configs: [{targets: [%q]}]}]", native, member.Endpoint())))
	}

	awaitResult(t, hub, `count(count_over_time(etcd_server:grpc_requests:rate5m[5m]) >= 3) == 2`)
	nothingRejected(t, hub, sites)
}

// Both sites follow what render all prints, and call their etcd cluster and its members alike.
func TestAlertsOfTwoSitesStaySeparate(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const section = "prometheus: {cluster_label: etcd, keep_labels: [cluster, team], etcd_selector: job='etcd', helper_alerts: true}\n"
	hub := fleetPrometheus(t, "{}")
	am := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), renderSite(t, section).existingAlertmanager(t))

	var sites, checks []string
	clusters := map[string]*etcdtest.Cluster{}
	for _, name := range []string{"north", "south"} {
		e, address := etcdtest.New(t, etcdtest.Options{Members: 2}), freeport.For(t)
		r := renderSite(t, section+fmt.Sprintf("api: {external_url: 'http://%s'}\netcd: {name: main, endpoints: [%q, %q], labels: {team: db}}",
			address, e.Endpoints()[0], e.Endpoints()[1]))
		program(t, "--config.file="+r.config, "--web.listen-address="+address)

		site := sitePrometheus(t, name, hub, r.withMembers(t, "        refresh_interval: 5s\n")+
			fmt.Sprintf("alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}", strings.TrimPrefix(am.URL, "http://")))
		check := strings.NewReplacer("etcd-monitor check", "check", "http://localhost:9090", site, "http://localhost:9093", am.URL)
		clusters[name], sites, checks = e, append(sites, site), append(checks, check.Replace(r.steps[2]))
	}
	awaitResult(t, hub, `count(etcd_server:has_leader{etcd="main", team="db"} == 1) == 4`)
	awaitResult(t, hub, `count(etcd_monitor:db_size_bytes{etcd="main", team="db"}) == 4`)

	etcdtest.OK(t, clusters["north"].Member(0).Kill())
	etcdtest.Eventually(t, fleetTimeout, "all alerts on the lost quorum have arrived", func() bool {
		return !slices.ContainsFunc([]string{"EtcdQuorumLost", "EtcdFaultKnown", "EtcdServerQuorumLost"}, func(name string) bool {
			return !slices.ContainsFunc(am.Alerts(), func(a alerttest.Alert) bool { return a.Labels["alertname"] == name })
		})
	})

	// Alerts of the severity none only mute others, and reach no receiver.
	active := func() []alerttest.Alert {
		return slices.DeleteFunc(am.Alerts(), func(a alerttest.Alert) bool {
			return a.Labels["kind"] != "quorum_lost" || a.Labels["severity"] == "none" || a.Status.State != "active"
		})
	}
	etcdtest.Eventually(t, time.Minute, "one alert on the lost quorum from each rule set", func() bool { return len(active()) == 2 })
	alert := slices.DeleteFunc(active(), func(a alerttest.Alert) bool { return a.Labels["origin"] != "exporter" })[0]
	contains(t, fmt.Sprint(alert.Labels, alert.Annotations), []string{"cluster:north", "etcd:main", "team:db", "(member_down on m0)"}, nil)
	if code, _ := get(t, alert.Annotations["status_url"]); code != http.StatusOK {
		t.Errorf("the link to the status page gets the status %d", code)
	}

	am.Send(http.MethodPost, "/api/v2/silences", map[string]any{
		"matchers": []any{map[string]any{"name": "team", "value": "db", "isRegex": false}},
		"startsAt": time.Now(), "endsAt": time.Now().Add(time.Hour), "createdBy": "test", "comment": "maintenance",
	}, nil)
	etcdtest.Eventually(t, fleetTimeout, "the silence mutes it", func() bool { return len(active()) == 0 })

	nothingRejected(t, hub, sites)
	etcdtest.Eventually(t, time.Minute, "the printed check passes for the healthy site", func() bool {
		code, stdout, stderr := commandLine(t.Context(), checks[1])
		t.Log(stdout, stderr)
		return code == cli.ExitOK
	})
}

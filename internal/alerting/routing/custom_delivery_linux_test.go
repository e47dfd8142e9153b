package routing_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The routes are those of the manual's examples, with hours that are over and hours that are not.
const siteRoutes = `
routes:
  - {matchers: ['owner = "dba"'], receiver: dba, continue: true}
  - {matchers: ['alertname = "EtcdDatabaseNearQuota"', 'severity = "warning"'], receiver: pagerduty, continue: true}
  - {matchers: ['alertname = "EtcdWALFsyncSlow"', 'severity = "warning"'], receiver: slack, active_time_intervals: [past]}
  - {matchers: ['alertname = "EtcdMemberDown"'], receiver: slack, active_time_intervals: [always]}
receivers:
  - {name: dba, webhook_configs: [{url: SINK/dba}]}
  - {name: slack, webhook_configs: [{url: SINK/chat}]}
  - {name: pagerduty, webhook_configs: [{url: SINK/pager}]}
time_intervals:
  - {name: past, time_intervals: [{years: [2001]}]}
  - {name: always, time_intervals: [{times: [{start_time: 00:00, end_time: 24:00}], location: UTC}]}
`

func TestAlertmanagerFollowsCustomRoutes(t *testing.T) {
	suite.Integration(t)
	want := []string{
		"/chat EtcdDatabaseNearQuota prod", "/chat EtcdDatabaseNearQuota staging", "/chat EtcdMemberDown prod", "/chat EtcdWALFsyncSlow paged",
		"/dba EtcdMemberDown prod", "/pager EtcdDatabaseNearQuota prod", "/pager EtcdWALFsyncSlow paged",
	}

	for version, binary := range map[string]string{"0.25": debianAlertmanager(t), "pinned": buildtest.Tool(t, "alertmanager")} {
		for form, compose := range forms {
			t.Run(version+"/"+form, func(t *testing.T) {
				sink, received := serveWebhook(t)
				d := renderRoutes(t, "\n  console: {enabled: false}\n  no_paging: [staging]", strings.ReplaceAll(siteRoutes, "SINK", sink), promql.Site{})
				file := filepath.Join(t.TempDir(), "alertmanager.yml")
				must(t, os.WriteFile(file, compose(t, d), 0o600))

				// The alerts that must stay silent go first, so that they would be among those that arrive.
				alertmanager := alerttest.Run(t, binary, file)
				alertmanager.Post(oldAlert("EtcdWALFsyncSlow", "warning", "quiet", ""), oldAlert("EtcdFaultKnown", "none", "quiet", "dba"))
				alertmanager.Post(oldAlert("EtcdMemberDown", "warning", "prod", "dba"), oldAlert("EtcdWALFsyncSlow", "critical", "paged", ""),
					oldAlert("EtcdDatabaseNearQuota", "warning", "staging", ""), oldAlert("EtcdDatabaseNearQuota", "warning", "prod", ""))

				got := map[string]bool{}
				for len(got) < len(want) {
					got[first(t, received)] = true
				}
				if sorted := slices.Sorted(maps.Keys(got)); !slices.Equal(sorted, want) {
					t.Errorf("got %q, want %q", sorted, want)
				}
			})
		}
	}
}

// oldAlert returns an alert that began so long ago that it is sent without group_wait.
func oldAlert(name, severity, cluster, owner string) alerttest.Alert {
	labels := map[string]string{"alertname": name, "kind": name, "origin": "exporter", "severity": severity, "cluster": cluster}
	if owner != "" {
		labels["owner"] = owner
	}
	return alerttest.Alert{Labels: labels, StartsAt: new(time.Now().Add(-time.Hour))}
}

// serveWebhook returns the URL of a server that reports the path, name and cluster of each alert.
func serveWebhook(t *testing.T) (string, <-chan string) {
	t.Helper()
	received := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct {
			Alerts []struct{ Labels map[string]string }
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			t.Error(err)
		}
		for _, a := range message.Alerts {
			received <- r.URL.Path + " " + a.Labels["alertname"] + " " + a.Labels["cluster"]
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, received
}

package ruletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// daemons are the Alertmanagers that the configuration must work with: the
// current version, also in strict mode, and the oldest version that
// alertmanager.yml supports.
var daemons = []struct {
	name, tool string
	args       []string
}{
	{"0.35", "alertmanager", nil},
	{"0.35 strict", "alertmanager", []string{"--enable-feature=utf8-strict-mode"}},
	{"0.27", "alertmanager027", nil},
	{"0.27 strict", "alertmanager027", []string{"--enable-feature=utf8-strict-mode"}},
}

// everyDaemon runs do with each of them, with all durations divided by factor.
func everyDaemon(t *testing.T, factor int, do func(t *testing.T, am *alerttest.Alertmanager, sinks *alerttest.Sinks)) {
	t.Helper()
	for _, d := range daemons {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			sinks := alerttest.NewSinks(t)
			file := sinks.WriteConfig(t, ".", factor, "")
			do(t, alerttest.Run(t, buildtest.Tool(t, d.tool), file, d.args...), sinks)
		})
	}
}

// about returns an alert like those from our rules.
func about(cluster, name, severity string, labels ...string) alerttest.Alert {
	l := map[string]string{"alertname": name, "cluster": cluster, "severity": severity}
	for i := 0; i+1 < len(labels); i += 2 {
		l[labels[i]] = labels[i+1]
	}
	for k, v := range l {
		if v == "" {
			delete(l, k)
		}
	}
	return alerttest.Alert{Labels: l, Annotations: map[string]string{
		"summary":       name + " of " + cluster,
		"description":   "What is wrong with " + cluster + ".",
		"runbook_url":   "https://runbooks.example.com/" + name + ".md",
		"dashboard_url": "https://grafana.example.com/d/etcd?var-cluster=" + cluster,
	}, GeneratorURL: "http://prometheus.example.com/graph?g0.expr=up"}
}

// The routes lead to the right receivers, according to Alertmanager itself.
func TestAlertsAreRoutedToCorrectReceivers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	table := []struct {
		alert alerttest.Alert
		want  string
	}{
		{about("a", "EtcdQuorumLost", "critical"), "email pagerduty slack webhook"},
		{about("a", "EtcdServerQuorumLost", "critical"), "email pagerduty slack webhook"},
		{about("a", "EtcdMemberDown", "warning"), "email slack webhook"},
		{about("a", "EtcdVersionSkew", "info"), "email webhook"},
		{about("a", "EtcdDefragRunning", "none"), "nobody"},
		{about("a", "EtcdServerDefragRunning", "none"), "nobody"},
		{about("", "EtcdMonitorWatchdog", "none"), "watchdog"},
		{about("", "EtcdMonitorDown", "critical", "instance", "x:8080"), "email pagerduty slack webhook"},
		// No alert is lost, even if it is not ours or has an unknown severity
		// or none.
		{about("a", "EtcdNew", "page"), "slack"},
		{about("a", "EtcdNew", ""), "slack"},
		{about("", "NodeDown", "critical"), "email pagerduty slack webhook"},
		{about("a", "EtcdCase", "Critical"), "slack"},
		{about("a", "EtcdNew", "critical "), "slack"},
		{about(`a"b\c{}`, "EtcdQuorumLost", "critical"), "email pagerduty slack webhook"},
		{about("käse", "EtcdQuorumLost", "critical"), "email pagerduty slack webhook"},
	}
	everyDaemon(t, 1, func(t *testing.T, am *alerttest.Alertmanager, _ *alerttest.Sinks) {
		for _, c := range table {
			am.Post(c.alert)
		}
		got := map[string]string{}
		for _, a := range am.Alerts() {
			var names []string
			for _, r := range a.Receivers {
				names = append(names, r.Name)
			}
			slices.Sort(names)
			got[fmt.Sprint(a.Labels)] = strings.Join(names, " ")
		}
		for _, c := range table {
			if g := got[fmt.Sprint(c.alert.Labels)]; g != c.want {
				t.Errorf("%v goes to %q, want %q", c.alert.Labels, g, c.want)
			}
		}
	})
}

// amtool accepts the configuration in both modes.
func TestAmtoolAcceptsAlertmanagerConfig(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	amtool := buildtest.Tool(t, "amtool")
	for _, args := range [][]string{nil, {"--enable-feature=utf8-strict-mode"}, {"--enable-feature=classic-mode"}} {
		out, err := suite.Command(t, amtool, append([]string{"check-config", "alertmanager.yml"}, args...)...).CombinedOutput()
		if err != nil {
			t.Errorf("amtool check-config %v: %v\n%s", args, err, out)
		}
	}
}

// Each channel of an alert's severity gets it once when it fires, and once when
// it is resolved; PagerDuty gets the same incident key.
func TestReceiversGetFiringAndResolvedNotifications(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	everyDaemon(t, 300, func(t *testing.T, am *alerttest.Alertmanager, sinks *alerttest.Sinks) {
		began := time.Now().Add(-time.Minute)
		firing := []alerttest.Alert{
			about("red", "EtcdQuorumLost", "critical", "kind", "quorum_lost"),
			about("yellow", "EtcdMemberDown", "warning", "member", "m0"),
			about("yellow", "EtcdMemberDown", "warning", "member", "m1"),
			about("blue", "EtcdVersionSkew", "info"),
			about("blue", "EtcdDowngradeOpen", "info"),
			about("", "EtcdMonitorWatchdog", "none"),
			about("red", "EtcdDefragRunning", "none"),
			about("odd", "EtcdSomething", "odd"),
		}
		for i := range firing {
			firing[i].StartsAt = &began
		}
		am.Post(firing...)
		want := map[string][]string{ // alert and cluster: channels
			"EtcdQuorumLost red":    {"email", "pagerduty", "slack", "webhook"},
			"EtcdMemberDown yellow": {"email", "slack", "webhook", "webhook"}, // one per member
			"EtcdVersionSkew blue":  {"webhook"},
			" blue":                 {"email"}, // one mail about both
			"EtcdDowngradeOpen blue": {
				"webhook",
			},
			"EtcdMonitorWatchdog ": {"watchdog"},
			"EtcdSomething odd":    {"slack"},
		}
		await := func(resolved bool, want map[string][]string) {
			t.Helper()
			for about, channels := range want {
				for _, channel := range channels {
					sinks.Await(t, time.Minute, fmt.Sprintf("%s by %s, resolved %v", about, channel, resolved), func(n alerttest.Notification) bool {
						return n.Alert+" "+n.Cluster == about && n.Channel == channel && n.Resolved == resolved
					})
				}
			}
		}
		await(false, want)
		over := time.Now().Add(-time.Second)
		for i := range firing {
			firing[i].EndsAt = &over
		}
		am.Post(firing...)
		delete(want, "EtcdMonitorWatchdog ") // not sent when resolved: the external service notices that it is missing
		await(true, want)

		keys := map[string]bool{}
		for _, n := range sinks.Notifications() {
			about := n.Alert + " " + n.Cluster
			if !slices.Contains(want[about], n.Channel) && about != "EtcdMonitorWatchdog " {
				t.Errorf("%s received %s", n.Channel, about)
			}
			if n.Channel == "pagerduty" {
				keys[n.Key] = true
			}
		}
		if len(keys) != 1 {
			t.Errorf("PagerDuty received several keys for one incident: %v", keys)
		}
		if n := sinks.Find(func(n alerttest.Notification) bool {
			return n.Channel == "slack" && n.Alert == "EtcdMemberDown" && !n.Resolved
		}); len(n) != 1 {
			t.Errorf("Slack received %d messages about two members that are down, want one", len(n))
		}
		if m := am.Metrics(); strings.Contains(m, "alertmanager_notifications_failed_total{") {
			for line := range strings.Lines(m) {
				if strings.HasPrefix(line, "alertmanager_notifications_failed_total{") && !strings.HasSuffix(strings.TrimSpace(line), " 0") {
					t.Error(line)
				}
			}
		}
	})
}

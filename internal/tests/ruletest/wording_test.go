package ruletest

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// dead returns an alert with all of our annotations, and with a link to a graph that is too long for text.
func dead(name, cluster, member string) alerttest.Alert {
	a := about(cluster, name, "critical", "member", member, "team", "payments")
	a.GeneratorURL += strings.Repeat("+or+up", 2000)
	a.Annotations = map[string]string{
		"summary":       "Member " + member + " of etcd cluster " + cluster + " is down.",
		"resolved":      "Member " + member + " of etcd cluster " + cluster + " was down.",
		"description":   "2 of 3 members are up.",
		"command":       "etcd-monitor  diagnose",
		"runbook_url":   "https://runbooks.example.com/" + strings.Repeat("deep/", 60) + "end.md",
		"status_url":    "https://status.example.com/clusters/x",
		"dashboard_url": "/d/without-a-host",
	}
	return a
}

// People read the same on every channel: where, what, how much, and what to do.
func TestNotificationWordingIsSameOnEveryChannel(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, tool := range []string{"alertmanager", "alertmanager027"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			sinks := alerttest.NewSinks(t)
			am := alerttest.Run(t, buildtest.Tool(t, tool), groupedByTeam(t, sinks.WriteConfig(t, ".", 300, "")))

			long, wide := strings.Repeat("-long", 50), strings.Repeat("倉", 80)
			alerts := []alerttest.Alert{
				dead("One", "prod", "m0"), dead("Two", "prod", "m0"), dead("Two", "prod", "m1"),
				dead("Long", "prod"+long+"-7", "m0"+long), dead("Wide", "prod"+wide+"-7", "m0"+wide),
				{Labels: map[string]string{"alertname": "Foreign", "severity": "critical"}},
			}
			am.Post(alerts...)
			expectMessages(t, sinks, map[string][]string{
				"One":     {"[CRITICAL] One (payments): Member m0 of etcd cluster prod is down."},
				"Two":     {"[CRITICAL] Two (payments): Member m", "is down. (2 alerts)"},
				"Long":    {"[CRITICAL] Long in prod-long", "-7 (payments): Member m0", "is down."},
				"Wide":    {"[CRITICAL] Wide (payments): Member m0", "cluster prod倉", "-7 is down."},
				"Foreign": {"[CRITICAL] Foreign"},
			}, "slack", "pagerduty", "email")

			for i := range alerts {
				alerts[i].EndsAt = new(time.Now())
			}
			am.Post(alerts...)
			expectMessages(t, sinks, map[string][]string{
				"One":     {"[RESOLVED] One (payments): Member m0 of etcd cluster prod was down."},
				"Long":    {"[RESOLVED] Long in prod-long", "was down."},
				"Foreign": {"[RESOLVED] Foreign"},
			}, "slack", "pagerduty", "email")

			for _, n := range sinks.Find(func(n alerttest.Notification) bool { return n.Title != "" }) {
				checkBody(t, n)
			}
		})
	}
}

func groupedByTeam(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "group_by: [", "group_by: [team, ")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// expectMessages waits on each channel for a first line that has all parts, by the name of the alert.
func expectMessages(t *testing.T, sinks *alerttest.Sinks, titles map[string][]string, channels ...string) {
	t.Helper()
	for name, parts := range titles {
		for _, channel := range channels {
			sinks.Await(t, time.Minute, channel+": "+strings.Join(parts, " ... "), func(n alerttest.Notification) bool {
				for _, part := range parts {
					if !strings.Contains(n.Title, part) {
						return false
					}
				}
				return n.Channel == channel && n.Alert == name
			})
		}
	}
}

func checkBody(t *testing.T, n alerttest.Notification) {
	t.Helper()
	ours := n.Alert != "Foreign"
	for text, want := range map[string]bool{
		"is down":                ours && !n.Resolved,
		"2 of 3 members are up":  ours && !n.Resolved,
		"etcd-monitor  diagnose": ours && !n.Resolved,
		"Runbook":                ours,
		"deep/end.md":            ours,
		"Status page":            ours,
		"status.example.com":     ours,
		"Dashboard":              false,
		"without-a-host":         false,
		"g0.expr":                false,
		"no value":               false,
	} {
		if strings.Contains(n.Text, text) != want {
			t.Errorf("%s, %s: has %q: %v, want %v", n.Channel, n.Title, text, !want, want)
		}
	}

	// An alert starts later than its fault, so a bare "since" would misdate the outage.
	text := strings.ToLower(n.Text)
	if all, labelled := strings.Count(text, "since"), strings.Count(text, "alert since"); labelled == 0 || labelled != all {
		t.Errorf("%s, %s: %d of %d start times say that they are the alert's", n.Channel, n.Title, labelled, all)
	}
}

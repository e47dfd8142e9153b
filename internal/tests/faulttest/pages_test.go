package faulttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	htmltemplate "html/template"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/template"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	slackMessage = `{{ template "etcd.slack.title" . }}` + "\n" + `{{ template "etcd.slack.text" . }}`
	chatMessage  = `{{ template "etcd.title" . }}` + "\n\n" + `{{ template "etcd.chat.text" . }}`
)

// pageScene is a situation in which a page is sent.
type pageScene struct {
	cluster checktest.Cluster
	members []string
	alarm   string
	value   float64
	held    float64 // the value while the page is held
}

// pageScenes returns the situations for the pages of a kind.
func pageScenes(kind string) []pageScene {
	one, all := []string{"m1"}, []string{"m1", "m2", "m3"}
	alone, killed, full := checktest.Leaderless, checktest.Killed, checktest.WithDBSize(0.96*checktest.GiB)
	slowDisk := checktest.ThreeHealthy().WithSlownessCause(0, cause.Disk, "m1", "")

	switch kind {
	case "quorum_lost":
		return []pageScene{{cluster: checktest.Of(alone, killed, killed), members: one, held: 1}}
	case "network_partition":
		return []pageScene{{cluster: checktest.Of(alone, alone, alone), members: all, value: 1}}
	case "database_near_quota", "apiserver_database_near_quota", "apiserver_writes_failing":
		return []pageScene{{cluster: checktest.Of(full, full, full), members: all, value: 0.96123}}
	case "latency_slo_burn", "grpc_error_budget_burn":
		return []pageScene{{cluster: slowDisk, members: one, value: 0.12345}}
	case "wal_fsync_slow":
		return []pageScene{{cluster: slowDisk, members: one, value: 0.512}}
	case "alarm_active":
		return []pageScene{alarmScene(cluster.NoSpace, all), alarmScene(cluster.Corrupt, one)}
	}

	values := map[string]float64{"certificate_expiring": 200_000.5, "database_filling_up": 754.3}
	scene := pageScene{cluster: checktest.ThreeHealthy(), members: one, value: cmp.Or(values[kind], 2)}
	if kind == "cluster_unreachable" || kind == "clients_locked_out" {
		scene.value, scene.held = 0, 1
	}
	if i := slices.IndexFunc(checktest.Examples, func(e checktest.Example) bool { return e.ID == check.IDForAlertKind(kind) }); i >= 0 {
		scene.cluster = checktest.Examples[i].Cluster
		scene.members = []string{cmp.Or(scene.cluster.Findings()[0].Member, "m1")}
	}

	return []pageScene{scene}
}

func alarmScene(alarm string, members []string) pageScene {
	member := checktest.WithStatus(func(s *cluster.Status) {
		s.DBSize = cluster.Known[int64](checktest.GiB)
		for i := range members {
			s.Alarms = append(s.Alarms, cluster.Alarm{Member: cluster.ID(i + 1), Type: alarm})
		}
	})

	return pageScene{cluster: checktest.Of(member, member, member), members: members, alarm: alarm, value: 1}
}

// TestTextsOfPages compares the Slack message of every page with testdata/pages.txt.
func TestTextsOfPages(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	render := renderer(t)

	got := []byte("# Every page as Slack gets it. make golden writes this file.\n")
	for _, r := range slices.DeleteFunc(rulesForPeople(t), func(r textRule) bool { return r.Labels["severity"] != "critical" }) {
		for _, scene := range pageScenes(r.Labels["kind"]) {
			series := map[string][]run{`etcd_monitor:exporter_missed{cluster="prod",instance="monitor:8080"}`: {{Scrapes: 1, First: 1}}}
			scrapeExample(t, series, "a", "prod", scene.cluster)
			subjects := r.subjects("prod", scene.alarm, scene.members...)

			alerts := r.fire(t, subjects, scene.value, series)
			page := render(slackMessage, alerts)
			checkFormOfPage(t, page)
			got = fmt.Appendf(got, "\n%s", page)

			bare := r.fire(t, subjects, scene.value, nil)[0].Annotations["description"]
			if bare != alerts[0].Annotations["description"] {
				got = fmt.Appendf(got, "# without query: %s\n", bare)
			}
			if held := r.fire(t, subjects, scene.held, nil)[0].Annotations["description"]; held != bare {
				got = fmt.Appendf(got, "# while held: %s\n", held)
			}
		}
	}

	golden.Check(t, "testdata/pages.txt", got)
}

func checkFormOfPage(t *testing.T, page string) {
	t.Helper()
	prose, action, _ := strings.Cut(page, "Run first: ")
	title, _, _ := strings.Cut(prose, "\n")

	if strings.Count(title, "prod") != 1 || strings.Count(action, "\n") != 1 {
		t.Errorf("want the cluster once in the title, and one action at the end:\n%s", page)
	}
}

// Grafana-managed alerting returns nothing for a query, so a text must not draw a conclusion from that.
func TestDescriptionsStayValidWithoutQueryResults(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	needsQuery := regexp.MustCompile(`min_available_nodes|would (cost|keep)|has lost its quorum|[:,.]\.|^ | $`)

	for _, r := range rulesForPeople(t) {
		if !strings.Contains(r.Annotations["description"], "| query") {
			continue
		}

		subjects := r.subjects("prod", cluster.NoSpace, "m1")
		subjects[0]["code"] = "login_rejected"
		if text := r.fire(t, subjects, 2, nil)[0].Annotations["description"]; needsQuery.MatchString(text) {
			t.Errorf("%s has %q in %q", r.Alert, needsQuery.FindString(text), text)
		}
	}
}

// In the worst case, each member has a different cause of the greatest length, so that no two share a paragraph.
func TestNotificationsFitChannelSizeLimits(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	kept := []string{"region", "team", "environment"}
	render := renderer(t, kept...)
	name := limits.LongNames("cluster", 1)[0]

	const details = `{{ template "etcd.text.alerts" .Alerts }}`
	channels := map[limits.Limit]string{
		limits.Slack: slackMessage, limits.Telegram: chatMessage, limits.Teams: chatMessage,
		limits.OpsgenieMessage: `{{ template "etcd.title.short" . }}`, limits.OpsgenieDescription: details,
		limits.PagerDuty: `{{ template "etcd.title" . }}{{ template "etcd.silence" . }}` + details,
	}

	var longestPage template.Alerts
	for _, r := range rulesForPeople(t) {
		alerts := r.fire(t, r.subjects(name, cluster.NoSpace, limits.LongNames("member", limits.WorstCaseMembers)...), 1234.5, nil)
		for i, a := range alerts {
			for _, label := range kept {
				a.Labels[label] = limits.LongNames(label, 1)[0]
			}
			longest := fmt.Sprintf("Cause (code%d): %s", i, strings.Repeat("x", limits.Label.Max))[:limits.Label.Max]
			a.Annotations["description"] = longest + " " + a.Annotations["description"]
			a.Annotations["dashboard_url"] = "https://grafana.example.com" + a.Annotations["dashboard_url"]
			a.Annotations["status_url"] = "https://status.example.com/clusters/" + name
		}

		for limit, text := range channels {
			limit.Check(t, r.Alert, render(text, alerts))
		}
		if title := render(`{{ template "etcd.title" . }}`, alerts); alerts[0].Labels["cluster"] != "" && !strings.Contains(title, name[:16]) {
			t.Errorf("the title does not name the cluster: %s", title)
		}

		checkFitsTelegramAsHTML(t, render, alerts)

		isPageOfAll := r.Labels["severity"] == "critical" && len(alerts) == limits.WorstCaseMembers
		if isPageOfAll && (longestPage == nil || len(render(chatMessage, alerts)) > len(render(chatMessage, longestPage))) {
			longestPage = alerts
		}
	}
	recordLongestPage(t, longestPage)
}

// checkFitsTelegramAsHTML covers the chart's message, which is lost if it is too long. Older Alertmanagers count its
// entities too. Some members may have recovered, and a site may have longer descriptions.
func checkFitsTelegramAsHTML(t *testing.T, render func(string, template.Alerts) string, alerts template.Alerts) {
	t.Helper()
	for recovered := range alerts {
		for added := 0; added <= 800; added += 100 {
			changed := slices.Clone(alerts)
			for i := range changed {
				changed[i].Annotations = maps.Clone(changed[i].Annotations)
				changed[i].Annotations["description"] += strings.Repeat(" word", added/5)
				if i < recovered {
					changed[i].Status = "resolved"
				}
			}
			limits.Telegram.Check(t, alerts[0].Labels["alertname"], htmltemplate.HTMLEscapeString(render(chatMessage, changed)))
		}
	}
}

// recordLongestPage keeps the page that TestPageArrivesThroughAnyAlertmanager sends.
func recordLongestPage(t *testing.T, page template.Alerts) {
	t.Helper()
	text, err := json.MarshalIndent(lists.Map(page, func(a template.Alert) alerttest.Alert {
		return alerttest.Alert{Labels: a.Labels, Annotations: a.Annotations, GeneratorURL: a.GeneratorURL}
	}), "", " ")
	etcdtest.OK(t, err)
	golden.Check(t, "testdata/longest_page.json", append(text, '\n'))
}

func TestNotificationsGroupMembersByCause(t *testing.T) {
	down := func(member, code string) template.Alert {
		return template.Alert{
			Status:      "firing",
			Labels:      template.KV{"alertname": "EtcdMemberDown", "origin": "exporter", "cluster": "prod", "member": member},
			Annotations: template.KV{"description": "Cause (" + code + " on " + member + "): Why.", "command": "diagnose"},
		}
	}
	alerts := template.Alerts{down("m1", "a"), down("m2", "a"), down("<!here>", "a"), down("m4", "b")}
	render := renderer(t)

	for _, name := range []string{"etcd.slack.text", "etcd.chat.text", "etcd.email.text", "etcd.email.html"} {
		text := render(`{{ template "`+name+`" . }}`, alerts)
		for part, want := range map[string]int{"Why.": 2, "(a on m1): Why. Also affected: m2, ?!here?.": 1, "(b on m4)": 1, "diagnose": 1} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("%s has %q %d times, want %d:\n%s", name, part, got, want, text)
			}
		}
	}
}

func TestSinceTemplateUsesOldestFiringAlert(t *testing.T) {
	alerts := template.Alerts{
		{Status: "resolved", StartsAt: epoch},
		{Status: "firing", StartsAt: epoch.Add(2 * time.Hour)},
		{Status: "firing", StartsAt: epoch.Add(time.Hour)},
	}

	const want = "2000-01-01 02:00:00 UTC"
	if got := renderer(t)(`{{ template "etcd.since" . }}`, alerts); got != want {
		t.Errorf("since %s, want %s", got, want)
	}
}

package routing_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	noConsole     = "\n  console: {enabled: false}"
	slackAndPager = `
  slack: {enabled: true, webhook_url_file: /slack}
  pagerduty: {enabled: true, integration_key_file: /pager}`
	hook   = "webhook_configs: [{url_file: /url}]"
	office = "\ntime_intervals: [{name: office, time_intervals: [{weekdays: ['monday:friday']}]}]"
)

// loadRoutes loads a file of custom routes beside the given entries of the alerts section. It returns all warnings.
func loadRoutes(t testing.TB, alerts, routes string) (*config.File, string, error) {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "monitor.yml")
	text := "clusters: [{name: staging, endpoints: ['http://127.0.0.1:1']}]\nalerts:\n  custom_routes_file: routes.yml" + alerts
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))

	// The exporter starts before the file exists.
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)

	etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "routes.yml"), []byte(routes), 0o600))
	templates, err := routing.Templates(bundled, c.Prometheus())
	etcdtest.OK(t, err)
	c, warnings, err := routing.LoadCustomRoutes(c, templates)
	if err != nil {
		return nil, "", err
	}

	var lines []string
	for _, w := range warnings {
		lines = append(lines, strings.TrimPrefix(w.String(), dir+string(filepath.Separator)))
	}
	return c, strings.Join(lines, "\n"), nil
}

func renderRoutes(t *testing.T, alerts, routes string, site promql.Site) *routing.Delivery {
	t.Helper()
	c, _, err := loadRoutes(t, alerts, routes)
	etcdtest.OK(t, err)
	d, err := routing.Render(bundled, c.Alerts(), routing.Options{ConsoleURL: "http://127.0.0.1", Site: site})
	etcdtest.OK(t, err)
	return d
}

func TestCustomRoutesComeBeforeChannels(t *testing.T) {
	suite.Rules(t)
	for name, c := range map[string]struct {
		alerts, routes string
		want           map[string]string // receivers by labels
	}{
		"a copy, and a route that stops": {
			alerts: noConsole + slackAndPager,
			routes: `
routes:
  - {matchers: [owner = dba], receiver: dba, continue: true}
  - {match: {alertname: EtcdQuiet}, receiver: nobody, active_time_intervals: [office]}
receivers: [{name: dba, ` + hook + `}]` + office,
			want: map[string]string{
				"severity=critical owner=dba":                 "dba,pagerduty,slack",
				"severity=critical owner=dba type=monitoring": "dba,pagerduty,slack",
				"severity=warning owner=dba origin=native":    "dba,slack",
				"severity=info owner=dba":                     "dba,slack",
				"severity=unheard owner=dba":                  "dba,slack",
				"severity=warning alertname=EtcdQuiet":        "nobody",
				"severity=warning":                            "slack",
			},
		},
		"a route for everything": {
			alerts: noConsole + slackAndPager + "\n  watchdog_url_file: /watchdog",
			routes: "routes: [{receiver: all}]\nreceivers: [{name: all, " + hook + "}]",
			want: map[string]string{
				"severity=critical": "all", "severity=none": "nobody", "severity=none alertname=EtcdMonitorWatchdog": "watchdog",
			},
		},
		"replaced channels": {
			alerts: "\n  no_paging: [staging]\n  routes: {info: [webhook]}",
			routes: "receivers: [{name: pagerduty, " + hook + "}, {name: email, " + hook + "}, {name: webhook, " + hook + "}]",
			want: map[string]string{
				"severity=critical":                 "pagerduty,email,webhook,console",
				"severity=critical cluster=staging": "email,webhook,console",
				"severity=info":                     "webhook",
				"severity=unheard":                  "email",
			},
		},
		"a cluster that does not page": {
			alerts: noConsole + slackAndPager + "\n  no_paging: [staging]",
			routes: `
routes:
  - match_re: {owner: db.}
    receiver: pagerduty
    routes: [{matchers: [shift = day], receiver: dba}, {matchers: [shift = night]}]
  - {matchers: [owner = web], receiver: dba, routes: [{matchers: [shift = night], receiver: pagerduty}]}
  - {matchers: [owner = ops], receiver: pagerduty, continue: true, routes: [{matchers: [shift = day], receiver: dba}]}
receivers: [{name: dba, ` + hook + `}]`,
			want: map[string]string{
				"severity=warning owner=dba":                              "pagerduty",
				"severity=warning owner=web shift=night":                  "pagerduty",
				"severity=warning owner=dba cluster=staging":              "slack",
				"severity=info owner=dba cluster=staging":                 "slack",
				"severity=unheard owner=dba cluster=staging":              "slack",
				"severity=critical owner=dba cluster=staging shift=night": "slack",
				"severity=critical owner=dba cluster=staging shift=day":   "dba",
				"severity=critical cluster=staging shift=day":             "slack",
				"severity=warning owner=web cluster=staging shift=night":  "dba",
				"severity=critical owner=ops cluster=staging shift=day":   "dba,slack",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := renderRoutes(t, c.alerts, c.routes, promql.Site{})
			additions := loadableAdditions(t, d)

			for given, want := range c.want {
				labels := append([]string{"alertname=EtcdTest", "origin=exporter"}, strings.Fields(given)...)
				if got := receiversOf(t, d.Config, labels...); got != want {
					t.Errorf("%s goes to %s, want %s", given, got, want)
				}
				if got := receiversOf(t, additions, labels...); got != "etcd-"+strings.ReplaceAll(want, ",", ",etcd-") {
					t.Errorf("with the additions, %s goes to %s, want %s with prefixes", given, got, want)
				}
			}
		})
	}
}

// timings returns the grouping and timing of each route to a receiver, as Alertmanager's routes inherit them.
func timings(route, inherited map[string]any, receiver string) (all []string) {
	own := map[string]any{}
	for _, key := range []string{"group_by", "group_wait", "group_interval", "repeat_interval"} {
		if own[key] = route[key]; own[key] == nil {
			own[key] = inherited[key]
		}
	}

	children, _ := route["routes"].([]any)
	for _, child := range children {
		all = append(all, timings(child.(map[string]any), own, receiver)...)
	}
	if len(children) == 0 && route["receiver"] == receiver {
		all = append(all, fmt.Sprint(own))
	}
	return all
}

func TestCustomRoutesInheritTimingOfEachSeverity(t *testing.T) {
	routes := "routes: [{receiver: dba, continue: true}]\nreceivers: [{name: dba, " + hook + "}]"
	d := renderRoutes(t, slackAndPager+"\n  no_paging: [staging]", routes, promql.Site{ClusterLabel: "etcd"})

	top := decode(t, d.Config)["route"].(map[string]any)
	if got, want := timings(top, nil, "dba"), timings(top, nil, "slack"); len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("got %q, want those of the channel: %q", got, want)
	}
}

func TestCustomSettingsPassUnchanged(t *testing.T) {
	const routes = `
routes:
  - {receiver: dba, group_by: [cluster], match: {receiver: x}, labels: {receiver: y}, continue: yes}
receivers:
  - name: dba
    email_configs:
      - &mail {to: a@example.com, from: o@example.com, smarthost: "relay:25", require_tls: false, text: '{{ .CommonLabels.cluster }}'}
      - {<<: *mail, to: b@example.com}
      - *mail
    slack_configs: [{api_url_file: /own, text: Ours}]
`
	alerts := slackAndPager + "\n  email: {enabled: true, smtp_server: mail, from: f@example.com, to: [t@example.com]}"
	d := renderRoutes(t, alerts, routes, promql.Site{ClusterLabel: "etcd"})
	additions, err := d.Additions("*.tmpl")
	etcdtest.OK(t, err)

	want := decode(t, []byte(routes))["receivers"].([]any)[0].(map[string]any)
	for name, text := range map[string][]byte{"dba": d.Config, "etcd-dba": additions} {
		want["name"] = name
		receivers := decode(t, text)["receivers"].([]any)
		if got := receivers[len(receivers)-1]; !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}

		route := "{receiver: " + name + ", group_by: [cluster], match: {receiver: x}, labels: {receiver: y}, continue: yes}"
		if !strings.Contains(string(text), route) || strings.Contains(string(text), "*mail") {
			t.Errorf("want %s, and no alias of the file:\n%s", route, text)
		}
	}
}

func TestOwnMailServerDoesNotGetLoginOfChannel(t *testing.T) {
	const channel = "\n  email: {enabled: true, smtp_server: 'mail:465', from: f@example.com, to: [t@example.com], username: ops, password_file: /p}"
	d := renderRoutes(t, channel, "receivers: [{name: slack, email_configs: [{to: a@example.com, smarthost: 'other:587'}]}]", promql.Site{})
	additions, err := d.Additions("*.tmpl")
	etcdtest.OK(t, err)

	for _, text := range []string{string(d.Config), string(additions)} {
		keepsOwn := strings.Contains(text, " auth_username: ops") && strings.Contains(text, " require_tls: false")
		if !keepsOwn || strings.Contains(text, "smtp_auth") || strings.Contains(text, "smtp_require_tls") {
			t.Errorf("want the login and TLS setting in the channel's receiver only:\n%s", text)
		}
	}
}

// mistakes maps files of custom routes to the beginning of their error.
var mistakes = map[string]string{
	"route:\n  receiver: slack":              "routes.yml:1:1: route: unknown key",
	"routes: [":                              "routes.yml:2:1: invalid YAML",
	"routes: &a [{routes: *a}]":              "routes.yml:1:",
	"routes: {receiver: slack}":              "routes.yml:1:9: routes: must be a list",
	"routes:\n- slack":                       "routes.yml:2:3: routes[0]: must be a mapping",
	"routes:\n-\n- receiver: slack":          "routes.yml:2:1: routes: must be a list without empty entries",
	"routes:\n- matchers: [a = b]":           "routes.yml:2:3: routes[0]: has no receiver",
	"routes:\n- routes: [{receiver: slack}]": "routes.yml:2:3: routes[0]: has no receiver",
	"routes:\n- receiver: dba":               "routes.yml:2:13: routes[0].receiver: there is no receiver",
	"routes:\n- receiver: email":             "routes.yml:2:13: routes[0].receiver: email is not enabled",

	"routes:\n- receiver: slack\n  routes: [{matcher: []}]":         "routes.yml:3:13: routes[0].routes[0].matcher: unknown key",
	"routes:\n- receiver: slack\n  matchers: a = b":                 "routes.yml:3:13: routes[0].matchers: must be a list",
	"routes:\n- receiver: slack\n  matchers: [a: b]":                "routes.yml:3:14: routes[0].matchers[0]: must be a single value",
	"routes:\n- receiver: slack\n  matchers: ['a =~ \"(\"']":        "routes.yml:3:14: routes[0].matchers[0]: ",
	"routes:\n- receiver: slack\n  match_re: {a: (}":                "routes.yml:3:17: routes[0].match_re.a: error parsing",
	"routes:\n- receiver: slack\n  continue: 'true'":                "routes.yml:3:13: routes[0].continue: must be true or false",
	"routes:\n- receiver: slack\n  group_wait: 5":                   "routes.yml:3:15: routes[0].group_wait: \"5\" is not a duration",
	"routes:\n- receiver: slack\n  group_by: [a, ...]":              "routes.yml:3:17: routes[0].group_by: ",
	"routes:\n- receiver: slack\n  mute_time_intervals: [vacation]": "routes.yml:3:25: routes[0].mute_time_intervals[0]: there is no time interval",

	"receivers:\n- name: nobody":                                               "routes.yml:2:3: receivers[0]: the receiver nobody cannot be replaced",
	"receivers:\n- name: watchdog":                                             "routes.yml:2:3: receivers[0]: the receiver watchdog cannot be replaced",
	"receivers:\n- name: a\n- name: a":                                         "routes.yml:3:3: receivers[1]: duplicate receiver",
	"receivers:\n- name: a\n  webhook_configs: [{}]":                           "routes.yml:3:21: receivers[0].webhook_configs[0]: has no url",
	"receivers:\n- name: a\n  webhook_configs: [{url: hidden}]":                "routes.yml:3:27: receivers[0].webhook_configs[0].url: must be a URL",
	"receivers:\n- name: a\n  email_configs: [{to: a@example.com}]":            "routes.yml:3:19: receivers[0].email_configs[0]: has no from",
	"receivers:\n- name: a\n  slack_configs: [{text: '{{ if }}'}]":             "routes.yml:3:26: receivers[0].slack_configs[0].text: is not a valid template",
	"receivers:\n- name: a\n  telegram_configs: [{chat_id: '1'}]":              "routes.yml:3:32: receivers[0].telegram_configs[0].chat_id: must be a whole",
	"receivers:\n- name: a\n  webhook_configs: [{url_file: 'https://hidden'}]": "routes.yml:3:32: receivers[0].webhook_configs[0].url_file: is a URL",

	"time_intervals:\n- name: a\n- name: a":                                     "routes.yml:3:3: time_intervals[1]: duplicate time interval",
	"time_intervals:\n- name: a\n  time_intervals:\n  - weekdays: [mon]":        "routes.yml:4:15: time_intervals[0].time_intervals[0].weekdays: mon is not",
	"time_intervals:\n- name: a\n  time_intervals:\n  - location: Mars/Base":    "routes.yml:4:15: time_intervals[0].time_intervals[0].location: unknown time",
	"time_intervals:\n- name: a\n  time_intervals:\n  - times: [{end_time: 1}]": "routes.yml:4:12: time_intervals[0].time_intervals[0].times: both",
}

func TestMistakesInCustomRoutesGetTheirLine(t *testing.T) {
	for routes, want := range mistakes {
		_, _, err := loadRoutes(t, slackAndPager, routes)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s\ngot %v, want %s", routes, err, want)
		}
	}
}

func TestChecksOfChannelsWaitForCustomRoutes(t *testing.T) {
	for alerts, want := range map[string]string{
		"\n  routes: {critical: [slack]}": "monitor.yml:4:23: alerts.routes.critical: slack is not enabled",
		"\n  no_paging: [staging]":        "monitor.yml:4:14: alerts.no_paging: leaves no channel",
	} {
		if _, _, err := loadRoutes(t, alerts, "receivers: [{name: pagerduty, "+hook+"}]"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %s", alerts, err, want)
		}
	}
}

func TestWarningsAboutCustomRoutes(t *testing.T) {
	const (
		dba     = "\nreceivers: [{name: dba, " + hook + "}]"
		staging = "\n  no_paging: [staging]"
	)
	for _, c := range []struct{ alerts, routes, want string }{
		{alerts: staging, routes: "routes: [{receiver: dba}]" + dba, want: `alerts.no_paging: does not cover these receivers of alerts.custom_routes_file: "dba"`},
		{alerts: staging + "\n  routes: {critical: [slack]}", routes: "routes: [{receiver: pagerduty}]"},
		{alerts: staging + "\n  routes: {critical: [slack]}", routes: "routes: []", want: "alerts.no_paging: has no effect"},
		{alerts: staging, routes: "receivers: [{name: email, " + hook + "}]", want: `does not cover these receivers of alerts.custom_routes_file: "email"`},

		{routes: "# none yet", want: "the file is empty"},
		{routes: "time_intervals: [{name: a, time_intervals: [{weekdays: ['saturday:sunday']}]}]", want: "0.25 refuses"},
		{routes: "receivers: [{name: webhook, slack_configs: [{}]}]", want: "also gets EtcdMonitorWatchdog"},
		{routes: "receivers: [{name: email, slack_configs: [{api_url_file: hidden}]}]", want: "use an absolute path"},
		{routes: dba, want: "routes.yml:2:13: receivers[0]: has no effect"},
		{routes: "receivers: [{name: slack, " + hook + "}]", want: "alerts.slack.enabled: the receiver slack"},
		{routes: "receivers: [{name: email}]", want: "has no integration"},
		{routes: `receivers: [{name: email, slack_configs: [{text: '{{ template "etcd.titel" . }}'}]}]`, want: `"etcd.titel" not defined`},
		{routes: `receivers: [{name: email, slack_configs: [{text: '{{ template "etcd.title" . }}'}]}]`},
	} {
		_, got, err := loadRoutes(t, slackAndPager+c.alerts, c.routes)
		if err != nil || !strings.Contains(got, c.want) || (got == "") != (c.want == "") || strings.Contains(got, "hidden") {
			t.Errorf("%s\ngot %q and %v, want %q", c.routes, got, err, c.want)
		}
	}
}

// FuzzCustomRoutes checks that a file is either refused with a position, or rendered in both forms.
func FuzzCustomRoutes(f *testing.F) {
	for routes := range mistakes {
		f.Add(routes)
	}
	f.Add("routes: [{receiver: pagerduty, match: {a: b}, routes: [{receiver: dba, active_time_intervals: [office]}]}]\nreceivers: [{name: dba}]" + office)

	f.Fuzz(func(t *testing.T, routes string) {
		c, _, err := loadRoutes(t, slackAndPager+"\n  no_paging: [staging]", routes)
		if err != nil {
			if !strings.Contains(err.Error(), ".yml") {
				t.Errorf("the error names no file: %v", err)
			}
			return
		}

		d, err := routing.Render(bundled, c.Alerts(), routing.Options{})
		etcdtest.OK(t, err)
		loadableAdditions(t, d)
	})
}

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestRenderSaysWhatCustomRoutesDo(t *testing.T) {
	const (
		site = `
clusters:
  - {name: prod, endpoints: ['http://127.0.0.1:1'], labels: {team: pay}}
  - {name: staging, endpoints: ['http://127.0.0.1:2']}
alerts:
  custom_routes_file: routes.yml
  no_paging: [staging]
  slack: {enabled: true, webhook_url_file: /slack}
  pagerduty: {enabled: true, integration_key_file: /pager}
`
		definitions = `
time_intervals:
  - {name: office, time_intervals: [{weekdays: ['monday:friday']}]}
  - {name: minute, time_intervals: [{times: [{start_time: '03:07', end_time: '03:08'}], weekdays: [sunday]}]}
  - {name: weekend, time_intervals: [{weekdays: [saturday, sunday]}]}
`
		lost  = "keep a page"
		none  = "this route matches none of the bundled alerts: "
		muted = "can mute it"
	)
	for name, c := range map[string]struct{ prometheus, routes, note, warning string }{
		"a copy":           {routes: "- {matchers: [alertname = EtcdMemberDown], receiver: nobody, continue: yes}", note: ":2:3: this route matches 1 alert, sent to console, nobody, slack"},
		"misspelt name":    {routes: "- {matchers: [alertname = EtcdMemberDwn], receiver: slack}", warning: none + `none has alertname="EtcdMemberDwn"`},
		"misspelt cluster": {routes: "- {matchers: [cluster = prdo], receiver: slack}", warning: none + `none has cluster="prdo"`},
		"wrong severity":   {routes: "- {matchers: [alertname = EtcdMemberDown, severity = critical], receiver: slack}", warning: "none has both"},
		"shadowed":         {routes: "- {receiver: slack}\n- {matchers: [cluster = prod], receiver: slack}", warning: ":3:3: " + none + "an earlier route"},
		"dropped label":    {routes: "- {matchers: [team = pay], receiver: slack}", warning: "add team to prometheus.keep_labels"},
		"kept label":       {prometheus: "keep_labels: [team]", routes: "- {matchers: [team = pay, alertname = EtcdQuorumLost], receiver: slack}", note: "1 alert, sent to slack"},
		"external label":   {routes: "- {matchers: [env = a], receiver: slack}\n- {matchers: [env = b], receiver: slack}", note: ":3:3: this route matches 0 alerts, unless"},
		"kind of warnings": {routes: "- {matchers: [kind = no_fault_tolerance], receiver: nobody}", note: "sent to nobody"},
		"dropped label that one alert sets": {
			prometheus: "custom_rules: {EtcdMemberDown: {labels: {team: pay}}}",
			routes:     "- {matchers: [team = pay], receiver: slack}", warning: "add team to prometheus.keep_labels",
		},
		"turned off": {
			prometheus: "custom_rules: {EtcdDatabaseFragmented: {enabled: false}}",
			routes:     "- {matchers: [alertname = EtcdDatabaseFragmented], receiver: slack}", warning: "turned off",
		},

		"discarded by an external label": {routes: "- {matchers: [env = a], receiver: slack}\n- {matchers: ['env =~ b|c'], receiver: nobody}", warning: ":3:3: this route can " + lost},
		"one minute a week":              {routes: "- receiver: slack\n  routes:\n  - mute_time_intervals: [minute]", warning: ":4:5: this route would " + lost},
		"taking turns":                   {routes: "- {receiver: slack, active_time_intervals: [office], continue: true}\n- {receiver: slack, mute_time_intervals: [office]}"},
		"two shifts":                     {routes: "- {receiver: slack, active_time_intervals: [office], continue: true}\n- {receiver: slack, active_time_intervals: [weekend]}"},
		"a gap between shifts":           {routes: "- {receiver: slack, active_time_intervals: [office], continue: true}\n- {receiver: slack, active_time_intervals: [minute]}", warning: `goes to "pagerduty" instead`},
		"a copy in office hours":         {routes: "- {receiver: slack, active_time_intervals: [office], continue: true}"},
		"copied, then discarded":         {routes: "- {matchers: ['a =~ b.'], receiver: slack, continue: true}\n- {matchers: ['a =~ b.'], receiver: nobody}"},
		"lost only without paging":       {routes: "- {receiver: nobody, routes: [{matchers: [severity = critical], receiver: pagerduty}]}", warning: lost},
		"a promoted warning": {
			prometheus: "custom_rules: {EtcdMemberDown: {severity: critical}}",
			routes:     "- {matchers: [alertname = EtcdMemberDown], receiver: nobody}", warning: lost + " such as EtcdMemberDown",
		},

		"muted warning":         {routes: "- {matchers: [alertname = EtcdNoFaultTolerance], receiver: pagerduty}", warning: "`EtcdNoFaultTolerance: {severity: critical}`"},
		"muted by pages":        {routes: "- {matchers: [alertname = EtcdDatabaseNearQuota, severity = warning], receiver: pagerduty}"},
		"muted only by helpers": {routes: "- {receiver: pagerduty}"},
		"a team's pager": {
			routes:  "- {matchers: [alertname = EtcdWALFsyncSlow, severity = warning], receiver: dba}\nreceivers: [{name: dba, opsgenie_configs: [{api_key_file: /key}]}]",
			warning: "with monitoring.thresholds.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, filepath.Join(dir, "monitor.yml"), site+"prometheus: {"+c.prometheus+"}")
			write(t, filepath.Join(dir, "routes.yml"), "routes:\n"+c.routes+definitions)

			code, _, stderr := runCommand(t, "render", "alertmanager", "--config.file="+filepath.Join(dir, "monitor.yml"))
			warns := strings.Contains(stderr, lost) || strings.Contains(stderr, none) || strings.Contains(stderr, muted) || strings.Contains(stderr, "keep_labels")
			if code != 0 || warns != (c.warning != "") {
				t.Errorf("exit code %d, and want the warning %q:\n%s", code, c.warning, stderr)
			}
			contains(t, stderr, []string{"this route matches", c.note, c.warning}, nil)
		})
	}
}

func TestTooManyExpandedRoutesAreRefused(t *testing.T) {
	routes := "routes:\n- &r0 {receiver: nobody, continue: true, matchers: [a = b]}\n"
	for i := range 5 {
		routes += fmt.Sprintf("- &r%d {receiver: nobody, continue: true, routes: [%s]}\n", i+1, strings.Repeat(fmt.Sprintf("*r%d, ", i), 8))
	}

	code, _, stderr := runCommand(t, "check", "config", routedSite(t, routes))
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	contains(t, stderr, []string{"routes.yml:2:1: routes: too many routes"}, nil)
}

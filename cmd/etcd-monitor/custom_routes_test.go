package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// routedSite writes a configuration that names a file of custom routes, and that file unless routes is empty.
func routedSite(t *testing.T, routes string) (flag string) {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "monitor.yml"), "prometheus: {helper_alerts: false}\nalerts: {custom_routes_file: routes.yml}")
	if routes != "" {
		write(t, filepath.Join(dir, "routes.yml"), routes)
	}
	return "--config.file=" + filepath.Join(dir, "monitor.yml")
}

func TestOnlyRenderNeedsCustomRoutes(t *testing.T) {
	missing, wrong := routedSite(t, ""), routedSite(t, "routes: [{receiver: dba}]")
	for _, c := range []struct {
		command []string
		code    int
		want    string
	}{
		{command: []string{"check", "config", missing}, code: cli.ExitOK, want: "the routes were not checked"},
		{command: []string{"check", "config", wrong}, code: 1, want: "routes.yml:1:21: routes[0].receiver"},
		{command: []string{"render", "alertmanager", missing}, code: 1, want: "routes.yml"},
		{command: []string{"render", "all", "--out=" + t.TempDir(), wrong}, code: 1, want: "routes.yml:1:21: routes[0].receiver"},
	} {
		code, _, stderr := runCommand(t, c.command...)
		if code != c.code {
			t.Errorf("%s exits with %d, want %d", c.command, code, c.code)
		}
		contains(t, stderr, []string{c.want}, nil)
	}
}

func TestRenderSaysWhenCustomRoutesAreTheOnlyWayToAPerson(t *testing.T) {
	const dba = "\nreceivers: [{name: dba, webhook_configs: [{url_file: /url}]}]"
	site := routedSite(t, "routes: [{matchers: [severity = warning], receiver: dba}]"+dba)
	_, _, stderr := runCommand(t, "render", "alertmanager", site)

	contains(t, stderr, []string{`pages that no route delivers go to "dba"`, "severity info will only be written"}, []string{"severity warning", "severity critical"})

	dir := t.TempDir()
	_, _, stderr = runCommand(t, "render", "all", "--out="+dir, site)
	contains(t, stderr, []string{"routes.yml:1:10: this route matches"}, []string{"will only be written"})
	contains(t, rendered{dir: dir}.read(t, "alertmanager/additions.yml"), []string{"receiver: etcd-dba"}, nil)
}

func TestNoCompleteFileIsWrittenThatLosesPages(t *testing.T) {
	site := routedSite(t, `
routes: [{receiver: dba, active_time_intervals: [office], continue: true}]
receivers: [{name: dba, webhook_configs: [{url_file: /url}]}]
time_intervals: [{name: office, time_intervals: [{weekdays: ['monday:friday']}]}]`)

	_, _, stderr := runCommand(t, "check", "config", site)
	contains(t, stderr, []string{"routes.yml:2:10: warning: this route would keep a page", "outside the hours"}, nil)

	dir := t.TempDir()
	code, stdout, stderr := runCommand(t, "render", "alertmanager", "--out="+dir, site)
	if code != 1 || stdout != "" || len(filesIn(t, dir)) > 0 {
		t.Errorf("exit code %d and %d files:\n%s", code, len(filesIn(t, dir)), stdout)
	}
	contains(t, stderr, []string{"some pages would reach nobody"}, nil)

	_, _, stderr = runCommand(t, "render", "all", "--out="+dir, site)
	contains(t, stderr, []string{"there is no alertmanager.yml"}, nil)

	write(t, filepath.Join(dir, "alertmanager", "alertmanager.yml"), "in use")
	_, _, stderr = runCommand(t, "render", "all", "--out="+dir, site)
	contains(t, stderr+rendered{dir: dir}.read(t, "alertmanager/alertmanager.yml"), []string{"alertmanager.yml is out of date", "in use"}, nil)
}

func TestOnlyTheAdditionsAreOmittedIfTheyCannotBeMadeSafe(t *testing.T) {
	const nested = "routes:\n- {receiver: console, routes: [{matchers: [env = test], receiver: nobody}]}\n"
	site := routedSite(t, nested+"- {receiver: dba}\nreceivers: [{name: dba, webhook_configs: [{url_file: /url}]}]")
	neither, dir := routedSite(t, nested), t.TempDir()

	run := func(wantCode int, want string, command ...string) {
		t.Helper()
		code, stdout, stderr := runCommand(t, command...)
		if code != wantCode {
			t.Errorf("%s exits with %d, want %d", command, code, wantCode)
		}
		contains(t, stdout+stderr, []string{"routes.yml:2:3: ", "so no additions.yml can be written", want}, []string{"also pass its pages", "entries from", "inhibit_rules from"})
	}
	run(cli.ExitOK, "SUCCESS", "check", "config", site)
	run(cli.ExitOK, "SUCCESS", "check", "config", neither)

	run(1, "neither alertmanager.yml nor additions.yml", "render", "all", "--out="+dir, neither)
	if files := filesIn(t, dir); len(files) > 0 {
		t.Errorf("a failed run wrote %d files", len(files))
	}

	run(cli.ExitOK, "there is no additions.yml", "render", "all", "--out="+dir, site)
	write(t, filepath.Join(dir, "alertmanager", "additions.yml"), "earlier")
	run(cli.ExitOK, "additions.yml is out of date", "render", "all", "--out="+dir, site)
}

func TestHelperAlertsNeedAChannelByDefault(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "channel.yml"), "receivers: [{name: slack, webhook_configs: [{url_file: /url}]}]")
	write(t, filepath.Join(dir, "route.yml"), "routes: [{receiver: dba}]\nreceivers: [{name: dba, webhook_configs: [{url_file: /url}]}]")

	for alerts, want := range map[string][2]bool{
		"":                              {false, false},
		"watchdog_url_file: /watchdog":  {false, true},
		"custom_routes_file: route.yml": {false, false},

		"slack: {enabled: true, webhook_url_file: /slack}":       {true, true},
		"custom_routes_file: channel.yml, watchdog_url_file: /w": {true, true},
	} {
		write(t, filepath.Join(dir, "monitor.yml"), "alerts: {"+alerts+"}")
		_, text, _ := runCommand(t, "render", "rules", "--config.file="+filepath.Join(dir, "monitor.yml"))
		if got := [2]bool{strings.Contains(text, "alert: EtcdFaultKnown"), strings.Contains(text, "alert: EtcdMonitorWatchdog")}; got != want {
			t.Errorf("{%s}: the rules have the helpers and the watchdog: %v, want %v", alerts, got, want)
		}
	}
}

func TestReplacedWebhookKeepsTheWatchdog(t *testing.T) {
	site := routedSite(t, "receivers: [{name: webhook, webhook_configs: [{url_file: /url}]}]")
	_, stdout, _ := runCommand(t, "render", "rules", site)
	contains(t, stdout, []string{"alert: EtcdMonitorWatchdog"}, []string{"alert: EtcdFaultKnown"})
}

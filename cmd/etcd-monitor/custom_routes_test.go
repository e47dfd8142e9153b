package main

import (
	"path/filepath"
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

	contains(t, stderr, []string{"severity critical will only be written", "severity info"}, []string{"severity warning"})

	dir := t.TempDir()
	_, _, stderr = runCommand(t, "render", "all", "--out="+dir, site)
	contains(t, stderr, []string{"routes.yml:1:10: this route matches"}, []string{"will only be written"})
	contains(t, rendered{dir: dir}.read(t, "alertmanager/additions.yml"), []string{"receiver: etcd-dba"}, nil)
}

func TestReplacedWebhookKeepsTheWatchdog(t *testing.T) {
	site := routedSite(t, "receivers: [{name: webhook, webhook_configs: [{url_file: /url}]}]")
	_, stdout, _ := runCommand(t, "render", "rules", site)
	contains(t, stdout, []string{"alert: EtcdMonitorWatchdog"}, []string{"alert: EtcdFaultKnown"})
}

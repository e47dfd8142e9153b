package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// channelKeys are what each channel needs in the configuration.
var channelKeys = map[string]string{
	"pagerduty": "integration_key_file: /secrets/pagerduty",
	"slack":     "webhook_url_file: /secrets/slack",
	"email":     "smtp_server: mail.example.com, from: a@example.com, to: [b@example.com]",
	"webhook":   "url: 'https://hook.example.com/'",
}

// routing is a configuration of Alertmanager, with the channels that it has.
type routing struct {
	channels []string
	route    *amRoute
}

// amRoute is a route of Alertmanager.
type amRoute struct {
	Receiver string     `yaml:"receiver,omitempty"`
	Matchers []string   `yaml:"matchers,omitempty"`
	Continue bool       `yaml:"continue,omitempty"`
	Wait     string     `yaml:"group_wait,omitempty"`
	Repeat   string     `yaml:"repeat_interval,omitempty"`
	Routes   []*amRoute `yaml:"routes,omitempty"`

	Match  map[string]string `yaml:"match,omitempty"`
	Active []string          `yaml:"active_time_intervals,omitempty"`
	Muted  []string          `yaml:"mute_time_intervals,omitempty"`
}

// TestManualNotificationTableMatchesRoutes compares the table in alerting.md with the routes that amtool
// chooses, for the bundled configuration and for every combination of channels.
func TestManualNotificationTableMatchesRoutes(t *testing.T) {
	suite.Rules(t)
	routings := everyRouting(t)
	file := joinRoutings(t, routings)
	rows := manualTable(t, "alerting.md", "severity | channels | first notification after | repeated every")
	if len(rows) != len(config.Severities)+2 {
		t.Fatalf("%d rows, want one for each severity, for none and for anything else", len(rows))
	}
	others := rows[len(rows)-1][1]

	manualSays(t, "alerting.md", "If a severity has no channel, its alerts go to the one for anything else")
	manualSays(t, "alerting.md", "90 seconds")
	for _, row := range rows {
		for _, origin := range []string{"exporter", "native"} {
			severity, wait, repeat := row[0], row[2], row[3]
			if origin == "native" && (severity == "warning" || severity == "info") {
				wait = "90 s"
			}

			got := routesTaken(t, file, "alertname=EtcdSomething", "origin="+origin, fmt.Sprintf("severity=%q", severity))
			for i, r := range routings {
				channels := channelsOf(t, row[1], r.channels)
				if len(channels) == 0 {
					channels = channelsOf(t, others, r.channels)
				}
				want := notifications(channels, wait, repeat)
				if !slices.Equal(got[fmt.Sprint(i)], want) {
					t.Errorf("with %v, severity %s from %s goes to %q, but the table says %q", r.channels, severity, origin, got[fmt.Sprint(i)], want)
				}
			}
		}
	}

	manualSays(t, "alerting.md", "sends the alert to the webhook if that is enabled, and otherwise to nobody")
	got := routesTaken(t, file, "alertname=EtcdMonitorWatchdog", "severity=none")
	for i, r := range routings[:len(routings)-1] { // the bundled one has a receiver for it
		to := got[fmt.Sprint(i)]
		if len(to) != 1 || !strings.HasPrefix(to[0], channelsOf(t, "the first of webhook", r.channels)[0]) {
			t.Errorf("with %v, the dead man's switch goes to %q", r.channels, to)
		}
	}
}

// TestManualPagerDutyOnlyWarningIsPrinted: render alertmanager warns if a severity reaches no person,
// unless the configuration asks for that.
func TestManualPagerDutyOnlyWarningIsPrinted(t *testing.T) {
	manualSays(t, "alerting.md", "With PagerDuty alone, warnings and info reach only the console, and `render alertmanager` warns about that")
	for _, c := range []struct{ channels, more, want string }{
		{"pagerduty console", "", "warning info"},
		{"pagerduty console", "routes: {info: [console]}", "warning"},
		{"pagerduty console slack", "", ""},
		{"pagerduty", "", ""},
	} {
		_, stderr := renderRouting(t, strings.Fields(c.channels), c.more)
		for _, severity := range config.Severities {
			if strings.Contains(stderr, "severity "+severity+" will only be written to etcd-monitor's log") != strings.Contains(c.want, severity) {
				t.Errorf("%s %s: want warnings for %q, got:\n%s", c.channels, c.more, c.want, stderr)
			}
		}
	}
}

// everyRouting returns what render alertmanager writes for each combination of channels,
// and last the bundled configuration.
func everyRouting(t *testing.T) []routing {
	var all []routing
	for set := range 1 << len(config.Channels) {
		var on []string
		for i, channel := range config.Channels {
			if set>>i&1 == 1 {
				on = append(on, channel)
			}
		}
		file, _ := renderRouting(t, on, "")
		all = append(all, routing{on, readRoute(t, file)})
	}
	return append(all, routing{[]string{"pagerduty", "slack", "email", "webhook"}, readRoute(t, repo+"/rules/alertmanager.yml")})
}

// renderRouting runs render alertmanager with these channels and more keys of alerts.
func renderRouting(t *testing.T, on []string, more string) (file, stderr string) {
	t.Helper()
	text := fmt.Sprintf("alerts:\n  console: {enabled: %t}\n  %s\n", slices.Contains(on, "console"), more)
	for _, channel := range on {
		if channel != "console" {
			text += fmt.Sprintf("  %s: {enabled: true, %s}\n", channel, channelKeys[channel])
		}
	}

	dir := t.TempDir()
	write(t, filepath.Join(dir, "monitor.yml"), text)
	code, _, stderr := runCommand(t, "render", "alertmanager", "--config.file="+filepath.Join(dir, "monitor.yml"), "--out="+dir)
	if code != cli.ExitOK {
		t.Fatalf("%s\nexit code %d: %s", text, code, stderr)
	}
	return filepath.Join(dir, "alertmanager.yml"), stderr
}

func readRoute(t *testing.T, file string) *amRoute {
	t.Helper()
	var top struct{ Route *amRoute }
	etcdtest.OK(t, yaml.Unmarshal([]byte(fileText(t, file)), &top))
	return top.Route
}

// joinRoutings writes one configuration with all routings side by side, so that one call
// of amtool tests all of them. As amtool prints only receivers, their names get the number
// of the routing and the times of the route.
func joinRoutings(t *testing.T, routings []routing) (file string) {
	names := []string{"top"}
	var rename func(number int, r *amRoute, parent amRoute)
	rename = func(number int, r *amRoute, parent amRoute) {
		own := amRoute{Receiver: cmp.Or(r.Receiver, parent.Receiver), Wait: cmp.Or(r.Wait, parent.Wait), Repeat: cmp.Or(r.Repeat, parent.Repeat)}
		r.Receiver = fmt.Sprintf("%d:%s", number, notifications([]string{own.Receiver}, own.Wait, own.Repeat)[0])
		names = append(names, r.Receiver)
		for _, child := range r.Routes {
			rename(number, child, own)
		}
	}

	top := &amRoute{Receiver: "top"}
	for i, r := range routings {
		rename(i, r.route, amRoute{})
		r.route.Continue = true
		top.Routes = append(top.Routes, r.route)
	}
	var receivers []map[string]string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		receivers = append(receivers, map[string]string{"name": name})
	}

	text, err := yaml.Marshal(map[string]any{"route": top, "receivers": receivers})
	etcdtest.OK(t, err)
	file = filepath.Join(t.TempDir(), "alertmanager.yml")
	write(t, file, string(text))
	return file
}

// routesTaken returns the notifications for an alert, by the number of the routing.
func routesTaken(t *testing.T, file string, labels ...string) map[string][]string {
	t.Helper()
	args := append([]string{"config", "routes", "test", "--config.file=" + file}, labels...)
	out, err := suite.Command(t, buildtest.Tool(t, "amtool"), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("amtool: %v\n%s", err, out)
	}

	taken := map[string][]string{}
	for _, name := range slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(out)), ",")) {
		number, notification, _ := strings.Cut(name, ":")
		taken[number] = append(taken[number], notification)
	}
	return taken
}

// notifications describes who is notified and when, in a form that can be compared.
func notifications(channels []string, wait, repeat string) []string {
	var list []string
	for _, channel := range slices.Sorted(slices.Values(channels)) {
		if channel != "nobody" {
			channel += " after " + strings.ReplaceAll(wait, " ", "") + " every " + strings.ReplaceAll(repeat, " ", "")
		}
		list = append(list, channel)
	}
	return list
}

// channelInTable matches a channel in the table, and the one that stands in for it.
var channelInTable = regexp.MustCompile(`(\w+)(?: \((\w+), if \w+ is not configured\))?`)

// channelsOf returns which of the enabled channels a cell of the table names.
func channelsOf(t *testing.T, cell string, enabled []string) []string {
	t.Helper()
	if strings.HasPrefix(cell, "nobody") {
		return []string{"nobody"}
	}

	cell, first := strings.CutPrefix(strings.ToLower(strings.ReplaceAll(cell, "e-mail", "email")), "the first of ")
	var channels []string
	for _, m := range channelInTable.FindAllStringSubmatch(cell, -1) {
		switch {
		case !slices.Contains(config.Channels, m[1]):
			t.Fatalf("%q in %q is not a channel", m[1], cell)
		case slices.Contains(enabled, m[1]):
			channels = append(channels, m[1])
		case slices.Contains(enabled, m[2]):
			channels = append(channels, m[2])
		}
	}
	if first {
		return append(channels, "nobody")[:1]
	}
	return channels
}

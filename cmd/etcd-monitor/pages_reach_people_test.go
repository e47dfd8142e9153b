package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const pagingDefinitions = `
time_intervals:
  - {name: early, time_intervals: [{times: [{start_time: '00:00', end_time: '08:00'}]}]}
  - {name: day, time_intervals: [{times: [{start_time: '08:00', end_time: '16:00'}]}]}
  - {name: late, time_intervals: [{times: [{start_time: '16:00', end_time: '24:00'}]}]}
receivers:
  - {name: east, webhook_configs: [{url_file: /east}]}
  - {name: west, webhook_configs: [{url_file: /west}]}
  - {name: void}
`

// pagingHours are the intervals above. At any time, exactly one of them holds.
var pagingHours = []string{"early", "day", "late"}

// pagingChannelSets are entries of the alerts section, with more receivers for the custom routes.
var pagingChannelSets = []struct {
	alerts, receivers string
	hasChannel        bool
}{
	{},
	{alerts: "console: {enabled: true}, routes: {critical: []}", receivers: "  - {name: slack}"},
	{alerts: "slack: {enabled: true, webhook_url_file: /s}, routes: {critical: [console]}", hasChannel: true},
	{alerts: "slack: {enabled: true, webhook_url_file: /s}, no_paging: [staging]", receivers: "  - {name: pagerduty}", hasChannel: true},
	{alerts: "slack: {enabled: true, webhook_url_file: /s}, pagerduty: {enabled: true, integration_key_file: /p}, no_paging: [staging]", hasChannel: true},
}

// pagingRoutes are custom routes. Without a channel, those that have noFit give no complete file, and those that have
// noAdditions no additions. The pages of the cluster in discarded must reach nobody, and those of the cluster in once
// exactly one person at any time. The fields that end in Alone hold for the complete file without a channel.
var pagingRoutes = []struct {
	routes, discarded, once, discardedAlone, onceAlone string
	noFit, noAdditions                                 bool
}{
	{noFit: true},
	{routes: "{matchers: [cluster = billing], receiver: east}", once: "billing"},
	{routes: "{matchers: [severity = warning], receiver: east}"},
	{
		routes:    "{matchers: [cluster = billing], receiver: east, continue: true}, {matchers: [cluster = shop], receiver: west, continue: true}",
		onceAlone: "shop",
	},
	{routes: "{matchers: [cluster = billing], receiver: nobody}", discarded: "billing", noFit: true},
	{routes: "{matchers: [cluster = billing], receiver: void}, {receiver: east}", discarded: "billing", once: "shop"},
	{routes: "{receiver: nobody, continue: true}", noFit: true},
	{routes: "{matchers: [cluster = kube-etcd], receiver: console}, {receiver: east}", once: "kube-etcd"},
	{routes: "{matchers: ['env != prod'], receiver: east}, {receiver: watchdog}"},
	{routes: "{receiver: east, active_time_intervals: [day], continue: true}", noFit: true},
	{routes: "{receiver: east, active_time_intervals: [day]}, {receiver: console}", noFit: true},
	{routes: "{matchers: [cluster = shop], receiver: east, mute_time_intervals: [late]}, {receiver: west}", once: "shop"},
	{routes: "{match: {cluster: shop}, receiver: east, active_time_intervals: [day, late], mute_time_intervals: [late]}, {receiver: west}", once: "shop"},
	{routes: "{receiver: east, active_time_intervals: [early], continue: true}, {receiver: west, active_time_intervals: [day, late]}", once: "shop"},
	{routes: "{receiver: east, active_time_intervals: [early], continue: true}, {receiver: west, active_time_intervals: [late]}", once: "shop", noFit: true},
	{routes: "{matchers: [cluster = billing], receiver: east, continue: true}, {matchers: ['cluster =~ billing|shop'], receiver: console}"},
	{routes: "{receiver: east, continue: true, routes: [{matchers: [env = prod], active_time_intervals: [day]}]}"},
	{routes: "{receiver: east, active_time_intervals: [day], routes: [{matchers: [cluster = shop], receiver: west}]}", once: "shop"},

	// A page that is passed on must not fall into a later route to nobody.
	{routes: shopByDay + "{matchers: ['cluster =~ billing|shop'], receiver: nobody}", discarded: "billing", once: "shop", noFit: true, noAdditions: true},
	{routes: shopByDay + "{matchers: [cluster = shop, env = prod], receiver: void}, {receiver: west}", once: "shop", noAdditions: true},
	{routes: shopByDay + "{matchers: [cluster = billing], receiver: nobody}", discarded: "billing", once: "shop", noFit: true},
	{routes: shopByDay + "{matchers: [cluster = shop], receiver: west}, {matchers: ['cluster =~ billing|shop'], receiver: nobody}", discarded: "billing", once: "shop"},
	{
		routes: "{matchers: ['cluster =~ kube.+|shop'], receiver: east, routes: [{matchers: [cluster = kube-etcd], receiver: console}, " +
			"{matchers: [env = prod], active_time_intervals: [day]}]}, {matchers: ['cluster =~ billing|shop'], receiver: nobody}",
		discarded: "billing", once: "shop", noAdditions: true,
	},

	// A nested route to nobody holds.
	{routes: "{receiver: east, active_time_intervals: [day], routes: [" + dropBilling + "]}, {receiver: west}", discarded: "billing", once: "shop", noAdditions: true},
	{routes: "{matchers: [severity = critical], receiver: east, continue: true, routes: [" + dropBilling + "]}", discardedAlone: "billing", onceAlone: "shop"},
	{
		routes:         "{receiver: east, continue: true, routes: [" + dropBilling + ", {matchers: [cluster = kube-etcd], active_time_intervals: [day]}]}",
		discardedAlone: "billing", onceAlone: "shop",
	},

	// A copy that is made only by day does not excuse a gap in another route.
	{
		routes: "{matchers: [cluster = shop], receiver: east, active_time_intervals: [day], continue: true}, " +
			"{receiver: west, continue: true, routes: [{matchers: [env = prod], active_time_intervals: [late]}]}",
	},
}

const (
	shopByDay   = "{matchers: [cluster = shop], receiver: east, active_time_intervals: [day]}, "
	dropBilling = "{matchers: [cluster = billing], receiver: nobody}"
)

// pagedSite is one generated file, in place in an Alertmanager.
type pagedSite struct {
	name, discarded, once string
	route                 *amRoute
}

// Alertmanager's own code routes the pages of known, unknown and no clusters through every generated file. The
// chart has TestChartSendsEveryPageToAPerson.
func TestEveryPageReachesAPerson(t *testing.T) {
	suite.Rules(t)
	sites := everyPagedSite(t)
	file := joinPagedSites(t, sites)

	for _, cluster := range []string{"billing", "shop", "staging", "kube-etcd", ""} {
		for _, env := range []string{"prod", ""} {
			page := "alertname=EtcdQuorumLost origin=exporter severity=critical"
			if cluster == "" {
				page = "alertname=EtcdMonitorDown origin=exporter severity=critical type=monitoring"
			}
			taken := routesTaken(t, file, append(strings.Fields(page), fmt.Sprintf("cluster=%q", cluster), fmt.Sprintf("env=%q", env))...)

			for i, site := range sites {
				ends := taken[fmt.Sprint(i)]
				for _, hour := range pagingHours {
					people := slices.DeleteFunc(slices.Clone(ends), func(end string) bool { return !strings.Contains(end, " "+hour) })

					isRight := len(people) > 0
					switch {
					case cluster == "":
					case cluster == site.discarded:
						isRight = len(people) == 0
					case cluster == site.once:
						isRight = len(people) == 1
					case cluster == "staging" && strings.Contains(site.name, "no_paging"):
						isRight = isRight && !strings.Contains(fmt.Sprint(people), "pagerduty")
					}
					if !isRight {
						t.Errorf("%s: in the %s hours, a page of %q in %q goes to %q", site.name, hour, cluster, env, ends)
					}
				}
			}
		}
	}
}

func everyPagedSite(t *testing.T) (sites []pagedSite) {
	for _, channels := range pagingChannelSets {
		for _, c := range pagingRoutes {
			name := fmt.Sprintf("{%s} with [%s]%s", channels.alerts, c.routes, channels.receivers)
			dir := t.TempDir()
			write(t, filepath.Join(dir, "routes.yml"), "routes: ["+c.routes+"]"+pagingDefinitions+channels.receivers)
			write(t, filepath.Join(dir, "monitor.yml"), `
clusters: [{name: billing, endpoints: ['127.0.0.1:1']}, {name: staging, endpoints: ['127.0.0.1:2']}]
alerts: {custom_routes_file: routes.yml, watchdog_url_file: /w, `+channels.alerts+"}")

			code, _, stderr := runCommand(t, "render", "all", "--out="+dir, "--config.file="+filepath.Join(dir, "monitor.yml"))
			complete, added := filepath.Join(dir, "alertmanager", "alertmanager.yml"), filepath.Join(dir, "alertmanager", "additions.yml")
			_, noComplete := os.Stat(complete)
			_, noAdditions := os.Stat(added)

			got := [3]bool{code == cli.ExitOK, noComplete == nil, noAdditions == nil}
			wantsComplete, wantsAdditions := channels.hasChannel || !c.noFit, channels.hasChannel || !c.noAdditions
			if want := [3]bool{wantsComplete || wantsAdditions, wantsComplete, wantsAdditions}; got != want {
				t.Errorf("%s: success, alertmanager.yml and additions.yml: %v, want %v\n%s", name, got, want, stderr)
			}

			if noComplete == nil {
				site := pagedSite{name: name, discarded: c.discarded, once: c.once, route: withoutEmpty(readRoute(t, complete), channels.receivers)}
				if !channels.hasChannel {
					site.discarded, site.once = cmp.Or(c.discarded, c.discardedAlone), cmp.Or(c.once, c.onceAlone)
				}
				sites = append(sites, site)
			}
			if noAdditions != nil {
				continue
			}

			additions := pagedSite{name: "the additions for " + name, discarded: c.discarded, route: &amRoute{Receiver: "theirs"}}
			if route := readRoute(t, added); route != nil {
				additions.route.Routes = withoutEmpty(route, channels.receivers).Routes
			}
			sites = append(sites, additions)
		}
	}
	return sites
}

// withoutEmpty renames the receivers that stand in the given entries, which have no integration.
func withoutEmpty(r *amRoute, entries string) *amRoute {
	if strings.Contains(entries, "{name: "+strings.TrimPrefix(r.Receiver, "etcd-")+"}") {
		r.Receiver = "void"
	}
	for _, child := range r.Routes {
		withoutEmpty(child, entries)
	}
	return r
}

// joinPagedSites is like joinRoutings. The name of each receiver gets the hours in which its route notifies a person.
func joinPagedSites(t *testing.T, sites []pagedSite) (file string) {
	var receivers []map[string]string
	var rename func(number int, r *amRoute, inherited string)
	rename = func(number int, r *amRoute, inherited string) {
		own := strings.TrimPrefix(cmp.Or(r.Receiver, inherited), "etcd-")
		isPerson := !slices.Contains([]string{"nobody", "void", "console", "watchdog"}, own)

		r.Receiver = fmt.Sprintf("%d:%s#%d", number, own, len(receivers))
		for _, hour := range pagingHours {
			holds := func(interval string) bool { return strings.TrimPrefix(interval, "etcd-") == hour }
			if isPerson && !slices.ContainsFunc(r.Muted, holds) && (len(r.Active) == 0 || slices.ContainsFunc(r.Active, holds)) {
				r.Receiver += " " + hour
			}
		}
		r.Muted, r.Active = nil, nil

		receivers = append(receivers, map[string]string{"name": r.Receiver})
		for _, child := range r.Routes {
			rename(number, child, own)
		}
	}

	top := &amRoute{Receiver: "top"}
	for i, site := range sites {
		rename(i, site.route, "")
		site.route.Continue = true
		top.Routes = append(top.Routes, site.route)
	}

	text, err := yaml.Marshal(map[string]any{"route": top, "receivers": append(receivers, map[string]string{"name": "top"})})
	etcdtest.OK(t, err)
	file = filepath.Join(t.TempDir(), "alertmanager.yml")
	write(t, file, string(text))
	return file
}

package promcheck

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// amtool finds the routes that an alert ends at, and Alertmanager's Intervener judges every minute of a week in which
// no clock changes. The zones have no summer time, so that week stands for the year.
func TestCoverageOfRandomTreesAgreesWithAlertmanager(t *testing.T) {
	suite.Rules(t)
	random := suite.Random(t)
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	intervals := func(choices ...string) []string { return strings.Fields(pick(choices...)) }

	// amtool prints only receivers, so it gets a tree in which each route's receiver is its index in routes.
	var routes []route
	var tree func(depth int, inherited string) (ours, numbered string)
	tree = func(depth int, inherited string) (ours, numbered string) {
		receiver, index := pick("", "pager", "pager", "nobody"), len(routes)
		r := route{Receiver: cmp.Or(receiver, inherited), Muted: intervals("", "i", "j", "i j"), Active: intervals("", "", "i", "j")}
		routes = append(routes, r)

		for range random.IntN(2*depth + 1) {
			child, numberedChild := tree(depth-1, r.Receiver)
			ours, numbered = ours+child+", ", numbered+numberedChild+", "
		}
		common := fmt.Sprintf("matchers: [%s], continue: %s", pick("", "a=x", "a=y"), pick("true", "false"))
		return fmt.Sprintf("{%s, receiver: '%s', mute_time_intervals: [%s], active_time_intervals: [%s], routes: [%s]}",
				common, receiver, strings.Join(r.Muted, ", "), strings.Join(r.Active, ", "), ours),
			fmt.Sprintf("{%s, receiver: '%d', routes: [%s]}", common, index, numbered)
	}
	interval := func(name string) string {
		return fmt.Sprintf("{name: %s, time_intervals: [{weekdays: [%s], location: %s, times: [{start_time: '%s', end_time: '%s'}]}]}",
			name, pick("'sunday:saturday'", "'monday:friday'", "sunday"), pick("UTC", "Asia/Kathmandu"),
			pick("00:00", "09:00", "09:14"), pick("09:15", "23:59", "24:00"))
	}

	now := time.Date(2027, 1, 4, 12, 7, 0, 0, time.UTC)
	for range 100 {
		routes = []route{{Receiver: "nobody"}}
		first, firstNumbered := tree(2, "nobody")
		second, secondNumbered := tree(2, "nobody")
		text := fmt.Sprintf("route: {receiver: nobody, routes: [%s, %s]}\ntime_intervals: [%s, %s]\n", first, second, interval("i"), interval("j"))
		r, err := parseRouting(text + "receivers: [{name: nobody}, {name: pager, slack_configs: [{}]}]")
		etcdtest.OK(t, err)

		got, err := r.coverage(r.Route.matchingRoutes(labels{"a": "x"}), now)
		etcdtest.OK(t, err)

		ends := endsByAmtool(t, routes, firstNumbered+", "+secondNumbered)
		if want := coverageByIntervener(t, r, ends, now); got != want {
			t.Errorf("coverage is %d, want %d:\n%s", got, want, text)
		}
	}
}

func endsByAmtool(t *testing.T, routes []route, children string) (ends []route) {
	t.Helper()
	text := "route: {receiver: '0', routes: [" + children + "]}\nreceivers:\n"
	for i := range routes {
		text += fmt.Sprintf("- name: '%d'\n", i)
	}
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))

	out, err := suite.Command(t, buildtest.Tool(t, "amtool"), "config", "routes", "test", "--config.file="+file, "a=x").Output()
	etcdtest.OK(t, err)
	for name := range strings.SplitSeq(strings.TrimSpace(string(out)), ",") {
		index, err := strconv.Atoi(name)
		etcdtest.OK(t, err)
		ends = append(ends, routes[index])
	}
	return ends
}

func coverageByIntervener(t *testing.T, r routing, ends []route, now time.Time) coverage {
	t.Helper()
	intervals, err := r.intervalsOf(ends)
	etcdtest.OK(t, err)
	intervener := timeinterval.NewIntervener(intervals)

	seen := map[bool]bool{}
	for at := now; at.Before(now.Add(7 * day)); at = at.Add(time.Minute) {
		holds := func(names []string) bool {
			found, _, err := intervener.Mutes(names, at)
			etcdtest.OK(t, err)
			return found
		}
		seen[slices.ContainsFunc(ends, func(end route) bool {
			return end.Receiver == "pager" && !holds(end.Muted) && (len(end.Active) == 0 || holds(end.Active))
		})] = true
	}

	switch {
	case !seen[true]:
		return never
	case seen[false]:
		return sometimes
	}
	return always
}

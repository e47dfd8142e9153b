package promcheck

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Alertmanager's Intervener judges every minute of a week in which no clock changes. The zones have no summer time,
// so that week stands for the year.
func TestCoverageOfRandomTreesAgreesWithAlertmanager(t *testing.T) {
	random := suite.Random(t)
	pick := func(all ...string) string { return all[random.IntN(len(all))] }

	var tree func(depth int) string
	tree = func(depth int) string {
		var children []string
		for range random.IntN(2*depth + 1) {
			children = append(children, tree(depth-1))
		}
		return fmt.Sprintf("{matchers: [%s], receiver: %s, continue: %s, mute_time_intervals: [%s], active_time_intervals: [%s], routes: [%s]}",
			pick("", "a=x", "a=y"), pick("''", "pager", "pager", "nobody"), pick("true", "false"),
			pick("", "i", "j", "i, j"), pick("", "", "i", "j"), strings.Join(children, ", "))
	}
	interval := func(name string) string {
		return fmt.Sprintf("{name: %s, time_intervals: [{weekdays: [%s], location: %s, times: [{start_time: '%s', end_time: '%s'}]}]}",
			name, pick("'sunday:saturday'", "'monday:friday'", "sunday"), pick("UTC", "Asia/Kathmandu"),
			pick("00:00", "09:00", "09:14"), pick("09:15", "23:59", "24:00"))
	}

	now := time.Date(2027, 1, 4, 12, 7, 0, 0, time.UTC)
	for range 100 {
		text := fmt.Sprintf("route: {receiver: nobody, routes: [%s, %s]}\ntime_intervals: [%s, %s]\n", tree(2), tree(2), interval("i"), interval("j"))
		r, err := parseRouting(text + "receivers: [{name: nobody}, {name: pager, slack_configs: [{}]}]")
		etcdtest.OK(t, err)

		ends := r.Route.matchingRoutes(labels{"a": "x"})
		got, err := r.coverage(ends, now)
		etcdtest.OK(t, err)
		if want := coverageByIntervener(t, r, ends, now); got != want {
			t.Errorf("coverage is %d, want %d:\n%s", got, want, text)
		}
	}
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

package promcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Alertmanager's defaults, and the longest times that pass. The default group_interval passes, because it delays
// only a page whose group has been sent before.
const (
	defaultGroupWait     = model.Duration(30 * time.Second)
	defaultGroupInterval = model.Duration(5 * time.Minute)
	maxGroupWait         = model.Duration(2 * time.Minute)
	maxGroupInterval     = defaultGroupInterval
)

// alertGroup identifies the alerts that Alertmanager sends in one notification.
type alertGroup struct {
	route  *route
	labels string
}

func (r route) groupOf(a possibleAlert) alertGroup {
	if slices.Contains(r.GroupBy, "...") {
		return alertGroup{route: r.self, labels: a.labels.String()}
	}
	return alertGroup{route: r.self, labels: a.labels.only(r.GroupBy...).String()}
}

// delay returns the setting with which a route holds a page for too long, or "" if there is none.
func (r route) delay() string {
	wait, interval := *cmp.Or(r.GroupWait, new(defaultGroupWait)), *cmp.Or(r.GroupInterval, new(defaultGroupInterval))
	switch {
	case wait > maxGroupWait:
		return "group_wait: " + wait.String()
	case interval > maxGroupInterval:
		return "group_interval: " + interval.String()
	}
	return ""
}

// judgeGrouping reports pages that are held back, or that join the notification about something else. A slow
// copy does no harm, so it reports only those that lack a better route at some time.
func (j *judgement) judgeGrouping() {
	mixed := j.mixedGroups()
	identity := strings.Join(j.site.Identity(), ", ")

	for _, page := range filter(j.delivered, func(a possibleAlert) bool { return a.rule.isCritical() }) {
		ends := filter(j.routesFor(page), j.routing.value.notifies)
		report := func(f Finding, flaw func(route) string) {
			sound := filter(ends, func(end route) bool { return flaw(end) == "" })
			if j.coverageOf(sound) == j.coverageOf(ends) {
				return
			}
			for _, end := range filter(ends, func(end route) bool { return flaw(end) != "" }) {
				j.addFinding(f, sanitize(fmt.Sprintf("%q (%s)", end.Receiver, flaw(end))))
			}
		}

		report(Finding{
			Code: codePagesDelayed, Severity: cluster.Warning, Text: "Critical alerts can wait too long on their way to these receivers.",
			Advice: "Give them a route with `group_wait: 10s` and `group_interval: 1m`.",
		}, route.delay)

		report(Finding{
			Code: codePagesGrouped, Severity: cluster.Warning,
			Text:   "Critical alerts are grouped with other alerts, so they can wait for `group_interval` and join an incident that is already acknowledged.",
			Advice: fmt.Sprintf("Give them a route with `group_by: [alertname, %s]`.", identity),
		}, func(end route) string {
			if !mixed[end.groupOf(page)] {
				return ""
			}
			return "group_by: [" + strings.Join(end.GroupBy, ", ") + "]"
		})
	}
}

// mixedGroups returns the groups that can have alerts with different names, or about different clusters.
func (j *judgement) mixedGroups() map[alertGroup]bool {
	first, mixed := map[alertGroup]possibleAlert{}, map[alertGroup]bool{}
	for _, a := range j.delivered {
		for _, end := range j.routesFor(a) {
			group := end.groupOf(a)
			other, known := first[group]
			switch {
			case !known:
				first[group] = a
			case other.rule.Alert != a.rule.Alert, a.identifiesCluster && other.labels[j.site.Label()] != a.labels[j.site.Label()]:
				mixed[group] = true
			}
		}
	}
	return mixed
}

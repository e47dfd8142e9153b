package promcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// describe says how many alerts match the route, and where they go.
func (r *customRoute) describe() string {
	text := "this route matches " + display.Count(len(r.matched), "alert")
	if len(r.matched) > 0 {
		text += ", sent to " + strings.Join(slices.Sorted(maps.Keys(r.receivers)), ", ")
	}

	switch {
	case len(r.unknown) > 0:
		text += ", unless a label that only Prometheus knows changes that (" + strings.Join(slices.Sorted(maps.Keys(r.unknown)), ", ") + ")"
	case len(r.possible) > len(r.matched):
		text += ", unless a label that only Prometheus knows lets more pass an earlier route"
	default:
		return text
	}
	return fmt.Sprintf("%s: up to %d can go to %s", text, len(r.possible), r.receiver)
}

// mismatches returns a warning if the route cannot match as intended, with the likely cause.
func (t *routeTrial) mismatches(r *customRoute) []string {
	// Some rules keep every label, so such a route can match a few alerts and still miss the pages.
	if dropped := filter(r.conditions.names(), t.alerts.isDropped); len(dropped) > 0 {
		return []string{fmt.Sprintf("this route reads a cluster's label that the rules drop: add %s to prometheus.keep_labels", strings.Join(dropped, ", "))}
	}
	if len(r.possible) > 0 {
		return nil
	}
	return []string{"this route matches none of the bundled alerts: " + t.whyNoMatch(r)}
}

func (t *routeTrial) whyNoMatch(r *customRoute) string {
	left := filter(t.sent, func(a possibleAlert) bool { return !a.rule.isHelper() })
	for i, m := range r.conditions {
		left = filter(left, func(a possibleAlert) bool { return a.canMatch(matchers{m}) })
		switch {
		case len(left) > 0:
		case i > 0 && slices.ContainsFunc(t.sent, func(a possibleAlert) bool { return a.canMatch(matchers{m}) }):
			return fmt.Sprintf("none has both %s and %s", new(r.conditions[:i]).text(), m)
		case m.Name == "alertname":
			return fmt.Sprintf("none has %s, so the name is misspelt, or that alert is turned off, needs data_volume or is a helper", m)
		default:
			return fmt.Sprintf("none has %s with this configuration", m)
		}
	}
	return "an earlier route without `continue: true` takes them, or alerts.no_paging keeps them from it"
}

func discardWarning(page possibleAlert, receiver string) string {
	return fmt.Sprintf(`this route can keep a page such as %s from everybody, because the receiver %q notifies nobody: if you do not mean that, match severity="warning"`,
		page.rule.Alert, receiver)
}

func lostPageText(page lostPage) string {
	text := "this route would keep a page such as " + page.rule.Alert + " from everybody"
	if slices.ContainsFunc(page.ends, func(end route) bool { return !end.isAlwaysOpen() }) {
		text += " outside the hours of its time intervals"
	}
	return text
}

func fallbackWarning(page lostPage, receiver string) string {
	if receiver == "" {
		return lostPageText(page) + ", so no complete alertmanager.yml can be written"
	}
	return fmt.Sprintf("%s, so such a page goes to %q instead", lostPageText(page), receiver)
}

func obstacleWarning(page lostPage, obstacle *customRoute) string {
	return fmt.Sprintf("%s, and passing its pages on conflicts with the route to %q at line %d, so no additions.yml can be written: "+
		"notify somebody of them at all hours, or put that route first at the top level, matching only what you want to discard",
		lostPageText(page), obstacle.receiver, obstacle.origin.Line)
}

func mutedWarning(r *rule, pager string, sources []string) string {
	advice := "no setting makes it a page, so route those alerts there too"
	for _, alert := range config.BundledAlerts {
		switch {
		case alert.Name != r.Alert || alert.Severity != bundledSeverity(r.Labels):
		case alert.WhyNotSeverity("critical") == "":
			advice = fmt.Sprintf("make it a page instead, with `%s: {severity: critical}` in prometheus.custom_rules", alert.Key())
		case config.PageThreshold(alert) != "":
			advice = "move the page of that name instead, with " + config.PageThreshold(alert)
		}
	}
	return fmt.Sprintf("this route sends %s to %s, but alerts that do not go there can mute it (%s): %s", r.title(), pager, joinTruncated(sources), advice)
}

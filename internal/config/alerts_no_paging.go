package config

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const noPagingKey = "alerts.no_paging"

// ChannelsFor returns the channels that receive the alerts of a severity: those of its route, and the catch-all
// channel if that needs it.
func (a Alerts) ChannelsFor(severity string) []string {
	channels := slices.Clone(a.Routes[severity])
	if a.needsCatchAll(severity) {
		return append(channels, a.CatchAll())
	}
	return channels
}

// needsCatchAll reports whether a severity has no channel or, for pages, none of those that reach a person.
func (a Alerts) needsCatchAll(severity string) bool {
	if severity == "critical" && a.HasChannels() {
		return !slices.ContainsFunc(a.Routes[severity], a.Notifies)
	}
	return len(a.Routes[severity]) == 0 && a.CatchAll() != ""
}

// NoPagingChannelsFor is like ChannelsFor, but for the clusters in NoPaging. It never returns PagerDuty. Critical
// alerts, and those that would go only to PagerDuty, get the channels for warnings.
func (a Alerts) NoPagingChannelsFor(severity string) []string {
	pages := func(channel string) bool { return channel == "pagerduty" }

	channels := slices.DeleteFunc(a.ChannelsFor(severity), pages)
	if severity == "critical" || len(channels) == 0 {
		return slices.DeleteFunc(a.ChannelsFor("warning"), pages)
	}
	return channels
}

// checkNoPaging refuses a configuration in which nobody would learn of an outage in a cluster that does not page.
func (d *document) checkNoPaging(a Alerts) {
	if !d.hasValue(noPagingKey) || d.hasProblem("alerts.") {
		return
	}

	channels := a.NoPagingChannelsFor("critical")

	// The console is on by default, so it replaces a page only if the user has chosen it.
	loggedByDefault := !slices.ContainsFunc(channels, a.Notifies) && !d.isExplicit("alerts.routes.warning")
	if len(channels) == 0 || a.Enabled("pagerduty") && loggedByDefault {
		d.fail(d.settings[noPagingKey].origin, noPagingKey, "leaves no channel for the critical alerts of these clusters: "+
			"send warnings to Slack, email or the webhook, or set alerts.routes.warning to [console] to only log them")
	}
}

// warnNoPaging warns if a cluster may page although the user has listed it. An unknown name is not an error,
// because clusters that only the native or API server rules cover are not configured.
func (d *document) warnNoPaging(a Alerts) {
	if len(a.NoPaging) == 0 {
		return
	}

	s := d.settings[noPagingKey]
	uncovered := slices.DeleteFunc(slices.Clone(a.customRoutes.Defined), func(receiver string) bool { return receiver == "pagerduty" })
	if len(uncovered) > 0 {
		d.warnNoEffect(s.origin, noPagingKey, "does not cover these receivers of %s: %s; if one of them pages, keep these clusters from it with a route",
			customRoutesKey, strings.Join(lists.MapNonNil(uncovered, Quote), ", "))
	}

	if why := whyNoPagingChangesNothing(a); why != "" {
		d.warnNoEffect(s.origin, noPagingKey, "has no effect: %s", why)
		return
	}

	known := lists.Map(d.clusters, func(c Cluster) string { return c.Name })

	for i, name := range a.NoPaging {
		if !slices.Contains(known, name) {
			d.warnNoEffect(s.itemOrigin(i), noPagingKey, "%s is not a configured cluster%s: it applies only if alerts have exactly this cluster name",
				Quote(name), didYouMean(ClosestMatch(name, known)))
		}
	}
}

// whyNoPagingChangesNothing returns "" if the clusters in NoPaging have other receivers than the rest.
func whyNoPagingChangesNothing(a Alerts) string {
	diverts := func(severity string) bool {
		usual, diverted := a.ChannelsFor(severity), a.NoPagingChannelsFor(severity)
		return slices.ContainsFunc(usual, func(channel string) bool { return !slices.Contains(diverted, channel) })
	}

	switch {
	case slices.ContainsFunc(Severities, diverts), slices.Contains(a.customRoutes.Used, "pagerduty"):
		return ""
	case a.CatchAll() == "console":
		return "it changes only the bundled routes, and they have no channel but the console"
	}
	return "nothing goes to PagerDuty, and the channels for critical alerts get warnings too"
}

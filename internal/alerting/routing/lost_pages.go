package routing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/prometheus/alertmanager/pkg/labels"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// lostPageWarnings warns about each of the site's routes that can keep a page from everybody. It narrows every
// bundled page to the alerts that the route matches, and follows them through all routes as Alertmanager would.
func lostPageWarnings(c *config.File) []config.Warning {
	a := c.Alerts()
	finder := lostPageFinder{alerts: a, file: c.CustomRoutesFile(), pages: pagesOf(c)}

	finder.searchBefore(config.ChannelsFor(a, "critical"), customList(a, "routes"))
	if len(a.NoPaging) > 0 {
		finder.searchBefore(config.NoPagingChannelsFor(a, "critical"), withoutPagerDuty(customList(a, "routes"), ""))
	}
	return finder.warnings
}

// A sample stands for some alerts. It matches a condition only if they all do: the label is known, or the
// condition is assumed.
type sample struct {
	known   map[string]string
	assumed []string
}

// pagesOf returns the bundled alerts that are critical after the site's changes.
func pagesOf(c *config.File) (pages []sample) {
	changes := map[string]config.CustomRule{}
	for _, change := range c.CustomRules() {
		changes[change.Alert.Key()] = change
	}

	for _, alert := range config.BundledAlerts {
		change := changes[alert.Key()]
		if !change.Off && cmp.Or(change.Severity, alert.Severity) == "critical" {
			pages = append(pages, sample{known: map[string]string{"alertname": alert.Name, "severity": "critical"}})
		}
	}
	return pages
}

// narrow returns the sample of those alerts that match a route. It returns false if there can be none.
func (s sample) narrow(route *yaml.Node) (sample, bool) {
	narrowed := sample{known: maps.Clone(s.known), assumed: slices.Clone(s.assumed)}
	for _, m := range matchersOf(route) {
		switch _, isKnown := narrowed.known[m.Name]; {
		case isKnown:
		case m.Type == labels.MatchEqual:
			narrowed.known[m.Name] = m.Value
		default:
			narrowed.assumed = append(narrowed.assumed, m.String())
		}
	}
	return narrowed, narrowed.matches(route)
}

func (s sample) matches(route *yaml.Node) bool {
	return !slices.ContainsFunc(matchersOf(route), func(m *labels.Matcher) bool {
		if value, isKnown := s.known[m.Name]; isKnown {
			return !m.Matches(value)
		}
		return !slices.Contains(s.assumed, m.String())
	})
}

// An end is a route at which an alert is delivered.
type end struct {
	route    *yaml.Node
	receiver string
}

// ends follows the sample through sibling routes, like Route.Match in Alertmanager's dispatch package.
func (s sample) ends(routes []*yaml.Node, inherited string) (all []end) {
	for _, route := range routes {
		if !s.matches(route) {
			continue
		}

		receiver := cmp.Or(yamlnode.Text(route, "receiver"), inherited)
		below := s.ends(childRoutes(route), receiver)
		if len(below) == 0 {
			below = []end{{route: route, receiver: receiver}}
		}

		all = append(all, below...)
		if !continues(route) {
			break
		}
	}
	return all
}

type lostPageFinder struct {
	alerts   config.Alerts
	file     string
	pages    []sample
	routes   []*yaml.Node // the site's routes and the channels
	warnings []config.Warning
}

// searchBefore judges the site's routes, which the given channels follow.
func (f *lostPageFinder) searchBefore(channels []string, routes []*yaml.Node) {
	f.routes = slices.Concat(routes, channelRoutes(channels))
	f.search(routes, "", f.pages)
}

// search judges the routes and their descendants, which only the given pages can reach.
func (f *lostPageFinder) search(routes []*yaml.Node, inherited string, pages []sample) {
	for _, route := range routes {
		var matching []sample
		for _, page := range pages {
			if narrowed, possible := page.narrow(route); possible {
				matching = append(matching, narrowed)
			}
		}

		suspect := end{route: route, receiver: cmp.Or(yamlnode.Text(route, "receiver"), inherited)}
		if !f.alwaysNotify([]end{suspect}) {
			f.judge(suspect, matching)
		}
		f.search(childRoutes(route), suspect.receiver, matching)
	}
}

// judge warns if one of the pages ends at the suspect, and there are times at which nobody gets it.
func (f *lostPageFinder) judge(suspect end, pages []sample) {
	lost := slices.IndexFunc(pages, func(page sample) bool {
		ends := page.ends(f.routes, "")
		return slices.Contains(ends, suspect) && !f.alwaysNotify(ends)
	})

	origin := config.Origin{Source: config.InFile, Name: f.file, Line: suspect.route.Line, Column: suspect.route.Column}
	isReported := slices.ContainsFunc(f.warnings, func(w config.Warning) bool { return w.Origin == origin })
	if lost < 0 || isReported {
		return
	}

	why := "at some times, because it has time intervals"
	if !f.notifies(suspect) {
		why = fmt.Sprintf("because the receiver %q notifies nobody", suspect.receiver)
	}
	message := fmt.Sprintf(`this route can keep a page such as %s from everybody, %s: match severity="warning", or let it continue to a channel that notifies`,
		pages[lost].known["alertname"], why)
	f.warnings = append(f.warnings, config.Warning{Origin: origin, Message: message})
}

// alwaysNotify reports whether one of the ends has no time intervals, or two of them take turns.
func (f *lostPageFinder) alwaysNotify(ends []end) bool {
	ends = slices.DeleteFunc(slices.Clone(ends), func(e end) bool { return !f.notifies(e) })

	// An end with no muted times covers its active ones, and with them the muted times of another end.
	var covered []string
	for _, e := range ends {
		if active, muted := intervalsOf(e.route); len(muted) == 0 {
			for _, name := range active {
				covered = append(covered, name.Value)
			}
		}
	}

	isGap := func(name *yaml.Node) bool { return !slices.Contains(covered, name.Value) }
	return slices.ContainsFunc(ends, func(e end) bool {
		active, muted := intervalsOf(e.route)
		return len(active) == 0 && !slices.ContainsFunc(muted, isGap)
	})
}

// notifies reports whether a receiver reaches a person. The bundled console only writes a log.
func (f *lostPageFinder) notifies(e end) bool {
	for _, receiver := range yamlnode.Items(yamlnode.Get(config.CustomRoutesOf(f.alerts).Top, "receivers")) {
		if yamlnode.Text(receiver, "name") == e.receiver {
			return filecheck.HasIntegration(receiver)
		}
	}
	return !slices.Contains([]string{"nobody", "watchdog", "console"}, e.receiver)
}

// CustomRoutesDeliver reports whether the site's routes bring every alert of a severity to a person.
func CustomRoutesDeliver(a config.Alerts, severity string) bool {
	alert := sample{known: map[string]string{"severity": severity}}
	finder := lostPageFinder{alerts: a}
	return finder.alwaysNotify(alert.ends(customList(a, "routes"), ""))
}

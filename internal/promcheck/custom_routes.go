package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.yaml.in/yaml/v4"

	amrouting "github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// ownRoutes stands for the receivers of an Alertmanager that has the additions of a site without channels.
const ownRoutes = "your Alertmanager's own routes"

// pagingChannels are the integrations that wake somebody.
var pagingChannels = []string{"pagerduty", "opsgenie", "victorops", "pushover", "incidentio"}

// CustomRoutesReport says what the routes in alerts.custom_routes_file do with the bundled alerts.
type CustomRoutesReport struct {
	Notes, Warnings []config.Warning
	// Gaps is what the rendered routes need, so that every page reaches a person.
	Gaps amrouting.Gaps
	// NoAdditions is true if the additions would lose a page, or deliver one that the site discards.
	NoAdditions bool

	undelivered map[string]bool // by severity; nil if the routes were not tried
}

// LosesPages reports whether a complete configuration would keep pages from everybody, for lack of a fallback.
func (r CustomRoutesReport) LosesPages() bool {
	f := r.Gaps.Paging
	return f.Receiver == "" && (f.IsLast || len(f.Stops) > 0)
}

// Delivers reports whether every alert of a severity is known to reach a person at all times.
func (r CustomRoutesReport) Delivers(severity string) bool {
	return r.undelivered != nil && !r.undelivered[severity]
}

// customRoute is a route in the file, with what the walks have found. The aliases of a route share one.
type customRoute struct {
	origin     config.Origin
	receiver   string
	conditions matchers // its own and those of its parents
	// matched has the alerts that reach it with the labels that we know, and possible those that could with others.
	matched, possible map[string]bool
	receivers         map[string]bool   // the receivers of the matched alerts
	unknown           map[string]bool   // the labels in conditions that cannot be known
	problems          map[string]string // messages by subject, so that clusters do not repeat them
}

func (r *customRoute) position() amrouting.Position {
	return amrouting.Position{Line: r.origin.Line, Column: r.origin.Column}
}

// addProblem keeps the first message about a subject.
func (r *customRoute) addProblem(subject, message string) {
	r.problems[subject] = cmp.Or(r.problems[subject], message)
}

// routeTrial sends the bundled alerts through the custom routes.
type routeTrial struct {
	routing

	alerts      siteAlerts
	routed      []string // the labels that the custom routes read
	sent        []possibleAlert
	custom      []*customRoute
	byOrigin    map[config.Origin]*customRoute
	channelsOf  map[string][]string
	coverages   map[string]coverage
	undelivered map[string]bool
	gaps        amrouting.Gaps
	noAdditions bool
	now         time.Time
	err         error
	// timesErr says why a time interval could not be read. Such an interval counts as leaving a gap.
	timesErr error
}

// ExplainCustomRoutes needs no server. If besideOwnRoutes is true, the alerts that pass the custom routes go on to
// those of an existing Alertmanager instead of the channels.
func ExplainCustomRoutes(c *config.File, besideOwnRoutes bool, now time.Time) (CustomRoutesReport, error) {
	t, err := newRouteTrial(c, now)
	if err != nil {
		return CustomRoutesReport{}, err
	}

	trees := map[bool]map[cluster.Severity]route{false: {}, true: {}}
	for noPaging, bySeverity := range trees {
		for _, severity := range severities {
			tree := t.decode(amrouting.Leaves(c.Alerts(), string(severity), noPaging))
			if besideOwnRoutes {
				tree = beforeOwnRoutes(tree)
			}
			bySeverity[severity] = tree
		}
	}

	tried := map[string]bool{}
	for _, one := range c.Clusters() {
		alerts, noPaging := t.alerts.of(one), slices.Contains(c.Alerts().NoPaging, one.Name)
		visible := mergeLabels(one.Labels, labels{c.Prometheus().Label(): one.Name}).only(t.alerts.read...)
		if key := fmt.Sprint(visible, noPaging, len(alerts)); !tried[key] {
			tried[key] = true
			t.send(alerts, trees[noPaging])
		}
	}

	t.findGaps(besideOwnRoutes)
	return t.report(), t.err
}

// beforeOwnRoutes returns the tree with the routes of an existing Alertmanager in place of the channels.
func beforeOwnRoutes(tree route) route {
	return route{Routes: append(filter(tree.Routes, route.isCustom), route{Receiver: ownRoutes})}
}

func newRouteTrial(c *config.File, now time.Time) (*routeTrial, error) {
	f, err := newFacts(c.Prometheus(), c.CustomRules()...)
	if err != nil {
		return nil, err
	}
	if err := f.expectVolumes(c.DataVolumes(), c.CustomRules()...); err != nil {
		return nil, err
	}

	t := &routeTrial{now: now, byOrigin: map[config.Origin]*customRoute{}, coverages: map[string]coverage{}, undelivered: map[string]bool{}}
	file := c.Alerts().CustomRoutes()
	if err := file.Top.Decode(&t.routing); err != nil {
		return nil, err
	}
	t.Inhibitions = f.inhibitions

	// The bundled console is missing here, because it only writes a log.
	t.channelsOf = map[string][]string{"pagerduty": {"pagerduty"}, "slack": {"slack"}, "email": {"email"}, "webhook": {"webhook"}, ownRoutes: {"own"}}
	for _, name := range file.Defined {
		t.channelsOf[name] = t.channels(name)
	}

	t.alerts.config = c
	t.decode(yamlnode.Items(yamlnode.Get(file.Top, "routes")))

	var read matchers
	for _, r := range t.custom {
		read = append(read, r.conditions...)
	}
	t.routed = read.names()

	for _, i := range t.Inhibitions {
		read = slices.Concat(read, i.sources(), i.targets())
	}
	t.alerts = newSiteAlerts(c, f, read.names())
	return t, nil
}

// decode returns a tree of sibling routes, in which those from the file know their customRoute.
func (t *routeTrial) decode(nodes []*yaml.Node) (tree route) {
	if err := yamlnode.Sequence(nodes...).Decode(&tree.Routes); err != nil {
		t.err = err
		return route{}
	}
	t.link(tree.Routes, nodes, &customRoute{})
	return tree
}

func (t *routeTrial) link(routes []route, nodes []*yaml.Node, parent *customRoute) {
	for i, n := range nodes {
		if n.Line == 0 { // The routes to the channels are not read from a file.
			continue
		}

		origin := config.Origin{Source: config.InFile, Name: t.alerts.config.CustomRoutesFile(), Line: n.Line, Column: n.Column}
		if t.byOrigin[origin] == nil {
			t.byOrigin[origin] = &customRoute{
				origin: origin, receiver: cmp.Or(routes[i].Receiver, parent.receiver), conditions: slices.Concat(parent.conditions, routes[i].matchers()),
				matched: map[string]bool{}, possible: map[string]bool{},
				receivers: map[string]bool{}, unknown: map[string]bool{}, problems: map[string]string{},
			}
			t.custom = append(t.custom, t.byOrigin[origin])
		}

		routes[i].custom = t.byOrigin[origin]
		t.link(routes[i].Routes, yamlnode.Items(yamlnode.Get(n, "routes")), routes[i].custom)
	}
}

func (r route) isCustom() bool { return r.custom != nil }

// send tries the alerts of one cluster.
func (t *routeTrial) send(alerts []possibleAlert, trees map[cluster.Severity]route) {
	t.sent = append(t.sent, alerts...)

	ends := map[*rule][]route{}
	for _, a := range alerts {
		if tree, isRouted := trees[a.severity()]; isRouted {
			t.sendAsKnown(a, tree)
			ends[a.rule] = sendAsPossible(a, tree)
		}
	}

	for _, a := range filter(alerts, func(a possibleAlert) bool { return a.severity() != cluster.Critical }) {
		t.judgePagedWarning(a, alerts, ends)
	}
}

// sendAsKnown records where an alert goes if it has only the labels that we know.
func (t *routeTrial) sendAsKnown(a possibleAlert, tree route) {
	var passed []*customRoute
	ends := tree.walk(route{}, func(r route) (matches, isSure bool) {
		matches = matchAll(r.matchers(), a.labels)
		if matches && r.isCustom() {
			passed = append(passed, r.custom)
		}
		return matches, true
	})

	for _, r := range passed {
		r.matched[a.rule.title()] = true
		for _, end := range ends {
			r.receivers[end.Receiver] = true
		}
	}
	if !t.alwaysNotify(ends) {
		t.undelivered[string(a.severity())] = true
	}
}

// sendAsPossible returns all routes at which an alert can end, whatever the labels are that we cannot know.
func sendAsPossible(a possibleAlert, tree route) []route {
	return tree.walk(route{}, func(r route) (matches, isSure bool) {
		conditions := r.matchers()
		if !a.canMatch(conditions) {
			return false, true
		}

		if r.isCustom() {
			r.custom.possible[a.rule.title()] = true
			for _, m := range r.custom.conditions {
				if slices.Contains(a.wildcardLabels, m.Name) {
					r.custom.unknown[m.Name] = true
				}
			}
		}
		return true, a.mustMatch(conditions)
	})
}

func (t *routeTrial) hasChannel(end route) bool { return len(t.channelsOf[end.Receiver]) > 0 }

func (t *routeTrial) alwaysNotify(ends []route) bool {
	ends = filter(ends, t.hasChannel)
	if slices.ContainsFunc(ends, route.isAlwaysOpen) {
		return true
	}

	key := routesKey(ends)
	if _, known := t.coverages[key]; !known {
		when, err := t.openTimes(ends, t.now)
		if err != nil {
			when, t.timesErr = sometimes, err
		}
		t.coverages[key] = when
	}
	return t.coverages[key] == always
}

// judgePagedWarning finds the custom routes that take a warning to a pager, which the alerts that mute it do not reach.
func (t *routeTrial) judgePagedWarning(warning possibleAlert, alerts []possibleAlert, ends map[*rule][]route) {
	pages := func(channel string) bool { return slices.Contains(pagingChannels, channel) }
	pagers := filter(ends[warning.rule], func(end route) bool { return end.isCustom() && slices.ContainsFunc(t.channelsOf[end.Receiver], pages) })
	if len(pagers) == 0 {
		return
	}

	inhibitions := filter(t.Inhibitions, func(i inhibition) bool { return warning.canMatch(i.targets()) })

	// Helper alerts mute on purpose, during planned work, and cannot be routed.
	sources := filter(alerts, func(source possibleAlert) bool {
		return !source.rule.isHelper() && slices.ContainsFunc(inhibitions, func(i inhibition) bool { return i.allowsMuting(source, warning) })
	})

	for _, pager := range pagers {
		elsewhere := filter(sources, func(source possibleAlert) bool {
			return !slices.ContainsFunc(ends[source.rule], func(end route) bool { return end.Receiver == pager.Receiver })
		})
		if len(elsewhere) > 0 {
			pager.custom.problems[warning.rule.title()] = mutedWarning(warning.rule, pager.Receiver, alertNames(elsewhere))
		}
	}
}

func (t *routeTrial) report() CustomRoutesReport {
	report := CustomRoutesReport{Gaps: t.gaps, NoAdditions: t.noAdditions, undelivered: t.undelivered}
	file := config.Origin{Source: config.InFile, Name: t.alerts.config.CustomRoutesFile()}
	if t.timesErr != nil {
		report.Warnings = append(report.Warnings, config.Warning{Origin: file, Message: "cannot tell whether these routes cover all hours: " + t.timesErr.Error()})
	}
	if f := t.gaps.Paging; f.IsLast && f.Receiver != "" {
		message := fmt.Sprintf("in the complete alertmanager.yml, the pages that no route delivers go to %q: to choose, end with a route for severity=\"critical\"", f.Receiver)
		report.Notes = append(report.Notes, config.Warning{Origin: file, Message: message})
	}

	for _, r := range t.custom {
		report.Notes = append(report.Notes, config.Warning{Origin: r.origin, Message: r.describe()})

		for _, message := range append(t.mismatches(r), slices.Sorted(maps.Values(r.problems))...) {
			report.Warnings = append(report.Warnings, config.Warning{Origin: r.origin, Message: message})
		}
	}
	return report
}

package promcheck

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/prometheus/alertmanager/matcher/compat"
	match "github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// unmatchedValue is a made-up label value for testing what happens when no matcher selects an alert
// specifically. It looks like the name of a bundled alert, but no configuration mentions it.
const unmatchedValue = "EtcdUnheardOf"

// routing is the part of the Alertmanager configuration that determines where an alert is delivered.
//
// Matchers are parsed and applied by Alertmanager's own code. Importing its config and dispatch
// packages would link in the Kafka, AWS and Telegram clients, so this package walks the routing tree
// itself. TestRouteMatchingAgreesWithAlertmanager compares the two implementations.
type routing struct {
	Route       *route
	Inhibitions []inhibition `yaml:"inhibit_rules"`
	Receivers   []map[string]any
	Templates   []string
	Times       []namedTimeInterval `yaml:"time_intervals"`
	MuteTimes   []namedTimeInterval `yaml:"mute_time_intervals"`

	conflicts []filecheck.GlobalConflict // set only for a running Alertmanager
}

type route struct {
	Receiver string
	Continue bool
	Matchers matchers
	Match    equalMatchers
	MatchRE  regexpMatchers `yaml:"match_re"`
	Muted    []string       `yaml:"mute_time_intervals"`
	Active   []string       `yaml:"active_time_intervals"`
	Routes   []route

	GroupBy       []string        `yaml:"group_by"`
	GroupWait     *model.Duration `yaml:"group_wait"`
	GroupInterval *model.Duration `yaml:"group_interval"`

	self   *route       // the original of a route that walk has returned; nil for the root
	custom *customRoute // nil unless the route was read from alerts.custom_routes_file
}

type inhibition struct {
	Source matchers `yaml:"source_matchers"`
	Target matchers `yaml:"target_matchers"`
	Equal  []string

	SourceMatch   equalMatchers  `yaml:"source_match"`
	SourceMatchRE regexpMatchers `yaml:"source_match_re"`
	TargetMatch   equalMatchers  `yaml:"target_match"`
	TargetMatchRE regexpMatchers `yaml:"target_match_re"`
}

func (i inhibition) sources() matchers {
	return slices.Concat(i.Source, matchers(i.SourceMatch), matchers(i.SourceMatchRE))
}

func (i inhibition) targets() matchers {
	return slices.Concat(i.Target, matchers(i.TargetMatch), matchers(i.TargetMatchRE))
}

func parseRouting(text string) (routing, error) {
	var r routing
	if err := parseYAML(text, &r); err != nil {
		return routing{}, err
	}
	if r.Route == nil {
		return routing{}, errors.New("the server reports no routes")
	}
	return r, nil
}

// parseRunningRouting is like parseRouting, for the configuration that a running Alertmanager reports.
func parseRunningRouting(text string) (routing, error) {
	r, err := parseRouting(text)
	if err != nil {
		return routing{}, err
	}

	var doc yaml.Node
	if err := parseYAML(text, &doc); err != nil {
		return routing{}, err
	}
	r.conflicts = filecheck.RunningConflicts(doc.Content[0])
	return r, nil
}

func (r route) matchers() matchers {
	if len(r.Match)+len(r.MatchRE) == 0 { // The walks spend most of their time here.
		return r.Matchers
	}
	return slices.Concat(r.Matchers, matchers(r.Match), matchers(r.MatchRE))
}

func (r route) intervalNames() []string { return unique(slices.Concat(r.Muted, r.Active)) }

// receivers returns the receiver of each of the given routes, for the report.
func (r routing) receivers(ends []route) []Receiver {
	return lists.MapNonNil(ends, func(end route) Receiver {
		return Receiver{Name: end.Receiver, Channels: r.channels(end.Receiver), TimeIntervals: end.intervalNames()}
	})
}

func (r routing) notifies(end route) bool { return len(r.channels(end.Receiver)) > 0 }

// dependsOn reports whether an alert reaches the route only because of its values for the named labels.
func (r routing) dependsOn(end route, alert labels, names ...string) bool {
	other := alert.without()
	for _, name := range names {
		other[name] = unmatchedValue
	}
	return !slices.ContainsFunc(r.Route.matchingRoutes(other), func(usual route) bool { return usual.self == end.self })
}

// isRoutedByLabel reports whether an alert is routed to a notification channel because of its value for the named label.
func (r routing) isRoutedByLabel(alert labels, name string) bool {
	return slices.ContainsFunc(r.Route.matchingRoutes(alert), func(end route) bool { return r.notifies(end) && r.dependsOn(end, alert, name) })
}

// isWatchdogRoute reports whether a route is intended for the watchdog alert. Such a route either matches the
// alert's name or kind, or matches its severity and leads only to a webhook.
func (r routing) isWatchdogRoute(end route, watchdog labels) bool {
	return r.dependsOn(end, watchdog, "alertname", "kind") ||
		r.dependsOn(end, watchdog, "severity") && slices.Equal(r.channels(end.Receiver), []string{"webhook"})
}

// hasWatchdogRoute reports whether the tree contains a route that matches the watchdog alert by name and leads
// to a notification channel.
func (r routing) hasWatchdogRoute(tree route) bool {
	names := func(m *match.Matcher) bool { return m.Type == match.MatchEqual && m.Value == rules.WatchdogAlert }
	below := func(child route) bool {
		child.Receiver = cmp.Or(child.Receiver, tree.Receiver)
		return r.hasWatchdogRoute(child)
	}
	return slices.ContainsFunc(tree.matchers(), names) && r.notifies(tree) || slices.ContainsFunc(tree.Routes, below)
}

// matchingRoutes returns the deepest routes that match an alert. Each has the settings that it inherits filled in.
func (r route) matchingRoutes(alert labels) []route {
	test := func(r route) (matches, isSure bool) { return matchAll(r.matchers(), alert), true }
	if matches, _ := test(r); !matches {
		return nil
	}
	return r.walk(route{}, test)
}

// walk returns the deepest routes below a matching one that pass the test. It is the only model of Route.Match in
// Alertmanager's dispatch package. A route that is not sure to match does not hide the following ones.
func (r route) walk(parent route, test func(route) (matches, isSure bool)) (ends []route) {
	r.Receiver = cmp.Or(r.Receiver, parent.Receiver)
	r.GroupWait, r.GroupInterval = cmp.Or(r.GroupWait, parent.GroupWait), cmp.Or(r.GroupInterval, parent.GroupInterval)
	if r.GroupBy == nil {
		r.GroupBy = parent.GroupBy
	}

	for i, child := range r.Routes {
		matches, isSure := test(child)
		if !matches {
			continue
		}

		child.self = &r.Routes[i]
		ends = append(ends, child.walk(r, test)...)
		if isSure && !child.Continue {
			break
		}
	}
	if ends == nil {
		return []route{r}
	}
	return ends
}

// channels returns the types of integration configured for a receiver, such as slack.
func (r routing) channels(name string) []string {
	var kinds []string
	for key, value := range r.receiver(name) {
		if list, _ := value.([]any); len(list) > 0 && strings.HasSuffix(key, "_configs") {
			kinds = append(kinds, strings.TrimSuffix(key, "_configs"))
		}
	}
	return unique(kinds)
}

func (r routing) receiver(name string) map[string]any {
	return lists.First(r.Receivers, func(keys map[string]any) bool { return keys["name"] == name })
}

// String returns a canonical description, which is identical for equivalent inhibition rules.
func (i inhibition) String() string {
	source, target := i.sources(), i.targets()
	text := source.text() + " mutes " + target.text()
	if len(i.Equal) == 0 {
		return text
	}
	return text + " with the same " + strings.Join(unique(filter(i.Equal, func(name string) bool { return name != releaseLabel })), ", ")
}

// These types correspond to the three matcher syntaxes: matchers, match and match_re.
type (
	matchers       []*match.Matcher
	equalMatchers  matchers
	regexpMatchers matchers
)

func matchAll(all matchers, alert labels) bool {
	return !slices.ContainsFunc(all, func(m *match.Matcher) bool { return !m.Matches(alert[m.Name]) })
}

// names returns the labels that the matchers read.
func (m *matchers) names() []string {
	return unique(lists.Map(*m, func(one *match.Matcher) string { return one.Name }))
}

// selectsByName reports whether the matchers select the alert specifically by its name.
func (m *matchers) selectsByName(alert string) bool {
	return slices.ContainsFunc(*m, func(one *match.Matcher) bool {
		return one.Name == "alertname" && one.Matches(alert) && !one.Matches("other")
	})
}

// text formats the matchers. It omits the namespace matcher that the Prometheus Operator adds to every rule
// in an AlertmanagerConfig.
func (m *matchers) text() string {
	written := filter(*m, func(one *match.Matcher) bool { return one.Name != "namespace" })
	return "{" + strings.Join(unique(lists.Map(written, (*match.Matcher).String)), ",") + "}"
}

// UnmarshalYAML parses a list of matchers as Alertmanager does by default.
func (m *matchers) UnmarshalYAML(unmarshal func(any) error) error {
	var lines []string
	if err := unmarshal(&lines); err != nil {
		return err
	}
	for _, line := range lines {
		parsed, err := compat.FallbackMatchersParser(slog.New(slog.DiscardHandler))(line, "config")
		if err != nil {
			return err
		}
		*m = append(*m, parsed...)
	}
	return nil
}

// UnmarshalYAML parses a map from label names to exact values.
func (m *equalMatchers) UnmarshalYAML(unmarshal func(any) error) error {
	return (*matchers)(m).fromMap(match.MatchEqual, unmarshal)
}

// UnmarshalYAML parses a map from label names to regular expressions.
func (m *regexpMatchers) UnmarshalYAML(unmarshal func(any) error) error {
	return (*matchers)(m).fromMap(match.MatchRegexp, unmarshal)
}

func (m *matchers) fromMap(kind match.MatchType, unmarshal func(any) error) error {
	var values labels
	if err := unmarshal(&values); err != nil {
		return err
	}
	for name, value := range values {
		one, err := match.NewMatcher(kind, name, value)
		if err != nil {
			return err
		}
		*m = append(*m, one)
	}
	return nil
}

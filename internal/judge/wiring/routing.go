package wiring

import (
	"cmp"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"

	"github.com/prometheus/alertmanager/matcher/compat"
	match "github.com/prometheus/alertmanager/pkg/labels"
)

// routing is what the configuration of Alertmanager says about the way of an alert.
//
// Alertmanager's own code parses and applies the matchers. Its packages config and dispatch would link
// the clients of Kafka, AWS and Telegram, so the tree is walked here, and TestRoutesAsAlertmanager
// compares the two.
type routing struct {
	Route       *route
	Inhibitions []inhibition `yaml:"inhibit_rules"`
	Receivers   []map[string]any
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

// receivers returns where an alert ends up.
func (r routing) receivers(alert labels) []Receiver {
	all := []Receiver{}
	for _, end := range r.Route.ends(alert, "") {
		times := unique(slices.Concat(end.Muted, end.Active))
		all = append(all, Receiver{Name: end.Receiver, Channels: r.channels(end.Receiver), TimeIntervals: times})
	}
	return all
}

// singlesOut reports whether an alert takes another way than any of ours would, because of what it is.
func (r routing) singlesOut(alert labels) bool {
	other := alert.without()
	other["alertname"], other["kind"], other["severity"] = "EtcdOther", "other", "other"
	return !reflect.DeepEqual(r.Route.ends(alert, ""), r.Route.ends(other, ""))
}

// ends returns the deepest routes that take an alert, each with the receiver that it has or inherits.
func (r route) ends(alert labels, inherited string) (ends []route) {
	for _, m := range slices.Concat(r.Matchers, matchers(r.Match), matchers(r.MatchRE)) {
		if !m.Matches(alert[m.Name]) {
			return nil
		}
	}

	r.Receiver = cmp.Or(r.Receiver, inherited)
	for _, child := range r.Routes {
		below := child.ends(alert, r.Receiver)
		if len(below) > 0 && !child.Continue {
			return append(ends, below...)
		}
		ends = append(ends, below...)
	}
	if ends == nil {
		return []route{r}
	}
	return ends
}

// channels returns the kinds of integration that a receiver has, such as slack.
func (r routing) channels(name string) []string {
	var kinds []string
	for _, receiver := range filter(r.Receivers, func(keys map[string]any) bool { return keys["name"] == name }) {
		for key, value := range receiver {
			if list, _ := value.([]any); len(list) > 0 && strings.HasSuffix(key, "_configs") {
				kinds = append(kinds, strings.TrimSuffix(key, "_configs"))
			}
		}
	}
	return unique(kinds)
}

// String returns the same text for rules with the same meaning.
func (i inhibition) String() string {
	source, target := i.sources(), i.targets()
	text := source.text() + " mutes " + target.text()
	if len(i.Equal) == 0 {
		return text
	}
	return text + " at equal " + strings.Join(unique(slices.Clone(i.Equal)), ", ")
}

// The three ways in which a route can have matchers.
type (
	matchers       []*match.Matcher
	equalMatchers  matchers
	regexpMatchers matchers
)

// text leaves out the matcher that the Prometheus Operator adds to all rules of an AlertmanagerConfig.
func (m *matchers) text() string {
	var all []string
	for _, one := range *m {
		if one.Name != "namespace" {
			all = append(all, one.String())
		}
	}
	return "{" + strings.Join(unique(all), ",") + "}"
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

// UnmarshalYAML reads values by label.
func (m *equalMatchers) UnmarshalYAML(unmarshal func(any) error) error {
	return (*matchers)(m).fromMap(match.MatchEqual, unmarshal)
}

// UnmarshalYAML reads regular expressions by label.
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

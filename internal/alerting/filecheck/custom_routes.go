package filecheck

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// customSections maps the keys of a file of custom routes to their place in Alertmanager's configuration.
var customSections = map[string]string{"routes": "route.routes", "receivers": "receivers", "time_intervals": "time_intervals"}

// maxRouteValues limits the routes after their aliases are expanded. It is lower than the limit for a file, because
// the routes are rendered up to nine times. It allows about 10,000 routes.
const maxRouteValues = 100_000

// CustomRoutes reads and checks the file in alerts.custom_routes_file. Its receivers may use the given template
// files. It reads no secret, because those are on Alertmanager's host. The returned error is a config.Problems.
func CustomRoutes(file string, a config.Alerts, templates map[string][]byte) (config.CustomRoutes, config.Problems, error) {
	c := &routesChecker{amChecker: newAMChecker(file), alerts: a, templates: templates}
	c.suspects = &checker{file: file}

	top := c.parseMapping()
	if top == nil && len(c.problems) == 0 {
		c.suspects.addProblem(nil, "", "has no effect: the file is empty")
		top = yamlnode.Mapping()
	}
	if top == nil {
		return config.CustomRoutes{}, nil, c.err()
	}
	c.Top = yamlnode.Expand(top)

	if routes := yamlnode.Get(c.Top, "routes"); routes != nil {
		values := 0
		yamlnode.Descend(routes, func(*yaml.Node) { values++ })
		if values > maxRouteValues {
			c.addProblem(routes, "routes", "too many routes: with aliases expanded, they have %d values, and the limit is %d", values, maxRouteValues)
			return config.CustomRoutes{}, nil, c.err()
		}
	}

	c.check()
	if err := c.err(); err != nil {
		return config.CustomRoutes{}, nil, err
	}
	return c.CustomRoutes, c.suspects.sorted(), nil
}

type routesChecker struct {
	*amChecker
	config.CustomRoutes
	alerts    config.Alerts
	templates map[string][]byte
}

func (c *routesChecker) check() {
	c.checkStructure()
	if len(c.problems) > 0 {
		return
	}

	c.checkTimeIntervals()
	c.checkOwnReceivers()
	c.checkRoutes(c.Top, "", "")
	c.warnUnusedReceivers()

	yamlnode.Walk(c.Top, yaml.ScalarNode, "", "", c.checkSetting)
}

func (c *routesChecker) checkStructure() {
	yamlnode.Each(c.Top, "", func(key, value *yaml.Node, path string) {
		if schema, known := customSections[key.Value]; known {
			c.checkKeys(value, path, schema)
		} else {
			c.addProblem(key, path, "unknown key: this file may only have routes, receivers and time_intervals")
		}
	})

	for _, kind := range []yaml.Kind{yaml.MappingNode, yaml.SequenceNode, yaml.ScalarNode} {
		yamlnode.Walk(c.Top, kind, "", "", c.checkType)
	}
}

// checkRoutes checks the routes below parent, which inherit the given receiver.
func (c *routesChecker) checkRoutes(parent *yaml.Node, path, inherited string) {
	for i, route := range yamlnode.Items(yamlnode.Get(parent, "routes")) {
		path := yamlnode.IndexPath(yamlnode.KeyPath(path, "routes"), i)

		own := yamlnode.Text(route, "receiver")
		switch {
		case own != "":
			c.checkReceiverExists(yamlnode.Get(route, "receiver"), path+".receiver")
		case inherited == "":
			c.addProblem(route, path, "has no receiver, so it would inherit the one for unmatched alerts, and pages would miss their channels")
		}

		c.checkGroupBy(yamlnode.Get(route, "group_by"), path+".group_by")
		yamlnode.Each(yamlnode.Get(route, "match_re"), path+".match_re", c.checkPattern)
		c.checkRoutes(route, path, cmp.Or(own, inherited))
	}
}

func (c *routesChecker) checkReceiverExists(n *yaml.Node, path string) {
	name := n.Value
	c.Used = lists.AppendNew(c.Used, name)

	isChannel := slices.Contains(config.Channels, name)
	switch {
	case slices.Contains(c.Defined, name), name == "nobody", name == "watchdog" && c.alerts.WatchdogFile != "":
	case isChannel && !c.alerts.Enabled(name):
		c.addProblem(n, path, "%s is not enabled: set alerts.%[1]s.enabled, or define a receiver with this name", name)
	case !isChannel:
		c.addProblem(n, path, "there is no receiver %q", name)
	}
}

func (c *routesChecker) checkPattern(label, pattern *yaml.Node, path string) {
	if _, err := labels.NewMatcher(labels.MatchRegexp, label.Value, pattern.Value); err != nil {
		c.addProblem(pattern, path, "%s", err)
	}
}

func (c *routesChecker) checkGroupBy(list *yaml.Node, path string) {
	const all = "..."

	var seen []string
	for _, label := range yamlnode.Items(list) {
		switch {
		case label.Value == all && len(list.Content) > 1:
			c.addProblem(label, path, "%q groups by all labels, and must stand alone", all)
		case slices.Contains(seen, label.Value):
			c.addProblem(label, path, "duplicate label %q", label.Value)
		case label.Value != all && !model.LegacyValidation.IsValidLabelName(label.Value):
			c.suspects.addProblem(label, path, "%q is not a valid label name before Alertmanager 0.27", label.Value)
		}
		seen = append(seen, label.Value)
	}
}

func (c *routesChecker) checkTimeIntervals() {
	c.checkNames(c.Top, "time_intervals", "time interval")
	c.timeIntervals = yamlnode.Items(yamlnode.Get(c.Top, "time_intervals"))

	for i, named := range c.timeIntervals {
		for j, interval := range yamlnode.Items(yamlnode.Get(named, "time_intervals")) {
			path := yamlnode.IndexPath(yamlnode.IndexPath("time_intervals", i)+".time_intervals", j)
			yamlnode.Each(interval, path, c.checkTimeRange)
		}
	}
}

// checkTimeRange has Alertmanager's own code read one key of a time interval, so that an error gets its line.
func (c *routesChecker) checkTimeRange(key, value *yaml.Node, path string) {
	err := yamlnode.Mapping(key.Value, value).Decode(&timeinterval.TimeInterval{})
	switch {
	case err == nil && slices.ContainsFunc(value.Content, endsOnSunday):
		c.suspects.addProblem(value, path, "Alertmanager 0.25 refuses a range that ends on Sunday, with which its week begins: list that day separately")
	case err == nil:
	case key.Value == "location" && !hasTimeZones():
		c.suspects.addProblem(value, path, "was not checked, because this host has no database of time zones")
	default:
		c.addProblem(value, path, "%s", decodingReason(err))
	}
}

func endsOnSunday(days *yaml.Node) bool {
	return strings.HasSuffix(strings.ToLower(days.Value), ":sunday")
}

func hasTimeZones() bool {
	_, err := time.LoadLocation("Europe/London")
	return err == nil
}

// decodingReason strips the position that the YAML library adds to an error.
func decodingReason(err error) string {
	if located, ok := errors.AsType[*yaml.LoadError](err); ok {
		return located.Message
	}
	return err.Error()
}

package routing

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
)

// bundledAlertMatchers matches only the alerts from the bundled rules.
var bundledAlertMatchers = []string{`alertname =~ "Etcd.+"`, `origin =~ "` + strings.Join(rulefile.Names, "|") + `"`}

// namePrefix is prepended to the names of receivers, time intervals and YAML anchors, so that they do not clash with those in the user's file.
const namePrefix = "etcd-"

const additionsHeader = `# What an existing Alertmanager needs for etcd-monitor's alerts. Add each entry to the list of
# the same name in your file, and put the route before your own. None of it touches other alerts.
# The inhibit_rules are optional. They mute warnings that follow from another alert, and never a page.`

const inhibitionsHeader = `# Optional: add these to the inhibit_rules of your Alertmanager. They mute those warnings of
# etcd-monitor that follow from another of its alerts, and never a page or other alerts.`

// Additions returns the entries to add to an existing Alertmanager configuration: a route that matches only
// the bundled alerts, and the receivers, inhibition rules and templates that it needs. templates is the glob
// pattern with which that Alertmanager finds the template files.
func (d *Delivery) Additions(templates string) ([]byte, error) {
	top, err := d.parseConfig()
	if err != nil {
		return nil, err
	}

	route := yamlnode.Mapping("matchers", matchersNode(bundledAlertMatchers...))
	route.Content = append(route.Content, yamlnode.Get(top, "route").Content...)
	yamlnode.Descend(route, func(n *yaml.Node) {
		n.HeadComment = "" // These comments apply only to the root route of a complete file.
		switch {
		case n.Kind == yaml.AliasNode:
			n.Value = namePrefix + n.Value
		case n.Anchor != "":
			n.Anchor = namePrefix + n.Anchor
		}
	})
	prefixReferences(route)

	for _, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		if !slices.Contains(d.customReceivers, yamlnode.Text(receiver, "name")) {
			detachFromGlobal(receiver, yamlnode.Get(top, "global"))
		}
		prefixName(receiver, "name")
	}

	return d.withTemplates(top, yamlnode.Sequence(route), yamlnode.Get(top, "receivers"), templates)
}

// withTemplates returns additions that consist of the given entries, the templates, and the inhibition rules and
// time intervals in top.
func (d *Delivery) withTemplates(top, routes, receivers *yaml.Node, templates string) ([]byte, error) {
	additions := yamlnode.Mapping("route", yamlnode.Mapping("routes", routes), "receivers", receivers,
		"inhibit_rules", yamlnode.Get(top, "inhibit_rules"), "templates", yamlnode.List(templates))
	if intervals := yamlnode.Get(top, "time_intervals"); intervals != nil {
		for _, interval := range intervals.Content {
			prefixName(interval, "name")
		}
		yamlnode.Set(additions, "time_intervals", intervals)
	}

	additions.HeadComment = withRequirements(additionsHeader, d.Requirements)
	return yamlnode.Dump(additions)
}

// prefixReferences prefixes the receivers and time intervals in a tree of routes. It does not follow aliases, so
// that shared routes are prefixed once.
func prefixReferences(route *yaml.Node) {
	prefixName(route, "receiver")
	for _, name := range slices.Concat(intervalsOf(route)) {
		name.SetString(namePrefix + name.Value)
	}

	if i := yamlnode.Index(route, "routes"); i >= 0 {
		for _, child := range route.Content[i+1].Content {
			prefixReferences(child)
		}
	}
}

func prefixName(n *yaml.Node, key string) {
	if name := yamlnode.Text(n, key); name != "" {
		yamlnode.Set(n, key, namePrefix+name)
	}
}

// detachFromGlobal makes a bundled receiver independent of the global section in the user's file.
func detachFromGlobal(receiver, global *yaml.Node) {
	for _, email := range yamlnode.Items(yamlnode.Get(receiver, "email_configs")) {
		if yamlnode.Get(email, "require_tls") == nil {
			yamlnode.Set(email, "require_tls", true) // Set explicitly, as the user's global section may turn it off.
		}
	}
	inheritGlobal(global, "smtp_", yamlnode.Get(receiver, "email_configs"))
	inheritGlobal(global, "slack_", yamlnode.Get(receiver, "slack_configs"))
}

// Mutes is like Additions, but for users who deliver the bundled alerts with their own routes and receivers.
// Its routes only call the dead man's switch, if one is configured, and discard the other helper alerts, which
// exist to inhibit other alerts.
func (d *Delivery) Mutes() ([]byte, error) {
	top, err := d.parseConfig()
	if err != nil {
		return nil, err
	}

	routes, receivers := watchdogEntries(top)
	routes = append(routes, discardHelpers())
	receivers = append(receivers, yamlnode.Mapping("name", namePrefix+"nobody"))
	return d.withInhibitions(top, routes, receivers)
}

func discardHelpers() *yaml.Node {
	helpers := matchersNode(append(slices.Clone(bundledAlertMatchers), `severity = "none"`)...)
	return yamlnode.Mapping("matchers", helpers, "receiver", namePrefix+"nobody")
}

// Inhibitions returns only the inhibition rules, and the entries for the dead man's switch if one is configured.
// It replaces Mutes for rules rendered without helper alerts, which need no route.
func (d *Delivery) Inhibitions() ([]byte, error) {
	top, err := d.parseConfig()
	if err != nil {
		return nil, err
	}
	if routes, receivers := watchdogEntries(top); len(routes) > 0 {
		return d.withInhibitions(top, routes, receivers)
	}

	additions := yamlnode.Mapping("inhibit_rules", yamlnode.Get(top, "inhibit_rules"))
	additions.HeadComment = inhibitionsHeader
	return yamlnode.Dump(additions)
}

// withInhibitions returns additions that consist of the given entries and the inhibition rules in top.
func (d *Delivery) withInhibitions(top *yaml.Node, routes, receivers []*yaml.Node) ([]byte, error) {
	additions := yamlnode.Mapping("route", yamlnode.Mapping("routes", yamlnode.Sequence(routes...)),
		"receivers", yamlnode.Sequence(receivers...), "inhibit_rules", yamlnode.Get(top, "inhibit_rules"))
	additions.HeadComment = withRequirements(additionsHeader, d.Requirements)
	return yamlnode.Dump(additions)
}

// watchdogEntries returns the route and receiver for alerts.watchdog_url_file, or nothing if that is not set.
func watchdogEntries(top *yaml.Node) (routes, receivers []*yaml.Node) {
	pick := func(list *yaml.Node, key string) []*yaml.Node {
		for _, entry := range yamlnode.Items(list) {
			if yamlnode.Text(entry, key) == "watchdog" {
				yamlnode.Set(entry, key, namePrefix+"watchdog")
				return []*yaml.Node{entry}
			}
		}
		return nil
	}
	return pick(yamlnode.Get(yamlnode.Get(top, "route"), "routes"), "receiver"), pick(yamlnode.Get(top, "receivers"), "name")
}

func (d *Delivery) parseConfig() (*yaml.Node, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(d.Config, &doc); err != nil {
		return nil, fmt.Errorf("parse the Alertmanager configuration: %w", err)
	}
	if len(doc.Content) == 0 || yamlnode.Get(doc.Content[0], "route") == nil {
		return nil, errors.New("the Alertmanager configuration has no route")
	}
	return doc.Content[0], nil
}

// inheritGlobal copies a channel's global settings into each of its receiver configs, because the global
// section of the user's file is left unchanged. The keys lose the channel prefix, so smtp_from becomes from.
func inheritGlobal(global *yaml.Node, channel string, configs *yaml.Node) {
	for _, config := range yamlnode.Items(configs) {
		yamlnode.Each(global, "", func(key, value *yaml.Node, _ string) {
			if name, ok := strings.CutPrefix(key.Value, channel); ok {
				yamlnode.Set(config, name, value)
			}
		})
	}
}

func matchersNode(all ...string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, matcher := range all {
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.SingleQuotedStyle, Value: matcher})
	}
	return n
}

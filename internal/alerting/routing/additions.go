package routing

import (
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
# Only the inhibit_rules are optional. They mute warnings that follow from another alert, and never a page.`

const inhibitionsHeader = `# Optional: add these to the inhibit_rules of your Alertmanager. They mute those warnings of
# etcd-monitor that follow from another of its alerts, and never a page or other alerts.`

// Additions returns the entries to add to an existing Alertmanager configuration: a route that matches only
// the bundled alerts, and the receivers, inhibition rules and templates that it needs. templates is the glob
// pattern with which that Alertmanager finds the template files.
func (d *Delivery) Additions(templates string) ([]byte, error) {
	top := yamlnode.Clone(d.root)

	route := yamlnode.Mapping("matchers", matchersNode(bundledAlertMatchers...))
	route.Content = append(route.Content, yamlnode.Get(top, "route").Content...)
	prepareCopy(route, func(anchor string) string { return namePrefix + anchor })
	prefixReferences(route)

	receivers := yamlnode.Get(top, "receivers")
	for _, receiver := range receivers.Content {
		if !slices.Contains(d.alerts.CustomRoutes().Defined, yamlnode.Text(receiver, "name")) {
			detachFromGlobal(receiver, yamlnode.Get(top, "global"))
		}
		prefixName(receiver, "name")
	}

	return d.dumpAdditions(top, yamlnode.Sequence(route), receivers, templates)
}

// dumpAdditions returns additions that consist of the given entries and the inhibition rules in top. Unless templates
// is "", they also have the templates, and the time intervals in top.
func (d *Delivery) dumpAdditions(top, routes, receivers *yaml.Node, templates string) ([]byte, error) {
	additions := yamlnode.Mapping()
	additions.HeadComment = withRequirements(additionsHeader, d.Requirements)
	if templates != "" { // They come first, because Alertmanager notices their absence only when it sends.
		yamlnode.Set(additions, "templates", yamlnode.List(templates))
	}
	yamlnode.Set(additions, "route", yamlnode.Mapping("routes", routes))
	yamlnode.Set(additions, "receivers", receivers)

	if intervals := yamlnode.Get(top, "time_intervals"); templates != "" && intervals != nil {
		for _, interval := range intervals.Content {
			prefixName(interval, "name")
		}
		yamlnode.Set(additions, "time_intervals", intervals)
	}
	yamlnode.Set(additions, "inhibit_rules", yamlnode.Get(top, "inhibit_rules"))
	return yamlnode.Dump(additions)
}

// prefixReferences prefixes the receivers and time intervals in a tree of routes. It does not follow aliases, so
// that shared routes are prefixed once.
func prefixReferences(route *yaml.Node) {
	prefixName(route, "receiver")
	active, muted := yamlnode.Get(route, "active_time_intervals"), yamlnode.Get(route, "mute_time_intervals")
	for _, name := range slices.Concat(yamlnode.Items(active), yamlnode.Items(muted)) {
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

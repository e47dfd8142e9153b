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
# Only the inhibit_rules are optional. They mute warnings that follow from another alert, and never a page.
# Then run "etcd-monitor check alertmanager FILE": the receivers inherit your global section, in which
# slack_app_token diverts their messages, and a login is sent to their servers.`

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
		detachFromGlobal(receiver, yamlnode.Get(top, "global"))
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

// detachFromGlobal gives a receiver what it takes from the global section of our own configuration, and keeps it
// from taking the site's settings instead. What cannot be overridden is reported by package filecheck.
func detachFromGlobal(receiver, global *yaml.Node) {
	for _, email := range yamlnode.Present(yamlnode.Get(receiver, "email_configs")) {
		usesOurRelay := yamlnode.Text(email, "smarthost") == ""
		inheritGlobal(global, "smtp_", email)

		if usesOurRelay && yamlnode.Get(email, "require_tls") == nil {
			yamlnode.Set(email, "require_tls", true)
		}
		// An identity that equals the user name means the same as none (RFC 4616, section 2).
		if username := yamlnode.Text(email, "auth_username"); username != "" && yamlnode.Get(email, "auth_identity") == nil {
			yamlnode.Set(email, "auth_identity", username)
		}
	}

	for _, slack := range yamlnode.Present(yamlnode.Get(receiver, "slack_configs")) {
		if !hasSetting(slack, "app_token") {
			inheritGlobal(global, "slack_", slack)
		}
	}
}

// inheritGlobal copies the global settings of a channel that an entry of a receiver lacks. The keys lose their prefix,
// so smtp_from becomes from.
func inheritGlobal(global *yaml.Node, prefix string, entry *yaml.Node) {
	yamlnode.Each(global, "", func(key, value *yaml.Node, _ string) {
		if name, ok := strings.CutPrefix(key.Value, prefix); ok && !hasSetting(entry, name) {
			yamlnode.Set(entry, name, value)
		}
	})
}

// hasSetting treats a secret and its file as one setting.
func hasSetting(entry *yaml.Node, key string) bool {
	key = strings.TrimSuffix(key, "_file")
	return yamlnode.Text(entry, key) != "" || yamlnode.Text(entry, key+"_file") != ""
}

func matchersNode(all ...string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, matcher := range all {
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.SingleQuotedStyle, Value: matcher})
	}
	return n
}

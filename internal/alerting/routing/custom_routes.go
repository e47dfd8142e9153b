package routing

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// LoadCustomRoutes returns the configuration with the content of alerts.custom_routes_file, and the warnings that
// depend on that file. Its receivers may use the given template files.
func LoadCustomRoutes(c *config.File, templates map[string][]byte) (*config.File, []config.Warning, error) {
	file := c.CustomRoutesFile()
	if file == "" {
		return c, nil, nil
	}

	routes, doubts, err := filecheck.CustomRoutes(file, c.Alerts(), templates)
	if err != nil {
		return nil, nil, err
	}
	c, warnings, err := c.WithCustomRoutes(routes)
	if err != nil {
		return nil, nil, err
	}

	for _, doubt := range doubts {
		warnings = append(warnings, config.Warning(doubt))
	}
	return c, warnings, nil
}

// customList returns a copy of one of the lists in the file of custom routes.
func customList(a config.Alerts, key string) []*yaml.Node {
	list := yamlnode.Get(a.CustomRoutes().Top, key)
	if list == nil {
		return nil
	}
	return yamlnode.Clone(list).Content
}

// addCustomDefinitions adds the site's receivers and time intervals. It runs after all edits of the bundled
// entries, so that the site's settings pass unchanged.
func (r *renderer) addCustomDefinitions(messages map[string]*yaml.Node) {
	receivers := yamlnode.Get(r.root, "receivers")
	if filecheck.NamesMailServer(r.alerts.CustomRoutes().Top) && r.alerts.Email.Enabled {
		r.confineMailSettings(receivers.Content)
	}

	for _, receiver := range customList(r.alerts, "receivers") {
		// A dead man's switch would take a resolution for a sign of life.
		if yamlnode.Text(receiver, "name") != r.watchdogReceiver() {
			addMessages(receiver, messages)
		}
		receivers.Content = append(receivers.Content, receiver)
	}

	if intervals := customList(r.alerts, "time_intervals"); len(intervals) > 0 {
		yamlnode.Set(r.root, "time_intervals", yamlnode.Sequence(intervals...))
	}
}

// confineMailSettings moves the login and the TLS setting of the email channel from the global section to its
// receiver. Otherwise, Alertmanager would apply them to the site's own mail servers.
func (r *renderer) confineMailSettings(bundled []*yaml.Node) {
	global := yamlnode.Get(r.root, "global")
	for _, receiver := range bundled {
		for _, email := range yamlnode.Items(yamlnode.Get(receiver, "email_configs")) {
			inheritGlobal(global, "smtp_", email)
		}
	}
	yamlnode.Drop(global, "smtp_auth_username", "smtp_auth_password_file", "smtp_require_tls")
}

// addCustomCatchAll lets the site's routes see the alerts that have no known severity. The catch-all channel gets
// a route too, because an alert that goes on with `continue` does not fall back to its parent.
func (r *renderer) addCustomCatchAll() {
	custom := customList(r.alerts, "routes")
	if len(custom) == 0 {
		return
	}

	route := yamlnode.Mapping("routes", yamlnode.Sequence(append(custom, channelRoutes([]string{r.catchAllChannel()})...)...))
	route.HeadComment = "# The alerts of any other severity."
	list := yamlnode.Get(yamlnode.Get(r.root, "route"), "routes")
	list.Content = append(list.Content, route)
}

// leaves returns the routes that the alerts of a severity try, in a cluster that pages or in one that does not: the
// site's own, and then those to the channels. As siblings, they inherit the same grouping and timing, and `continue`
// leads from the former to the latter.
func (r *renderer) leaves(severity string, noPaging bool) []*yaml.Node {
	custom, channels, fallback := customList(r.alerts, "routes"), r.alerts.ChannelsFor(severity), r.opts.Gaps.Paging
	if noPaging {
		custom, channels, fallback = withoutPagerDuty(custom, ""), r.alerts.NoPagingChannelsFor(severity), r.opts.Gaps.NoPaging
	}

	if severity != "critical" || fallback.Receiver == "" {
		return append(custom, channelRoutes(channels)...)
	}
	return fallback.pageLeaves(custom, channels)
}

// Leaves returns the routes that the alerts of a severity try, without a fallback.
// The ones from the file have their position in it.
func Leaves(a config.Alerts, severity string, noPaging bool) []*yaml.Node {
	return (&renderer{alerts: a}).leaves(severity, noPaging)
}

// withoutPagerDuty returns the routes for the clusters that do not page. Their alerts skip a route to PagerDuty,
// but not its children with other receivers. It modifies the routes that it is given.
func withoutPagerDuty(routes []*yaml.Node, inherited string) (kept []*yaml.Node) {
	for _, route := range routes {
		receiver := cmp.Or(yamlnode.Text(route, "receiver"), inherited)
		children := withoutPagerDuty(childRoutes(route), receiver)

		if receiver == "pagerduty" {
			for _, child := range children {
				kept = append(kept, adopt(child, route))
			}
			continue
		}

		yamlnode.Drop(route, "routes")
		if len(children) > 0 {
			yamlnode.Set(route, "routes", yamlnode.Sequence(children...))
		}
		kept = append(kept, route)
	}
	return kept
}

// inheritedKeys are the settings that a route takes from its parent.
var inheritedKeys = []string{"group_by", "group_wait", "group_interval", "repeat_interval", "labels"}

// adopt lets a route take its parent's place. If only the parent continues, the alert also tries the route's
// siblings, because a second message is better than none.
func adopt(route, parent *yaml.Node) *yaml.Node {
	conditions := slices.Concat(conditionsOf(parent), conditionsOf(route))
	yamlnode.Drop(route, "match", "match_re")
	yamlnode.Set(route, "matchers", matchersNode(conditions...))

	for _, key := range inheritedKeys {
		if value := yamlnode.Get(parent, key); value != nil && yamlnode.Get(route, key) == nil {
			yamlnode.Set(route, key, value)
		}
	}
	if continues(parent) {
		yamlnode.Set(route, "continue", true)
	}
	return route
}

package routing

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const copyComment = `# Alertmanager does not fall back to your default receiver after a copy, so this route inherits it.
# Move it after your own routes, so that it gets only the alerts that they do not take.`

// AdditionsWithoutChannel is like Additions, for a site whose own routes and receivers deliver the bundled alerts.
// Its routes call the dead man's switch, discard the other helper alerts, and then try the custom routes. If the site
// has none of these, only the inhibition rules remain.
func (d *Delivery) AdditionsWithoutChannel(templates string, hasHelpers bool) ([]byte, error) {
	top := yamlnode.Clone(d.root)
	root, used := yamlnode.Get(top, "route"), d.alerts.CustomRoutes().Used
	if len(used) == 0 {
		templates = ""
	}

	routes := lists.Filter(childRoutes(root), func(route *yaml.Node) bool { return yamlnode.Text(route, "receiver") == "watchdog" })
	if hasHelpers {
		helpers := matchersNode(append(slices.Clone(bundledAlertMatchers), `severity = "none"`)...)
		routes = append(routes, yamlnode.Mapping("matchers", helpers, "receiver", "nobody"))
	}
	custom := d.gaps.releasePages(customList(d.alerts, "routes"))
	routes = append(routes, confinedRoutes(custom, yamlnode.Get(root, "group_by"))...)
	for _, route := range routes {
		prefixReferences(route)
	}

	if len(routes) == 0 {
		additions := yamlnode.Mapping("inhibit_rules", yamlnode.Get(top, "inhibit_rules"))
		additions.HeadComment = inhibitionsHeader
		return yamlnode.Dump(additions)
	}

	receivers := yamlnode.Sequence()
	for _, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		name := yamlnode.Text(receiver, "name")
		if slices.Contains(used, name) || name == "watchdog" || name == "nobody" && hasHelpers {
			detachFromGlobal(receiver, yamlnode.Get(top, "global"))
			prefixName(receiver, "name")
			receivers.Content = append(receivers.Content, receiver)
		}
	}
	return d.dumpAdditions(top, yamlnode.Sequence(routes...), receivers, templates)
}

// confinedRoutes returns the custom routes as siblings of the site's own, limited to the bundled alerts. A common
// parent would take the alerts that match none of them, and would decide for all of them whether to continue.
func confinedRoutes(routes []*yaml.Node, groupBy *yaml.Node) []*yaml.Node {
	var defaults []*yaml.Node
	for _, route := range routes {
		conditions := append(slices.Clone(bundledAlertMatchers), `severity != "none"`)
		own := yamlnode.Items(yamlnode.Get(route, "matchers"))
		yamlnode.Set(route, "matchers", yamlnode.Sequence(append(matchersNode(conditions...).Content, own...)...))

		if continues(route) {
			fallback := yamlnode.Mapping("matchers", matchersNode(conditionsOf(route)...), "continue", true)
			fallback.HeadComment = copyComment
			defaults = append(defaults, fallback)
		}

		// The templates expect the alerts of a message to have one name and one cluster.
		if yamlnode.Get(route, "group_by") == nil {
			yamlnode.Set(route, "group_by", yamlnode.Expand(groupBy))
		}
	}
	return append(routes, defaults...)
}

package routing

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const copyComment = `# Alertmanager does not fall back to your default receiver after a copy, so this route inherits it.
# Move it after your own routes, so that it gets only the alerts that they do not take.`

// CustomAdditions returns the additions for a site that has custom routes but no channel: those of Mutes, or of
// Inhibitions if it has no helper alerts, and the custom routes.
func (d *Delivery) CustomAdditions(a config.Alerts, templates string, hasHelpers bool) ([]byte, error) {
	top, err := d.parseConfig()
	if err != nil {
		return nil, err
	}

	routes, receivers := watchdogEntries(top)
	if hasHelpers {
		routes = append(routes, discardHelpers())
	}
	custom := d.gaps.releasePages(customList(a, "routes"))
	routes = append(routes, confinedRoutes(custom, yamlnode.Get(yamlnode.Get(top, "route"), "group_by"))...)

	for _, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		name := yamlnode.Text(receiver, "name")
		if slices.Contains(a.CustomRoutes().Used, name) || name == "nobody" && hasHelpers {
			prefixName(receiver, "name")
			receivers = append(receivers, receiver)
		}
	}
	return d.withTemplates(top, yamlnode.Sequence(routes...), yamlnode.Sequence(receivers...), templates)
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
		prefixReferences(route)
	}
	return append(routes, defaults...)
}

package routing

import (
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// addNoPagingRoutes diverts the alerts of the clusters in alerts.no_paging from every route that can page.
// It leaves their severity alone, because the inhibition rules would mute them if they became warnings.
func (r *renderer) addNoPagingRoutes() {
	if len(r.alerts.NoPaging) == 0 {
		return
	}

	list := yamlnode.Get(yamlnode.Get(r.root, "route"), "routes")
	var routes []*yaml.Node
	for _, route := range list.Content {
		severity := severityOf(route)
		if severity == "critical" || severity != "" && r.canPage(r.alerts.ChannelsFor(severity)...) {
			routes = append(routes, r.noPagingCopy(route, severity))
		}
		routes = append(routes, route)
	}

	if r.canPage(r.catchAllChannel()) {
		leaves := r.leaves("", true) // "" stands for any other severity.
		routes = append(routes, yamlnode.Mapping("matchers", r.noPagingMatchers(), "routes", yamlnode.Sequence(leaves...)))
	}
	list.Content = routes
}

// canPage reports whether an alert for these channels can reach PagerDuty, either directly or by a custom route.
func (r *renderer) canPage(channels ...string) bool {
	return slices.Contains(channels, "pagerduty") || slices.Contains(r.alerts.CustomRoutes().Used, "pagerduty")
}

// noPagingCopy returns a severity's route for the clusters that do not page, with the same grouping and timing.
func (r *renderer) noPagingCopy(original *yaml.Node, severity string) *yaml.Node {
	route := narrowedCopy(original, r.noPagingMatchers(), "-no-paging")
	route.HeadComment = "# The clusters in alerts.no_paging."
	setLeaves(route, r.leaves(severity, true))
	return route
}

func (r *renderer) noPagingMatchers() *yaml.Node {
	patterns := lists.Map(r.alerts.NoPaging, regexp.QuoteMeta)

	// Older versions of Alertmanager understand only these escapes, and not all those of strconv.Quote.
	escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(strings.Join(patterns, "|"))
	return matchersNode(r.opts.Site.Label() + ` =~ "` + escaped + `"`)
}

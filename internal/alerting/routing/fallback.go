package routing

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Gaps says where the custom routes would keep a page from everybody, for each way in which they are rendered.
// Package promcheck finds them. The zero value has none.
type Gaps struct {
	Paging, NoPaging Fallback
	// BesideOwnRoutes has the top-level routes whose pages must go on to the routes of an existing Alertmanager.
	BesideOwnRoutes map[Position]bool
}

// A Fallback closes the gaps in the routes for pages.
type Fallback struct {
	Receiver string // "" if none fits
	// Stops has the routes at which a page can stop without reaching anybody, and when that happens.
	Stops map[Position]Hours
	// IsLast is true if a page can pass all routes without reaching anybody, because there is no channel.
	IsLast bool
	// Unreliable has the routes at which a page can end, and go on, without reaching anybody.
	Unreliable map[Position]bool
}

// Position identifies a route in the file of custom routes. The aliases of a route share one.
type Position struct{ Line, Column int }

// PositionOf returns the position of a route, which is zero for a generated one.
func PositionOf(route *yaml.Node) Position { return Position{Line: route.Line, Column: route.Column} }

// Hours are the times outside all intervals in Outside and, if it has any, within one in Within. The intervals in
// Also count in any case. The zero value means always.
type Hours struct{ Outside, Within, Also []string }

// pageLeaves returns the custom routes and those to the channels, with the routes that close their gaps.
func (f Fallback) pageLeaves(custom []*yaml.Node, channels []string) []*yaml.Node {
	if !f.IsLast {
		return append(f.closeStops(custom), channelRoutes(channels)...)
	}

	// A page that has been copied to somebody, or discarded, must end before the fallback.
	var whole, partial []*yaml.Node
	for _, route := range custom {
		switch {
		case !continues(route):
		case f.isReliable(route):
			whole = append(whole, f.ending(route, channels))
		case len(childRoutes(route)) > 0:
			partial = append(partial, f.ending(route, channels))
		}
	}
	return slices.Concat(f.closeStops(custom), whole, partial, channelRoutes(append(channels, f.Receiver)))
}

func (f Fallback) isReliable(route *yaml.Node) bool {
	return !f.Unreliable[PositionOf(route)] && !slices.ContainsFunc(childRoutes(route), func(child *yaml.Node) bool { return !f.isReliable(child) })
}

// ending returns a route that takes the pages of the given one to the channels. Those that end at an unreliable part
// of it also go to the fallback.
func (f Fallback) ending(route *yaml.Node, channels []string) *yaml.Node {
	var children []*yaml.Node
	if !f.isReliable(route) {
		children = lists.Map(childRoutes(route), func(child *yaml.Node) *yaml.Node { return f.ending(child, channels) })
	}
	if f.Unreliable[PositionOf(route)] {
		channels = append(slices.Clone(channels), f.Receiver)
	}

	end := twinOf(route, "nobody")
	yamlnode.Set(end, "routes", yamlnode.Sequence(append(children, channelRoutes(channels)...)...))
	return end
}

// closeStops puts routes to the fallback before each of the Stops. It modifies the routes that it is given.
func (f Fallback) closeStops(routes []*yaml.Node) (all []*yaml.Node) {
	for _, route := range routes {
		if hours, stops := f.Stops[PositionOf(route)]; stops {
			all = append(all, f.standIn(route, hours.Within, hours.Outside))
			if len(hours.Also) > 0 {
				all = append(all, f.standIn(route, hours.Also, nil))
			}
		}

		if children := childRoutes(route); len(children) > 0 {
			yamlnode.Set(route, "routes", yamlnode.Sequence(f.closeStops(children)...))
		}
		all = append(all, route)
	}
	return all
}

// standIn returns a route that copies the pages that end at the given one to the fallback, at the given times.
func (f Fallback) standIn(route *yaml.Node, active, muted []string) *yaml.Node {
	standIn := twinOf(route, f.Receiver)
	standIn.HeadComment = "# The pages that the next of your routes would keep from everybody."
	yamlnode.Set(standIn, "continue", true)

	if len(active) > 0 {
		yamlnode.Set(standIn, "active_time_intervals", matchersNode(active...))
	}
	if len(muted) > 0 {
		yamlnode.Set(standIn, "mute_time_intervals", matchersNode(muted...))
	}

	// The pages that a child takes do not end at its parent.
	children := lists.Map(childRoutes(route), func(child *yaml.Node) *yaml.Node { return twinOf(child, "nobody") })
	if len(children) > 0 {
		yamlnode.Set(standIn, "routes", yamlnode.Sequence(children...))
	}
	return standIn
}

// twinOf returns a route that matches the same alerts as the given one.
func twinOf(route *yaml.Node, receiver string) *yaml.Node {
	return yamlnode.Mapping("matchers", matchersNode(conditionsOf(route)...), "receiver", receiver)
}

// releasePages splits each route in BesideOwnRoutes into one for pages, which continues, and one for the rest.
func (g Gaps) releasePages(routes []*yaml.Node) (all []*yaml.Node) {
	narrow := func(route *yaml.Node, condition string) {
		own := yamlnode.Items(yamlnode.Get(route, "matchers"))
		yamlnode.Set(route, "matchers", yamlnode.Sequence(slices.Concat(own, matchersNode(condition).Content)...))
	}

	for _, route := range routes {
		if g.BesideOwnRoutes[PositionOf(route)] {
			pages := yamlnode.Clone(route)
			narrow(pages, `severity = "critical"`)
			yamlnode.Set(pages, "continue", true)
			all = append(all, pages)

			narrow(route, `severity != "critical"`)
		}
		all = append(all, route)
	}
	return all
}

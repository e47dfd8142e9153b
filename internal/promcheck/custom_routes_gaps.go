package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	match "github.com/prometheus/alertmanager/pkg/labels"

	amrouting "github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A lostPage is a page that reaches nobody at some time, although no route of the site's discards it.
type lostPage struct {
	possibleAlert

	// suspect is one of the routes at which it ends, and top the top-level route that leads there. Both are nil for
	// the page that matches only the routes that every page matches.
	suspect, top *route
	ends         []route
}

func (p lostPage) lastEnd() route { return p.ends[len(p.ends)-1] }

// findGaps finds the pages that need a fallback. They may be of any cluster, because the native rules and the operator
// know clusters that the configuration does not.
func (t *routeTrial) findGaps(besideOwnRoutes bool) {
	c := t.alerts.config
	a, pages := c.Alerts(), t.distinctPages()

	paging := t.decode(amrouting.Leaves(a, "critical", false))
	receiver := cmp.Or(lists.First(a.ChannelsFor("critical"), a.Notifies), t.standbyReceiver(paging, pages))
	t.gaps.Paging = t.fallbackFor(paging, pages, receiver, a.NoPaging)

	// A receiver of the site's own may be a pager, so only a channel can stand in for these clusters.
	if channel := lists.First(a.NoPagingChannelsFor("critical"), a.Notifies); channel != "" && len(a.NoPaging) > 0 {
		var unpaged []possibleAlert
		for _, name := range a.NoPaging {
			ofCluster := matchers{{Type: match.MatchEqual, Name: c.Prometheus().Label(), Value: name}}
			unpaged = append(unpaged, lists.Map(pages, func(page possibleAlert) possibleAlert { return page.assuming(ofCluster) })...)
		}
		t.gaps.NoPaging = t.fallbackFor(t.decode(amrouting.Leaves(a, "critical", true)), unpaged, channel, nil)
	}

	if besideOwnRoutes {
		t.releasePages(beforeOwnRoutes(paging), pages, a.NoPaging)
	}
}

// distinctPages returns one page of each kind that the routes can tell apart.
func (t *routeTrial) distinctPages() (pages []possibleAlert) {
	seen := map[string]bool{}
	for _, page := range t.alerts.pagesOfAnyCluster() {
		unknown := filter(page.wildcardLabels, func(name string) bool { return slices.Contains(t.routed, name) })
		if key := fmt.Sprint(page.labels.only(t.routed...), unknown); !seen[key] {
			seen[key], pages = true, append(pages, page)
		}
	}
	return pages
}

// standbyReceiver returns the first receiver that a route notifies at all hours, preferably one that gets pages
// already, or "" if there is none.
func (t *routeTrial) standbyReceiver(tree route, pages []possibleAlert) string {
	var ofPages, ofOthers string
	tree.descend(nil, func(r *route, conditions matchers) {
		if !r.isCustom() || !t.isAlwaysNotified(r) {
			return
		}

		ofOthers = cmp.Or(ofOthers, r.custom.receiver)
		if slices.ContainsFunc(pages, func(page possibleAlert) bool { return page.canMatch(conditions) }) {
			ofPages = cmp.Or(ofPages, r.custom.receiver)
		}
	})
	return cmp.Or(ofPages, ofOthers)
}

func (t *routeTrial) isAlwaysNotified(r *route) bool {
	return r.isAlwaysOpen() && len(t.channelsOf[cmp.Or(r.Receiver, r.custom.receiver)]) > 0
}

// fallbackFor returns what a tree needs to deliver its lost pages to the receiver.
func (t *routeTrial) fallbackFor(tree route, pages []possibleAlert, receiver string, exempt []string) amrouting.Fallback {
	f := amrouting.Fallback{Receiver: receiver, Stops: map[amrouting.Position]amrouting.Hours{}, Unreliable: map[amrouting.Position]bool{}}

	t.findLostPages(tree, pages, exempt, func(page lostPage) {
		last := page.lastEnd()
		if !last.isCustom() {
			f.IsLast = true
			if page.suspect != nil {
				f.Unreliable[page.top.custom.position()] = true
				page.suspect.custom.addProblem("fallback", fallbackWarning(page, receiver))
			}
			return
		}

		// One route serves all pages that stop here. If their hours differ, it relies on no other route.
		hours := t.closedHours(page.ends)
		if earlier, known := f.Stops[last.custom.position()]; known && !reflect.DeepEqual(earlier, hours) {
			hours = t.closedHours([]route{last})
		}
		f.Stops[last.custom.position()] = hours
		last.custom.addProblem("fallback", fallbackWarning(page, receiver))
	})
	return f
}

// closedHours returns times that include all those at which none of the routes notifies anybody.
func (t *routeTrial) closedHours(ends []route) (hours amrouting.Hours) {
	for _, end := range filter(ends, t.hasChannel) {
		switch {
		case len(end.Active) > 0:
			hours.Outside, hours.Also = unique(append(hours.Outside, end.Active...)), unique(append(hours.Also, end.Muted...))
		case hours.Within == nil:
			hours.Within = end.Muted
		}
	}
	return hours
}

// releasePages finds the routes whose pages must go on to those of an existing Alertmanager.
func (t *routeTrial) releasePages(tree route, pages []possibleAlert, exempt []string) {
	t.gaps.BesideOwnRoutes = map[amrouting.Position]bool{}

	t.findLostPages(tree, pages, exempt, func(page lostPage) {
		last := page.lastEnd()
		if page.suspect != last.self || page.top.Continue {
			return
		}

		// This lets the pages reach the later routes, which are tried next.
		page.top.Continue = true
		t.gaps.BesideOwnRoutes[page.top.custom.position()] = true
		last.custom.addProblem("release", lostPageText(page)+", so the additions also pass its pages to your own routes")

		route{Routes: []route{*page.top}}.descend(nil, func(r *route, conditions matchers) {
			matchesPage := slices.ContainsFunc(pages, func(page possibleAlert) bool { return page.canMatch(conditions) })
			if t.discards(cmp.Or(r.Receiver, r.custom.receiver)) && matchesPage {
				t.err = fmt.Errorf("%s: %s, and passing its pages on would undo the route at line %d: move that one to the top level",
					last.custom.origin, lostPageText(page), r.custom.origin.Line)
			}
		})
	})
}

// discards reports whether a route to the receiver shows that the site wants no notification.
func (t *routeTrial) discards(receiver string) bool {
	return len(t.channelsOf[receiver]) == 0 && receiver != "watchdog" && !slices.Contains(config.Channels, receiver)
}

// findLostPages tries, route by route, the pages that match a route and as few others as possible. It skips the
// routes for the exempt clusters, and warns of the pages that are discarded on purpose.
func (t *routeTrial) findLostPages(tree route, pages []possibleAlert, exempt []string, found func(lostPage)) {
	try := func(suspect, top *route, conditions matchers) {
		for _, page := range filter(pages, func(page possibleAlert) bool { return page.canMatch(conditions) }) {
			page = page.assuming(conditions)
			if slices.Contains(exempt, page.labels[t.alerts.config.Prometheus().Label()]) {
				continue
			}

			ends := tree.walk(route{}, func(r route) (matches, isSure bool) { return page.mustMatchGiven(conditions, r.matchers()), true })
			endsAtSuspect := suspect == nil || slices.ContainsFunc(ends, func(end route) bool { return end.self == suspect })
			if !endsAtSuspect || t.alwaysNotify(ends) {
				continue
			}

			lost := lostPage{possibleAlert: page, suspect: suspect, top: top, ends: ends}
			if last := lost.lastEnd(); last.isCustom() && t.discards(last.Receiver) {
				last.custom.addProblem("discard", discardWarning(page, last.Receiver))
			} else {
				found(lost)
			}
		}
	}

	for i := range tree.Routes {
		route{Routes: tree.Routes[i : i+1]}.descend(nil, func(r *route, conditions matchers) {
			if r.isCustom() && !t.isAlwaysNotified(r) {
				try(r, &tree.Routes[i], conditions)
			}
		})
	}
	try(nil, nil, nil)
}

// descend visits the routes below this one in the order of the file, each with all conditions on the way to it.
func (r route) descend(above matchers, visit func(r *route, conditions matchers)) {
	for i := range r.Routes {
		conditions := slices.Concat(above, r.Routes[i].matchers())
		visit(&r.Routes[i], conditions)
		r.Routes[i].descend(conditions, visit)
	}
}

// assuming returns the alert with the values that the conditions prescribe for its wildcards.
func (a possibleAlert) assuming(conditions matchers) possibleAlert {
	a.labels, a.wildcardLabels = maps.Clone(a.labels), slices.Clone(a.wildcardLabels)
	for _, m := range conditions {
		if i := slices.Index(a.wildcardLabels, m.Name); i >= 0 && m.Type == match.MatchEqual {
			a.labels[m.Name] = m.Value
			a.wildcardLabels = slices.Delete(a.wildcardLabels, i, i+1)
		}
	}
	return a
}

// mustMatchGiven is like mustMatch, for an alert that is known to satisfy the given conditions.
func (a possibleAlert) mustMatchGiven(given, all matchers) bool {
	return !slices.ContainsFunc(all, func(m *match.Matcher) bool {
		isSame := func(other *match.Matcher) bool {
			return m.Name == other.Name && m.Type == other.Type && m.Value == other.Value
		}
		if slices.Contains(a.wildcardLabels, m.Name) {
			return !slices.ContainsFunc(given, isSame)
		}
		return !m.Matches(a.labels[m.Name])
	})
}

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
				t.markUnreliable(tree, page, f.Unreliable)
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

// markUnreliable marks the route that loses a page. A nested one takes pages from its parent, so it also marks the
// routes that may have relied on that parent for the rest of the hours.
func (t *routeTrial) markUnreliable(tree route, page lostPage, marks map[amrouting.Position]bool) {
	tree.descend(nil, func(r *route, conditions matchers) {
		needsOthers := r.isCustom() && !t.isAlwaysNotified(r) && (r.Continue || !t.discards(r))
		if r == page.suspect || page.suspect != page.top && needsOthers && page.canMatch(conditions) {
			marks[r.custom.position()] = true
		}
	})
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

	var released []lostPage
	t.findLostPages(tree, pages, exempt, func(page lostPage) {
		if page.suspect == page.lastEnd().self && !page.top.Continue {
			// This lets the pages reach the later routes, which are tried next.
			page.top.Continue = true
			t.gaps.BesideOwnRoutes[page.top.custom.position()] = true
			released = append(released, page)
		}
	})

	for _, page := range released {
		if obstacle := t.obstacleTo(page.top, tree, pages, exempt); obstacle != nil {
			t.noAdditions = true
			page.suspect.custom.addProblem("release", obstacleWarning(page, obstacle))
		}
	}
	if !t.noAdditions {
		for _, page := range released {
			page.suspect.custom.addProblem("release", lostPageText(page)+", so the additions also pass its pages to your own routes")
		}
	}
}

// obstacleTo returns a route that forbids passing on the pages of a top-level route, or nil. It is either a nested
// route whose discarding that would undo, or a later route at which the pages would be lost after all.
func (t *routeTrial) obstacleTo(top *route, tree route, pages []possibleAlert, exempt []string) (obstacle *customRoute) {
	stopping := route{Routes: filter(tree.Routes, func(r route) bool { return r.isCustom() && !r.Continue })}

	visitTree(top, nil, func(r *route, conditions matchers) {
		if obstacle != nil || t.isAlwaysNotified(r) {
			return
		}
		if t.discards(r) && slices.ContainsFunc(pages, func(page possibleAlert) bool { return page.canMatch(conditions) }) {
			obstacle = r.custom
			return
		}

		stopping.descend(conditions, func(other *route, both matchers) {
			if obstacle == nil && !t.isAlwaysNotified(other) {
				if lost := t.lostAt(r, both, tree, pages, exempt); len(lost) > 0 {
					obstacle = lost[0].lastEnd().custom
				}
			}
		})
	})
	return obstacle
}

// discards reports whether a custom route shows that the site wants no notification.
func (t *routeTrial) discards(r *route) bool {
	receiver := cmp.Or(r.Receiver, r.custom.receiver)
	return len(t.channelsOf[receiver]) == 0 && receiver != "watchdog" && !slices.Contains(config.Channels, receiver)
}

// findLostPages tries, route by route, the pages that match a route and as few others as possible. It skips the
// routes for the exempt clusters, and warns of the pages that are discarded on purpose.
func (t *routeTrial) findLostPages(tree route, pages []possibleAlert, exempt []string, found func(lostPage)) {
	try := func(suspect, top *route, conditions matchers) {
		for _, page := range t.lostAt(suspect, conditions, tree, pages, exempt) {
			page.top = top
			if discard := t.discarding(page.ends); discard != nil {
				discard.custom.addProblem("discard", discardWarning(page.possibleAlert, discard.Receiver))
			} else {
				found(page)
			}
		}
	}

	for i := range tree.Routes {
		visitTree(&tree.Routes[i], nil, func(r *route, conditions matchers) {
			if r.isCustom() && !t.isAlwaysNotified(r) {
				try(r, &tree.Routes[i], conditions)
			}
		})
	}
	try(nil, nil, nil)
}

// lostAt returns the pages that meet the conditions, end at the suspect, if there is one, and reach nobody at some time.
func (t *routeTrial) lostAt(suspect *route, conditions matchers, tree route, pages []possibleAlert, exempt []string) (lost []lostPage) {
	for _, page := range pages {
		page = page.assuming(conditions)
		if !page.canMatch(conditions) || slices.Contains(exempt, page.labels[t.alerts.config.Prometheus().Label()]) {
			continue
		}

		ends := tree.walk(route{}, func(r route) (matches, isSure bool) { return page.mustMatchGiven(conditions, r.matchers()), true })
		endsAtSuspect := suspect == nil || slices.ContainsFunc(ends, func(end route) bool { return end.self == suspect })
		if endsAtSuspect && !t.alwaysNotify(ends) {
			lost = append(lost, lostPage{possibleAlert: page, suspect: suspect, ends: ends})
		}
	}
	return lost
}

// discarding returns the end at which the site discards a page on purpose, or nil. It is the last custom route, which
// counts even if its parent continues.
func (t *routeTrial) discarding(ends []route) *route {
	custom := filter(ends, route.isCustom)
	if len(custom) == 0 {
		return nil
	}
	if last := &custom[len(custom)-1]; t.discards(last) && (!last.Continue || len(custom) == len(ends)) {
		return last
	}
	return nil
}

// descend visits the routes below this one in the order of the file, each with all conditions on the way to it.
func (r route) descend(above matchers, do func(r *route, conditions matchers)) {
	for i := range r.Routes {
		visitTree(&r.Routes[i], above, do)
	}
}

// visitTree is like descend, but begins with the route itself.
func visitTree(r *route, above matchers, do func(r *route, conditions matchers)) {
	conditions := slices.Concat(above, r.matchers())
	do(r, conditions)
	r.descend(conditions, do)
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

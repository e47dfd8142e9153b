package page

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// fleetPage is the template data for the overview of all clusters. It lists the clusters that need attention,
// worst first, followed by a compact list of the healthy ones.
type fleetPage struct {
	State   cluster.HealthState // state of the least healthy cluster
	Summary string
	Query   string
	Labels  []label // labels of the listed clusters, offered as filters
	Troubled,
	Healthy []clusterRow
}

// clusterRow is one cluster's row in the overview.
type clusterRow struct {
	headline

	Name, Path string
	State      cluster.HealthState
	More       int    // number of faults beyond the two that the row shows
	Members    string // confirmed and all voting members, as in 2/3
}

type label struct{ Name, Value string }

func fleetPageOf(views []fleet.View, events []store.Event, query string, now time.Time) fleetPage {
	p := fleetPage{Query: query, State: cluster.Healthy, Labels: filterLabels(views)}
	byCluster := map[string][]store.Event{}
	for _, e := range events {
		byCluster[e.Cluster] = append(byCluster[e.Cluster], e)
	}

	for i := range views {
		v := &views[i]
		row := clusterRow{Name: v.Verdict.Cluster, Path: url.PathEscape(v.Verdict.Cluster), State: v.Health.State}
		voters, votersKnown := v.Verdict.Voters.Get()
		if serving, known := v.Verdict.VotersConfirmed.Get(); known && votersKnown {
			row.Members = fmt.Sprintf("%d/%d", serving, voters)
		}

		if v.Health.State == cluster.Healthy {
			p.Healthy = append(p.Healthy, row)
			continue
		}
		row.headline = headlineOf(v.Health, byCluster[row.Name], now)
		row.More = max(len(row.Faults)-1, 0)
		p.Troubled = append(p.Troubled, row)
	}

	slices.SortFunc(p.Troubled, func(a, b clusterRow) int {
		return cmp.Or(a.State.Compare(b.State), strings.Compare(a.Name, b.Name))
	})
	slices.SortFunc(p.Healthy, func(a, b clusterRow) int { return strings.Compare(a.Name, b.Name) })
	switch {
	case len(views) == 0:
		p.State = cluster.HealthUnknown
	case len(p.Troubled) > 0:
		p.State = p.Troubled[0].State
	}
	p.Summary = fleetSummary(len(p.Troubled), len(views), query)
	return p
}

func fleetSummary(troubled, all int, query string) string {
	switch {
	case all == 0 && query != "":
		return "No cluster matches."
	case all == 0:
		return "No cluster is configured."
	case troubled == 0 && all == 1:
		return "The cluster is healthy."
	case troubled == 0:
		return fmt.Sprintf("All %d clusters are healthy.", all)
	case troubled == 1:
		return "1 of " + display.Count(all, "cluster") + " needs attention."
	}
	return fmt.Sprintf("%d of %d clusters need attention.", troubled, all)
}

// maxLabels is the maximum number of labels offered as filters.
const maxLabels = 12

// filterLabels returns the most frequent labels for use as filters. It omits labels that all clusters share.
func filterLabels(views []fleet.View) []label {
	count := map[label]int{}
	for i := range views {
		for name, value := range views[i].Labels {
			count[label{name, value}]++
		}
	}
	maps.DeleteFunc(count, func(_ label, n int) bool { return n == len(views) })
	byName := func(a, b label) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Value, b.Value)) }
	labels := slices.SortedFunc(maps.Keys(count), func(a, b label) int { return cmp.Or(count[b]-count[a], byName(a, b)) })
	labels = labels[:min(len(labels), maxLabels)]
	slices.SortFunc(labels, byName)
	return labels
}

// filterViews returns the clusters that match a query. If none does, the user may still be typing a label, so a part
// of one is enough.
func filterViews(views []fleet.View, query string) []fleet.View {
	if found := lists.Filter(views, func(v fleet.View) bool { return matchesQuery(&v, query) }); len(found) > 0 {
		return found
	}
	return lists.Filter(views, func(v fleet.View) bool { return matchesUnfinishedQuery(&v, query) })
}

// matchesUnfinishedQuery reports whether each word of a query is part of the cluster's name or of a label.
func matchesUnfinishedQuery(v *fleet.View, query string) bool {
	known := []string{v.Verdict.Cluster}
	for name, value := range v.Labels {
		known = append(known, name+"="+value)
	}
	return containsWords(strings.ToLower(strings.Join(known, " ")), strings.ToLower(query))
}

// matchesQuery reports whether a query consists of the cluster's labels, such as team=Data Platform, and of
// words that are part of its name or of a label's value.
func matchesQuery(v *fleet.View, query string) bool {
	padded := func(text string) string { return " " + strings.Join(strings.Fields(strings.ToLower(text)), " ") + " " }

	rest, known := padded(query), padded(v.Verdict.Cluster)
	for name, value := range v.Labels {
		rest = strings.ReplaceAll(rest, padded(name+"="+value), " ")
		known += padded(value)
	}
	return containsWords(known, rest)
}

func containsWords(text, words string) bool {
	return !slices.ContainsFunc(strings.Fields(words), func(word string) bool { return !strings.Contains(text, word) })
}

package dashboards

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
)

// A rule finds one kind of mistake. Most rules are those of Grafana's
// dashboard-linter; the others are our own. broken introduces the mistake into
// a correct dashboard.
type rule struct {
	name   string
	check  func(known, *grafanatest.Dashboard) []string
	broken func(*grafanatest.Dashboard)
}

func rules() []rule {
	return slices.Concat(dashboardRules, panelRules, lookRules, queryRules)
}

func TestBundledDashboardsPassLint(t *testing.T) {
	k := loadKnown(t)
	for name, d := range bundled(t) {
		for _, r := range rules() {
			for _, mistake := range r.check(k, d) {
				t.Errorf("%s: %s: %s", name, r.name, mistake)
			}
		}
	}
}

// TestEachLintRuleDetectsItsMistake introduces every mistake once, and expects the rule to find it.
func TestEachLintRuleDetectsItsMistake(t *testing.T) {
	k := loadKnown(t)
	for _, r := range rules() {
		d := bundled(t)["cluster"]
		r.broken(d)
		if len(r.check(k, d)) == 0 {
			t.Errorf("%s: does not find the mistake", r.name)
		}
	}
}

// eachPanel runs a check on every panel and collects the problems, with the
// panels' titles.
func eachPanel(check func(known, grafanatest.Panel) string) func(known, *grafanatest.Dashboard) []string {
	return func(k known, d *grafanatest.Dashboard) []string {
		var out []string
		for _, p := range d.ContentPanels() {
			if wrong := check(k, p); wrong != "" {
				out = append(out, p.Title+": "+wrong)
			}
		}
		return out
	}
}

// first returns the first panel of a kind.
func first(d *grafanatest.Dashboard, kind string) *grafanatest.Panel {
	return &d.Panels[slices.IndexFunc(d.Panels, func(p grafanatest.Panel) bool { return p.Type == kind })]
}

var dashboardRules = []rule{
	{"UID, tags and schema version are set", func(_ known, d *grafanatest.Dashboard) []string {
		if !strings.HasPrefix(d.UID, "etcd-monitor-") || len(d.UID) > 40 || !slices.Contains(d.Tags, "etcd-monitor") || d.SchemaVersion < 42 {
			return []string{d.UID}
		}
		return nil
	}, func(d *grafanatest.Dashboard) { d.Tags = nil }},
	{"shared crosshair, refresh interval, and the browser's time zone", func(_ known, d *grafanatest.Dashboard) []string {
		if d.GraphTooltip != 1 || d.Refresh == "" || d.Timezone != "browser" {
			return []string{"graphTooltip, refresh or timezone"}
		}
		return nil
	}, func(d *grafanatest.Dashboard) { d.GraphTooltip = 0 }},
	{"the first variable selects the data source", func(_ known, d *grafanatest.Dashboard) []string {
		if v := d.Templating.List[0]; v.Name != "datasource" || v.Type != "datasource" || v.Label != "Data source" || string(v.Query) != `"prometheus"` {
			return []string{v.Name}
		}
		return nil
	}, func(d *grafanatest.Dashboard) { d.Templating.List[0].Name = "ds" }},
	{"variables use the selected data source, follow the time range, and allow several values and All", func(_ known, d *grafanatest.Dashboard) []string {
		var out []string
		for _, v := range d.Templating.List[1:] {
			if v.Type != "query" || v.Datasource.UID != "${datasource}" || v.Refresh != 2 || !v.Multi || !v.IncludeAll || v.Label == "" {
				out = append(out, v.Name)
			}
		}
		return out
	}, func(d *grafanatest.Dashboard) { d.Templating.List[1].Multi = false }},
	{"there is a variable cluster", func(_ known, d *grafanatest.Dashboard) []string {
		if !slices.ContainsFunc(d.Templating.List, func(v grafanatest.Variable) bool { return v.Name == "cluster" }) {
			return []string{"none"}
		}
		return nil
	}, func(d *grafanatest.Dashboard) { d.Templating.List[1].Name = "c" }},
	{"it links to the other dashboards, passing on its variables, and to the runbooks", func(_ known, d *grafanatest.Dashboard) []string {
		if len(d.Links) != 2 || !slices.Equal(d.Links[0].Tags, []string{"etcd-monitor"}) || !d.Links[0].IncludeVars || !d.Links[0].KeepTime ||
			d.Links[1].URL != RunbookBaseURL {
			return []string{"links"}
		}
		return nil
	}, func(d *grafanatest.Dashboard) { d.Links[0].IncludeVars = false }},
	{"panels have unique IDs and do not overlap", overlaps, func(d *grafanatest.Dashboard) { d.Panels[3].GridPos.X-- }},
}

func overlaps(_ known, d *grafanatest.Dashboard) []string {
	ids := map[int]bool{}
	out := overlapsAmong(d.Panels, ids)
	for _, row := range d.Panels {
		out = append(out, overlapsAmong(row.Panels, ids)...)
	}
	return out
}

func overlapsAmong(panels []grafanatest.Panel, ids map[int]bool) []string {
	var out []string
	cells := map[[2]int]string{}
	for _, p := range panels {
		if ids[p.ID] || p.ID == 0 {
			out = append(out, p.Title+": duplicate ID")
		}
		ids[p.ID] = true
		g := p.GridPos
		if g.X < 0 || g.X+g.W > 24 || g.W == 0 || g.H == 0 {
			out = append(out, p.Title+": outside")
		}
		for x := g.X; x < g.X+g.W; x++ {
			for y := g.Y; y < g.Y+g.H; y++ {
				if other, taken := cells[[2]int{x, y}]; taken {
					out = append(out, p.Title+" overlaps "+other)
				}
				cells[[2]int{x, y}] = p.Title
			}
		}
	}
	return slices.Compact(out)
}

// units are the Grafana units that we use. Grafana would display a misspelt one
// literally.
var units = words("s percentunit bytes binBps reqps cps ops short none dtdurations dateTimeFromNow")

// kinds are the panel types whose options dashboard-schema can check.
var kinds = words("timeseries stat table state-timeline bargauge heatmap")

var panelRules = []rule{
	{"the panel type is one that we can check", eachPanel(func(_ known, p grafanatest.Panel) string {
		if !kinds[p.Type] {
			return p.Type
		}
		return ""
	}), func(d *grafanatest.Dashboard) { d.Panels[1].Type = "piechart" }},
	{"there is a title, and a description that is a sentence", eachPanel(func(_ known, p grafanatest.Panel) string {
		if p.Title == "" || len(p.Description) < 8 || !strings.HasSuffix(p.Description, ".") {
			return "description: " + p.Description
		}
		return ""
	}), func(d *grafanatest.Dashboard) { d.Panels[1].Description = "" }},
	{"graphs and bars have a valid unit", eachPanel(func(_ known, p grafanatest.Panel) string {
		unit := p.FieldConfig.Defaults.Unit
		if unit == "" && (p.Type == "timeseries" || p.Type == "bargauge") || unit != "" && !units[unit] {
			return "unit " + unit
		}
		for _, o := range p.FieldConfig.Overrides {
			for _, property := range o.Properties {
				if u := strings.Trim(string(property.Value), `"`); property.ID == "unit" && !units[u] {
					return "unit " + u
				}
			}
		}
		return ""
	}), func(d *grafanatest.Dashboard) { first(d, "timeseries").FieldConfig.Defaults.Unit = "" }},
	{"queries use the selected data source and have unique names", eachPanel(func(_ known, p grafanatest.Panel) string {
		seen := map[string]bool{}
		for _, t := range p.Targets {
			if t.Datasource.UID != "${datasource}" || t.RefID == "" || seen[t.RefID] || t.Instant == t.Range {
				return t.RefID
			}
			seen[t.RefID] = true
		}
		if len(seen) == 0 || p.Datasource.UID != "${datasource}" {
			return "no query or no data source"
		}
		return ""
	}), func(d *grafanatest.Dashboard) { first(d, "timeseries").Targets[0].Datasource.UID = "prometheus" }},
	{
		"legends use labels that the query keeps", eachPanel(legends),
		func(d *grafanatest.Dashboard) { first(d, "timeseries").Targets[0].LegendFormat = "{{pod}}" },
	},
	{"runbook links belong to existing alerts", eachPanel(func(k known, p grafanatest.Panel) string {
		for _, l := range p.Links {
			name := strings.TrimSuffix(strings.TrimPrefix(l.URL, RunbookBaseURL), ".md")
			if !k.alerts[name] {
				return l.URL
			}
		}
		return ""
	}), func(d *grafanatest.Dashboard) { first(d, "stat").Links[0].URL = RunbookBaseURL + "EtcdNoSuchThing.md" }},
	{
		"descriptions say which release of etcd a metric requires", eachPanel(releases),
		func(d *grafanatest.Dashboard) { first(d, "timeseries").Targets[0].Expr = "etcd_network_known_peers{}" },
	},
}

var (
	kept  = regexp.MustCompile(` (?:by \(|group_left \(|')([\w, ]*)[)']`)
	named = regexp.MustCompile(`\{\{(\w+)\}\}`)
)

func legends(_ known, p grafanatest.Panel) string {
	for _, t := range p.Targets {
		labels := map[string]bool{"le": p.Type == "heatmap"}
		for _, m := range kept.FindAllStringSubmatch(t.Expr, -1) {
			for l := range words(m[1]) {
				labels[l] = true
			}
		}
		for _, m := range named.FindAllStringSubmatch(t.LegendFormat, -1) {
			if !labels[m[1]] {
				return t.LegendFormat
			}
		}
		if t.LegendFormat == "" && t.Format == "time_series" {
			return t.RefID + " has no legend"
		}
	}
	return ""
}

func releases(k known, p grafanatest.Panel) string {
	said := p.Description + p.FieldConfig.Defaults.NoValue
	for _, t := range p.Targets {
		for _, s := range selectors(t.Expr) {
			m := k.metrics[s.family(k)]
			since := m.since
			if since == "" && strings.Contains(m.help, "etcd 3.6 and later") {
				since = "3.6"
			}
			if since != "" && !strings.Contains(said, "etcd "+since+" and later") {
				return s.metric + " needs etcd " + since
			}
		}
	}
	return ""
}

// TestAlertsLinkToExistingDashboards: the links in our alerts point to existing dashboards and
// variables.
func TestAlertsLinkToExistingDashboards(t *testing.T) {
	variables := map[string]map[string]bool{}
	for _, d := range bundled(t) {
		variables[d.UID] = map[string]bool{}
		for _, v := range d.Templating.List {
			variables[d.UID][v.Name] = true
		}
	}
	found := 0
	for _, file := range []string{"../rules/etcd-monitor.rules.yml", "../rules/etcd-native.rules.yml", "../rules/etcd-apiserver.rules.yml"} {
		for _, m := range regexp.MustCompile(`dashboard_url: /d/([\w-]+)(?:\?(.*))?`).FindAllStringSubmatch(text(t, file), -1) {
			found++
			if variables[m[1]] == nil {
				t.Errorf("%s links to %s, which does not exist", file, m[1])
			}
			for _, v := range regexp.MustCompile(`\bvar-(\w+)=`).FindAllStringSubmatch(m[2], -1) {
				if !variables[m[1]][v[1]] {
					t.Errorf("%s sets %s in %s, which has no such variable", file, v[1], m[1])
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("only %d links found", found)
	}
}

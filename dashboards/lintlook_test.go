package dashboards

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
)

// lookRules are about the parts of Grafana that the scenes cannot run. Each names its source.
var lookRules = []rule{
	{
		// It would be one bar, labelled -∞+: https://github.com/grafana/grafana/issues/71804, 41075 and 40661.
		name: "a timeline has a single colour, because with thresholds it ignores its mappings",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			if mode := p.FieldConfig.Defaults.Color.Mode; p.Type == "state-timeline" && mode != "fixed" {
				return "colour mode " + mode
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) {
			first(d, "state-timeline").FieldConfig.Defaults.Color.Mode = "thresholds"
		},
	},
	{
		// A state would go on through the time without data: https://github.com/grafana/grafana/issues/74295.
		name: "a timeline does not connect its gaps",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			if _, set := p.FieldConfig.Defaults.Custom["spanNulls"]; set && p.Type == "state-timeline" {
				return "spanNulls"
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) {
			first(d, "state-timeline").FieldConfig.Defaults.Custom["spanNulls"] = true
		},
	},
	{
		// See getTextValues in BigValueLayout of @grafana/ui.
		name: "a tile shows its value, because without data it has no name",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			if mode := p.Options.TextMode; mode == "name" || mode == "none" {
				return "text mode " + mode
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) { first(d, "stat").Options.TextMode = "name" },
	},
	{
		// Table in @grafana/ui shows the default's noValue for no rows, and getDisplayProcessor a field's for an empty cell.
		name: "the text of an empty table is not that of its cells",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			if p.Type == "table" && !slices.ContainsFunc(p.FieldConfig.Overrides, clearsNoValue) {
				return p.FieldConfig.Defaults.NoValue
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) { first(d, "table").FieldConfig.Overrides = nil },
	},
	{
		// Overrides find their column by name: see applyFieldOverrides in @grafana/data.
		name: "the columns of a table have different names",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			seen := map[string]bool{}
			for _, o := range p.FieldConfig.Overrides {
				if seen[o.Matcher.Options] {
					return o.Matcher.Options
				}
				seen[o.Matcher.Options] = true
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) { first(d, "table").FieldConfig.Overrides[1].Matcher.Options = "Cluster" },
	},
}

func clearsNoValue(o grafanatest.Override) bool {
	return o.Matcher.Options == "/.*/" && o.Properties[0].ID == "noValue" && string(o.Properties[0].Value) == `""`
}

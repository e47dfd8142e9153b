package dashboards

import (
	"slices"
	"strings"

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
		// See pointsFilter in preparePlotConfigBuilder. The last value before a member died may be such a point.
		name: "a graph draws a value between two gaps, and does not connect its gaps",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			custom := p.FieldConfig.Defaults.Custom
			if p.Type == "timeseries" && (custom["showPoints"] != "auto" || custom["spanNulls"] != nil) {
				return "showPoints or spanNulls"
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) {
			first(d, "timeseries").FieldConfig.Defaults.Custom["showPoints"] = "never"
		},
	},
	{
		// See getTextValues in BigValueLayout of @grafana/ui.
		name: "a tile shows a name that can say unknown, even if it is the only tile",
		check: eachPanel(func(_ known, p grafanatest.Panel) string {
			if p.Type == "stat" && strings.Contains(p.Targets[0].LegendFormat, "{{incomplete}}") && p.Options.TextMode != "value_and_name" {
				return "text mode " + p.Options.TextMode
			}
			return ""
		}),
		broken: func(d *grafanatest.Dashboard) { first(d, "stat").Targets[0].LegendFormat = "{{incomplete}}" },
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

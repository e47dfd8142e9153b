package main

import (
	"cmp"
	"slices"
	"strings"
)

// rangeQuery returns a range query. The legend argument names its series and may contain {{label}} placeholders.
func rangeQuery(legend, expr string) target {
	return target{Datasource: selectedDatasource, Expr: expr, LegendFormat: legend, Format: "time_series", Range: true}
}

// namedLines combines pairs of a name and a query into one query, with the names in the label line. What is
// added to the result then takes up room only once.
func namedLines(pairs ...string) string {
	var all []string
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, withLabel("line", pair[0], pair[1]))
	}
	return strings.Join(all, "\nor ")
}

// percentileLines returns a query for three percentiles, given one for a quantile.
func percentileLines(of func(quantile string) string) string {
	return namedLines("p50", of("0.5"), "p95", of("0.95"), "p99", of("0.99"))
}

// instantQuery returns an instant query, which fetches only the latest value and so keeps tables and stat panels cheap.
func instantQuery(legend, expr string) target {
	t := rangeQuery(legend, expr)
	t.Range, t.Instant = false, true
	return t
}

// newPanel returns a panel of the given kind with the settings that all panels share: title, description, size
// and queries.
func newPanel(kind, title, description string, width, height int, targets []target) *panel {
	for i := range targets {
		targets[i].RefID = cmp.Or(targets[i].RefID, string(rune('A'+i)))
	}
	return &panel{
		Type: kind, Title: title, Description: description, GridPos: gridPos{H: height, W: width},
		Datasource: &selectedDatasource, Targets: targets,
		FieldConfig: &fieldConfig{Defaults: field{Color: &color{Mode: "thresholds"}}, Overrides: []override{}},
	}
}

// graph returns a time series panel.
func graph(title, description string, targets ...target) *panel {
	p := newPanel("timeseries", title, description, 8, 8, targets)
	p.FieldConfig.Defaults.Color = &color{Mode: "palette-classic"}
	// With showPoints "never", Grafana would not draw a value between two gaps.
	p.FieldConfig.Defaults.Custom = map[string]any{
		"drawStyle": "line", "lineWidth": 1, "fillOpacity": 8, "showPoints": "auto", "axisSoftMin": 0,
	}
	p.Options = map[string]any{
		"legend":  legendOptions("list"),
		"tooltip": map[string]any{"mode": "multi", "sort": "desc"},
	}
	return p
}

func legendOptions(mode string, calcs ...string) map[string]any {
	return map[string]any{"displayMode": mode, "placement": "bottom", "showLegend": true, "calcs": append([]string{}, calcs...)}
}

// stat returns a stat panel, which shows single values in large type, coloured by thresholds.
func stat(title, description string, targets ...target) *panel {
	p := newPanel("stat", title, description, 3, 4, targets).colors("green")
	p.Options = map[string]any{
		"graphMode": "none", "colorMode": "background", "justifyMode": "auto", "textMode": "auto", "wideLayout": true,
		"orientation": "auto", "showPercentChange": false, "percentChangeColorMode": "standard", "reduceOptions": lastValueReducer(),
	}
	return p
}

const noLeader = "no leader"

// leaderTile returns a stat panel that shows the name of each cluster's leader. The name comes from the first
// query that has a result for that cluster.
func leaderTile(description, label string, queries ...string) *panel {
	return labelTile("Leader", description, label, firstPerCluster(queries...)).valueMappings(leaderMappings)
}

// labelTile returns a stat panel that shows the value of a label. The query uses the table format, because
// Grafana can display a label as the value only if it is a table column. Grafana names each tile after the
// remaining labels.
func labelTile(title, description, label, query string) *panel {
	t := instantQuery("", query)
	t.Format = "table"
	p := stat(title, description, t).colors("blue").
		option("reduceOptions", map[string]any{"calcs": []string{"lastNotNull"}, "fields": "/^" + label + "$/", "values": true}).
		override("byRegexp", "/^(?!"+label+"$)/", property{"noValue", ""}) // Show any other missing label as blank, not as "unknown".

	// If the table had a numeric column, Grafana would append the label's name to the name of each tile.
	p.Transformations = []transformation{{"organize", map[string]any{"excludeByName": map[string]bool{"Time": true, "Value": true}}}}
	return p
}

func lastValueReducer() map[string]any {
	return map[string]any{"calcs": []string{"lastNotNull"}, "fields": "", "values": false}
}

// timeline returns a state timeline panel, which shows states as coloured bars over time.
func timeline(title, description string, targets ...target) *panel {
	p := newPanel("state-timeline", title, description, 24, 6, targets)
	// Use a fixed colour, because a timeline that is coloured by thresholds ignores value mappings
	// (grafana/grafana#71804).
	p.FieldConfig.Defaults.Color = &color{Mode: "fixed", FixedColor: grey}
	p.FieldConfig.Defaults.Custom = map[string]any{"lineWidth": 0, "fillOpacity": 80}
	p.Options = map[string]any{
		"showValue": "auto", "rowHeight": 0.85, "mergeValues": true, "alignValue": "left",
		"legend":  map[string]any{"displayMode": "list", "placement": "bottom", "showLegend": false, "calcs": []string{}},
		"tooltip": map[string]any{"mode": "single", "sort": "none"},
	}
	return p
}

// barGauge returns a bar gauge panel of the latest values.
func barGauge(title, description string, targets ...target) *panel {
	p := newPanel("bargauge", title, description, 8, 8, targets).colors("green")
	p.FieldConfig.Defaults.Min = new(0.0) // Otherwise the smallest value has no bar.
	// Without a display name, Grafana hides the name of a lone bar.
	p.FieldConfig.Defaults.DisplayName = "${__field.displayName}"
	p.Options = map[string]any{
		"displayMode": "basic", "orientation": "horizontal", "valueMode": "color", "namePlacement": "auto", "showUnfilled": true,
		"sizing": "auto", "minVizWidth": 8, "minVizHeight": 16, "maxVizHeight": 40,
		"legend":        map[string]any{"displayMode": "list", "placement": "bottom", "showLegend": false, "calcs": []string{}},
		"reduceOptions": lastValueReducer(),
	}
	return p
}

// heatmap returns a panel that shows the buckets of a histogram over time.
func heatmap(title, description string, targets ...target) *panel {
	for i := range targets {
		targets[i].Format = "heatmap"
	}
	p := newPanel("heatmap", title, description, 12, 8, targets)
	p.FieldConfig.Defaults = field{Custom: map[string]any{"scaleDistribution": map[string]any{"type": "linear"}}}
	p.Options = map[string]any{
		"calculate": false, "cellGap": 1, "showValue": "never",
		"color": map[string]any{
			"mode": "scheme", "scheme": "Oranges", "steps": 64, "reverse": false, "exponent": 0.5, "scale": "exponential", "fill": "dark-orange",
		},
		"yAxis":        map[string]any{"axisPlacement": "left", "unit": "s", "reverse": false},
		"rowsFrame":    map[string]any{"layout": "auto"},
		"filterValues": map[string]any{"le": 1e-9},
		"legend":       map[string]any{"show": true},
		"tooltip":      map[string]any{"mode": "single", "yHistogram": false, "showColorScale": false},
		"exemplars":    map[string]any{"color": "rgba(255,0,255,0.7)"},
	}
	return p
}

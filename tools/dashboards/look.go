package main

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// runbookBaseURL is the base URL of the runbooks. The server and the render command can replace it.
const runbookBaseURL = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

func (p *panel) size(width, height int) *panel {
	p.GridPos.W, p.GridPos.H = width, height
	return p
}

func (p *panel) unit(u string) *panel {
	p.FieldConfig.Defaults.Unit = u
	return p
}

func (p *panel) decimals(n int) *panel {
	p.FieldConfig.Defaults.Decimals = &n
	return p
}

func (p *panel) axisRange(low, high float64) *panel {
	p.FieldConfig.Defaults.Min, p.FieldConfig.Defaults.Max = &low, &high
	return p
}

func (p *panel) custom(key string, value any) *panel {
	p.FieldConfig.Defaults.Custom[key] = value
	return p
}

func (p *panel) option(key string, value any) *panel {
	p.Options[key] = value
	return p
}

// logarithmic switches the Y axis to a logarithmic scale. Latency graphs need it, because on a linear scale a
// 100 ms threshold would flatten a line at 1 ms.
func (p *panel) logarithmic() *panel {
	delete(p.FieldConfig.Defaults.Custom, "axisSoftMin")
	return p.custom("fillOpacity", 0).custom("scaleDistribution", map[string]any{"type": "log", "log": 10})
}

// legendValues adds the last and the maximum value of each series to the legend.
func (p *panel) legendValues() *panel {
	return p.option("legend", legendOptions("table", "last", "max"))
}

// showSeriesNames shows the series name next to the value, even if there is only one series. Showing only the name
// would leave a tile without data blank.
func (p *panel) showSeriesNames() *panel {
	return p.option("textMode", "value_and_name").option("wideLayout", false)
}

func (p *panel) override(id string, what any, properties ...property) *panel {
	p.FieldConfig.Overrides = append(p.FieldConfig.Overrides, override{matcher{id, what}, properties})
	return p
}

// These properties style a threshold line.
var (
	dashed   = property{"custom.lineStyle", map[string]any{"fill": "dash", "dash": []int{8, 6}}}
	unfilled = property{"custom.fillOpacity", 0}
)

// thresholdLines draws up to two threshold queries as dashed lines: the warning threshold, then the critical one. If
// several clusters are selected, it draws the strictest threshold.
func (p *panel) thresholdLines(thresholds ...string) *panel {
	return p.thresholdLinesWhile(p.Targets[0].Expr, thresholds...)
}

// thresholdLinesWhile is like thresholdLines, but draws the lines only while query has results. In an otherwise empty
// graph, a threshold line would hide the "No data" message.
func (p *panel) thresholdLinesWhile(query string, thresholds ...string) *panel {
	for i, threshold := range thresholds {
		t := rangeQuery([]string{"warning threshold", "critical threshold"}[i], "min("+threshold+")\nand on ()\n("+query+")")
		t.RefID = []string{"Limit", "Critical"}[i]
		p.Targets = append(p.Targets, t)
		fixed := property{"color", color{"fixed", []string{"orange", "red"}[i]}}
		unlisted := property{"custom.hideFrom", map[string]bool{"legend": true, "tooltip": false, "viz": false}}
		p.override("byFrameRefID", t.RefID, fixed, dashed, unfilled, unlisted)
	}
	return p
}

// fixedThresholdLines draws dashed lines for thresholds that are constants in the alerting rules.
func (p *panel) fixedThresholdLines(values ...float64) *panel {
	p.FieldConfig.Defaults.Thresholds = thresholdSteps("transparent", values[0], "orange")
	if len(values) > 1 {
		p.FieldConfig.Defaults.Thresholds = thresholdSteps("transparent", values[0], "orange", values[1], "red")
	}
	return p.custom("thresholdsStyle", map[string]any{"mode": "dashed"})
}

// colors sets the base colour, followed by pairs of a threshold and the colour that applies from that value
// upwards: colors("green", 1, "red").
func (p *panel) colors(first string, from ...any) *panel {
	p.FieldConfig.Defaults.Thresholds = thresholdSteps(first, from...)
	return p
}

func thresholdSteps(first string, from ...any) *thresholds {
	t := &thresholds{Mode: "absolute", Steps: []step{{nil, first}}}
	for i := 0; i+1 < len(from); i += 2 {
		t.Steps = append(t.Steps, step{from[i], from[i+1].(string)})
	}
	return t
}

func (p *panel) valueMappings(m []mapping) *panel {
	p.FieldConfig.Defaults.Mappings = m
	return p
}

// linkRunbooks adds links to the runbooks of the given alerts, which are based on the same metric as the panel.
func (p *panel) linkRunbooks(alerts ...string) *panel {
	for _, name := range alerts {
		p.Links = append(p.Links, link{
			Title: "Runbook: " + name, Type: "link", Icon: "doc", URL: runbookBaseURL + docs.RunbookName(name) + ".md", Tags: []string{}, TargetBlank: true,
		})
	}
	return p
}

// dashboardLink returns a data link to the bundled dashboard with the given UID. The link sets that dashboard's
// variables from the labels of the clicked series.
func dashboardLink(title, uid string, labels ...string) link {
	query := []string{"${datasource:queryparam}", "${__url_time_range}"}
	for _, l := range labels {
		query = append(query, "var-"+l+"=${__field.labels."+l+":percentencode}")
	}
	return link{Title: title, Type: "link", URL: "/d/" + uid + "?" + strings.Join(query, "&"), Tags: []string{}}
}

// forTableCell adapts the link for table cells, where labels are fields of the row.
func (l link) forTableCell() link {
	l.URL = strings.ReplaceAll(l.URL, "__field.labels.", "__data.fields.")
	return l
}

func (p *panel) dataLink(l link) *panel {
	p.FieldConfig.Defaults.Links = append(p.FieldConfig.Defaults.Links, l)
	return p
}

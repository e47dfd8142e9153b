package main

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// base is the URL of the runbooks. The server and `render` can replace it.
const base = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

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

func (p *panel) between(low, high float64) *panel {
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

// logarithmic is for latency: on a linear scale, a limit of 100 ms would
// flatten a line at 1 ms.
func (p *panel) logarithmic() *panel {
	delete(p.FieldConfig.Defaults.Custom, "axisSoftMin")
	return p.custom("fillOpacity", 0).custom("scaleDistribution", map[string]any{"type": "log", "log": 10})
}

// valued shows the last and the largest value in the legend.
func (p *panel) valued() *panel {
	return p.option("legend", legendOf("table", "lastNotNull", "max"))
}

// names shows the name of a series even if it is the only one. With names alone, an empty tile would be blank.
func (p *panel) names() *panel {
	return p.option("textMode", "value_and_name").option("wideLayout", false)
}

func (p *panel) override(id string, what any, properties ...property) *panel {
	p.FieldConfig.Overrides = append(p.FieldConfig.Overrides, override{matcher{id, what}, properties})
	return p
}

// How the line of a limit is drawn.
var (
	dashed   = property{"custom.lineStyle", map[string]any{"fill": "dash", "dash": []int{8, 6}}}
	unfilled = property{"custom.fillOpacity", 0}
)

// limits draws thresholds as dashed lines, at most two: one for warnings and one for critical alerts.
// If several clusters are selected, it draws the strictest threshold.
func (p *panel) limits(thresholds ...string) *panel {
	return p.limitsWhile(p.Targets[0].Expr, thresholds...)
}

// limitsWhile draws the lines only while a query has results. A line alone would hide the text "No data".
func (p *panel) limitsWhile(query string, thresholds ...string) *panel {
	for i, threshold := range thresholds {
		t := q([]string{"warning threshold", "critical threshold"}[i], "min("+threshold+")\nand on ()\n("+query+")")
		t.RefID = []string{"Limit", "Critical"}[i]
		p.Targets = append(p.Targets, t)
		fixed := property{"color", color{"fixed", []string{"orange", "red"}[i]}}
		unlisted := property{"custom.hideFrom", map[string]bool{"legend": true, "tooltip": false, "viz": false}}
		p.override("byFrameRefID", t.RefID, fixed, dashed, unfilled, unlisted)
	}
	return p
}

// fixedLimits draws thresholds that are constants in the rules.
func (p *panel) fixedLimits(values ...float64) *panel {
	p.FieldConfig.Defaults.Thresholds = steps("transparent", values[0], "orange")
	if len(values) > 1 {
		p.FieldConfig.Defaults.Thresholds = steps("transparent", values[0], "orange", values[1], "red")
	}
	return p.custom("thresholdsStyle", map[string]any{"mode": "dashed"})
}

// colors sets the colour from each value on: colors("green", 1, "red").
func (p *panel) colors(first string, from ...any) *panel {
	p.FieldConfig.Defaults.Thresholds = steps(first, from...)
	return p
}

func steps(first string, from ...any) *thresholds {
	t := &thresholds{Mode: "absolute", Steps: []step{{nil, first}}}
	for i := 0; i+1 < len(from); i += 2 {
		t.Steps = append(t.Steps, step{from[i], from[i+1].(string)})
	}
	return t
}

func (p *panel) words(m []mapping) *panel {
	p.FieldConfig.Defaults.Mappings = m
	return p
}

// runbooks links to the runbooks of the alerts on the same metric.
func (p *panel) runbooks(alerts ...string) *panel {
	for _, name := range alerts {
		p.Links = append(p.Links, link{
			Title: "Runbook: " + name, Type: "link", Icon: "doc", URL: base + docs.RunbookName(name) + ".md", Tags: []string{}, TargetBlank: true,
		})
	}
	return p
}

// to links a value to one of our dashboards, and sets its variables from the
// labels of the row or series.
func to(title, uid string, labels ...string) link {
	query := []string{"${datasource:queryparam}", "${__url_time_range}"}
	for _, l := range labels {
		query = append(query, "var-"+l+"=${__field.labels."+l+":percentencode}")
	}
	return link{Title: title, Type: "link", URL: "/d/" + uid + "?" + strings.Join(query, "&"), Tags: []string{}}
}

// row turns the link into one for table cells.
func (l link) row() link {
	l.URL = strings.ReplaceAll(l.URL, "__field.labels.", "__data.fields.")
	return l
}

func (p *panel) linked(l link) *panel {
	p.FieldConfig.Defaults.Links = append(p.FieldConfig.Defaults.Links, l)
	return p
}

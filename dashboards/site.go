package dashboards

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Render is like [JSON], but adapts the dashboard to the label names, selector and alert limits in site.
func Render(name, runbooks string, site promql.Site) ([]byte, error) {
	if site.IsDefault() {
		return JSON(name, runbooks)
	}

	form, err := Form(name)
	if err != nil {
		return nil, err
	}
	site.Selector = escapeJSON(site.Selector)
	return replaceRunbookBaseURL([]byte(site.Fill(form)), runbooks), nil
}

// Form returns a dashboard's JSON with a placeholder (a slot) for each site-specific value, which the Helm
// chart fills in. The selector's placeholders are inside JSON strings, so the selector must be JSON-escaped.
func Form(name string) (string, error) { return new(formBuilder).build(name) }

// Queries returns the PromQL queries of a dashboard's panels, annotations and variables.
func Queries(name string) ([]string, error) {
	f := formBuilder{onlyCollects: true}
	_, err := f.build(name)
	return f.queries, err
}

func (f *formBuilder) build(name string) (form string, _ error) {
	text, err := JSON(name, "")
	if err != nil {
		return "", err
	}

	f.source, f.isNative = string(text), name == "native"
	top, err := readNode(json.NewDecoder(strings.NewReader(f.source)), f.source, nil)
	if err != nil {
		return "", fmt.Errorf("dashboard %s: %w", name, err)
	}

	result := f.entryText(top) + f.source[top.to:]
	if f.err != nil {
		return "", fmt.Errorf("dashboard %s: %w", name, f.err)
	}
	return result, nil
}

type formBuilder struct {
	source   string
	isNative bool
	err      error

	// If onlyCollects is set, the queries are listed as they stand in source. That saves parsing and rewriting them.
	onlyCollects bool
	queries      []string
}

// entryText returns the JSON text of n, including its key, with placeholders in place of site-specific values.
func (f *formBuilder) entryText(n *jsonNode) string {
	key, value := f.source[n.from:n.start], f.valueText(n)
	switch {
	case n.key == promql.Cluster && n.parent.key == "indexByName":
		return `"` + promql.ClusterSlot + `": ` + value + promql.KeepSlot(`, "LABEL": `+value)
	case n.key == promql.Cluster:
		return `"` + promql.ClusterSlot + `": ` + value
	case n.key == "Time" && n.parent.key == "excludeByName":
		return key + value + promql.KeepSlot(`, "`+rowKeyColumn+`": true`)
	case n.stringField("type") == "datasource":
		return value + f.keptLabelVariables(n.parent.children[1])
	}
	return key + value
}

func (f *formBuilder) valueText(n *jsonNode) string {
	switch value := n.value.(type) {
	case string:
		return `"` + escapeJSON(f.stringWithSlots(n, value)) + `"`
	case float64:
		return f.numberWithSlot(n, value)
	}

	var all strings.Builder
	done := n.start
	for _, child := range n.children {
		all.WriteString(f.source[done:child.from] + f.entryText(child))
		done = child.to
	}
	return all.String() + f.source[done:n.to]
}

// clusterInLink matches the URL parameter that sets a link's cluster variable from the clicked series or table row.
var clusterInLink = lazyregexp.New(`var-cluster=(\$\{[\w.]+\.)cluster(:\w+\})`)

func (f *formBuilder) stringWithSlots(n *jsonNode, text string) string {
	switch n.key {
	case "expr":
		if n.parent.stringField("format") == "table" {
			return withRowKeys(f.queryWithSlots(text))
		}
		return f.queryWithSlots(text)
	case "query", "definition":
		return f.variableQueryWithSlots(text)
	case "regex":
		return strings.Replace(text, `\bcluster=`, `\b`+promql.ClusterSlot+"=", 1)
	case "legendFormat", "textFormat":
		if strings.Contains(text, "{{cluster}}") || strings.Contains(text, "{{instance}}") {
			return promql.KeepSlot("{{LABEL}} ") + strings.ReplaceAll(text, "{{cluster}}", "{{"+promql.ClusterSlot+"}}")
		}
	case "tagKeys":
		return withClusterSlot(text) + promql.KeepSlot(",LABEL")
	case "url":
		return clusterInLink.ReplaceAllString(text,
			"var-cluster=${1}"+promql.ClusterSlot+"${2}"+promql.KeepSlot("&var-label_LABEL=${1}LABEL${2}"))
	}
	return text
}

// withClusterSlot replaces the cluster label in a comma-separated list of label names with its placeholder.
func withClusterSlot(list string) string {
	labels := strings.Split(list, ",")
	if i := slices.Index(labels, promql.Cluster); i >= 0 {
		labels[i] = promql.ClusterSlot
	}
	return strings.Join(labels, ",")
}

// rowKeyColumn names a hidden table column that is derived from a label in prometheus.keep_labels, and has a value
// even if a series lacks that label. Without this column, Grafana would merge such a series into the rows of
// all clusters that have the same name.
const rowKeyColumn = "row_of_LABEL"

func withRowKeys(query string) string {
	return promql.KeepSlot("label_join(") + query + promql.KeepSlot(`, "`+rowKeyColumn+`", "=", "LABEL", "LABEL")`)
}

// keepSlotWithoutCluster matches the placeholder for prometheus.keep_labels in a "by" clause that does not group by
// cluster. The placeholder is removed from such clauses.
var keepSlotWithoutCluster = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`( by \([\w, ]+)` + promql.KeepSlot(", LABEL"))
})

func (f *formBuilder) queryWithSlots(query string) string {
	if f.onlyCollects {
		f.queries = append(f.queries, query)
		return query
	}

	const chosen, chosenOrNone = `,LABEL=~"$label_LABEL"`, `,LABEL=~"$label_LABEL|"`
	result, err := promql.QueryForm(query, promql.Options{Native: f.isNative, KeepMatcher: chosen})
	f.err = errors.Join(f.err, err)

	// An alert without a cluster label, such as the alert for an exporter that is down, may also lack the
	// labels in prometheus.keep_labels. Their matchers must therefore accept an empty value.
	const noCluster = "ALERTS{" + promql.ClusterSlot + `=""`
	result = strings.ReplaceAll(result, noCluster+promql.KeepSlot(chosen), noCluster+promql.KeepSlot(chosenOrNone))

	// On the Native dashboard, a cluster matcher that follows the instance matcher marks one side of a join.
	// The other side already filters by prometheus.keep_labels, so the duplicate matchers are removed here.
	for _, match := range []string{`=~"$cluster"`, `=""`} {
		joined := `"$instance",` + promql.ClusterSlot + match
		result = strings.ReplaceAll(result, joined+promql.KeepSlot(chosen), joined)
	}

	return keepSlotWithoutCluster().ReplaceAllString(result, "$1")
}

// variableQuery matches the functions that Grafana puts around the query of a variable.
var variableQuery = lazyregexp.New(`(?s)^(label_values|query_result)\((.+?)(?:(, )(\w+))?\)$`)

func (f *formBuilder) variableQueryWithSlots(text string) string {
	m := variableQuery.FindStringSubmatch(text)
	if m == nil {
		return text // Not a query: the datasource variable holds a data source type here.
	}
	return m[1] + "(" + f.queryWithSlots(m[2]) + m[3] + withClusterSlot(m[4]) + ")"
}

// keptLabelVariableJSON is the JSON template of a dashboard variable that filters by a label in
// prometheus.keep_labels. Its "All" option also matches series without the label.
const keptLabelVariableJSON = `,
      {
        "name": "label_LABEL", "label": "LABEL", "type": "query",
        "datasource": {"type": "prometheus", "uid": "${datasource}"},
        "query": {"qryType": 1, "query": %[1]q, "refId": "PrometheusVariableQueryEditor-VariableQuery"},
        "definition": %[1]q, "regex": "", "refresh": 2, "sort": 1, "hide": 0,
        "multi": true, "includeAll": true, "allValue": ".*",
        "current": {"selected": true, "text": ["All"], "value": ["$__all"]}
      }`

// keptLabelVariables returns a placeholder that expands to one dashboard variable for each label in
// prometheus.keep_labels. These variables take their values from the metric that the variable next queries.
func (f *formBuilder) keptLabelVariables(next *jsonNode) string {
	metrics, err := promql.Metrics(variableQuery.ReplaceAllString(next.stringField("definition"), "$2"))
	if err != nil {
		f.err = errors.Join(f.err, err)
		return ""
	}
	return promql.KeepSlot(fmt.Sprintf(keptLabelVariableJSON, "label_values("+metrics[0]+", LABEL)"))
}

// limitsByPanelTitle maps panel titles on the Native dashboard to the alert limits that the panel shows as threshold
// lines or colours.
var limitsByPanelTitle = map[string][]string{
	"Member details":                         {config.ThresholdDBQuotaRatioWarning, config.ThresholdDBQuotaRatioCritical},
	"Quota used":                             {config.ThresholdDBQuotaRatioWarning, config.ThresholdDBQuotaRatioCritical},
	"Pending proposals":                      {config.ThresholdMaxPendingProposals},
	"WAL fsync p99 (lower bound)":            {config.ThresholdWALFsyncWarning, config.ThresholdWALFsyncCritical},
	"Backend commit p99 (lower bound)":       {config.ThresholdBackendCommit},
	"Peer round-trip time p25 (lower bound)": {config.LimitPeerRoundTrip},
}

// numberWithSlot returns the JSON text of a number. If the number is a panel threshold that equals the default of a
// configurable alert limit, it returns that limit's placeholder instead.
func (f *formBuilder) numberWithSlot(n *jsonNode, value float64) string {
	text := f.source[n.start:n.to]
	if !f.isNative || n.key != "value" {
		return text
	}

	for _, limit := range config.NativeLimits() {
		if limit.Value == value && slices.Contains(limitsByPanelTitle[n.panelTitle()], limit.Name) {
			return promql.LimitSlot(limit.Name, text)
		}
	}
	return text
}

package dashboards

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Render is like [JSON], with the labels and limits of a site.
func Render(name, runbooks string, site promql.Site) ([]byte, error) {
	if site.IsDefault() {
		return JSON(name, runbooks)
	}

	form, err := Form(name)
	if err != nil {
		return nil, err
	}
	site.Selector = escaped(site.Selector)
	return withRunbooks([]byte(site.Fill(form)), runbooks)
}

// Form returns a dashboard with a slot wherever sites differ, for the Helm chart to fill. The slots
// of the selector stand inside of JSON strings.
func Form(name string) (string, error) {
	text, err := JSON(name, "")
	if err != nil {
		return "", err
	}

	f := form{text: string(text), native: name == "native"}
	top, err := readNode(json.NewDecoder(strings.NewReader(f.text)), f.text, nil)
	if err != nil {
		return "", fmt.Errorf("dashboard %s: %w", name, err)
	}

	result := f.of(top) + f.text[top.to:]
	if f.err != nil {
		return "", fmt.Errorf("dashboard %s: %w", name, f.err)
	}
	return result, nil
}

type form struct {
	text   string
	native bool
	err    error
}

// of returns the form of a node with its key.
func (f *form) of(n *node) string {
	key, value := f.text[n.from:n.start], f.value(n)
	switch {
	case n.key == promql.Cluster && n.parent.key == "indexByName":
		return `"` + promql.ClusterSlot + `": ` + value + promql.KeepSlot(`, "LABEL": `+value)
	case n.key == promql.Cluster:
		return `"` + promql.ClusterSlot + `": ` + value
	case n.key == "Time" && n.parent.key == "excludeByName":
		return key + value + promql.KeepSlot(`, "`+rowKey+`": true`)
	case n.get("type") == "datasource":
		return value + f.keptVariables(n.parent.children[1])
	}
	return key + value
}

func (f *form) value(n *node) string {
	switch value := n.value.(type) {
	case string:
		return `"` + escaped(f.textValue(n, value)) + `"`
	case float64:
		return f.number(n, value)
	}

	var all strings.Builder
	done := n.start
	for _, child := range n.children {
		all.WriteString(f.text[done:child.from] + f.of(child))
		done = child.to
	}
	return all.String() + f.text[done:n.to]
}

// clusterInLink matches where a link passes on the cluster of a series or a row.
var clusterInLink = regexp.MustCompile(`var-cluster=(\$\{[\w.]+\.)cluster(:\w+\})`)

func (f *form) textValue(n *node, text string) string {
	switch n.key {
	case "expr":
		if n.parent.get("format") == "table" {
			return withRowKeys(f.query(text))
		}
		return f.query(text)
	case "query", "definition":
		return f.variable(text)
	case "regex":
		return strings.Replace(text, `\bcluster=`, `\b`+promql.ClusterSlot+"=", 1)
	case "legendFormat", "textFormat":
		if strings.Contains(text, "{{cluster}}") || strings.Contains(text, "{{instance}}") {
			return promql.KeepSlot("{{LABEL}} ") + strings.ReplaceAll(text, "{{cluster}}", "{{"+promql.ClusterSlot+"}}")
		}
	case "tagKeys":
		return renamed(text) + promql.KeepSlot(",LABEL")
	case "url":
		return clusterInLink.ReplaceAllString(text,
			"var-cluster=${1}"+promql.ClusterSlot+"${2}"+promql.KeepSlot("&var-label_LABEL=${1}LABEL${2}"))
	}
	return text
}

// renamed returns the form of labels that are separated by commas.
func renamed(list string) string {
	labels := strings.Split(list, ",")
	if i := slices.Index(labels, promql.Cluster); i >= 0 {
		labels[i] = promql.ClusterSlot
	}
	return strings.Join(labels, ",")
}

// rowKey is a hidden column that has a value even if its kept label has none. Grafana would merge a
// result without that label into the rows of all clusters of the same name.
const rowKey = "row_of_LABEL"

func withRowKeys(query string) string {
	return promql.KeepSlot("label_join(") + query + promql.KeepSlot(`, "`+rowKey+`", "=", "LABEL", "LABEL")`)
}

// acrossClusters matches the kept labels in an aggregation that does not keep the cluster.
var acrossClusters = regexp.MustCompile(`( by \([\w, ]+)` + promql.KeepSlot(", LABEL"))

func (f *form) query(query string) string {
	const chosen, chosenOrNone = `,LABEL=~"$label_LABEL"`, `,LABEL=~"$label_LABEL|"`
	result, err := promql.QueryForm(query, promql.Options{Native: f.native, KeepMatcher: chosen})
	f.err = errors.Join(f.err, err)

	// An alert that names no cluster, such as that of a dead exporter, may lack the kept labels too.
	const noCluster = "ALERTS{" + promql.ClusterSlot + `=""`
	result = strings.ReplaceAll(result, noCluster+promql.KeepSlot(chosen), noCluster+promql.KeepSlot(chosenOrNone))

	// Native puts the cluster after the instance where the other side of a join selects the kept labels.
	for _, match := range []string{`=~"$cluster"`, `=""`} {
		joined := `"$instance",` + promql.ClusterSlot + match
		result = strings.ReplaceAll(result, joined+promql.KeepSlot(chosen), joined)
	}

	return acrossClusters.ReplaceAllString(result, "$1")
}

// variableQuery matches the functions that Grafana puts around the query of a variable.
var variableQuery = regexp.MustCompile(`(?s)^(label_values|query_result)\((.+?)(?:(, )(\w+))?\)$`)

func (f *form) variable(text string) string {
	m := variableQuery.FindStringSubmatch(text)
	if m == nil {
		return text // It is the type of the data source.
	}
	return m[1] + "(" + f.query(m[2]) + m[3] + renamed(m[4]) + ")"
}

// keptVariable chooses among the values of a kept label. Its "All" matches series without the label too.
const keptVariable = `,
      {
        "name": "label_LABEL", "label": "LABEL", "type": "query",
        "datasource": {"type": "prometheus", "uid": "${datasource}"},
        "query": {"qryType": 1, "query": %[1]q, "refId": "PrometheusVariableQueryEditor-VariableQuery"},
        "definition": %[1]q, "regex": "", "refresh": 2, "sort": 1, "hide": 0,
        "multi": true, "includeAll": true, "allValue": ".*",
        "current": {"selected": true, "text": ["All"], "value": ["$__all"]}
      }`

// keptVariables returns the variables for kept labels, which read the same metric as the next variable.
func (f *form) keptVariables(next *node) string {
	metrics, err := promql.Metrics(variableQuery.ReplaceAllString(next.get("definition"), "$2"))
	if err != nil {
		f.err = errors.Join(f.err, err)
		return ""
	}
	return promql.KeepSlot(fmt.Sprintf(keptVariable, "label_values("+metrics[0]+", LABEL)"))
}

// limited has the limits of the native rules that each panel of Native shows as lines or colours.
var limited = map[string][]string{
	"Member details":                         {config.ThresholdDBQuotaRatioWarning, config.ThresholdDBQuotaRatioCritical},
	"Quota used":                             {config.ThresholdDBQuotaRatioWarning, config.ThresholdDBQuotaRatioCritical},
	"Pending proposals":                      {config.ThresholdMaxPendingProposals},
	"WAL fsync p99 (lower bound)":            {config.ThresholdWALFsyncWarning, config.ThresholdWALFsyncCritical},
	"Backend commit p99 (lower bound)":       {config.ThresholdBackendCommit},
	"Peer round-trip time p25 (lower bound)": {config.LimitPeerRoundTrip},
}

// number makes a slot of a threshold that is the default of a limit.
func (f *form) number(n *node, value float64) string {
	text := f.text[n.start:n.to]
	if !f.native || n.key != "value" {
		return text
	}

	for _, limit := range config.NativeLimits() {
		if limit.Value == value && slices.Contains(limited[n.title()], limit.Name) {
			return promql.LimitSlot(limit.Name, text)
		}
	}
	return text
}

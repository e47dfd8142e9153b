package promcheck

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// Series returns the sorted names of all series that the given rule sets record or read, including in
// annotations. It also includes the series read by their dashboards and by history queries.
func Series(sets ...string) ([]string, error) {
	var names []string
	for _, set := range sets {
		ofRules, err := ruleQueries(set)
		if err != nil {
			return nil, err
		}
		ofDashboards, err := dashboardQueries(set)
		if err != nil {
			return nil, err
		}

		for _, query := range slices.Concat(ofRules, ofDashboards, historyQueries(set)) {
			read, err := promql.Metrics(query)
			if err != nil {
				return nil, fmt.Errorf("rules %s: %w", set, err)
			}
			names = append(names, read...)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

func ruleQueries(set string) ([]string, error) {
	all, err := readRules(set, rules.Options{})
	if err != nil {
		return nil, err
	}

	// A ruler that stores its series remotely reads ALERTS_FOR_STATE back when it restarts.
	queries := []string{"ALERTS", "ALERTS_FOR_STATE"}
	for _, r := range all {
		queries = append(queries, r.Expr)
		if r.Record != "" {
			queries = append(queries, r.Record)
		}
		for key, text := range r.Annotations {
			inText, err := promql.TemplateQueries(text)
			if err != nil {
				return nil, fmt.Errorf("annotation %s of rule %s: %w", key, r.name(), err)
			}
			queries = append(queries, inText...)
		}
	}
	return queries, nil
}

// SetOfDashboard returns the rule set that uses the same metrics as a dashboard. That is the set with the
// dashboard's name if there is one, and the exporter set otherwise.
func SetOfDashboard(name string) string {
	if slices.Contains(rules.Names, name) {
		return name
	}
	return rules.Exporter
}

func dashboardQueries(set string) ([]string, error) {
	all, err := dashboards.All()
	if err != nil {
		return nil, err
	}

	var queries []string
	for _, d := range all {
		if SetOfDashboard(d.Name) != set {
			continue
		}
		text, err := dashboards.JSON(d.Name, "")
		if err != nil {
			return nil, err
		}
		var tree any
		if err := json.Unmarshal(text, &tree); err != nil {
			return nil, fmt.Errorf("dashboard %s: %w", d.Name, err)
		}
		queries = append(queries, queriesIn("", tree)...)
	}
	return queries, nil
}

// variableQuery matches the Grafana functions that wrap the PromQL query of a dashboard variable.
var variableQuery = lazyregexp.New(`(?s)^(?:label_values\((.*),\s*\w+\)|query_result\((.*)\))$`)

// queriesIn recursively collects the panel, annotation and variable queries from the JSON value stored under key.
func queriesIn(key string, value any) (queries []string) {
	switch value := value.(type) {
	case map[string]any:
		for key, child := range value {
			queries = append(queries, queriesIn(key, child)...)
		}
	case []any:
		for _, child := range value {
			queries = append(queries, queriesIn(key, child)...)
		}
	case string:
		if key == "expr" || key == "definition" {
			queries = append(queries, variableQuery.ReplaceAllString(value, "$1$2"))
		}
	}
	return queries
}

// historyQueries returns the series that internal/keep/store/prometheus reads, including both the classic and
// the native form of each histogram.
func historyQueries(set string) []string {
	if set != rules.Exporter {
		return nil
	}

	queries := []string{memberInfo, store.SecondsMetric, store.LastMetric}
	for _, m := range store.Metrics {
		queries = append(queries, m.Metric, strings.TrimSuffix(m.Metric, "_bucket"))
		if m.Cluster != "" {
			queries = append(queries, m.Cluster)
		}
	}
	return queries
}

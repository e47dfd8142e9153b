package promcheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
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

		for _, query := range unique(slices.Concat(ofRules, ofDashboards, historyQueries(set))) {
			read, err := promql.Metrics(query)
			if err != nil {
				return nil, fmt.Errorf("rules %s: %w", set, err)
			}
			names = append(names, read...)
		}
	}
	return unique(names), nil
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

// dashboardQueries returns the queries of a set's dashboards. A dashboard belongs to the set of the same name if
// there is one, and to the exporter set otherwise.
func dashboardQueries(set string) (queries []string, _ error) {
	all, err := dashboards.All()
	for _, d := range all {
		if d.Name == set || set == rules.Exporter && !slices.Contains(rules.Names, d.Name) {
			own, readErr := dashboards.Queries(d.Name)
			queries, err = append(queries, own...), errors.Join(err, readErr)
		}
	}
	return queries, err
}

// historyQueries returns the series that internal/keep/store/prometheus reads, including both the classic and
// the native form of each histogram.
func historyQueries(set string) []string {
	if set != rules.Exporter {
		return nil
	}

	queries := []string{memberInfo, store.SecondsMetric, store.LastMetric, store.TermMetric}
	for _, m := range store.Metrics {
		queries = append(queries, m.Metric, strings.TrimSuffix(m.Metric, "_bucket"))
		if m.Cluster != "" {
			queries = append(queries, m.Cluster)
		}
	}
	return queries
}

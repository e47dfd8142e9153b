package testfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// series is an input of a test.
type series struct {
	name    string
	labels  map[string]string
	values  string
	comment string
}

// seriesOf returns the series of an example with the labels and the limits of a cluster.
func (o Options) seriesOf(e Example, c Cluster, quiet bool) (all []series, _ error) {
	for _, in := range e.Inputs {
		name, labels, err := promql.ParseSeries(in.Series)
		if err != nil {
			return nil, err
		}
		s := series{name: name, labels: labels, values: in.Values}
		if quiet {
			s.values = cmp.Or(in.Quiet, in.Values)
		}
		if factor := e.factor(name, c); labels["le"] != "" {
			labels["le"] = scale(labels["le"], factor)
		} else {
			s.values = scale(s.values, factor)
		}
		all = append(all, s)
	}
	if o.Set == rulefile.Exporter {
		all = append(all, thresholds(e, c, all)...)
	}

	for _, s := range all {
		if replaced, ok := s.labels["exported_"+promql.Cluster]; ok {
			delete(s.labels, "exported_"+promql.Cluster)
			s.labels["exported_"+o.Site.Label()] = replaced
		}
		_, named := s.labels[promql.Cluster]
		delete(s.labels, promql.Cluster)
		maps.Copy(s.labels, c.identity)
		if !named {
			delete(s.labels, o.Site.Label())
		}
	}

	if o.Set == rulefile.Native {
		return all, satisfy(o.Site.Selector, lists.Filter(all, func(s series) bool { return s.name != "ALERTS" }))
	}
	return all, satisfy(c.Volume, lists.Filter(all, func(s series) bool { return strings.HasPrefix(s.name, "node_") }))
}

// thresholds returns the series from which the exporter's rules read the limits of an example.
func thresholds(e Example, c Cluster, inputs []series) (all []series) {
	exporter := lists.First(inputs, func(s series) bool { return s.name == "etcd_monitor_cluster_up" }).labels
	for _, name := range slices.Sorted(maps.Keys(e.Limits)) {
		value := e.limit(name, c)
		s := series{name: "etcd_monitor_threshold", values: FormatNumber(value) + "x", labels: map[string]string{
			promql.Cluster: c.Name, "name": name, "job": cmp.Or(exporter["job"], "etcd-monitor"), "instance": cmp.Or(exporter["instance"], "monitor:8080"),
		}}
		if own, isSet := c.Limits[name]; isSet && own != value {
			s.comment = "This case needs this limit. Yours is " + FormatNumber(own) + "."
		}
		all = append(all, s)
	}
	return all
}

// satisfy changes the labels of series so that a selector matches them. Values that differed still differ.
func satisfy(selector string, all []series) error {
	used := map[string][]string{}
	for _, s := range all {
		for name, value := range s.labels {
			used[name] = lists.AppendNew(used[name], value)
		}
	}
	accepted, err := promql.Matching(selector, used)
	if err != nil {
		return err
	}

	for name, values := range accepted {
		spare := lists.Filter(values, func(v string) bool { return !slices.Contains(used[name], v) })
		replacements := map[string]string{}
		for _, s := range all {
			old := s.labels[name]
			if _, replaced := replacements[old]; !replaced {
				switch {
				case slices.Contains(values, old):
					replacements[old] = old
				case len(spare) > 0:
					replacements[old], spare = spare[0], spare[1:]
				case len(values) > 0 && old == "":
					replacements[old] = values[0]
				default:
					return fmt.Errorf("cannot make up enough values of the label %s that match {%s}", name, selector)
				}
			}
			s.labels[name] = replacements[old]
		}
	}
	return nil
}

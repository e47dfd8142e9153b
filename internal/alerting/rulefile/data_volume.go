package rulefile

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// DataVolume is the name of the rules on node_exporter's metrics. It is not in Names, because these rules become
// part of the Exporter rules, and have their origin. Sites that do not load those can render them separately.
const DataVolume = "data-volume"

// volumeRecords are the rules in data-volume.yml that have a term for each cluster.
var volumeRecords = []string{"etcd_monitor:volume_avail_bytes", "etcd_monitor:volume_inodes_free_ratio"}

const noRoomAlert = "EtcdDataVolumeNoRoomToDefragment"

// The expressions of volumeRecords are written for this selector and this cluster.
const (
	exampleMatchers = `job="node"`
	exampleCluster  = `"default"`
)

// volumeSeparator joins the clusters in the expressions of volumeRecords. No other line there may start with "or".
const volumeSeparator = "\nor "

// WithDataVolumes returns o with the clusters' data volumes.
func (o Options) WithDataVolumes(volumes []config.DataVolume) Options {
	o.volumes = volumes
	return o
}

// volumeExpressions returns the expressions of the DataVolume rules that depend on the clusters, by their names.
func volumeExpressions(files fs.FS, o Options) (map[string]string, error) {
	top, err := readWithPlaceholders(files, DataVolume)
	if err != nil {
		return nil, err
	}

	expressions := map[string]string{}
	for _, rule := range rulesOf(top) {
		switch name, form := nameOf(rule), yamlnode.Text(rule, "expr"); {
		case slices.Contains(volumeRecords, name):
			terms := lists.Map(o.volumes, func(volume config.DataVolume) string { return volumeTerm(form, volume, o.Site) })
			expressions[name] = union(terms)
		case name == noRoomAlert:
			// node_exporter's targets need not agree with etcd's on a kept label, so volumes and databases are
			// joined by the cluster's name alone.
			expressions[name] = promql.Site{ClusterLabel: o.Site.ClusterLabel}.Fill(form)
		}
	}
	return expressions, nil
}

// longestChain is the number of terms that union joins without parentheses.
const longestChain = 8

// union joins the terms as a balanced tree. In a chain, Prometheus would copy all series to the left at each "or".
func union(terms []string) string {
	if len(terms) <= longestChain {
		return strings.Join(terms, volumeSeparator)
	}
	middle := len(terms) / 2
	return "(" + union(terms[:middle]) + ")" + volumeSeparator + "(" + union(terms[middle:]) + ")"
}

// termsOf undoes union. Each term is a call whose last argument is a string.
func termsOf(expr string) []string {
	return lists.Map(strings.Split(expr, volumeSeparator), func(term string) string { return strings.Trim(term, "()") + ")" })
}

func nameOf(rule *yaml.Node) string {
	return yamlnode.Text(rule, "record") + yamlnode.Text(rule, "alert")
}

// volumeTerm fills in the form of one of volumeRecords for a cluster. A kept label comes from the cluster's
// configuration, or else from node_exporter's series.
func volumeTerm(form string, volume config.DataVolume, site promql.Site) string {
	// Two series that differed only in a label would collide when it is overwritten.
	ofTargets := site
	ofTargets.Keep = slices.DeleteFunc(slices.Clone(site.Keep), func(name string) bool { return volume.Labels[name] != "" })

	own := strings.NewReplacer(exampleMatchers, volume.Matchers, exampleCluster, quoteReplacement(volume.Cluster))
	expr := own.Replace(ofTargets.Fill(form))

	for name, value := range site.Kept(volume.Labels) {
		expr = fmt.Sprintf(`label_replace(%s, %q, %s, "", "")`, expr, name, quoteReplacement(value))
	}
	return expr
}

// quoteReplacement quotes a text for label_replace, which would take a $ for a reference to a capture group.
func quoteReplacement(text string) string {
	return fmt.Sprintf("%+q", strings.ReplaceAll(text, "$", "$$"))
}

package promcheck

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// volumeFacts holds what Prometheus stores about the configured data volumes.
type volumeFacts struct {
	set *setFacts
	// configured and matched have one element for each cluster. matched lists its writable file systems.
	configured []config.DataVolume
	matched    [][]sample
	err        error
}

// expectVolumes adds the rules for the clusters' data volumes to those that must be loaded.
func (f *facts) expectVolumes(volumes []config.DataVolume, custom ...config.CustomRule) error {
	if len(volumes) == 0 {
		return nil
	}

	set, err := readSet(rulefile.DataVolume, f.site, volumes, custom...)
	if err != nil {
		return err
	}
	set.alertLabels = append(f.site.Identity(), "instance", config.VolumeLabel)

	f.volumes = &volumeFacts{set: &setFacts{ruleSet: set}, configured: volumes, matched: make([][]sample, len(volumes))}
	f.sets = append(f.sets, f.volumes.set)
	return nil
}

// collectVolumes queries node_exporter's series, not the recorded ones, so that it can judge a selector before
// the rules are loaded.
func (p *prometheus) collectVolumes(ctx context.Context, v *volumeFacts) error {
	const writable = "group by (%[1]s) (node_filesystem_avail_bytes{%[2]s} unless node_filesystem_readonly{%[2]s} == 1)"

	all := queryBatch{}
	for i, volume := range v.configured {
		all[&v.matched[i]] = fmt.Sprintf(writable, strings.Join(v.set.alertLabels, ", "), volume.Matchers)
	}
	return p.runQueries(ctx, all)
}

// judgeVolumes compares the rules for the data volumes with the loaded ones, and reports selectors that match nothing.
func (j *judgement) judgeVolumes() {
	if j.volumes == nil {
		return
	}

	// If this server evaluates no bundled rules at all, judgeRules has said so.
	if loaded := filter(j.rules.value, j.volumes.set.owns); len(loaded) > 0 || len(j.report.Rules) > 0 {
		j.compareRules(j.volumes.set, loaded)
	}

	if j.volumes.err != nil {
		j.reportUnchecked(subjectSeries, "data volumes: %v", j.volumes.err)
		return
	}
	for i, volume := range j.volumes.configured {
		if len(j.volumes.matched[i]) == 0 {
			j.addFinding(Finding{
				Code: codeVolumeUnmatched, Severity: cluster.Critical,
				Text: "The `data_volume` of these clusters matches no writable file system, so a full disk raises no alert.",
				Advice: "Compare it with the labels of `node_filesystem_avail_bytes`: `mountpoint` is a mount point, not the data directory. " +
					filterAdvice,
			}, sanitize(volume.Cluster+": {"+volume.Matchers+"}"))
		}
	}
}

// volumeClusters returns the clusters that have a data volume. Their markers carry the labels of their alerts.
func (f *facts) volumeClusters() (all []*scrapedCluster) {
	if f.volumes == nil {
		return nil
	}

	for i, volume := range f.volumes.configured {
		identity := labels{f.site.Label(): volume.Cluster}
		maps.Insert(identity, f.site.Kept(volume.Labels))

		markers := slices.Clone(f.volumes.matched[i])
		if len(markers) == 0 {
			markers = []sample{{}}
		}
		all = append(all, &scrapedCluster{set: f.volumes.set, identity: identity, markers: markers})
	}
	return all
}

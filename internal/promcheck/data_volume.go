package promcheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// volumeFacts holds what Prometheus stores about the configured data volumes.
type volumeFacts struct {
	set *setFacts
	// configured and matched have one element for each cluster. matched lists its writable file systems.
	configured []config.DataVolume
	matched    [][]sample
	// advertised has a sample for each client URL of each member that an exporter knows.
	advertised []sample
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

	all := queryBatch{&v.advertised: "etcd_monitor_member_advertised_reachable"}
	for i, volume := range v.configured {
		all[&v.matched[i]] = fmt.Sprintf(writable, strings.Join(v.set.alertLabels, ", "), volume.Matchers)
	}
	return p.runQueries(ctx, all)
}

// judgeVolumes compares the rules for the data volumes with the loaded ones, and reports what each selector matches.
func (j *judgement) judgeVolumes() {
	if j.volumes == nil {
		return
	}

	// If this server evaluates no bundled rules at all, judgeRules has said so.
	if loaded := filter(j.rules.value, j.volumes.set.owns); len(loaded) > 0 || len(j.report.Rules) > 0 {
		if hasReleases(loaded) {
			loaded = j.extractScopes(filter(loaded, j.isForConfiguredVolumes))
		}
		for _, r := range j.volumes.set.rules {
			loaded = r.rejoin(loaded)
		}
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
			continue
		}
		j.listVolumes(volume.Cluster, j.volumes.matched[i])
	}
}

// isForConfiguredVolumes reports whether a disk rule belongs to one of our clusters, and not to another Helm release.
func (j *judgement) isForConfiguredVolumes(l loadedRule) bool {
	_, scope := promql.Unscope(l.Query)
	namesClusters := strings.Contains(l.Query, "node_filesystem_") // Such a rule gives each volume its cluster's name.

	return slices.ContainsFunc(j.volumes.configured, func(v config.DataVolume) bool {
		if namesClusters && l.Labels[releaseLabel] == "" {
			return strings.Contains(l.Query, strconv.Quote(v.Cluster))
		}
		return scope.MayMatch(labels{j.site.Label(): v.Cluster})
	})
}

// rejoin returns the loaded rules with r in one piece, if they have it in several. `render prometheusrule` divides
// the rules that have a term for each cluster if they are too large for one object.
func (r *rule) rejoin(loaded []loadedRule) []loadedRule {
	isPart := func(l loadedRule) bool { return l.Name == r.name() }
	parts := filter(loaded, isPart)

	var terms []string
	for _, part := range parts {
		forms, _ := r.normalize(part.Query) // A query that cannot be parsed leaves a term missing.
		terms = append(terms, forms.Exact)
	}

	want := r.normalForms.Exact
	slices.SortFunc(terms, func(a, b string) int { return strings.Index(want, a) - strings.Index(want, b) })
	if len(parts) < 2 || strings.Join(terms, " or ") != want {
		return loaded
	}

	whole := parts[max(0, slices.IndexFunc(parts, loadedRule.isFailing))]
	whole.Query = r.Expr
	return append(slices.DeleteFunc(loaded, isPart), whole)
}

// listVolumes adds a cluster's volumes to the report, with a note if they cannot be those of all its members.
// It is no warning, because several addresses may belong to one host.
func (j *judgement) listVolumes(name string, matched []sample) {
	var volumes []Volume
	for _, s := range matched {
		volumes = append(volumes, Volume{Cluster: name, Instance: s.Labels["instance"], Mountpoint: s.Labels[config.VolumeLabel]})
	}
	slices.SortFunc(volumes, func(a, b Volume) int { return cmp.Compare(a.String(), b.String()) })
	j.report.Volumes = append(j.report.Volumes, slices.Compact(volumes)...)

	if watched, used := len(labelValues("instance", matched)), j.memberHosts(name); watched < used {
		j.addFinding(Finding{
			Code: codeVolumeOnFewerHosts, Severity: Info,
			Text:   "A `data_volume` matches fewer hosts than the cluster's members use. A full disk on the others raises no alert.",
			Advice: "Check that node_exporter is scraped on each member's host, and that the selector has its `instance` and `mountpoint`.",
		}, sanitize(fmt.Sprintf("%s: %d of %d hosts", name, watched, used)))
	}
}

// memberHosts returns the number of hosts that a cluster's members are known to use, which may be 0. The sources are
// counted separately, because one may have a host's name and the other its address.
func (j *judgement) memberHosts(name string) int {
	targets := filter(j.sets[slices.Index(rules.Names, rules.Native)].markers, func(s sample) bool {
		return j.identity(rules.Native, s.Labels)[j.site.Label()] == name
	})
	advertised := filter(j.volumes.advertised, func(s sample) bool { return s.Labels[j.site.Label()] == name })
	return max(countHosts(targets, "server_id", "instance"), countHosts(advertised, "member", "endpoint"))
}

// countHosts counts the hosts in an address label. It takes one address of each member, which may have several.
func countHosts(samples []sample, memberLabel, addressLabel string) int {
	hosts := map[string]string{}
	for _, s := range samples {
		member := s.Labels[memberLabel]
		host, _, err := net.SplitHostPort(cluster.HostPort(s.Labels[addressLabel]))
		if err == nil && member != "" {
			hosts[member] = max(hosts[member], host)
		}
	}
	return len(unique(slices.Collect(maps.Values(hosts))))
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

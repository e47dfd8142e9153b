package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const filterAdvice = "Make sure that `metric_relabel_configs` and any remote write or federation filters do not drop these series."

// judgeSeries reports the alerts in a rule set that cannot fire because series are missing.
func (j *judgement) judgeSeries(set *setFacts) {
	if set.err != nil {
		j.reportUnchecked(subjectSeries, "%v", set.err)
		return
	}

	clusters := j.clustersOf(set)
	if len(clusters) == 0 {
		advice := "Add a job that scrapes them, or fix the job's targets and filters. If you have just added the job, try again in a minute."
		if set.name == rules.Native && j.site.Selector != "" {
			advice += " The targets must match " + j.site.Selector + "."
		}
		j.addFinding(Finding{
			Code: codeNoSeries, Severity: cluster.Critical, Advice: advice,
			Text: fmt.Sprintf("The %s rule set finds no cluster, because the server has none of these series.", set.name),
		}, markerSeries[set.name]...)
	}

	asLoaded, ifRepaired := set.inoperativeWith(j.brokenRules), set.inoperativeWith(nil)
	for _, c := range clusters {
		verdict := c.judge(asLoaded, ifRepaired)
		j.judgeInoperativeAlerts(c, verdict)
		j.judgeUnevenSeries(c)
		j.report.Clusters, j.clusters = append(j.report.Clusters, verdict), append(j.clusters, c)
	}
}

// judge determines which series the cluster lacks and which alerts are affected. It is given the inoperative alerts
// of the rules as they are loaded, and as they would be if none were broken.
func (c *scrapedCluster) judge(asLoaded, ifRepaired inoperativeFunc) Cluster {
	v := Cluster{Set: c.set.name, Labels: c.identity, CannotFire: []InoperativeAlert{}}
	absent := c.classifyAbsentInputs(&v)

	// An alert is optional if it still could not fire with all the required series restored.
	restored := maps.Clone(absent)
	maps.DeleteFunc(restored, func(input string, _ bool) bool { return slices.Contains(v.Missing, input) })
	now, atBest := asLoaded(absent), ifRepaired(restored)

	dead := map[string]bool{}
	for _, title := range slices.Sorted(maps.Keys(now)) {
		d := now[title]
		_, d.Optional = atBest[title]
		for _, input := range atBest[title].Lacks {
			d.Needs = append(d.Needs, exceptionFor(input, c).prerequisite)
		}
		d.Needs = filter(unique(d.Needs), func(need string) bool { return need != "" })
		d.Lacks = filter(d.Lacks, func(input string) bool { return d.Optional || !restored[input] })
		v.CannotFire, dead[d.Alert] = append(v.CannotFire, d), true
	}

	for _, input := range v.Missing {
		v.Impaired = append(v.Impaired, c.set.readers[input]...)
	}
	v.Impaired = filter(unique(v.Impaired), func(alert string) bool { return !dead[alert] })
	return v
}

// classifyAbsentInputs classifies the absent inputs into the lists in v. It returns the inputs that would remain absent
// even during a fault.
func (c *scrapedCluster) classifyAbsentInputs(v *Cluster) map[string]bool {
	v.Missing, v.Optional, v.OnlyDuringFault, v.DisplayOnly = []string{}, []string{}, []string{}, []string{}
	absent := map[string]bool{}
	for _, input := range filter(c.set.inputs, func(input string) bool { return !c.has(input) }) {
		e := exceptionFor(input, c)
		absent[input] = !e.onlyDuringFault
		switch {
		case slices.ContainsFunc(equivalentSeries(input), c.has):
		case slices.Contains(c.set.inputs, input+"_bucket"): // List each histogram only once, in its classic form.
		case len(c.set.readers[input]) == 0:
			v.DisplayOnly = append(v.DisplayOnly, input)
		case e.onlyDuringFault:
			v.OnlyDuringFault = append(v.OnlyDuringFault, input)
		case e.prerequisite != "":
			v.Optional = append(v.Optional, input)
		default:
			v.Missing = append(v.Missing, input)
		}
	}
	return absent
}

// inoperativeFunc returns the alerts that cannot fire without the absent inputs. The caller must not change the result.
type inoperativeFunc func(absent map[string]bool) map[string]InoperativeAlert

// inoperativeWith remembers the results of inoperativeAlerts, because most clusters of a fleet lack the same inputs.
func (s *ruleSet) inoperativeWith(broken map[*rule]bool) inoperativeFunc {
	results := map[string]map[string]InoperativeAlert{}
	return func(absent map[string]bool) map[string]InoperativeAlert {
		key := fmt.Sprint(absent) // fmt sorts the keys of a map.
		if _, known := results[key]; !known {
			results[key] = s.inoperativeAlerts(absent, broken)
		}
		return results[key]
	}
}

// inoperativeAlerts returns the alerts that cannot fire because none of their rules can produce a result. The map is
// keyed by title.
func (s *ruleSet) inoperativeAlerts(absent map[string]bool, broken map[*rule]bool) map[string]InoperativeAlert {
	if len(absent) == 0 && !slices.ContainsFunc(s.rules, func(r *rule) bool { return broken[r] }) {
		return nil
	}

	supplies, all := map[string]promql.Availability{}, map[string]InoperativeAlert{}
	for _, r := range s.writers[alertsMetric] {
		supply := s.availability(r, absent, broken)
		if earlier, ok := supplies[r.title()]; ok {
			supply = supply.Or(earlier)
		}
		supplies[r.title()] = supply
		all[r.title()] = InoperativeAlert{Alert: r.Alert, Severity: r.Labels["severity"], Lacks: supply.Missing}
	}
	maps.DeleteFunc(all, func(title string, _ InoperativeAlert) bool { return !supplies[title].Empty })
	return all
}

func (j *judgement) judgeInoperativeAlerts(c *scrapedCluster, v Cluster) {
	obstacle := c.exporterFailure()
	reached := filter(c.markers, func(s sample) bool { return s.Labels[nameLabel] == clusterUp })
	if len(reached) > 0 && !slices.ContainsFunc(reached, func(s sample) bool { return s.Value != 0 }) {
		j.addFinding(Finding{
			Code: codeClusterUnreachable, Severity: cluster.Critical,
			Text:   strings.TrimSpace("etcd-monitor cannot reach these clusters, so most of their alerts have no data. " + obstacle.text),
			Advice: cmp.Or(obstacle.advice, diagnoseAdvice),
		}, c.String())
		return
	}

	disarmed := filter(v.CannotFire, func(d InoperativeAlert) bool { return !d.Optional })
	lacks, pages := slices.Clone(v.Missing), false
	for _, d := range disarmed {
		lacks, pages = append(lacks, d.Lacks...), pages || d.Severity == string(cluster.Critical)
	}
	if len(lacks) == 0 {
		return
	}

	f := Finding{Code: codeSeriesMissing, Severity: criticalIf(pages), Advice: filterAdvice}
	var effects []string
	if len(disarmed) > 0 {
		effects = append(effects, display.Count(len(disarmed), "alert")+" cannot fire")
	}
	if len(v.Impaired) > 0 {
		effects = append(effects, display.Count(len(v.Impaired), "alert")+" may be wrong")
	}
	f.Text = fmt.Sprintf("%s because of missing series: %s.", strings.Join(effects, " and "), joinTruncated(unique(lacks)))

	switch {
	case len(v.Missing) == 0:
		f.Advice = "Load or fix the rules that record these series."
	case obstacle.text != "":
		f.Text = obstacle.text + " " + f.Text
		f.Advice = obstacle.advice + " Then repeat this check."
	case c.set.name == rules.Exporter:
		f.Advice += " If the exporter does not serve them either, it may be an older version or have a collector disabled." +
			" Otherwise, `etcd-monitor diagnose` shows the reason."
	}
	j.addFinding(f, c.String())
}

// judgeUnevenSeries reports members that lack series that other members of the same cluster expose.
func (j *judgement) judgeUnevenSeries(c *scrapedCluster) {
	for _, address := range slices.Sorted(maps.Keys(c.targets)) {
		has := func(input string) bool { return c.targets[address][input] }
		lacks := filter(c.set.inputs, func(input string) bool {
			return !has(input) && c.has(input) && !slices.ContainsFunc(equivalentSeries(input), has) &&
				len(c.set.readers[input]) > 0 && exceptionFor(input, c).prefixes == ""
		})
		if len(lacks) > 0 {
			j.addFinding(Finding{
				Code: codeSeriesUneven, Severity: cluster.Warning, Advice: filterAdvice,
				Text: fmt.Sprintf("Alerts do not cover these members because of missing series: %s.", joinTruncated(lacks)),
			}, address+" of "+c.String())
		}
	}
}

package promcheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// Supported versions, intervals and timeouts, as documented in docs/stability.md and docs/prometheus.md.
const (
	minPrometheusVersion   = "2.42"
	minAlertmanagerVersion = "0.25"
	shortestInterval       = model.Duration(5 * time.Second)
	longestInterval        = model.Duration(2 * time.Minute)
	minScrapeTimeout       = model.Duration(8 * time.Second)
)

const (
	// lookbackDelta is Prometheus's default lookback delta. Series have gaps if samples are further apart than this.
	lookbackDelta = model.Duration(5 * time.Minute)
	day           = 24 * time.Hour
)

// judgeServers reports failed configuration reloads and unsupported versions, which are often the cause of
// other findings.
func (j *judgement) judgeServers() {
	own := j.prometheus
	if j.settings.err != nil && own.reloadFailed.err != nil {
		own.version.err = errNotReported // Compatible servers report their own version numbers, or a fake one for Grafana.
	}
	j.judgeServer("Prometheus", own, minPrometheusVersion, "promtool check config")

	if j.routing != nil && j.routing.err == nil {
		j.judgeServer("Alertmanager", j.alertmanager, minAlertmanagerVersion, "amtool check-config")
	}
}

func (j *judgement) judgeServer(name string, s serverState, oldest, checker string) {
	switch {
	case s.reloadFailed.err != nil:
		j.skipOptional(subjectServers, "the last reload of "+name, s.reloadFailed.err)
	case s.reloadFailed.value:
		j.addFinding(Finding{
			Code: codeReloadFailed, Severity: cluster.Critical,
			Text:   fmt.Sprintf("The last reload of %s failed. It is still using an earlier configuration and may fail to restart.", name),
			Advice: fmt.Sprintf("Find the error in its log or with `%s FILE`, then fix it and reload.", checker),
		})
	}

	switch version := minorVersion(s.version.value); {
	case s.version.err != nil:
		j.skipOptional(subjectServers, "the version of "+name, s.version.err)
	case version == nil:
		j.skipOptional(subjectServers, "the version of "+name, errNotReported)
	case slices.Compare(version, minorVersion(oldest)) < 0:
		j.addFinding(Finding{
			Code: codeVersionUnsupported, Severity: cluster.Warning, Advice: "Upgrade it: it may reject the bundled files.",
			Text: fmt.Sprintf("%s %s is older than %s, the oldest supported version.", name, sanitize(s.version.value), oldest),
		})
	}
}

// minorVersion returns the major and minor numbers of a version, or nil if it cannot be parsed.
func minorVersion(text string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(strings.TrimPrefix(text, "v"), "%d.%d", &major, &minor); err != nil {
		return nil
	}
	return []int{major, minor}
}

// skipOptional lists an item as not checked. If the server or its proxy does not offer the information or
// denies access to it, the exit code is unaffected, so that scripts that check such servers keep passing.
func (j *judgement) skipOptional(subject, what string, err error) {
	j.addUnchecked(Unchecked{
		Subject: subject, Reason: fmt.Sprintf("%s: %v", what, err),
		Allowed: errors.Is(err, errNoEndpoint) || errors.Is(err, errDenied) || errors.Is(err, errNotReported),
	})
}

// judgeIntervals reports scrape and evaluation intervals that the rules do not support.
func (j *judgement) judgeIntervals() {
	for _, set := range j.sets {
		for _, l := range j.rules.value {
			if l.interval > longestInterval && set.owns(l) {
				j.addFinding(Finding{
					Code: codeEvaluationInterval, Severity: criticalIf(l.interval >= lookbackDelta),
					Text:   fmt.Sprintf("The evaluation interval of these groups is %s, so alerts are late or do not fire.", l.interval),
					Advice: fmt.Sprintf("Set `evaluation_interval`, or the `interval` of the groups, to at most %s.", longestInterval),
				}, sanitize(l.group))
			}
		}
	}

	ours, exporters := targetAddressSet(slices.Concat(j.ourTargets(), j.up.value.recentlySeen)), targetAddressSet(j.targetsOf(rules.Exporter))
	listed := filter(j.targets.value, func(t target) bool {
		// With a long scrape interval, an exporter may have no series yet, so also recognise it by its job name.
		awaited := t.Health != "up" && strings.HasSuffix(t.Labels["job"], "etcd-monitor")
		return ours[t.Labels.address()] || awaited
	})
	for _, t := range listed {
		j.judgeScrapes(t, exporters[t.Labels.address()])
		if exporters[t.Labels.address()] {
			j.judgeLabelLimit(t)
		}
	}

	switch {
	case j.targets.err != nil: // The target list of a large server may exceed the size limit.
		j.addUnchecked(Unchecked{Subject: subjectServers, Reason: fmt.Sprint("scrape intervals: ", j.targets.err), Allowed: true})
	case len(listed) == 0 && len(ours) > 0:
		j.skipOptional(subjectServers, "scrape intervals", errNotReported)
	}
}

func (j *judgement) judgeScrapes(t target, isExporter bool) {
	interval, intervalErr := model.ParseDuration(t.ScrapeInterval)
	timeout, timeoutErr := model.ParseDuration(t.ScrapeTimeout)
	if intervalErr != nil || timeoutErr != nil {
		j.skipOptional(subjectServers, "scrape intervals", errNotReported)
		return
	}

	job := t.Labels.only("job").String()
	if interval < shortestInterval || interval > longestInterval {
		j.addFinding(Finding{
			Code: codeScrapeInterval, Severity: criticalIf(interval >= lookbackDelta),
			Text:   fmt.Sprintf("The scrape interval of these jobs is %s, which the rules do not support.", interval),
			Advice: fmt.Sprintf("Set `scrape_interval` to between %s and %s.", shortestInterval, longestInterval),
		}, job)
	}

	// Prometheus does not allow a timeout longer than the scrape interval, so never ask for one.
	if isExporter && timeout < min(minScrapeTimeout, interval) {
		j.addFinding(Finding{
			Code: codeScrapeTimeout, Severity: cluster.Warning,
			Text:   fmt.Sprintf("The scrape timeout of these jobs is %s, but a scrape takes longer when the quorum is lost.", timeout),
			Advice: fmt.Sprintf("Set `scrape_timeout` to at least %s.", minScrapeTimeout),
		}, job)
	}
}

// judgeLabelLimit reports a label_value_length_limit that is too low for the labels in which the exporter
// describes a fault. Scrapes would succeed while the cluster is healthy, and fail during a fault.
func (j *judgement) judgeLabelLimit(exporter target) {
	limit, certain := j.settings.value.labelLimit(exporter.ScrapePool)
	if !certain {
		j.skipOptional(subjectServers, "the label limits of jobs in scrape_config_files", errNotReported)
	}
	if limit <= 0 || limit >= cluster.MaxLabelValue {
		return
	}

	switch {
	case j.proseDisabled.err != nil:
		j.reportUnchecked(subjectServers, "whether the exporter's labels fit label_value_length_limit: %v", j.proseDisabled.err)
	case !targetAddressSet(j.proseDisabled.value)[exporter.Labels.address()]:
		j.addFinding(Finding{
			Code: codeScrapeLimit, Severity: cluster.Critical,
			Text: fmt.Sprintf("These jobs limit label values to %d bytes, "+
				"so their scrapes can fail when the exporter reports the cause of a fault.", limit),
			Advice: fmt.Sprintf("Set `label_value_length_limit` to at least %d, or start the exporter with `--no-collector.prose`.",
				cluster.MaxLabelValue),
		}, exporter.Labels.only("job").String())
	}
}

// targetsOf returns the `up` series of the targets in which a rule set finds its clusters.
func (j *judgement) targetsOf(set string) []sample {
	known := targetAddressSet(j.sets[slices.Index(rules.Names, set)].markers)
	return filter(j.ourTargets(), func(s sample) bool { return known[s.Labels.address()] })
}

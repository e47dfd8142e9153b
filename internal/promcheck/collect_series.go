package promcheck

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// maxParallelQueries limits concurrent queries. Prometheus allows 20 by default (--query.max-concurrency), and
// most of those should remain free for rule evaluation.
const maxParallelQueries = 4

// queryBatch is a batch of PromQL queries, each keyed by a pointer to the slice that receives its result.
type queryBatch map[*[]sample]string

// runQueries runs the queries concurrently and stops at the first error.
func (p *prometheus) runQueries(ctx context.Context, all queryBatch) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var running sync.WaitGroup
	slots := make(chan struct{}, maxParallelQueries)
	for into, query := range all {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			result, err := p.query(ctx, query)
			if err != nil {
				fail(err)
			}
			*into = result
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// collectSeries finds the clusters that a rule set monitors, then queries which of their targets expose each input metric.
func (p *prometheus) collectSeries(ctx context.Context, set *setFacts, loaded bool) (err error) {
	if !loaded {
		records := filter(slices.Collect(maps.Keys(set.writers)), func(name string) bool { return name != alertsMetric })
		set.recorded, err = p.query(ctx, "group by (__name__) ({"+matcherForValues(nameLabel, records)+"})")
		// Skip the apiserver set if it is unused. Nearly every site has API servers with many series, but few
		// load these rules.
		if err != nil || set.name == rules.APIServer && len(set.recorded) == 0 {
			return err
		}
	}

	for _, name := range markerSeries[set.name] {
		found, err := p.query(ctx, p.markerQuery(set.name, name))
		if err != nil {
			return err
		}
		set.markers = append(set.markers, found...)
	}
	if len(set.markers) == 0 {
		return nil
	}
	return p.collectInputs(ctx, set)
}

func (p *prometheus) markerQuery(set, name string) string {
	switch set {
	case rules.Native:
		// Require a positive value, because programs that only link etcd's packages, such as its proxy,
		// export these gauges as 0.
		return selector(name, p.site.Selector) + " > 0"
	case rules.APIServer:
		return p.countByTarget(name)
	}
	return name
}

func (p *prometheus) collectInputs(ctx context.Context, set *setFacts) error {
	// Every program exposes metrics such as process_open_fds, so restrict the queries to the set's jobs.
	all, scope := queryBatch{}, []string{matcherForValues("job", labelValues("job", set.markers))}
	switch set.name {
	case rules.Exporter:
		all[&set.startTimes] = memberStart
		all[&set.failures] = "{" + matcherForValues(nameLabel, []string{statusFailedMetric, digestErrorMetric, quorumUnknownMetric}) + "}" +
			" or " + hasQuorumMetric + " == 0"
	case rules.Native:
		scope = append(scope, p.site.Selector)
		all[&set.startTimes] = selector(serverStart, scope...)
		// Count only members that have been the leader for five minutes. Right after an election, the latest
		// scrapes may show both the old leader and the new one.
		all[&set.leaders] = fmt.Sprintf("%[1]s and min_over_time(%[1]s[5m]) == 1", selector(serverIsLeader, scope...))
	}

	results := make([][]sample, len(set.inputs))
	for i, input := range set.inputs {
		matchers := []string{narrowingMatcher(input)}
		if !hasPrefix(input, exporterPrefix, "push_") { // No job filter for these metrics, which may come from a Pushgateway.
			matchers = append(matchers, scope...)
		}
		all[&results[i]] = p.countByTarget(selector(input, matchers...))
	}

	err := p.runQueries(ctx, all)
	for i, input := range set.inputs {
		set.presentInputs[input] = results[i]
	}
	return err
}

// narrowingMatcher returns a matcher that selects only a few series of a high-cardinality metric, to reduce the load
// on the server. It returns "" for other metrics.
func narrowingMatcher(input string) string {
	switch {
	case strings.HasSuffix(input, "_bucket"):
		return `le="+Inf"`
	case input == "grpc_server_handled_total":
		return `grpc_code="OK"`
	}
	return ""
}

func (p *prometheus) countByTarget(selector string) string {
	return fmt.Sprintf("count by (%s, job, instance, server_version) (%s)", strings.Join(p.site.Identity(), ", "), selector)
}

// excludeRelatedJobs excludes jobs that have "etcd" in their name but scrape other programs, such as operators.
const excludeRelatedJobs = `job!~".*etcd.*(operator|backup|defrag|druid).*"`

// queryUpSeries queries the `up` series of targets that may be etcd-monitor or etcd. Every server provides these series,
// but not every server has a target list.
func (p *prometheus) queryUpSeries(ctx context.Context, sets []*setFacts) (up upSeries, err error) {
	const seen = "group by (job, instance) (last_over_time(%s[1d]) or last_over_time(%s[1d]))"
	all := queryBatch{
		&up.recentlySeen: fmt.Sprintf(seen, buildInfo, selector(serverID, p.site.Selector)),
		&up.likelyEtcd:   selector("up", promql.DefaultJobMatcher, excludeRelatedJobs) + ` or up{instance=~".*:(2379|2381)"}`,
	}
	if p.site.Selector != "" {
		all[&up.selected], all[&up.likelyEtcd] = selector("up", p.site.Selector), `up{job=~".*etcd.monitor.*"}`
	}
	if err := p.runQueries(ctx, all); err != nil {
		return upSeries{}, err
	}

	for _, set := range sets {
		up.recentlySeen = append(up.recentlySeen, set.markers...)
	}
	if len(up.recentlySeen) > 0 {
		up.inSameJobs, err = p.query(ctx, selector("up", matcherForValues("job", labelValues("job", up.recentlySeen))))
	}
	return up, err
}

// selector builds a PromQL selector from a metric name and the non-empty matchers.
func selector(name string, matchers ...string) string {
	if matchers = filter(matchers, func(m string) bool { return m != "" }); len(matchers) > 0 {
		return name + "{" + strings.Join(matchers, ",") + "}"
	}
	return name
}

// matcherForValues returns a matcher for exactly these values.
func matcherForValues(label string, values []string) string {
	quoted := lists.Map(unique(values), regexp.QuoteMeta)
	return fmt.Sprintf("%s=~%q", label, strings.Join(quoted, "|"))
}

// labelValues returns the distinct values of a label, including "" if any sample lacks the label.
func labelValues(label string, samples []sample) []string {
	values := lists.Map(samples, func(s sample) string { return s.Labels[label] })
	return unique(values)
}

// Package promcheck determines which series the rules and dashboards need. It checks that a running
// Prometheus stores those series, evaluates the rules, and delivers their alerts to a receiver.
//
// collect*.go queries the servers, judge*.go turns the responses into a Report, and text.go prints it.
package promcheck

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// proseDisabledQuery finds the exporters that run with --no-collector.prose, and so put no explanatory
// sentences in their labels.
const proseDisabledQuery = `group by (job, instance) (etcd_monitor_scrape_collector_success{collector="scrape"})` +
	` unless on (job, instance) etcd_monitor_scrape_collector_success{collector="prose"}`

// Options specifies the servers to check and the setup that is expected of them.
type Options struct {
	Prometheus   Server
	Alertmanager Server // routes are not checked if its URL is empty
	Site         promql.Site
	// Clusters lists the configured clusters that this Prometheus must scrape.
	Clusters []config.Cluster
	// Watchdog is true if the watchdog alert has a receiver. That alert must then be loaded even if no other
	// helper alert is.
	Watchdog bool
	// CustomRules has the changes to single alerts that the loaded rules must have.
	CustomRules []config.CustomRule
	// DataVolumes lists the volumes for which rules must be loaded.
	DataVolumes []config.DataVolume
	// AllowUnchecked lists the Subjects that may remain unchecked without making the health unknown.
	AllowUnchecked []string
}

// Check inspects the servers without changing anything. It returns an error if the first query to Prometheus
// fails. Later failures are recorded in the report.
func Check(ctx context.Context, o Options) (Report, error) {
	f, err := newFacts(o.Site, o.CustomRules...)
	if err != nil {
		return Report{}, err
	}

	if err := f.expectVolumes(o.DataVolumes, o.CustomRules...); err != nil {
		return Report{}, err
	}

	f.watchdog = o.Watchdog
	f.expectClusters(o.Clusters)
	if err := f.collect(ctx, o); err != nil {
		return Report{}, err
	}
	return judge(f, o.AllowUnchecked), nil
}

// newFacts returns the facts that need no server: the bundled rule sets and inhibition rules.
func newFacts(site promql.Site, custom ...config.CustomRule) (*facts, error) {
	f := &facts{site: site}
	for _, name := range rules.Names {
		set, err := readSet(name, site, nil, custom...)
		if err != nil {
			return nil, err
		}
		f.sets = append(f.sets, &setFacts{ruleSet: set, presentInputs: map[string][]sample{}})
	}

	delivery, err := rules.Alertmanager(config.Alerts{}, rules.DeliveryOptions{Site: site})
	if err != nil {
		return nil, err
	}
	ours, err := parseRouting(string(delivery.Config))
	f.inhibitions = ours.Inhibitions
	return f, err
}

func (f *facts) collect(ctx context.Context, o Options) error {
	c, err := o.Prometheus.client()
	if err != nil {
		return err
	}
	defer c.http.CloseIdleConnections()
	alertmanager, err := o.Alertmanager.client()
	if err != nil {
		return err
	}
	defer alertmanager.http.CloseIdleConnections()

	p := &prometheus{client: c, site: f.site}
	if err := p.pinQueryTime(ctx); err != nil {
		return fmt.Errorf("%s: %w", c.base, err)
	}
	f.now = p.now
	f.prometheus = p.state(ctx)
	f.rules, f.settings = answerOf(p.rules(ctx)), answerOf(p.settings(ctx))
	f.alertmanagers = answerOf(p.alertmanagers(ctx))

	for _, set := range f.scrapedSets() {
		set.err = p.collectSeries(ctx, set, slices.ContainsFunc(f.rules.value, set.owns))
	}
	if f.volumes != nil {
		f.volumes.err = p.collectVolumes(ctx, f.volumes)
	}
	f.up = answerOf(p.queryUpSeries(ctx, f.sets))
	f.proseDisabled = answerOf(p.query(ctx, proseDisabledQuery))

	if o.Alertmanager.URL != "" {
		f.collectAlertmanager(ctx, alertmanager, p)
	}

	// The target list is the largest response. Fetch it last, so that it cannot make the other requests time out.
	f.targets = answerOf(p.targets(ctx))
	return nil
}

// prometheus is a client for a server that implements the Prometheus HTTP API.
type prometheus struct {
	*client

	site promql.Site
	// now is the evaluation time of every query, so that a target that goes down during the check does not
	// appear to be missing series.
	now time.Time
}

func (p *prometheus) pinQueryTime(ctx context.Context) error {
	now, err := p.query(ctx, "vector(time())")
	switch {
	case errors.Is(err, errNoEndpoint):
		return fmt.Errorf("%w: use the base URL without /api/v1 (for Mimir, it ends in /prometheus)", err)
	case err != nil:
		return err
	case len(now) != 1:
		return errors.New("the server returned an unexpected result for a test query")
	}
	p.now = time.UnixMilli(int64(now[0].Value * 1000))
	return nil
}

func (p *prometheus) query(ctx context.Context, query string) ([]sample, error) {
	parameters := url.Values{"query": {query}}
	if !p.now.IsZero() {
		parameters.Set("time", strconv.FormatFloat(float64(p.now.UnixMilli())/1000, 'f', 3, 64))
	}
	var data struct {
		ResultType string
		Result     []sample
	}
	if err := p.api(ctx, "/api/v1/query", parameters, &data); err != nil {
		return nil, err
	}
	if data.ResultType != "vector" {
		return nil, errors.New("/api/v1/query: the result is not a vector")
	}
	return data.Result, nil
}

func (p *prometheus) rules(ctx context.Context) ([]loadedRule, error) {
	var data struct {
		Groups []struct {
			Name, File string
			Interval   float64 // in seconds
			Rules      []loadedRule
		}
	}
	if err := p.api(ctx, "/api/v1/rules", url.Values{"exclude_alerts": {"true"}}, &data); err != nil {
		return nil, err
	}

	var all []loadedRule
	for _, group := range data.Groups {
		for _, r := range group.Rules {
			r.group, r.file = group.Name, group.File
			r.interval = model.Duration(group.Interval * float64(time.Second))
			all = append(all, r)
		}
	}
	return all, nil
}

func (p *prometheus) settings(ctx context.Context) (promConfig, error) {
	var data struct{ YAML string }
	if err := p.api(ctx, "/api/v1/status/config", nil, &data); err != nil {
		return promConfig{}, err
	}
	return parsePromConfig(data.YAML)
}

func (p *prometheus) alertmanagers(ctx context.Context) ([]string, error) {
	var data struct{ ActiveAlertmanagers []struct{ URL string } }
	err := p.api(ctx, "/api/v1/alertmanagers", nil, &data)
	return lists.Map(data.ActiveAlertmanagers, func(a struct{ URL string }) string { return sanitize(a.URL) }), err
}

func (p *prometheus) targets(ctx context.Context) ([]target, error) {
	var data struct{ ActiveTargets []target }
	err := p.api(ctx, "/api/v1/targets", url.Values{"state": {"active"}}, &data)
	return data.ActiveTargets, err
}

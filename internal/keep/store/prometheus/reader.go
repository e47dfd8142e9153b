// Package prometheus reads history from Prometheus or a server with the same API, such as Thanos, Mimir or
// VictoriaMetrics. It writes nothing, because the server has already scraped all measurements from /metrics.
// compat.go handles the differences between these servers.
package prometheus

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/common/model"
	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	queryTimeout = 20 * time.Second // for all the queries of one call to Past
	// maxResponseSize is the maximum size of a response, in bytes. It is enough for 1000 points of 300
	// members. Nine responses are read concurrently.
	maxResponseSize = 8 << 20
	// minStep is the minimum step, and Prometheus' default scrape interval.
	minStep = time.Minute
	// oneScrapeWindow is long enough to contain one scrape, even a late one, at the longest supported scrape
	// interval of two minutes. rateWindow is long enough for the two scrapes that a rate needs.
	oneScrapeWindow, rateWindow = 130 * time.Second, 5 * time.Minute
)

// Reader builds a store.Past from Prometheus queries. It is safe for concurrent use.
type Reader struct {
	config             config.Prometheus
	client             *http.Client
	url                *url.URL
	naming             *config.Naming
	log                *slog.Logger
	rejectsExtraParams atomic.Bool // the server rejects parameters that Prometheus does not have
	failing            atomic.Bool // the last query failed, and that was logged
	// partialLog rate-limits the warning about partial responses, which an open status page would trigger every
	// few seconds.
	partialLog rate.Sometimes
}

// New returns a Reader. The CA file is read now and must be valid; the other
// files are read with each request.
func New(c config.Prometheus, naming *config.Naming, log *slog.Logger) (*Reader, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if c.CAFile != "" {
		pool, err := textfile.ReadPool(c.CAFile)
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	address, err := url.Parse(c.URL)
	if err != nil {
		return nil, err
	}

	client := webclient.New(transport, queryTimeout, maxResponseSize)
	return &Reader{config: c, client: client, url: address, naming: naming, log: log, partialLog: rate.Sometimes{Interval: time.Hour}}, nil
}

// authorize adds the credentials to a request.
func (r *Reader) authorize(req *http.Request) error {
	if r.config.Tenant != "" {
		req.Header.Set("X-Scope-OrgID", r.config.Tenant)
	}

	var secret string
	var err error
	if file := cmp.Or(r.config.TokenFile, r.config.PasswordFile); file != "" {
		secret, err = textfile.Secret(file)
	}
	switch secret = strings.TrimSpace(secret); {
	case r.config.TokenFile != "":
		req.Header.Set("Authorization", "Bearer "+secret)
	case r.config.Username != "":
		req.SetBasicAuth(r.config.Username, secret)
	}
	return err
}

// buildQuery returns the PromQL expression that aggregates a metric over each step. If several exporters report
// the same member, the maximum is used, because it comes from an exporter that could reach the member.
func buildQuery(metric store.Metric, name, selector string, s store.Span, step time.Duration) string {
	if histogram, ok := strings.CutSuffix(name, "_bucket"); ok {
		// The second operand covers native histograms, which may be all that Prometheus stores. It takes the
		// quantile first, because max() ignores native histograms.
		return fmt.Sprintf("histogram_quantile(0.99, max by (member, le) (rate(%[1]s_bucket%[2]s[%[3]s])))"+
			" or max by (member) (histogram_quantile(0.99, rate(%[1]s%[2]s[%[3]s])))", histogram, selector, model.Duration(max(step, rateWindow)))
	}

	a := s.Aggregate
	if a == store.Worst {
		a = store.Metrics[metric].Worst
	}
	values := aggregateOver(a, name+selector, step, exporterSlot(s))
	if step < oneScrapeWindow {
		// A step without a scrape takes the value of the previous scrape, unless the series has ended.
		const previous = " or max by (member) (%[1]s offset 1ms and last_over_time(%[1]s[%[2]s] offset 1ms))"
		values += fmt.Sprintf(previous, name+selector, model.Duration(oneScrapeWindow))
	}
	return values
}

// exporterSlot returns the part of a step for which one exporter is chosen. An exporter that restarts at another
// address has new series, so a choice for a whole day would hide an outage before the restart.
func exporterSlot(s store.Span) time.Duration {
	if s.To.Sub(s.From) > 300*24*time.Hour { // VictoriaMetrics limits a subquery to 100,000 points.
		return time.Hour
	}
	return 5 * time.Minute
}

// aggregateOver returns the expression for an aggregate of each member's series over a step.
func aggregateOver(a store.Aggregate, series string, step, slot time.Duration) string {
	// A range includes its end and not its start. The offset reverses that, as in the other stores.
	samples := func(d time.Duration) string { return fmt.Sprintf("%s[%s] offset 1ms", series, model.Duration(d)) }
	highest := func(f store.Aggregate, d time.Duration) string {
		return fmt.Sprintf("max by (member) (%s_over_time(%s))", f, samples(d))
	}

	// The subquery is a second short, because a range in Prometheus 2 includes both ends.
	slots := fmt.Sprintf("[%s:%s]", model.Duration(step-time.Second), model.Duration(slot))
	switch {
	case a == store.P95:
		// Prometheus interpolates between samples, so ask for the quantile that falls on the nearest rank.
		const nearestRank = "scalar((ceil(max(%[1]s) * 95 / 100) - 1) / clamp_min(max(%[1]s) - 1, 1))"
		return fmt.Sprintf("max by (member) (quantile_over_time("+nearestRank+", %[2]s))", highest("count", step), samples(step))
	case a == store.Max, step%slot != 0:
		return highest(a, step)
	case a == store.Avg:
		const weightedMean = "sum_over_time((%[1]s * %[2]s)%[3]s) / sum_over_time(%[2]s%[3]s)"
		return fmt.Sprintf(weightedMean, highest(a, slot), highest("count", slot), slots)
	}
	return fmt.Sprintf("%s_over_time(%s%s)", a, highest(a, slot), slots)
}

// Past implements store.Archive. Each Sum holds only s.Aggregate over one step. If the
// result for an old period is empty, Past retries with coarser steps, because only downsampled data may
// remain.
func (r *Reader) Past(ctx context.Context, s store.Span) (store.Past, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	step := s.Step
	if step <= 0 {
		step = s.To.Sub(s.From) / time.Duration(max(s.Most, 1))
		if slot := exporterSlot(s); step > slot {
			step = step.Round(slot)
		}
	}

	past, err := r.read(ctx, s, max(step.Round(time.Second), minStep))
	for _, coarse := range []time.Duration{2 * fineResolution, 2 * coarseResolution} {
		if err == nil && len(past.Rows) == 0 && past.Step < coarse && time.Since(s.From) > downsampledAfter {
			past, err = r.read(ctx, s, coarse)
		}
	}

	switch {
	case errors.Is(ctx.Err(), context.Canceled): // the caller cancelled the request
	case err == nil:
		if wasFailing := r.failing.Swap(false); wasFailing {
			r.log.Info("history queries to Prometheus are succeeding again")
		}
	default:
		if wasFailing := r.failing.Swap(true); !wasFailing {
			r.log.Warn("cannot read the history from Prometheus", "cluster", s.Cluster, "err", err)
		}
	}
	return past, err
}

func (r *Reader) read(ctx context.Context, s store.Span, step time.Duration) (store.Past, error) {
	s = s.InWholeSteps(step)
	past := store.Past{Source: "prometheus", Step: step, Only: s.Only, Aggregated: true, Until: s.From}

	server, selector := &compatClient{reader: r, resolution: step / 2}, r.naming.Selector(s.Cluster)
	ids, err := queryMemberIDs(ctx, server, selector, s, &past)
	if err != nil {
		return store.Past{}, err
	}

	var mu sync.Mutex // guards rows and errs
	rows, errs := map[rowKey]*store.PackedRow{}, []error(nil)
	fetch := func(metric store.Metric, name string) {
		matrix, err := server.query(ctx, buildQuery(metric, name, selector, s, step), s, step)

		mu.Lock()
		defer mu.Unlock()
		errs = append(errs, err)
		for _, series := range matrix {
			id, known := ids[string(series.Metric["member"])]
			if !known && series.Metric["member"] != "" {
				continue
			}
			fillRows(rows, id, metric, series.Values, step)
		}
	}

	var wg sync.WaitGroup
	for metric, f := range store.Metrics {
		if s.Only.Has(store.Metric(metric), true) {
			wg.Go(func() { fetch(store.Metric(metric), f.Metric) })
		}
		if f.Cluster != "" && s.Only.Has(store.Metric(metric), false) {
			wg.Go(func() { fetch(store.Metric(metric), f.Cluster) })
		}
	}
	wg.Wait()

	if err := errors.Join(errs...); err != nil {
		return store.Past{}, err
	}
	past.Rows, past.Partial = make([]store.PackedRow, 0, len(rows)), server.partialReason != ""
	for _, row := range rows {
		past.Rows = append(past.Rows, *row)
	}
	slices.SortFunc(past.Rows, store.CompareRows)
	if len(past.Rows) > 0 {
		past.Until = past.Rows[len(past.Rows)-1].At.Add(step)
	}
	if past.Partial {
		r.partialLog.Do(func() {
			r.log.Warn("received incomplete history from Prometheus", "cluster", s.Cluster, "reason", server.partialReason)
		})
	}
	return past, nil
}

// rowKey identifies a row in the result.
type rowKey struct {
	at     int64 // Unix time
	member cluster.ID
}

// fillRows stores the values of a metric in the rows they belong to.
func fillRows(rows map[rowKey]*store.PackedRow, id cluster.ID, metric store.Metric, values []model.SamplePair, step time.Duration) {
	for _, v := range values {
		value := float64(v.Value) * store.Metrics[metric].Scale
		if math.IsNaN(value) || value < 0 || value > store.MaxAggregate {
			continue
		}
		at := v.Timestamp.Time().Add(-step).UTC()
		key := rowKey{at.Unix(), id}
		if rows[key] == nil {
			rows[key] = &store.PackedRow{At: at, Member: id}
		}
		rows[key].Set(metric, store.SumOfAggregate(value))
	}
}

// queryMemberIDs returns the IDs of all members that the cluster had during the span, keyed by label. It also sets
// past.Labels.
func queryMemberIDs(ctx context.Context, server *compatClient, selector string, s store.Span, past *store.Past) (map[string]cluster.ID, error) {
	// One window for the whole span would exceed Grafana Cloud's limit of 32 days. A short step may repeat an earlier scrape.
	const info = "group by (member, member_id) (last_over_time(etcd_monitor_member_info%s[%s] offset 1ms))"
	matrix, err := server.query(ctx, fmt.Sprintf(info, selector, model.Duration(max(past.Step, oneScrapeWindow))), s, past.Step)
	if err != nil {
		return nil, err
	}

	ids := map[string]cluster.ID{}
	past.Labels = map[cluster.ID]string{}
	for _, series := range matrix {
		id, err := strconv.ParseUint(string(series.Metric["member_id"]), 16, 64)
		if err != nil || id == 0 {
			continue
		}
		label := string(series.Metric["member"])
		ids[label], past.Labels[cluster.ID(id)] = cluster.ID(id), label
	}
	return ids, nil
}

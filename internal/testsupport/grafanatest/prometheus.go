package grafanatest

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// Prometheus is a data source: a server's URL and the scrape interval that Grafana is configured with.
type Prometheus struct {
	URL            string
	ScrapeInterval time.Duration
}

// Series is one series of a query result, with its values over time.
type Series struct {
	Labels map[string]string
	Points []Point
}

// Point is a value at a point in time. For a native histogram, it is the count.
type Point struct {
	At    time.Time
	Value float64
}

// String returns {label="value",...} as Prometheus writes it.
func (s Series) String() string {
	var labels []string
	for name, value := range s.Labels {
		labels = append(labels, fmt.Sprintf("%s=%q", name, value))
	}
	slices.Sort(labels)
	return "{" + strings.Join(labels, ",") + "}"
}

// Last returns the value of the last point.
func (s Series) Last() float64 { return s.Points[len(s.Points)-1].Value }

// Instant runs a query for one point in time.
func (p Prometheus) Instant(ctx context.Context, expr string, at time.Time) ([]Series, error) {
	server, err := p.connect()
	if err != nil {
		return nil, err
	}
	value, warnings, _, err := server.Query(ctx, expr, at)
	return toSeries(value), queryError(expr, warnings, err)
}

// Range runs a query over a time range.
func (p Prometheus) Range(ctx context.Context, expr string, from, to time.Time, step time.Duration) ([]Series, error) {
	server, err := p.connect()
	if err != nil {
		return nil, err
	}
	value, warnings, _, err := server.QueryRange(ctx, expr, v1.Range{Start: from, End: to, Step: step})
	return toSeries(value), queryError(expr, warnings, err)
}

// LabelValues lists the values of a label in the selected series.
func (p Prometheus) LabelValues(ctx context.Context, label, selector string, from, to time.Time) ([]string, error) {
	server, err := p.connect()
	if err != nil {
		return nil, err
	}
	values, warnings, _, err := server.LabelValues(ctx, label, []string{selector}, from, to)
	var all []string
	for _, v := range values {
		all = append(all, string(v))
	}
	return all, queryError(selector, warnings, err)
}

func (p Prometheus) connect() (v1.API, error) {
	client, err := api.NewClient(api.Config{Address: p.URL, Client: &http.Client{Timeout: 30 * time.Second}})
	return v1.NewAPI(client), err
}

// queryError returns an error if a query failed or produced warnings. Warnings count as errors, because they
// mean that the result may be wrong.
func queryError(query string, warnings v1.Warnings, err error) error {
	if err == nil && len(warnings) > 0 {
		err = fmt.Errorf("warnings: %q", warnings)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", query, err)
	}
	return nil
}

func toSeries(result model.Value) []Series {
	var all []Series
	add := func(metric model.Metric, values []model.SamplePair, histograms []model.SampleHistogramPair) {
		s := Series{Labels: map[string]string{}}
		for name, value := range metric {
			s.Labels[string(name)] = string(value)
		}
		for _, v := range values {
			s.Points = append(s.Points, Point{v.Timestamp.Time(), float64(v.Value)})
		}
		for _, h := range histograms {
			s.Points = append(s.Points, Point{h.Timestamp.Time(), float64(h.Histogram.Count)})
		}
		all = append(all, s)
	}
	switch result := result.(type) {
	case model.Vector:
		for _, s := range result {
			if s.Histogram != nil {
				add(s.Metric, nil, []model.SampleHistogramPair{{Timestamp: s.Timestamp, Histogram: s.Histogram}})
			} else {
				add(s.Metric, []model.SamplePair{{Timestamp: s.Timestamp, Value: s.Value}}, nil)
			}
		}
	case model.Matrix:
		for _, s := range result {
			add(s.Metric, s.Values, s.Histograms)
		}
	}
	return all
}

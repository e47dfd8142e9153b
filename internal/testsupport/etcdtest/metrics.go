package etcdtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Metric scrapes the member's /metrics directly, bypassing proxies. It returns the sum of all series of the
// named counter or gauge that have the given labels, or 0 if there are none.
func (m *Member) Metric(ctx context.Context, name string, labels map[string]string) (float64, error) {
	families, err := m.metrics(ctx, name)
	if err != nil {
		return 0, fmt.Errorf("metrics of %s: %w", m.name, err)
	}
	var sum float64
	for _, series := range families[name].GetMetric() {
		if hasLabels(series, labels) {
			sum += series.GetCounter().GetValue() + series.GetGauge().GetValue() + series.GetUntyped().GetValue()
		}
	}
	return sum, nil
}

// metrics scrapes the member and parses only the lines that begin with prefix. Parsing everything takes
// seconds on a busy machine with the race detector, by which time the values are stale.
func (m *Member) metrics(ctx context.Context, prefix string) (map[string]*dto.MetricFamily, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout) // generous, because this call is not retried
	defer cancel()
	url := m.directURL() + "/metrics"
	if m.metricsAddr != "" {
		url = m.MetricsURL()
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{TLSClientConfig: m.c.TLSConfig(), DisableKeepAlives: true}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", url, resp.Status)
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	var wanted bytes.Buffer
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, []byte(prefix)) {
			wanted.Write(line)
		}
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	return parser.TextToMetricFamilies(&wanted)
}

// CPU returns the CPU time that the processes of all running members have used
// since their start.
func (c *Cluster) CPU(t testing.TB) time.Duration {
	t.Helper()
	var sum time.Duration
	for _, m := range c.Members() {
		if !m.Running() {
			continue
		}
		u, err := UsageOf(m.PID())
		OK(t, err)
		sum += u.CPU
	}
	return sum
}

// hasLabels reports whether a series has all the labels.
func hasLabels(series *dto.Metric, labels map[string]string) bool {
	found := 0
	for _, l := range series.GetLabel() {
		if want, ok := labels[l.GetName()]; ok && want == l.GetValue() {
			found++
		}
	}
	return found == len(labels)
}

// CommittedProposals returns the number of committed raft proposals, according to the
// most up-to-date running member. Reading from a cluster does not increase it.
func (c *Cluster) CommittedProposals(t testing.TB) float64 {
	t.Helper()
	var most float64
	for _, n := range c.metricPerMember(t, "etcd_server_proposals_committed_total", nil) {
		most = max(most, n)
	}
	return most
}

// HandledCalls returns how many calls of a gRPC method, such as "Range", the running
// members have handled, with any result.
func (c *Cluster) HandledCalls(t testing.TB, method string) float64 {
	t.Helper()
	var sum float64
	for _, n := range c.metricPerMember(t, "grpc_server_handled_total", map[string]string{"grpc_method": method}) {
		sum += n
	}
	return sum
}

func (c *Cluster) metricPerMember(t testing.TB, name string, labels map[string]string) []float64 {
	t.Helper()
	var all []float64
	for _, m := range c.Members() {
		if !m.Running() {
			continue
		}
		n, err := m.Metric(context.WithoutCancel(t.Context()), name, labels)
		OK(t, err)
		all = append(all, n)
	}
	return all
}

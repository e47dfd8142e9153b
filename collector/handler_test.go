package collector

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func TestScrapeDeadlineFollowsTimeoutHeader(t *testing.T) {
	const none = 0
	for _, tt := range []struct {
		name   string
		header []string
		limit  time.Duration
		want   time.Duration
	}{
		{"no header: Prometheus' default", nil, none, 9750 * time.Millisecond},
		{"as Prometheus writes it", []string{"5"}, none, 4750 * time.Millisecond},
		{"as vmagent writes it", []string{"5.000"}, none, 4750 * time.Millisecond},
		{"half a second", []string{"0.5"}, none, 375 * time.Millisecond},
		{"so short that the margin is a fraction of it", []string{"0.001"}, none, 750 * time.Microsecond},
		{"longer than the limit", []string{"300"}, 30 * time.Second, 29750 * time.Millisecond},
		{"no header, with a limit", nil, 2 * time.Second, 1750 * time.Millisecond},

		{"not a number", []string{"NaN"}, none, 9750 * time.Millisecond},
		{"infinite", []string{"Inf"}, none, 9750 * time.Millisecond},
		{"infinite, signed", []string{"+Inf"}, none, 9750 * time.Millisecond},
		{"negative", []string{"-1"}, none, 9750 * time.Millisecond},
		{"zero", []string{"0"}, none, 9750 * time.Millisecond},
		{"zero with decimals", []string{"0.000"}, none, 9750 * time.Millisecond},
		{"less than a nanosecond", []string{"0.0000000001"}, none, 9750 * time.Millisecond},
		{"too large", []string{"1e300"}, none, 9750 * time.Millisecond},
		{"too large, without an exponent", []string{"99999999999999999999"}, none, 9750 * time.Millisecond},
		{"text", []string{"abc"}, none, 9750 * time.Millisecond},
		{"empty", []string{""}, none, 9750 * time.Millisecond},
		{"a decimal point", []string{"."}, none, 9750 * time.Millisecond},
		{"a duration", []string{"1m30"}, none, 9750 * time.Millisecond},
		{"with a unit", []string{"5s"}, none, 9750 * time.Millisecond},
		{"repeated", []string{"5", "5"}, none, 9750 * time.Millisecond},
		{"joined by a proxy", []string{"5, 5"}, none, 9750 * time.Millisecond},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := ScrapeTime(http.Header{timeoutHeader: tt.header}, tt.limit); got != tt.want {
				t.Errorf("%q with limit %s gives %s, want %s", tt.header, tt.limit, got, tt.want)
			}
		})
	}
}

// TestHandlerPassesScrapeDeadlineToSource: the observation ends in time for Prometheus'
// scrape timeout.
func TestHandlerPassesScrapeDeadlineToSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, err := New(Options{})
		if err != nil {
			t.Fatal(err)
		}
		var left time.Duration
		h := e.Handler(HandlerOptions{Source: func(ctx context.Context) []fleet.View {
			deadline, _ := ctx.Deadline()
			left = time.Until(deadline)
			return nil
		}})
		if resp, _ := get(t, h, http.Header{"X-Prometheus-Scrape-Timeout-Seconds": {"4"}}); resp.StatusCode != http.StatusOK {
			t.Errorf("status %s", resp.Status)
		}
		if left != 3750*time.Millisecond {
			t.Errorf("of 4 s, %s are left for the observation, want 3.75 s", left)
		}
	})
}

// TestTargetHandlerServesOnlyOneCluster: a handler for one cluster shows only that cluster, without
// other clusters and without the exporter's own metrics.
func TestTargetHandlerServesOnlyOneCluster(t *testing.T) {
	sc := scenarios()[0]
	sc.probes.Record("other", "m1", "write", time.Millisecond, probeLimit, "")
	sc.views[0].LabelNames = []string{"env"}
	h := sc.exporter(t).Handler(HandlerOptions{
		Source: func(context.Context) []fleet.View { return sc.views }, Target: "prod",
	})
	_, body := get(t, h, nil)
	series := seriesOf(t, body)
	if !strings.Contains(body, `etcd_monitor_cluster_info{cluster="prod",env=""} 1`) {
		t.Error("the label of another cluster is missing")
	}
	for _, m := range series {
		if m.label("cluster") != "prod" {
			t.Errorf("%s is of cluster %q", m.name, m.label("cluster"))
		}
	}
}

// brokenWriter is a response whose client has disconnected.
type brokenWriter struct{ *httptest.ResponseRecorder }

func (brokenWriter) Write([]byte) (int, error) { return 0, syscall.EPIPE }

// TestClientDisconnectIsNotLogged: a client that aborts a scrape causes no log message.
func TestClientDisconnectIsNotLogged(t *testing.T) {
	e, err := New(Options{})
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	h := e.Handler(HandlerOptions{
		Source: func(context.Context) []fleet.View { return nil },
		Logger: slog.New(slog.NewTextHandler(&log, nil)),
	})
	h.ServeHTTP(brokenWriter{httptest.NewRecorder()}, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if log.Len() > 0 {
		t.Errorf("%d lines, the first: %.200s", bytes.Count(log.Bytes(), []byte("\n")), log.String())
	}
}

package collector

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

const (
	// timeoutHeader is the header with Prometheus' scrape timeout, in seconds.
	timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"
	// defaultTimeout is Prometheus' default scrape timeout.
	defaultTimeout = 10 * time.Second
)

// HandlerOptions configures the HTTP handler that serves scrapes.
type HandlerOptions struct {
	// Source queries the clusters. When ctx is done, it must return whatever results it has so far.
	Source func(ctx context.Context) []fleet.View
	// Target is the cluster's name if the handler serves a single cluster. Setting it omits the exporter's own
	// metrics. Leave it empty to serve all clusters.
	Target string
	// Cap returns an upper limit for the scrape timeout. There is no limit if Cap is nil or returns 0.
	Cap func() time.Duration
	// Coding chooses the compression for a response. It returns the Content-Encoding name and a function that
	// creates the compressor. An empty name disables compression. If Coding is nil, gzip is used for clients
	// that accept it.
	Coding func(r *http.Request) (name string, compress func(io.Writer) io.WriteCloser)
	Logger *slog.Logger
}

// Handler returns an HTTP handler that serves metrics for the clusters from o.Source. It responds within
// the scrape timeout and returns status 200 even if etcd is down. Concurrent scrapes share one response
// (see batch.go). The response is built in memory before it is sent, so a slow client does not delay
// others.
func (e *Exporter) Handler(o HandlerOptions) http.Handler {
	log := cmp.Or(o.Logger, e.log)
	limit := o.Cap
	if limit == nil {
		limit = func() time.Duration { return 0 }
	}
	coding := o.Coding
	if coding == nil {
		coding = compress.Coding
	}

	batches := newBatcher(o.Source, func(views []fleet.View, format expfmt.Format) *exposition {
		return e.buildExposition(views, o.Target == "", format, log)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		arrived, timeout := time.Now(), scrapeTimeout(r.Header, limit())
		deadline := arrived.Add(timeout - responseMargin(timeout, e.lags.recent(arrived)))
		format := expfmt.NegotiateAccept(r.Header, expfmt.DefaultOpenMetricsAcceptedFormats()...)

		batch := batches.do(fleet.ForScrape(r.Context(), arrived), format, timeout, deadline)
		if batch == nil || r.Context().Err() != nil {
			return // The client has disconnected.
		}

		encoding, newCompressor := coding(r)
		text, err := batch.response.filter(r.URL.Query()["name[]"]).text(encoding, newCompressor)
		e.lags.add(time.Since(batch.observedAt), time.Now())
		if err != nil {
			log.Error("scrape failed", "err", err)
			http.Error(w, "cannot generate the metrics; see the log", http.StatusInternalServerError)
			return
		}

		h := w.Header()
		h.Add("Vary", "Accept, Accept-Encoding")
		h.Set("Content-Type", string(format))
		h.Set("Content-Length", strconv.Itoa(len(text)))
		if encoding != "" {
			h.Set("Content-Encoding", encoding)
		}
		_, _ = w.Write(text) // a failed write only affects this client
	})
}

// ScrapeTime returns how long a scrape may spend querying etcd. It takes the timeout from the
// request headers, caps it at limit unless limit is 0, and subtracts a margin for sending the
// response. If the header is missing, repeated or not a positive number, Prometheus' default is
// used, so that a bad header does not make all members look dead.
func ScrapeTime(h http.Header, limit time.Duration) time.Duration {
	t := scrapeTimeout(h, limit)
	return t - responseMargin(t, 0)
}

func scrapeTimeout(h http.Header, limit time.Duration) time.Duration {
	t, header := defaultTimeout, h.Values(timeoutHeader)
	if len(header) == 1 && strings.Trim(header[0], "0123456789.") == "" { // rejects signs, exponents and units
		if d, err := time.ParseDuration(header[0] + "s"); err == nil && d > 0 {
			t = d
		}
	}
	if limit > 0 {
		t = min(t, limit)
	}
	return t
}

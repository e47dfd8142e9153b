package prometheus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Thanos downsamples blocks older than 40 hours to one point every 5 minutes, and blocks older than 10 days
// also to one point every hour. It may delete the raw points earlier than the downsampled ones.
const (
	fineResolution   = 5 * time.Minute
	coarseResolution = time.Hour
	downsampledAfter = 40 * time.Hour
)

// compatClient sends the queries of one read to a Prometheus-compatible server, and records whether any response
// was partial. client_golang's client is not used, because its JSON library would cost every exporter a megabyte.
//
// By default, Thanos reads only raw points, which is slow for a year and returns nothing once they
// have been deleted. So max_source_resolution is set to allow downsampled data with at least two
// points per step: a window shorter than the resolution could be empty, and a rate needs two points.
// The minimum, maximum and average of downsampled points are exact, but the last value and the 95th
// percentile are computed from averages. Prometheus, Mimir and VictoriaMetrics ignore the
// parameter, and Google Cloud rejects it with status 400.
//
// A response with status 200 may be partial. Thanos, Mimir with several tenants, and Prometheus
// with remote_read then send warnings, and VictoriaMetrics sets isPartial. However, Thanos silently
// skips a store whose health check failed, unless its endpoint is strict. Mimir with one tenant
// returns an error instead.
type compatClient struct {
	reader     *Reader
	resolution time.Duration

	mu            sync.Mutex // guards partialReason
	partialReason string     // why data is missing; "" if all responses were complete
}

// response is the envelope of Prometheus' HTTP API.
type response struct {
	Status, ErrorType, Error string
	Warnings                 []string
	IsPartial                bool
	Data                     struct {
		ResultType model.ValueType
		Result     json.RawMessage
	}
}

var errResultType = errors.New("the query returned an unexpected result type")

// maxQuotedError is how many bytes of an error page are quoted.
const maxQuotedError = 200

// query evaluates an expression at the end of each step of a span.
func (a *compatClient) query(ctx context.Context, expression string, s store.Span, step time.Duration) (model.Matrix, error) {
	form := url.Values{
		"query": {expression},
		"start": {fmt.Sprint(s.From.Add(step).Unix())}, "end": {fmt.Sprint(s.To.Unix())}, "step": {fmt.Sprint(int64(step.Seconds()))},
	}
	extended := maps.Clone(form)
	if a.resolution >= fineResolution && !a.reader.rejectsExtraParams.Load() {
		extended.Set("max_source_resolution", model.Duration(a.resolution.Truncate(time.Second)).String())
	}

	status, body, err := a.send(ctx, http.MethodPost, extended)
	if status == http.StatusBadRequest && len(extended) > len(form) {
		status, body, err = a.send(ctx, http.MethodPost, form)
		a.reader.rejectsExtraParams.CompareAndSwap(false, status == http.StatusOK)
	}
	if err != nil {
		return nil, err
	}

	var answer response
	switch err := json.Unmarshal(body, &answer); {
	case answer.Status == "error":
		return nil, fmt.Errorf("%s: %s", answer.ErrorType, answer.Error)
	case status != http.StatusOK:
		text := display.Truncate(strings.Join(strings.Fields(string(body)), " "), maxQuotedError, "...")
		return nil, fmt.Errorf("the server returned %d %s: %q", status, http.StatusText(status), text)
	case err != nil:
		return nil, fmt.Errorf("decode the response: %w", err)
	case answer.Data.ResultType != model.ValMatrix:
		return nil, errResultType
	}

	a.recordPartial(&answer)
	var matrix model.Matrix
	err = json.Unmarshal(answer.Data.Result, &matrix)
	return matrix, err
}

// send returns the status and the body of the response. Some proxies allow only GET, so it falls back to that.
func (a *compatClient) send(ctx context.Context, method string, form url.Values) (int, []byte, error) {
	target, content := a.reader.url.JoinPath("api/v1/query_range"), form.Encode()
	if method == http.MethodGet {
		target.RawQuery, content = content, ""
	}

	req, err := http.NewRequestWithContext(ctx, method, target.String(), strings.NewReader(content))
	if err != nil {
		return 0, nil, err
	}
	if err := a.reader.authorize(req); err != nil {
		return 0, nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header["Idempotency-Key"] = nil // net/http then repeats a request whose idle connection was closed.

	resp, err := a.reader.client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()

	rejectsMethod := slices.Contains([]int{http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}, resp.StatusCode)
	if rejectsMethod && method == http.MethodPost {
		return a.send(ctx, http.MethodGet, form)
	}
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}

// recordPartial ignores PromQL's own warnings, which concern the query rather than the data.
func (a *compatClient) recordPartial(answer *response) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range answer.Warnings {
		if !strings.HasPrefix(w, "PromQL ") {
			a.partialReason = cmp.Or(a.partialReason, w)
		}
	}
	if answer.IsPartial {
		a.partialReason = cmp.Or(a.partialReason, "isPartial")
	}
}

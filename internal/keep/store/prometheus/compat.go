package prometheus

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/api"
	"github.com/prometheus/common/model"
)

// Thanos downsamples blocks older than 40 hours to one point every 5 minutes, and blocks older than 10 days
// also to one point every hour. It may delete the raw points earlier than the downsampled ones.
const (
	fineResolution   = 5 * time.Minute
	coarseResolution = time.Hour
	downsampledAfter = 40 * time.Hour
)

// compatClient adapts queries to Prometheus-compatible servers and records whether any response
// was partial.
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
	api.Client

	rejectsExtraParams *atomic.Bool // points to the Reader's field of the same name
	resolution         time.Duration

	mu            sync.Mutex // guards partialReason
	partialReason string     // why data is missing; "" if all responses were complete
}

// Do implements api.Client.
func (a *compatClient) Do(ctx context.Context, r *http.Request) (*http.Response, []byte, error) {
	if a.resolution < fineResolution || a.rejectsExtraParams.Load() {
		return a.checkPartial(a.Client.Do(ctx, r))
	}
	extended := r.Clone(ctx)
	if r.GetBody != nil {
		extended.Body, _ = r.GetBody() // the body is a string, so this cannot fail
	}
	parameters := r.URL.Query()
	parameters.Set("max_source_resolution", model.Duration(a.resolution.Truncate(time.Second)).String())
	extended.URL.RawQuery = parameters.Encode()
	resp, body, err := a.checkPartial(a.Client.Do(ctx, extended))
	if err != nil || resp.StatusCode != http.StatusBadRequest {
		return resp, body, err
	}
	resp, body, err = a.checkPartial(a.Client.Do(ctx, r))
	if err == nil && resp.StatusCode == http.StatusOK {
		a.rejectsExtraParams.Store(true)
	}
	return resp, body, err
}

// checkPartial records whether a response is partial and passes it through. It ignores PromQL's own warnings,
// which concern the query rather than the data.
func (a *compatClient) checkPartial(resp *http.Response, body []byte, err error) (*http.Response, []byte, error) {
	var answer struct {
		Warnings  []string `json:"warnings"`
		IsPartial bool     `json:"isPartial"`
	}
	if err != nil || json.Unmarshal(body, &answer) != nil { // the caller reports it
		return resp, body, err
	}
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
	return resp, body, err
}

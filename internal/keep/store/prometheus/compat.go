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

// Thanos downsamples blocks that are older than 40 hours, to a point every 5 minutes,
// and those older than 10 days also to a point every hour. It may delete the original
// points earlier than these.
const (
	fineResolution   = 5 * time.Minute
	coarseResolution = time.Hour
	downsampledAfter = 40 * time.Hour
)

// compatClient passes queries to a server, and notes whether data is missing from the
// responses.
//
// Unless asked, Thanos reads only original points, which takes long for a year, and
// finds nothing where it has deleted them. So max_source_resolution allows points that are
// at least two to a step: a shorter window would contain none, and a rate needs two.
// Minimum, maximum and average of downsampled points are exact; the last value and the
// 95th percentile are those of averages. Prometheus, Mimir and VictoriaMetrics ignore
// the parameter, and Google Cloud rejects it with status 400.
//
// A response with status 200 may lack data. Thanos, Mimir with several tenants, and
// Prometheus with remote_read then send warnings, and VictoriaMetrics isPartial. But
// Thanos does not query, or mention, a store whose health check failed, unless its
// endpoint is strict. Mimir with one tenant returns an error instead.
type compatClient struct {
	api.Client

	strict     *atomic.Bool // see Reader
	resolution time.Duration

	mu      sync.Mutex // guards missing
	missing string     // why data is missing; "" if all is there
}

// Do implements api.Client.
func (a *compatClient) Do(ctx context.Context, r *http.Request) (*http.Response, []byte, error) {
	if a.resolution < fineResolution || a.strict.Load() {
		return a.checkPartial(a.Client.Do(ctx, r))
	}
	extended := r.Clone(ctx)
	if r.GetBody != nil {
		extended.Body, _ = r.GetBody() // of a string, which cannot fail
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
		a.strict.Store(true)
	}
	return resp, body, err
}

// checkPartial reads from a response whether data is missing. Remarks of PromQL on the query are
// among the warnings, too.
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
			a.missing = cmp.Or(a.missing, w)
		}
	}
	if answer.IsPartial {
		a.missing = cmp.Or(a.missing, "isPartial")
	}
	return resp, body, err
}

package api

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Benchmarks runs benchmarks, one at a time for each cluster, and keeps the last results.
type Benchmarks interface {
	// Defaults returns the default settings of a run, with no cluster set.
	Defaults() benchmark.Config
	// Start begins a run on a cluster; by is the requesting user. It fails with jobs.ErrRunning,
	// fleet.ErrUnknownCluster or an error from benchmark.Config.Validate.
	Start(cluster, by string, c benchmark.Config) (jobs.Run, error)
	// Runs lists current and recent runs, newest first.
	Runs() []jobs.Run
	// Cancel ends a run as soon as it has removed its keys. It returns false if no run
	// with this ID is in progress.
	Cancel(id string) bool
	// Ended returns a channel that is closed when the run has ended, or nil if there is no such run.
	Ended(id string) <-chan struct{}
}

const (
	// These limits apply to benchmarks started through the API, in addition to the limit on the number of operations.
	maxBenchmarkClients    = 1000 // concurrent requests
	maxBenchmarkValueBytes = 64 << 10
	maxBenchmarkMiB        = 70 // keys and values in flight, which transactions and ranges multiply
)

// benchmarkRequest is the body of a request to start a benchmark. Its settings point into a benchmark.Config, so
// those that the body omits keep their defaults.
type benchmarkRequest struct {
	Cluster      string   `json:"cluster"`
	Type         *string  `json:"type"`
	Operations   *int64   `json:"operations"`
	Connections  *int     `json:"connections"`
	Clients      *int     `json:"clients"`
	KeySize      *int     `json:"key_size"`
	ValueSize    *int     `json:"value_size"`
	RateLimit    *float64 `json:"rate_limit"`
	ReadRatio    *float64 `json:"read_ratio"`
	TargetLeader *bool    `json:"target_leader"`
	Wait         bool     `json:"wait"`
}

// newBenchmarkRequest returns a request that decodes into c.
func newBenchmarkRequest(c *benchmark.Config, maxOps int64) *benchmarkRequest {
	if c.Ops == 0 { // the configured run is time-based, but API runs use an operation count
		c.Ops, c.Duration = benchmark.Default().Ops, 0
	}
	c.Ops = min(c.Ops, maxOps)

	return &benchmarkRequest{
		Type: &c.Type, Operations: &c.Ops, Connections: &c.Connections, Clients: &c.Clients,
		KeySize: &c.KeySize, ValueSize: &c.ValueSize, RateLimit: &c.Rate, ReadRatio: &c.ReadRatio,
	}
}

// config completes the decoded settings, or returns an error if they exceed the limits.
func (b *benchmarkRequest) config(c benchmark.Config, maxOps int64) (benchmark.Config, error) {
	c.Type = config.BenchmarkType(c.Type)
	if b.TargetLeader != nil {
		c.EndpointMode = benchmark.AllEndpoints
		if *b.TargetLeader {
			c.EndpointMode = benchmark.LeaderOnly
		}
	}
	c.Fuse.Alarm, c.Fuse.LeaderChange = true, true // The run is unattended, so stop it on an alarm or leader change.

	switch {
	case c.Ops <= 0:
		return c, invalidParameter("operations", "operations is %d, but must be positive", c.Ops)
	case c.Ops > maxOps:
		return c, invalidParameter("operations", "operations is %d, but benchmark.max_api_operations allows at most %d", c.Ops, maxOps)
	case int64(c.Connections)*int64(c.Clients) > maxBenchmarkClients:
		return c, invalidParameter("clients", "connections multiplied by clients must be at most %d concurrent requests", maxBenchmarkClients)
	case c.ValueSize > maxBenchmarkValueBytes:
		return c, invalidParameter("value_size", "value_size must be at most %d bytes", maxBenchmarkValueBytes)
	case c.BytesInFlight() > maxBenchmarkMiB<<20:
		return c, invalidParameter("value_size", "the keys and values in flight must be at most %d MiB: lower value_size or clients", maxBenchmarkMiB)
	}
	if err := c.Validate(); err != nil {
		return c, newProblem(http.StatusBadRequest, "invalid_parameter", "%s", fieldNameReplacer.Replace("\n" + err.Error())[1:])
	}
	return c, nil
}

// fieldNameReplacer rewrites the setting names in benchmark.Config errors to the field names of the request.
var fieldNameReplacer = strings.NewReplacer(
	"\nrate: ", "\nrate_limit: ",
	"\nkey size: ", "\nkey_size: ",
	"\nvalue size: ", "\nvalue_size: ",
	"\nread ratio: ", "\nread_ratio: ",
)

// startBenchmark begins a run. If the request sets "wait", it waits for the run to end.
func (a *api) startBenchmark(w http.ResponseWriter, r *http.Request) error {
	q := a.newRequest(r)
	c := a.Benchmarks.Defaults()
	b := newBenchmarkRequest(&c, a.Settings.MaxBenchmarkOps)
	if err := q.parseBody(w, b, &b.Cluster); err != nil {
		return err
	}
	if err := a.authorizeChange(r, b.Cluster); err != nil {
		return err
	}

	c, err := b.config(c, a.Settings.MaxBenchmarkOps)
	if err != nil {
		return err
	}

	run, err := a.Benchmarks.Start(b.Cluster, callerName(r), c)
	switch {
	case errors.Is(err, jobs.ErrRunning):
		return newProblem(http.StatusConflict, "benchmark_running", "%s", err)
	case err != nil:
		return q.mapError(err)
	}

	if b.Wait {
		a.awaitBenchmark(w, r, run, c.Rate > 0)
		run = a.runOf(run.ID, run)
	}

	code := http.StatusOK
	if run.State == "running" {
		code = http.StatusAccepted
	}
	return a.sendCreated(w, run, "/performance/benchmark/"+run.ID, code)
}

// awaitBenchmark waits until the run ends or the API timeout has almost expired. If the run is rate-limited
// (paced), the time spent populating keys does not count, because that phase alone can exceed the timeout.
func (a *api) awaitBenchmark(w http.ResponseWriter, r *http.Request, run jobs.Run, paced bool) {
	limit := a.Settings.Timeout * 9 / 10
	expired := time.NewTimer(limit)
	poll := time.Tick(min(limit/2, 100*time.Millisecond))

	for {
		select {
		case <-a.Benchmarks.Ended(run.ID):
			return
		case <-expired.C:
			return
		case <-r.Context().Done():
			return
		case <-poll:
		}

		progress := a.runOf(run.ID, run).Progress
		preparing := progress == nil || progress.Phase == "populate"
		if paced && preparing {
			expired.Reset(limit)
			// This fails only if the connection is closed, or has no deadline to extend.
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * a.Settings.Timeout))
		}
	}
}

// runOf returns the current state of a run.
func (a *api) runOf(id string, fallback jobs.Run) jobs.Run {
	if run, ok := lists.Find(a.Benchmarks.Runs(), func(r jobs.Run) bool { return r.ID == id }); ok {
		return run
	}
	return fallback
}

func (a *api) benchmarks(q *apiRequest) (any, error) {
	list := a.Benchmarks.Runs()
	if len(list) == 0 && a.Archive != nil { // return an error, not an empty list, if the archive of past runs is down
		if _, err := a.Archive.Records(q.Context(), store.RecordFilter{Kind: store.BenchmarkKind, Limit: 1}); err != nil {
			return nil, storageUnavailable(err)
		}
	}
	for i := range list {
		list[i].Report = nil // a report can be megabytes, so only the single-run route returns it
	}
	return counted("runs", list), nil
}

var errNoRun = newProblem(http.StatusNotFound, "", "there is no such run, or it was deleted")

func (a *api) getBenchmark(q *apiRequest) (any, error) {
	id := q.PathValue("id")
	run := a.runOf(id, jobs.Run{})

	if run.ID == "" { // no longer in memory, or from an earlier process
		err := scanArchive(q, store.RecordFilter{Kind: store.BenchmarkKind, ID: id}, true, 0, func(r jobs.Run) bool {
			run = r
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	if run.ID == "" {
		return nil, errNoRun
	}
	return run, nil
}

func (a *api) cancelBenchmark(w http.ResponseWriter, r *http.Request) error {
	run := a.runOf(r.PathValue("id"), jobs.Run{})
	if run.ID == "" {
		return errNoRun
	}
	if err := a.authorizeChange(r, run.Cluster); err != nil {
		return err
	}
	if !a.Benchmarks.Cancel(run.ID) {
		return errNoRun
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// Package jobs runs benchmarks inside the monitor, on a schedule and on request, and keeps
// their results.
package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Plan holds the settings for scheduled benchmarks. Benchmarks write to etcd, so none are scheduled by
// default.
type Plan struct {
	// Interval is the time from the end of one run to the start of the next. Zero disables the schedule.
	Interval time.Duration
	// Config holds the benchmark settings. The Runner fills in Config.Cluster for each run.
	Config  benchmark.Config
	Gateway benchmark.Gateway
}

// Validate checks the plan's benchmark settings. It returns nil if the schedule is disabled. A benchmark that
// is too large fails only its own runs, and does not stop the monitoring.
func (p Plan) Validate() error {
	if p.Interval <= 0 {
		return nil
	}
	if err := p.Config.ValidateSettings(); err != nil {
		return fmt.Errorf("scheduled benchmark: %w", err)
	}
	return nil
}

// ErrRunning is returned by Start if a benchmark is already running on the cluster.
var ErrRunning = errors.New("a benchmark is already running on this cluster")

// Run is a benchmark that is running or has ended.
type Run struct {
	ID      string `json:"id"`
	Cluster string `json:"cluster"`
	Type    string `json:"type"`
	State   string `json:"state"` // running, finished, failed, cancelled
	// Outcome is empty while the run is in progress. A stored run may lack it too.
	Outcome benchmark.Outcome `json:"outcome,omitempty"`
	// By is the name of the user who started the run, or "schedule" for a scheduled run.
	By      string     `json:"by"`
	Started time.Time  `json:"started"`
	Ended   *time.Time `json:"ended"`
	// Progress is nil before the first progress update and after the run has ended.
	Progress *Progress         `json:"progress"`
	Error    string            `json:"error"`
	Report   *benchmark.Report `json:"report"` // nil until the run has produced a report
}

// Progress describes how far a running benchmark has got.
type Progress struct {
	Phase      string   `json:"phase"`
	Elapsed    float64  `json:"elapsed_seconds"`
	Done       int64    `json:"operations"`
	Total      *int64   `json:"total_operations"` // null if the run is limited by time
	Left       *float64 `json:"seconds_left"`     // null if there is no estimate
	Throughput float64  `json:"throughput_ops_per_second"`
	Errors     int64    `json:"errors"`
}

// Kept is the number of runs that a Runner keeps in memory. Runs in progress are never evicted.
const Kept = 50

// Runner runs benchmarks on a schedule and on request. It allows only one benchmark per cluster at a time,
// because concurrent benchmarks would skew each other's results.
type Runner struct {
	log      *slog.Logger
	events   *store.Events
	clusters func() []config.Cluster // returns the currently configured clusters
	run      func(context.Context, benchmark.Config) (benchmark.Report, error)
	runTimes runTimes // used only by the goroutine that calls Keep

	baseCtx context.Context // parent context of all runs
	cancel  context.CancelFunc
	running sync.WaitGroup // tracks the runs in progress

	mu              sync.Mutex   // guards the fields below
	keeper          store.Keeper // persists finished runs (optional)
	stopped         bool
	plan            Plan
	intervalChanged chan struct{} // closed and replaced when the interval changes
	runs            []*job        // oldest first
}

// job wraps a Run with a function that cancels it and a channel that is closed when it ends.
type job struct {
	Run // guarded by Runner.mu

	cancel context.CancelFunc
	ended  chan struct{}
}

// New returns a Runner. The clusters function must return the currently configured clusters. The events
// argument may be nil.
func New(log *slog.Logger, events *store.Events, clusters func() []config.Cluster) *Runner {
	b := &Runner{log: log, events: events, clusters: clusters, run: benchmark.Run, runTimes: runTimes{}, intervalChanged: make(chan struct{})}
	b.baseCtx, b.cancel = context.WithCancel(context.Background())
	return b
}

// Follow replaces the plan. A run that is in progress keeps its settings.
func (b *Runner) Follow(plan Plan) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if plan.Interval != b.plan.Interval {
		close(b.intervalChanged)
		b.intervalChanged = make(chan struct{})
	}
	b.plan = plan
}

func (b *Runner) currentPlan() (Plan, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.plan, b.intervalChanged
}

// Keep runs scheduled benchmarks until ctx is cancelled. It then cancels all runs and waits for them to
// clean up. The first run is delayed by one interval, so that a crash-looping process does not put load on
// etcd at every restart.
func (b *Runner) Keep(ctx context.Context) {
	defer b.stop()
	defer context.AfterFunc(ctx, b.cancel)()
	for ctx.Err() == nil {
		plan, intervalChanged := b.currentPlan()
		var due <-chan time.Time
		if plan.Interval > 0 {
			due = time.After(plan.Interval)
		}
		select {
		case <-ctx.Done():
		case <-intervalChanged:
		case <-due:
			b.runPass(ctx)
		}
	}
}

// runPass benchmarks the clusters in turn. A pass can outlast a reload, so the plan and the cluster are looked
// up again before each run.
func (b *Runner) runPass(ctx context.Context) {
	clusters := b.clusters()
	b.runTimes = b.runTimes.of(clusters)

	for _, listed := range clusters {
		plan, _ := b.currentPlan()
		c, configured := b.cluster(listed.Name)
		if configured && plan.Interval > 0 && ctx.Err() == nil {
			b.runScheduled(ctx, plan, c)
		}
	}
}

func (b *Runner) cluster(name string) (config.Cluster, bool) {
	return lists.Find(b.clusters(), func(c config.Cluster) bool { return c.Name == name })
}

func (b *Runner) stop() {
	b.mu.Lock()
	b.stopped = true
	b.mu.Unlock()
	b.cancel()
	b.running.Wait()
}

// runScheduled runs a benchmark on a cluster, and pushes the result.
func (b *Runner) runScheduled(ctx context.Context, plan Plan, c config.Cluster) {
	cfg := plan.Config
	// Scheduled runs are unattended, so stop at any sign of trouble in the cluster.
	cfg.Fuse.Alarm, cfg.Fuse.LeaderChange = true, true

	r, err := b.begin(c, "schedule", cfg)
	if err != nil {
		b.log.Info("scheduled benchmark skipped", "cluster", c.Name, "reason", err)
		return
	}
	<-r.ended
	finishedRun := b.snapshot(r)
	b.runTimes[c.Name] = time.Since(finishedRun.Started)
	if plan.Gateway.URL == "" {
		return
	}

	// If the run produced no report, push an empty one that carries the outcome.
	var report benchmark.Report
	if finishedRun.Report != nil {
		report = *finishedRun.Report
	}
	report.Cluster, report.Type = c.Name, cfg.Type
	report.Outcome = finishedRun.Outcome
	g := plan.Gateway
	g.Interval = b.runTimes.period(c.Name, plan)
	// Take the labels from c, because a reload may have removed the cluster from the configuration.
	g.Naming = g.Naming.For(c)
	if err := g.Push(context.WithoutCancel(ctx), report); err != nil {
		b.log.Warn("cannot push benchmark results", "cluster", c.Name, "err", err)
		return
	}
	b.log.Info("benchmark results pushed", "cluster", c.Name, "to", g.Destination(report.Group()))
}

var errNoOperationsCredentials = errors.New("operations are not enabled for this cluster; configure its operations credentials")

var errStopping = errors.New("etcd-monitor is stopping")

// begin starts a run, unless one is already running on the cluster.
func (b *Runner) begin(c config.Cluster, startedBy string, cfg benchmark.Config) (*job, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.stopped {
		return nil, errStopping
	}
	if slices.ContainsFunc(b.runs, func(r *job) bool { return r.Cluster == c.Name && r.State == "running" }) {
		return nil, ErrRunning
	}

	r := &job{
		ID: strconv.FormatUint(rand.Uint64(), 36), Cluster: c.Name, Type: cfg.Type, State: "running", By: startedBy,
		Started: time.Now().UTC().Truncate(time.Millisecond), ended: make(chan struct{}),
	}
	var ctx context.Context
	ctx, r.cancel = context.WithCancel(b.baseCtx)
	b.runs = append(b.runs, r)
	b.trimRuns()

	cfg.Cluster, cfg.Logger = c, b.log.With("cluster", c.Name)
	cfg.SLO = cfg.ApplicableSLO()
	cfg.Progress = func(p benchmark.Progress) { b.setProgress(r, p) }
	b.running.Go(func() {
		defer close(r.ended)
		defer r.cancel()
		defer background.UseAllProcessors()()
		report, err := b.run(ctx, cfg)
		report = report.Conclude(ctx, err)
		b.end(r, report)
		logEnd(cfg, report)
	})
	return r, nil
}

// trimRuns removes the oldest completed runs. The caller holds mu.
func (b *Runner) trimRuns() {
	for i := 0; len(b.runs) > Kept && i < len(b.runs); {
		if b.runs[i].State == "running" {
			i++
			continue
		}
		b.runs = slices.Delete(b.runs, i, i+1)
	}
}

func logEnd(cfg benchmark.Config, r benchmark.Report) {
	if !r.Outcome.Successful() {
		cfg.Logger.Warn("benchmark failed", "type", cfg.Type, "outcome", r.Outcome, "err", r.Reason)
		return
	}
	attrs := []any{
		"type", r.Type, "ops_per_second", r.Throughput, "error_rate", r.Operations.ErrorRate(),
		"bottleneck", r.Bottleneck.What, "slo_missed", r.Missed(), "outcome", r.Outcome,
	}
	if r.Latency.P99 != nil {
		attrs = append(attrs, "p99_seconds", *r.Latency.P99)
	}
	cfg.Logger.Info("benchmark finished", attrs...)
}

// setProgress stores the progress of a run.
func (b *Runner) setProgress(r *job, p benchmark.Progress) {
	progress := Progress{Phase: p.Phase, Elapsed: p.Elapsed.Seconds(), Done: p.Done, Throughput: p.Rate, Errors: p.Errors}
	if p.Total > 0 {
		progress.Total = &p.Total
	}
	if p.Left >= 0 {
		progress.Left = &p.Left
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	r.Progress = &progress
}

// end stores the result of a run, and publishes an event.
func (b *Runner) end(r *job, report benchmark.Report) {
	e := store.Event{Time: time.Now().UTC(), Type: store.BenchmarkFinished, Severity: store.Info, Cluster: r.Cluster}

	b.mu.Lock()
	defer b.mu.Unlock()

	r.Ended, r.Progress = new(e.Time.Truncate(time.Millisecond)), nil
	if report.Schema != "" {
		r.Report = &report
	}

	r.Outcome = report.Outcome
	switch {
	case r.Outcome == benchmark.OutcomeInterrupted:
		r.State, e.Message = "cancelled", "The benchmark was cancelled"
	case !r.Outcome.Successful():
		r.State, r.Error = "failed", report.Reason
		e.Severity, e.Message = store.Warning, "The benchmark failed: "+r.Error
	default:
		r.State, e.Message = "finished", fmt.Sprintf("The benchmark finished with %.0f operations per second", report.Throughput)
		if r.Outcome != benchmark.OutcomePassed {
			e.Severity = store.Warning
			e.Message += ", but " + report.Reason
		}
	}

	e.Data = map[string]any{"id": r.ID, "type": r.Type, "state": r.State, "outcome": string(r.Outcome), "by": r.By}
	b.events.Add(e)

	if b.keeper == nil {
		return
	}
	// NewRecord is not expected to fail, because the API encodes the same Run as JSON.
	if record, err := store.NewRecord(store.BenchmarkKind, r.ID, r.Started, r.Cluster, r.Type, r.Run); err == nil {
		b.keeper.Keep(record)
	}
}

// KeepIn sets the store to which the results of future runs are saved.
func (b *Runner) KeepIn(k store.Keeper) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.keeper = k
}

// Refill restores runs that were stored before a restart. They must be ordered oldest first. The
// oldest are dropped if the total would exceed Kept.
func (b *Runner) Refill(runs []Run) {
	ended := make(chan struct{})
	close(ended)
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []*job
	for _, r := range runs[max(len(runs)-max(Kept-len(b.runs), 0), 0):] {
		all = append(all, &job{Run: r, cancel: func() {}, ended: ended})
	}
	b.runs = append(all, b.runs...)
}

func (b *Runner) snapshot(r *job) Run {
	b.mu.Lock()
	defer b.mu.Unlock()
	return r.Run
}

// Defaults returns the default settings of a run.
func (b *Runner) Defaults() benchmark.Config {
	if plan, _ := b.currentPlan(); plan.Config.Type != "" {
		return plan.Config
	}
	return benchmark.Default()
}

// Start begins a run on behalf of a user. It uses the cluster's operations credentials rather than
// the monitoring credentials. It returns ErrRunning if the cluster is already being benchmarked,
// and fleet.ErrUnknownCluster if the cluster is not configured.
func (b *Runner) Start(cluster, startedBy string, cfg benchmark.Config) (Run, error) {
	c, configured := b.cluster(cluster)
	if !configured {
		return Run{}, fleet.ErrUnknownCluster
	}
	c, ok := c.ForOperations()
	if !ok {
		return Run{}, errNoOperationsCredentials
	}

	r, err := b.begin(c, startedBy, cfg)
	if err != nil {
		return Run{}, err
	}
	return b.snapshot(r), nil
}

// Runs lists current and recent runs, newest first.
func (b *Runner) Runs() []Run {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := make([]Run, 0, len(b.runs))
	for _, r := range slices.Backward(b.runs) {
		list = append(list, r.Run)
	}
	return list
}

func (b *Runner) find(id string) *job {
	b.mu.Lock()
	defer b.mu.Unlock()
	return lists.First(b.runs, func(r *job) bool { return r.ID == id })
}

// Cancel asks a run to stop; the run still deletes its keys. Cancel returns false if no run with
// this ID is in progress.
func (b *Runner) Cancel(id string) bool {
	r := b.find(id)
	if r == nil || b.snapshot(r).State != "running" {
		return false
	}
	r.cancel()
	return true
}

// Ended returns a channel that is closed when the run ends. It returns nil if the ID is unknown.
func (b *Runner) Ended(id string) <-chan struct{} {
	if r := b.find(id); r != nil {
		return r.ended
	}
	return nil
}

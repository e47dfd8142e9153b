package benchmark

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"runtime"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/grpc"
)

// run holds the state of one benchmark, from the preflight checks to the cleanup.
type run struct {
	*driver

	engineNote string // shown in the report
	keys       keyspace
	seed       uint64
	work       workload
	prepared   preparedKeys
	// reportedLeaderChanges is the number of leader changes that earlier steps of a rate search have reported.
	reportedLeaderChanges int

	watchers *watchers // set only in the watch benchmark
}

// Run runs a benchmark and deletes its keys afterwards. On error, the report contains any partial
// results; its Schema is empty if there are none. Cancelling ctx stops the run cleanly and marks it
// as interrupted.
func Run(ctx context.Context, c Config) (Report, error) {
	e, selfCheck := selectEngine(c)
	report, err := execute(ctx, c, e, selfCheck, (*run).measure)
	return report.Conclude(ctx, err), err
}

// execute connects with the given engine, calls measure and cleans up. If selfCheck is true, it first
// verifies the engine with checkEngine.
func execute(ctx context.Context, c Config, e rpc.Engine, selfCheck bool, measure func(*run) (Report, error)) (Report, error) {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if err := c.Validate(); err != nil {
		return Report{}, err
	}

	o, err := newObserver(c)
	if err != nil {
		return Report{}, err
	}
	defer o.close()
	if err := o.preflight(ctx); err != nil {
		return Report{}, err
	}

	c.EndpointMode = o.c.EndpointMode // The preflight check replaces a mode that cannot work.
	r := &run{driver: newDriver(ctx, c, e, o)}
	defer r.close()
	id := runID()
	r.keys, r.seed = newKeyspace(c, id), splitMix64(uint64(time.Now().UnixNano()))
	// Even a write-only workload needs read permission if the self-check or the cleanup will run.
	if err := r.checkAccess(r.ctx, r.keys, selfCheck || !c.Keep); err != nil {
		return Report{}, err
	}

	if selfCheck {
		needsCleanup, err := r.checkEngine(r.ctx, r.keys)
		switch {
		case err != nil && !needsCleanup:
			return Report{}, err
		case err != nil:
			r.engine = grpc.Engine{} // clean up with grpc-go, because the selected engine may be faulty
			cleanErr := r.clean(context.WithoutCancel(ctx), r.keys, c.CleanupTimeout/10)
			return Report{}, errors.Join(err, cleanErr)
		}
		r.engineNote = "self-check: its results match those of grpc"
	}

	if err := r.connect(r.ctx); err != nil {
		return Report{}, err
	}
	return r.measureAndCleanUp(ctx, measure)
}

// measureAndCleanUp calls measure under the fuse, on a run that is connected.
func (r *run) measureAndCleanUp(ctx context.Context, measure func(*run) (Report, error)) (Report, error) {
	o := r.observer
	o.budget.setGuest(r.c.Fuse.Guest && r.mayHoldKeys(r.ctx))
	leaveSeat, err := r.holdSeat()
	if err != nil {
		return Report{}, err
	}
	if err := o.poll(r.ctx); err != nil { // Other runs may have written since the preflight check.
		leaveSeat(context.WithoutCancel(ctx))
		return Report{}, err
	}

	monitorCtx, stopMonitor := context.WithCancel(r.ctx)
	r.goroutines.Go(func() { o.monitor(monitorCtx, r.driver) })
	report, err := measure(r)
	stopMonitor()
	report.Warnings = o.warnings
	report.Interrupted = ctx.Err() != nil && report.Schema != ""

	r.c.progress(Progress{Phase: "clean up", P99: math.NaN(), Left: -1})
	timeout := r.c.CleanupTimeout
	if err != nil {
		timeout /= 10 // exit quickly after an interrupt or a cluster failure
	}
	cleanCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	defer leaveSeat(cleanCtx)
	if cleanErr := r.clean(cleanCtx, r.keys, timeout); cleanErr != nil {
		report.Leftover = cleanErr.Error()
		err = errors.Join(err, cleanErr)
	}

	report.Growth = o.growth(cleanCtx)
	if err != nil && report.Schema == "" {
		err = fmt.Errorf("%w\n%s", err, describeHistory(report.Growth))
	}
	return report, err
}

func (c Config) progress(p Progress) {
	if c.Progress != nil {
		c.Progress(p)
	}
}

// runID returns an ID to distinguish concurrent runs.
func runID() string {
	b := make([]byte, runIDLength/2)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// measure populates the keys, runs the warm-up and the measurement, and builds the report.
func (r *run) measure() (Report, error) {
	r.work = newWorkload(r.c, r.keys, r.seed)
	preparation, err := r.populate()
	if err != nil {
		return Report{}, err
	}

	if w, ok := r.work.(*watchedWrites); ok {
		r.watchers, err = newWatchers(r.driver, w, r.keys)
		if err != nil {
			return Report{}, err
		}
		defer r.watchers.close()
	}

	if err := r.warmUp(); err != nil {
		return Report{}, err
	}

	before := r.observer.metrics(r.ctx)
	if r.c.Ready != nil {
		r.c.Ready()
	}
	result, failure := r.load()

	ctx := context.WithoutCancel(r.ctx)
	after := r.observer.metrics(ctx)
	v := r.observer.observe(ctx).Verdict

	report := r.report(result)
	report.Preparation = preparation
	report.Server = r.serverReport(newMemberReports(before, after, v), result)
	report.SLOs = r.c.SLO.evaluate(report, r.c.Targets)
	report.Bottleneck = bottleneck(report)
	if failure != nil {
		report.Stopped = failure.Error()
	}
	return report, failure
}

// serverReport describes the cluster and this host during the measurement. Leader changes and
// connections are counted since the previous report, if any.
func (r *run) serverReport(members []MemberReport, result phaseResult) ServerReport {
	s := ServerReport{
		Members: members, LeaderChanges: r.observer.leaderChanges() - r.reportedLeaderChanges,
		Client: ClientReport{
			Cores: runtime.GOMAXPROCS(0), Login: new(r.c.Cluster.Auth.Enabled()),
			HostBusy: result.cpu.hostBusy, HostCores: result.cpu.hostCores, HostRunnable: result.runnable,
		},
	}
	r.reportedLeaderChanges += s.LeaderChanges
	s.Reconnects, s.Moves = int(r.lostConns.Swap(0)), int(r.movedConns.Swap(0))

	s.Client.SameHost = len(result.recorders) > 0 && !slices.ContainsFunc(result.recorders, (*recorder).isRemote)
	if result.cpu.process > 0 && result.ended > 0 {
		used := result.cpu.process.Seconds()
		s.Client.CPUSeconds, s.Client.CPUPerOp = &used, new(used/float64(result.ended))
	}
	return s
}

// warmUp runs the workload for the ramp-up and warm-up periods, and discards the results.
func (r *run) warmUp() error {
	total := r.c.Ramp + r.c.Warmup
	if total == 0 {
		return nil
	}
	work := r.work
	if r.c.Type == Delete { // warm up with writes, so that the measurement still has keys to delete
		work = r.writesTo(r.prepared.count, r.c.Distribution)
	}
	p := newPhase(work, unlimited)
	p.ramp = r.c.Ramp
	if r.c.Rate > 0 {
		p.pacer = &pacer{rate: r.c.Rate, ramp: r.c.Ramp.Seconds()}
		p.limit.Store(p.pacer.count(total))
	}
	r.c.progress(Progress{Phase: "warm up", P99: math.NaN(), Left: total.Seconds()})
	if _, err := r.runPhase(p, total); err != nil {
		return fmt.Errorf("warm-up failed: %w", err)
	}
	return nil
}

// load runs the measured phase of the benchmark.
func (r *run) load() (phaseResult, error) {
	p := newPhase(r.work, cmp.Or(r.c.Ops, unlimited))
	p.record = true
	if r.c.Rate > 0 {
		p.pacer = &pacer{rate: r.c.Rate}
		if r.c.Duration > 0 {
			p.limit.Store(p.pacer.count(r.c.Duration))
		}
	}

	if r.c.Type == Delete {
		p.limit.Store(min(p.limit.Load(), r.prepared.count))
	}
	plannedOps := p.limit.Load()
	if w, ok := r.work.(*watchedWrites); ok {
		w.measuredPhase.Store(p)
	}

	result, err := r.runPhase(p, r.c.Duration)
	if r.c.Type == Delete {
		r.prepared.deleted = result.started
	}
	if r.watchers != nil && err == nil {
		result.undeliveredEvents = r.watchers.drain(result.succeeded(), r.c.Timeout)
	}
	if result.undeliveredEvents > 0 {
		err = context.Cause(r.ctx) // A failed watch or an interrupt may have cut the wait short.
	}
	if p.pacer != nil && err == nil {
		result.neverSent = plannedOps - result.started
	}
	return result, err
}

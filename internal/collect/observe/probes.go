package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// The probe types, which are the values of the op label.
const (
	OpReadLinearizable = "read_linearizable"
	OpReadSerializable = "read_serializable"
	OpWrite            = "write"
)

// ProbeResult is the outcome of one request.
type ProbeResult struct {
	Member  cluster.ID // 0 unless exactly one known member is behind the endpoint
	Op      string
	Failure cluster.Reason // empty if the request succeeded
	Ended   time.Time
	Took    time.Duration
	// Latencies has one value for each probe that shared the request. There are several if probes
	// queued up behind a slow request.
	Latencies []time.Duration
	// Turned is true if the member has stopped serving this type of probe, or serves it again.
	Turned bool
}

// ProbeOptions configures the latency probes.
type ProbeOptions struct {
	Interval time.Duration
	// Samples is the number of probes of each type sent to a member per Interval.
	Samples int
	// IntervalFactor, if set, returns the factor by which to lengthen the interval between samples.
	// It is called before each cycle through the members.
	IntervalFactor func() float64
	Write          bool
	// Key is the key that the write probe writes, under a lease. No other key is
	// touched.
	Key string
	// SkipWrite, if set, is called before each write probe. If it returns true, the write is skipped. Any
	// failure that it returns is reported as a blind spot.
	SkipWrite func() (suspended bool, why *cluster.Failure)
	// OnRead, if set, is called when a linearizable read is sent to a member that is not known to be down.
	OnRead func(sent time.Time)
	// Delay is the time before the first sample.
	Delay time.Duration
	// ConfiguredOnly skips members that have no configured endpoint. It is meant for deployments with
	// one exporter per member.
	ConfiguredOnly bool
}

// SampleInterval is the time between two samples of one kind from one member.
func (opts ProbeOptions) SampleInterval() time.Duration {
	sampleInterval := opts.Interval / time.Duration(opts.Samples)
	if opts.IntervalFactor != nil {
		sampleInterval = time.Duration(float64(sampleInterval) * opts.IntervalFactor())
	}
	return sampleInterval
}

// probeQueues has an endpoint's queue for each kind of probe.
type probeQueues struct{ linearizable, serializable, write probeQueue }

// Probe samples latency in the background until ctx ends. Probes are spread evenly over the
// interval and the members, because simultaneous probes would delay each other. Use wg to wait
// until the last probe has finished and the write probe's key has been deleted. The results go to record, which
// is called concurrently.
func (o *Observer) Probe(ctx context.Context, wg *sync.WaitGroup, opts ProbeOptions, record func(ProbeResult)) {
	p := &prober{observer: o, opts: opts, record: record, writer: writeProber{observer: o, key: opts.Key}}
	background.Repeat(ctx, &p.inFlight, opts.Delay, func() time.Duration { return p.next(ctx) })
	wg.Add(1)
	context.AfterFunc(ctx, func() {
		defer wg.Done()
		p.inFlight.Wait() // A write in flight must not recreate the key after the clean-up.
		o.probed.Store(nil)
		p.recordWrite(OpWrite, nil) // After a reload, the probe may have another key.
		p.writer.cleanUp()
	})
}

// IsProbed reports whether the member is included in the current probe cycle.
func (o *Observer) IsProbed(member cluster.ID) bool {
	probed := o.probed.Load()
	return probed != nil && slices.ContainsFunc(*probed, func(e *endpoint) bool { return e.member() == member })
}

// prober probes the members in round-robin order. A cycle visits each member once.
type prober struct {
	observer *Observer
	opts     ProbeOptions
	record   func(ProbeResult)
	writer   writeProber
	inFlight sync.WaitGroup // running probes

	cycles         int
	pending        []*endpoint // the endpoints not yet probed in this cycle
	writeTarget    *endpoint   // the endpoint that gets this cycle's write probe
	sampleInterval time.Duration
	memberInterval time.Duration // the delay from one member to the next
}

// next starts the probes for the next member and returns the delay until it should be called again.
func (p *prober) next(ctx context.Context) time.Duration {
	if len(p.pending) == 0 {
		// These reads belong to no member and measure nothing. They only show when somebody responds again.
		for _, e := range p.observer.recalledAndDown() {
			p.start(ctx, e, &e.queues.serializable, OpReadSerializable)
		}
		if begun := p.beginCycle(); !begun {
			return p.sampleInterval
		}
	}

	e := p.pending[0]
	p.pending = p.pending[1:]
	if e.destination().Kind == cluster.OneMember { // Reads are meant to measure a member.
		p.start(ctx, e, &e.queues.serializable, OpReadSerializable)
		p.start(ctx, e, &e.queues.linearizable, OpReadLinearizable)
	}
	if e == p.writeTarget {
		p.start(ctx, e, &e.queues.write, OpWrite)
	}
	return p.memberInterval
}

// beginCycle starts a new cycle. It returns false if there is no endpoint to probe.
func (p *prober) beginCycle() bool {
	p.sampleInterval, p.pending, p.writeTarget = p.opts.SampleInterval(), p.observer.memberEndpoints(), nil
	if len(p.pending) == 0 {
		p.pending = p.observer.clusterEndpoints() // A write measures the cluster, so it may go to any member.
	}
	if p.opts.ConfiguredOnly {
		p.pending = slices.DeleteFunc(p.pending, p.observer.onlyDiscovered)
	}
	p.observer.probed.Store(new(p.pending))
	if len(p.pending) == 0 {
		return false
	}

	p.memberInterval = p.sampleInterval / time.Duration(len(p.pending))
	// Every write is a raft proposal that involves the whole cluster, so each cycle writes through
	// only one member.
	if p.opts.Write && p.mayWrite() {
		p.writeTarget = p.pending[p.cycles%len(p.pending)]
	}
	p.cycles++
	return true
}

// mayWrite reports whether to send this cycle's write probe, and records the reason if not.
func (p *prober) mayWrite() bool {
	if p.opts.SkipWrite == nil {
		return true
	}

	suspended, why := p.opts.SkipWrite()
	if why != nil {
		p.recordWrite(OpWrite, why)
	}
	return !suspended
}

// onlyDiscovered reports whether the member behind the endpoint has no configured endpoint, working or not.
func (o *Observer) onlyDiscovered(e *endpoint) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return e.Advertised && !o.configuredElsewhere(e, e.destination().Member)
}

// start queues a probe. The probe is sent immediately unless another of the same type is in flight
// to this endpoint.
func (p *prober) start(ctx context.Context, e *endpoint, q *probeQueue, op string) {
	e.mu.Lock()
	learner := e.learner
	e.mu.Unlock()
	if learner && op != OpReadSerializable {
		return
	}

	if mustSend := q.add(time.Now()); mustSend {
		p.inFlight.Go(func() { p.drain(ctx, e, q, op) })
	}
}

// drain sends one request after another, until no probe is due.
func (p *prober) drain(ctx context.Context, e *endpoint, q *probeQueue, op string) {
	afterTimeout := false
	for due := q.take(); len(due) > 0; due = q.take() {
		if p.stopping(ctx) {
			continue
		}

		sent := time.Now()
		if p.opts.OnRead != nil && op == OpReadLinearizable && !q.down.Load() {
			p.opts.OnRead(sent)
		}
		r := p.request(ctx, e, op)
		if r.Failure != "" && p.stopping(ctx) {
			continue
		}

		for _, at := range due {
			r.Latencies = append(r.Latencies, clientLatency(sent.Sub(at), r.Took, afterTimeout))
		}
		down := r.Failure != "" && r.Failure.Down()
		r.Turned = q.down.Swap(down) != down
		p.record(r)
		afterTimeout = r.Failure == cluster.ReasonTimeout
	}
}

func (p *prober) stopping(ctx context.Context) bool {
	return ctx.Err() != nil || p.observer.ctx.Err() != nil
}

// request sends one probe request. The caller fills in the result's Latencies field.
func (p *prober) request(ctx context.Context, e *endpoint, op string) ProbeResult {
	r := ProbeResult{Member: e.member(), Op: op}

	timeout := p.observer.opts.LinearizableTimeout
	if op == OpReadSerializable {
		timeout = p.observer.opts.LocalTimeout
	}
	began := time.Now()
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var err error
	if op == OpWrite {
		r.Took, err = p.writer.put(requestCtx, e)
	} else {
		r.Took, err = e.read(requestCtx, op == OpReadSerializable)
	}
	r.Ended = time.Now()
	if err == nil {
		p.recordWrite(op, nil)
		return r
	}

	failure := e.Failure(err, began)
	if op == OpReadLinearizable && failure.Reason == cluster.ReasonDenied {
		// A denied read is still a valid latency sample, because etcd checks permissions only after a
		// quorum has confirmed the read.
		return r
	}

	r.Failure, r.Took = failure.Reason, r.Ended.Sub(began)
	// A lost connection is not recorded as a blind spot, because the member is already reported as
	// down.
	if e.Connected() && !p.stopping(ctx) {
		p.recordWrite(op, failure)
	}
	return r
}

// recordWrite records the outcome of a write probe for BlindSpots. It ignores read probes, because
// rounds already report failing reads.
func (p *prober) recordWrite(op string, f *cluster.Failure) {
	if op == OpWrite {
		p.observer.failures.record(requestKey{subject: cluster.SubjectWriteProbe, target: p.opts.Key}, f)
	}
}

// read sends a read probe and returns its latency.
func (e *endpoint) read(ctx context.Context, serializable bool) (time.Duration, error) {
	start, retries := time.Now(), 0
	read := func(ctx context.Context) error {
		if retries == 0 { // The latency includes retries after an election, but not the login.
			start = time.Now()
		}
		return etcd.Identified(e.KV.Range(ctx, &pb.RangeRequest{Key: []byte(etcd.HealthKey), CountOnly: true, Serializable: serializable}))
	}
	err := e.CallRead(ctx, read)
	for err != nil && etcd.LeaderChanged(err.Error()) {
		// Retry after a leader change, as real clients do.
		if !background.Sleep(ctx, 20*time.Millisecond) {
			return time.Since(start), ctx.Err()
		}
		retries++
		err = e.Call(ctx, read)
	}
	return time.Since(start), err
}

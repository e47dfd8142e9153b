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

// Kinds of probe, as they appear in the label op.
const (
	OpReadLinearizable = "read_linearizable"
	OpReadSerializable = "read_serializable"
	OpWrite            = "write"
)

// Ops lists the kinds of probe.
var Ops = []string{OpReadLinearizable, OpReadSerializable, OpWrite}

// ProbeSink receives the results of latency probes. It is called concurrently.
type ProbeSink interface {
	Probed(ProbeResult)
}

// ProbeResult is the outcome of one request.
type ProbeResult struct {
	Member  cluster.ID
	Op      string
	Failure cluster.Reason // empty if it was answered
	Ended   time.Time
	Took    time.Duration
	// Latencies has one value for each probe that the request stood for. There are several if the
	// request before it was slow.
	Latencies []time.Duration
}

// ProbeOptions set how many latency samples to take.
type ProbeOptions struct {
	Interval time.Duration
	Samples  int // of each kind, per member and Interval
	// Thinned, if set, returns the factor by which to lengthen the pause between
	// two samples. It is called before each turn.
	Thinned func() float64
	Write   bool
	// Key is the key that the write probe writes, under a lease. No other key is
	// touched.
	Key string
	// Hold, if set, is called before each write, which is left out if held is true. Unless why is
	// nil, that is reported as a blind spot.
	Hold func() (suspended bool, why *cluster.Failure)
	// Delay is the time before the first sample.
	Delay time.Duration
	// ConfiguredOnly skips members that have no configured endpoint. It is for
	// exporters that run beside each member, where another one probes those.
	ConfiguredOnly bool
}

// slot is the time between two samples of one kind from one member.
func (o ProbeOptions) slot() time.Duration {
	slot := o.Interval / time.Duration(o.Samples)
	if o.Thinned != nil {
		slot = time.Duration(float64(slot) * o.Thinned())
	}
	return slot
}

// probeQueues has an endpoint's queue for each kind of probe.
type probeQueues struct{ linearizable, serializable, write probeQueue }

// Probe takes latency samples until ctx ends. They are spread evenly over the
// interval and over the members: samples taken at the same time would measure
// their own queue. Probe returns at once; wg waits until the last probe is done and
// the key that it wrote is deleted.
func (c *Observer) Probe(ctx context.Context, wg *sync.WaitGroup, o ProbeOptions, sink ProbeSink) {
	p := &prober{c: c, o: o, sink: sink, writer: writer{c: c, key: o.Key}}
	background.Repeat(ctx, &p.flying, o.Delay, func() time.Duration { return p.next(ctx) })
	wg.Add(1)
	context.AfterFunc(ctx, func() {
		defer wg.Done()
		p.flying.Wait() // no write may follow once the key is deleted
		c.probed.Store(nil)
		p.writer.cleanUp()
	})
}

// IsProbed reports whether the member takes part in the current turn of the probes.
func (c *Observer) IsProbed(member cluster.ID) bool {
	turn := c.probed.Load()
	return turn != nil && slices.ContainsFunc(*turn, func(e *endpoint) bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.last.Member == member
	})
}

// prober probes the members in turn.
type prober struct {
	c      *Observer
	o      ProbeOptions
	sink   ProbeSink
	writer writer
	flying sync.WaitGroup // running probes

	turns int
	turn  []*endpoint // the members that are left in this turn
	write *endpoint   // the member that gets the write probe of this turn
	slot  time.Duration
	pause time.Duration // between two members
}

// next starts the probes of the next member. It returns when to start those of the
// one after it.
func (p *prober) next(ctx context.Context) time.Duration {
	if len(p.turn) == 0 {
		if begun := p.begin(); !begun {
			return p.slot
		}
	}

	e := p.turn[0]
	p.turn = p.turn[1:]
	p.start(ctx, e, &e.queues.serializable, OpReadSerializable)
	p.start(ctx, e, &e.queues.linearizable, OpReadLinearizable)
	if e == p.write {
		p.start(ctx, e, &e.queues.write, OpWrite)
	}
	return p.pause
}

// begin begins a turn, or returns false if there is no member to probe.
func (p *prober) begin() bool {
	p.slot, p.turn, p.write = p.o.slot(), p.c.targets(), nil
	if p.o.ConfiguredOnly {
		p.turn = slices.DeleteFunc(p.turn, func(e *endpoint) bool { return e.Advertised })
	}
	p.c.probed.Store(new(p.turn))
	if len(p.turn) == 0 {
		return false
	}

	p.pause = p.slot / time.Duration(len(p.turn))
	// A write costs the whole cluster a proposal, so there are Samples writes per
	// interval in total, spread over the members, not per member.
	if p.o.Write {
		if suspended := p.writeSuspended(); !suspended {
			p.write = p.turn[p.turns%len(p.turn)]
		}
	}
	p.turns++
	return true
}

// writeSuspended reports whether the write of this turn is left out, and notes why.
func (p *prober) writeSuspended() bool {
	if p.o.Hold == nil {
		return false
	}

	suspended, why := p.o.Hold()
	if why != nil {
		p.noteWrite(OpWrite, why)
	}
	return suspended
}

// targets returns one endpoint for each member that has ever answered.
func (c *Observer) targets() []*endpoint {
	var out []*endpoint
	seen := map[cluster.Identity]bool{}
	for _, e := range c.current() {
		e.mu.Lock()
		id := e.last
		e.mu.Unlock()
		if id.Member == 0 || seen[id] {
			continue
		}
		seen[id] = true
		out = append(out, e)
	}
	return out
}

// start queues a probe, and sends it at once unless one of its kind is still running.
func (p *prober) start(ctx context.Context, e *endpoint, q *probeQueue, op string) {
	e.mu.Lock()
	learner := e.learner
	e.mu.Unlock()
	if learner && op != OpReadSerializable {
		return
	}

	if mustSend := q.add(time.Now()); mustSend {
		p.flying.Go(func() { p.drain(ctx, e, q, op) })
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
		r := p.request(ctx, e, op)
		if r.Failure != "" && p.stopping(ctx) {
			continue
		}

		for _, at := range due {
			r.Latencies = append(r.Latencies, clientLatency(sent.Sub(at), r.Took, afterTimeout))
		}
		p.sink.Probed(r)
		afterTimeout = r.Failure == cluster.ReasonTimeout
	}
}

func (p *prober) stopping(ctx context.Context) bool { return ctx.Err() != nil || p.c.ctx.Err() != nil }

// request sends one request. Its result has no Latencies yet.
func (p *prober) request(ctx context.Context, e *endpoint, op string) ProbeResult {
	e.mu.Lock()
	r := ProbeResult{Member: e.last.Member, Op: op}
	e.mu.Unlock()

	timeout := p.c.opts.LinearizableTimeout
	if op == OpReadSerializable {
		timeout = p.c.opts.LocalTimeout
	}
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var err error
	if op == OpWrite {
		r.Took, err = p.writer.put(limited, e)
	} else {
		r.Took, err = e.read(limited, op == OpReadSerializable)
	}
	r.Ended = time.Now()
	if err == nil {
		p.noteWrite(op, nil)
		return r
	}

	failure := e.Failure(err, began)
	if op == OpReadLinearizable && failure.Reason == cluster.ReasonDenied {
		return r // etcd checks the permission only after a quorum has confirmed the read.
	}

	r.Failure, r.Took = failure.Reason, r.Ended.Sub(began)
	if e.Connected() && !p.stopping(ctx) { // Without a connection, the member is reported as down.
		p.noteWrite(op, failure)
	}
	return r
}

// noteWrite records the outcome of a write probe. Reads need no record, as each round makes one.
func (p *prober) noteWrite(op string, f *cluster.Failure) {
	if op == OpWrite {
		p.c.misses.note(request{subject: cluster.SubjectWriteProbe, where: p.o.Key}, f)
	}
}

// read makes the request of a read probe, and returns how long it took.
func (e *endpoint) read(ctx context.Context, serializable bool) (time.Duration, error) {
	start, tries := time.Now(), 0
	read := func(ctx context.Context) error {
		if tries == 0 { // latency includes an election, but not a login
			start = time.Now()
		}
		return etcd.Identified(e.KV.Range(ctx, &pb.RangeRequest{Key: []byte(etcd.HealthKey), CountOnly: true, Serializable: serializable}))
	}
	err := e.Call(ctx, read)
	for err != nil && etcd.LeaderChanged(err.Error()) {
		if !background.Sleep(ctx, 20*time.Millisecond) { // clients retry too
			return time.Since(start), ctx.Err()
		}
		tries++
		err = e.Call(ctx, read)
	}
	return time.Since(start), err
}

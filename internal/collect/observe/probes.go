package observe

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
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
	Sample(member cluster.ID, op string, at time.Time, took time.Duration)
	Fail(member cluster.ID, op string, reason cluster.Reason)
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

// inFlight records which kinds of probe are running at an endpoint, so that no
// others queue up behind one that hangs.
type inFlight struct{ linearizable, serializable, write flight }

// flight is the state of one kind of probe. Probes that were due while another
// one hung are counted as failures if that one fails. Otherwise a stall of ten
// seconds would show as a few failures among hundreds of good samples.
type flight struct {
	busy    atomic.Bool
	skipped atomic.Int64
}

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
		p.writer.cleanUp()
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
	p.startReads(ctx, e)
	if e == p.write {
		p.start(ctx, e, &e.flight.write, OpWrite)
	}
	return p.pause
}

// begin begins a turn, or returns false if there is no member to probe.
func (p *prober) begin() bool {
	p.slot, p.turn, p.write = p.o.slot(), p.c.targets(), nil
	if p.o.ConfiguredOnly {
		p.turn = slices.DeleteFunc(p.turn, func(e *endpoint) bool { return e.Advertised })
	}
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

func (p *prober) startReads(ctx context.Context, e *endpoint) {
	p.start(ctx, e, &e.flight.serializable, OpReadSerializable)
	e.mu.Lock()
	recent, learner := time.Since(e.lastRead) < p.slot, e.learner
	e.mu.Unlock()
	if recent || learner {
		return // the round's linearizable read was the sample for this slot
	}
	p.start(ctx, e, &e.flight.linearizable, OpReadLinearizable)
}

// start starts a probe unless one of its kind is still running.
func (p *prober) start(ctx context.Context, e *endpoint, f *flight, op string) {
	if !f.busy.CompareAndSwap(false, true) {
		f.skipped.Add(1)
		return
	}
	p.flying.Go(func() {
		defer f.busy.Store(false)
		f.skipped.Store(0)
		p.probe(ctx, e, f, op)
	})
}

// probe takes one sample, or counts a failure.
func (p *prober) probe(ctx context.Context, e *endpoint, f *flight, op string) {
	e.mu.Lock()
	member, learner := e.last.Member, e.learner
	e.mu.Unlock()
	if learner && op == OpWrite {
		return
	}

	timeout := p.c.opts.LinearizableTimeout
	if op == OpReadSerializable {
		timeout = p.c.opts.LocalTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var start time.Time
	var err error
	if op == OpWrite {
		start, err = p.writer.put(ctx, e)
	} else {
		start, err = e.read(ctx, op == OpReadSerializable)
	}

	switch took := time.Since(start); {
	case err == nil, op == OpReadLinearizable && etcd.FailureOf(err, nil, 0).Reason == cluster.ReasonDenied:
		p.sink.Sample(member, op, start, took)
		p.noteWrite(op, nil)
	case p.c.ctx.Err() != nil, ctx.Err() == context.Canceled: // it failed because we are stopping
	default:
		failure := e.Failure(err, start)
		p.sink.Fail(member, op, failure.Reason)
		if e.Connected() { // otherwise the member is reported as down
			p.noteWrite(op, failure)
		}
		for range f.skipped.Load() {
			p.sink.Fail(member, op, cluster.ReasonTimeout)
		}
	}
}

// noteWrite records the outcome of a write probe. Reads need no record, as each round makes one.
func (p *prober) noteWrite(op string, f *cluster.Failure) {
	if op == OpWrite {
		p.c.misses.note(request{subject: cluster.SubjectWriteProbe, where: p.o.Key}, f)
	}
}

// read makes the request of a read probe, and returns when it was sent.
func (e *endpoint) read(ctx context.Context, serializable bool) (time.Time, error) {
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
			return start, ctx.Err()
		}
		tries++
		err = e.Call(ctx, read)
	}
	return start, err
}

// writer is the write probe. It always writes the same key, under a lease that
// deletes the key if we are gone.
type writer struct {
	c       *Observer
	key     string
	lease   atomic.Int64
	renewed atomic.Pointer[time.Time] // with its monotonic reading, so clock changes do not matter; nil before the first
}

const leaseTTL = 60 * time.Second

// put makes the request of a write probe, and returns when it was sent.
func (w *writer) put(ctx context.Context, e *endpoint) (time.Time, error) {
	start := time.Now()
	if err := w.renew(ctx, e); err != nil {
		return start, err
	}
	err := e.Call(ctx, func(ctx context.Context) error {
		start = time.Now()
		return etcd.Identified(e.KV.Put(ctx, &pb.PutRequest{
			Key: []byte(w.key), Value: []byte(start.UTC().Format(time.RFC3339Nano)), Lease: w.lease.Load(),
		}))
	})
	return start, err
}

// renew takes a new lease once half the TTL of the old one has passed. The next
// write attaches the key to it, and the old one expires with no keys.
func (w *writer) renew(ctx context.Context, e *endpoint) error {
	if at := w.renewed.Load(); at != nil && time.Since(*at) < leaseTTL/2 {
		return nil
	}
	resp, err := etcd.Ask(ctx, e.Conn, e.Lease.LeaseGrant, &pb.LeaseGrantRequest{TTL: int64(leaseTTL.Seconds())})
	if err = etcd.Identified(resp, err); err != nil { // without a lease, the key would stay forever
		return err
	}
	w.lease.Store(resp.GetID())
	w.renewed.Store(new(time.Now()))
	return nil
}

// cleanUp revokes the lease, which deletes the key. If that fails, the lease
// expires by itself.
func (w *writer) cleanUp() {
	id := w.lease.Load()
	if id == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.c.ctx), w.c.opts.LocalTimeout)
	defer cancel()
	var last *cluster.Failure
	for _, e := range w.c.targets() {
		start := time.Now()
		err := etcd.Identified(etcd.Ask(ctx, e.Conn, e.Lease.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id}))
		if err == nil {
			return
		}
		last = e.Failure(err, start)
	}

	if last != nil {
		w.c.opts.Logger.Warn("the key of the write probe stays until its lease expires",
			"cluster", w.c.opts.Cluster.Name, "key", w.key, "reason", last.Reason, "err", last.Text)
	}
}

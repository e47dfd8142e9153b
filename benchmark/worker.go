package benchmark

import (
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// worker runs concurrent operations over one connection. It outlives that connection, which is
// replaced if it is lost or has to move to another member.
type worker struct {
	driver *driver
	index  int

	// mu guards the fields below. It must also be held when calling the connection's Send and Flush
	// methods.
	mu        sync.Mutex
	ops       []op
	freeSlots []int // indexes of the unused entries in ops
	// unsentSlots holds the indexes of the ops whose RPC etcd has not applied. These RPCs are resent on
	// the next connection.
	unsentSlots []int
	conn        *connection // nil while the worker is disconnected
	phase       *phase      // the current or most recent phase
	needsFlush  bool        // whether conn has buffered RPCs
}

// connection wraps an rpc.Conn with the state that its worker tracks for it.
type connection struct {
	rpc.Conn

	worker   *worker
	endpoint string
	login    *login
	inFlight int // guarded by worker.mu
	// recorder collects the results of the current phase, and is nil until the first phase starts. It is
	// guarded by worker.mu.
	recorder *recorder
}

func newWorker(d *driver, index, ops int) *worker {
	w := &worker{driver: d, index: index, ops: make([]op, ops)}
	for i := range w.ops {
		w.ops[i].Slot = i
		w.freeSlots = append(w.freeSlots, i)
	}
	return w
}

// current returns the worker's connection, or nil if the worker is disconnected.
func (w *worker) current() *connection {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conn
}

// enterPhase prepares the worker for phase p. The previous phase must have ended.
func (w *worker) enterPhase(p *phase) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.phase = p
	templates := p.work.templates()
	for i := range w.ops {
		o := &w.ops[i]
		o.messages = o.messages[:0]
		for _, t := range templates {
			o.messages = append(o.messages, append([]byte(nil), t.bytes...))
		}
	}
	if w.conn != nil {
		w.conn.recorder = w.driver.recorder(w, w.conn.endpoint)
	}
}

// startNext starts the next operation if one is due and the worker has spare capacity. It reports
// whether an operation was started. The caller must call w.flush afterwards.
func (w *worker) startNext() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.conn == nil || w.phase == nil {
		return false
	}
	return w.startNextLocked(w.phase, w.phase.since(time.Now()))
}

func (w *worker) startNextLocked(p *phase, now int64) bool {
	if len(w.freeSlots) == 0 {
		return false
	}
	index, due, ok := p.claim(now)
	if !ok {
		return false
	}
	slot := w.freeSlots[len(w.freeSlots)-1]
	w.freeSlots = w.freeSlots[:len(w.freeSlots)-1]
	o := &w.ops[slot]
	o.index, o.due, o.started, o.step, o.kind = index, due, now, 0, 0
	o.firstRejected = time.Time{}
	p.work.begin(o)
	if !w.reserveQuota(o) {
		w.freeSlots = append(w.freeSlots, slot)
		p.end(1)
		return false
	}
	w.send(o)
	return true
}

// reserveQuota reserves database space for an operation's next RPC. If the RPC could exceed the
// quota budget, reserveQuota stops the run and returns false. The operation then counts as neither a
// success nor a failure.
func (w *worker) reserveQuota(o *op) bool {
	budget := w.driver.observer.budget
	if fits := budget.reserve(o.Method, o.Request); fits {
		return true
	}
	w.driver.fail(fuseError{budget.exhaustedError()})
	return false
}

// send queues the operation's RPC on the current connection. The caller must hold w.mu.
func (w *worker) send(o *op) {
	w.conn.send(o)
	w.needsFlush = true
}

// send queues the operation's RPC. The caller must hold the worker's mu.
func (c *connection) send(o *op) {
	o.token = c.login.current()
	c.inFlight++
	c.Send(&o.Call)
}

func (w *worker) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flushLocked()
}

func (w *worker) flushLocked() {
	if w.needsFlush && w.conn != nil {
		w.conn.Flush()
	}
	w.needsFlush = false
}

// receive handles the responses on the connection until it ends.
func (c *connection) receive() {
	var done []*rpc.Call
	for {
		var err error
		done, err = c.Receive(done[:0])
		if err == nil {
			c.worker.complete(c, done)
			continue
		}
		if c.worker.detach(c) {
			_ = c.Close()
			c.worker.driver.reconnect(c, err)
			return
		}
	}
}

// detach removes the lost connection c from the worker. It returns true if c has no RPCs left in
// flight.
func (w *worker) detach(c *connection) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.conn == c {
		w.flushLocked() // flushing a lost connection makes its buffered RPCs fail
		w.conn = nil
	}
	return c.inFlight == 0
}

// complete records the results of finished RPCs, and then starts any operations that are due.
func (w *worker) complete(c *connection, done []*rpc.Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.phase

	finishedOps := 0
	c.recorder.mu.Lock()
	for _, call := range done {
		if w.completeOne(p, c, &w.ops[call.Slot]) {
			finishedOps++
		}
	}
	c.recorder.mu.Unlock()

	if c != w.conn {
		// The worker no longer starts operations on c, but operations already in progress may have queued follow-up
		// RPCs there.
		c.Flush()
		if c.inFlight == 0 {
			_ = c.Close()
		}
	}

	w.startDue(p)
	if finishedOps > 0 {
		p.end(finishedOps)
	}
}

// startDue starts as many of the due operations as the worker has room for, and flushes its connection. The caller
// must hold w.mu.
func (w *worker) startDue(p *phase) {
	if w.conn == nil {
		return
	}

	now := p.since(time.Now())
	for w.startNextLocked(p, now) {
	}
	w.flushLocked()
}

// completeOne handles one finished RPC. It returns true if the whole operation is finished, and
// false if the operation needs a follow-up RPC or has to be resent.
func (w *worker) completeOne(p *phase, c *connection, o *op) bool {
	c.inFlight--
	switch {
	case o.Code == codes.OK, o.foundLeaseExpired():
		o.firstRejected = time.Time{}
		w.driver.observer.budget.acknowledge(o.Method, o.Request)
		more, problem := p.work.end(o)
		if more {
			if fits := w.reserveQuota(o); !fits {
				break
			}
			o.step++
			c.send(o)
			w.needsFlush = w.needsFlush || c == w.conn
			return false
		}

		if problem == "" {
			c.recorder.recordSuccess(o.kind, o.due, o.started, p.since(o.Ended))
		} else {
			c.recorder.recordFailure(o.kind, wrongAnswerCode, problem)
		}
	case o.Unsent && w.conn != nil && w.conn != c:
		w.send(o) // w.complete flushes the connection afterwards
		return false
	case o.Unsent:
		w.unsentSlots = append(w.unsentSlots, o.Slot)
		return false
	case c.login.mayHelp(o.Message):
		w.driver.goroutines.Go(func() { w.repeatAfterLogin(p, c, o) })
		return false
	default:
		c.recorder.recordFailure(o.kind, o.Code.String(), o.Message)
	}

	w.freeSlots = append(w.freeSlots, o.Slot)
	return true
}

// repeatAfterLogin resends an RPC whose token etcd rejected on connection c. The operation fails if no login helps,
// and counts as neither a success nor a failure if the run ends first.
func (w *worker) repeatAfterLogin(p *phase, c *connection, o *op) {
	if o.firstRejected.IsZero() {
		o.firstRejected = time.Now()
	}
	err := c.login.recoverFrom(w.driver.ctx, errors.New(o.Message), o.token, o.firstRejected)

	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.driver.ended():
	case err == nil && w.conn == nil:
		w.unsentSlots = append(w.unsentSlots, o.Slot)
		return
	case err == nil:
		w.send(o)
		w.flushLocked()
		return
	default:
		c.recorder.mu.Lock()
		c.recorder.recordFailure(o.kind, o.Code.String(), err.Error())
		c.recorder.mu.Unlock()
	}

	w.freeSlots = append(w.freeSlots, o.Slot)
	w.startDue(p)
	p.end(1)
}

// attach gives the worker a new connection and resends any calls that never reached etcd. If the
// old connection is still open, it is closed once its calls have completed.
func (w *worker) attach(endpoint string, conn rpc.Conn, l *login) *connection {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &connection{Conn: conn, worker: w, endpoint: endpoint, login: l}
	old := w.conn
	w.conn = c
	if w.phase != nil {
		c.recorder = w.driver.recorder(w, endpoint)
		for _, slot := range w.unsentSlots {
			w.send(&w.ops[slot])
		}
		w.unsentSlots = w.unsentSlots[:0]
		w.startDue(w.phase)
	}
	if old != nil && old.inFlight == 0 {
		_ = old.Close()
	}
	return c
}

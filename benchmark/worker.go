package benchmark

import (
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// worker keeps one of the configured connections busy. The connection may be lost
// and replaced, or moved to a new leader. The worker owns its concurrent
// operations.
type worker struct {
	driver *driver
	index  int

	mu        sync.Mutex // guards the fields below, and Send and Flush of the connection
	ops       []op
	free      []int       // unused ops
	unsent    []int       // ops whose call never reached etcd; the next connection sends them
	conn      *connection // nil without a connection
	phase     *phase      // the current or most recent phase
	unflushed bool        // conn has unflushed calls
}

// connection is one connection of a worker, from dialling until it is closed.
type connection struct {
	rpc.Conn

	worker   *worker
	endpoint string
	inFlight int       // guarded by worker.mu
	recorder *recorder // for the current phase; nil before the first phase; guarded by worker.mu
}

func newWorker(d *driver, index, ops int) *worker {
	w := &worker{driver: d, index: index, ops: make([]op, ops)}
	for i := range w.ops {
		w.ops[i].Slot = i
		w.free = append(w.free, i)
	}
	return w
}

// current returns the connection; nil without one.
func (w *worker) current() *connection {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conn
}

// enterPhase makes the worker take part in a phase. The previous phase has ended.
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

// startNext starts the next operation if one is due and the worker has capacity
// for it, and reports whether it did. The caller flushes.
func (w *worker) startNext() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.conn == nil || w.phase == nil {
		return false
	}
	return w.startNextLocked(w.phase, w.phase.since(time.Now()))
}

func (w *worker) startNextLocked(p *phase, now int64) bool {
	if len(w.free) == 0 {
		return false
	}
	index, due, ok := p.claim(now)
	if !ok {
		return false
	}
	slot := w.free[len(w.free)-1]
	w.free = w.free[:len(w.free)-1]
	o := &w.ops[slot]
	o.index, o.due, o.started, o.step, o.kind = index, due, now, 0, 0
	p.work.begin(o)
	if !w.reserveQuota(o) {
		w.free = append(w.free, slot)
		p.end(1)
		return false
	}
	w.send(o)
	return true
}

// reserveQuota reserves database space for an operation's next call. If the call might not fit,
// reserveQuota stops the run and returns false, and the operation is not recorded.
func (w *worker) reserveQuota(o *op) bool {
	budget := w.driver.observer.budget
	if fits := budget.reserve(o.Method, o.Request); fits {
		return true
	}
	w.driver.fail(fuseError{budget.exhaustedError()})
	return false
}

// send sends a call on the current connection. The caller holds the lock.
func (w *worker) send(o *op) {
	w.conn.inFlight++
	w.conn.Send(&o.Call)
	w.unflushed = true
}

func (w *worker) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flushLocked()
}

func (w *worker) flushLocked() {
	if w.unflushed && w.conn != nil {
		w.conn.Flush()
	}
	w.unflushed = false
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

// detach removes a lost connection from the worker, and reports whether all of
// its calls have ended.
func (w *worker) detach(c *connection) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.conn == c {
		w.flushLocked() // ends the calls that were sent and not flushed
		w.conn = nil
	}
	return c.inFlight == 0
}

// complete records the calls that ended, and starts the operations that are
// due.
func (w *worker) complete(c *connection, done []*rpc.Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.phase

	ended := 0
	c.recorder.mu.Lock()
	for _, call := range done {
		if w.completeOne(p, c, &w.ops[call.Slot]) {
			ended++
		}
	}
	c.recorder.mu.Unlock()

	if c != w.conn {
		c.Flush() // an operation with several calls ends on the connection it started on
		if c.inFlight == 0 {
			_ = c.Close()
		}
	}

	if w.conn != nil {
		now := p.since(time.Now())
		for w.startNextLocked(p, now) {
		}
		w.flushLocked()
	}

	if ended > 0 {
		p.end(ended)
	}
}

// completeOne handles a call that ended, and reports whether its operation is
// complete.
func (w *worker) completeOne(p *phase, c *connection, o *op) bool {
	c.inFlight--
	switch {
	case o.Code == codes.OK:
		w.driver.observer.budget.acknowledge(o.Method, o.Request)
		more, problem := p.work.end(o)
		if more {
			if fits := w.reserveQuota(o); !fits {
				break
			}
			o.step++
			c.inFlight++
			c.Send(&o.Call)
			w.unflushed = w.unflushed || c == w.conn
			return false
		}

		if problem == "" {
			c.recorder.recordSuccess(o.kind, o.due, o.started, p.since(o.Ended))
		} else {
			c.recorder.recordFailure(o.kind, wrongAnswerCode, problem)
		}
	case o.Unsent && w.conn != nil && w.conn != c:
		w.send(o) // the caller flushes
		return false
	case o.Unsent:
		w.unsent = append(w.unsent, o.Slot)
		return false
	default:
		c.recorder.recordFailure(o.kind, o.Code.String(), o.Message)
		w.driver.renewLogin(c.endpoint, o)
	}

	w.free = append(w.free, o.Slot)
	return true
}

// attach gives the worker a new connection and resends any calls that never reached etcd. If the
// old connection is still open, it is closed once its calls have completed.
func (w *worker) attach(endpoint string, conn rpc.Conn) *connection {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &connection{Conn: conn, worker: w, endpoint: endpoint}
	old := w.conn
	w.conn = c
	if w.phase != nil {
		c.recorder = w.driver.recorder(w, endpoint)
		for _, slot := range w.unsent {
			w.send(&w.ops[slot])
		}
		w.unsent = w.unsent[:0]
		now := w.phase.since(time.Now())
		for w.startNextLocked(w.phase, now) {
		}
		w.flushLocked()
	}
	if old != nil && old.inFlight == 0 {
		_ = old.Close()
	}
	return c
}

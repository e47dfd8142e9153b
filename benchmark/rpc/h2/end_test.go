package h2

import (
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// limit returns a function that sets the timeout of a target's calls.
func limit(d time.Duration) func(*rpc.Target) {
	return func(t *rpc.Target) { t.Timeout = d }
}

// After GOAWAY, the server finishes the calls that it has accepted. The others
// end as unsent, and so do later ones.
func TestGoAwayLetsAcceptedCallsFinish(t *testing.T) {
	away := make(chan struct{})
	c := dial(t, scripted(t, func(p *peer) {
		first, second := p.request(), p.request()
		p.request()
		p.must(p.WriteGoAway(second, http2.ErrCodeNo, []byte("bye")))
		<-away
		p.answer(second, "second")
		p.answer(first, "first")
		p.linger()
	}, http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: 3}), nil)
	all := calls(4)
	for _, call := range all {
		c.Send(call)
	}
	c.Flush()
	for _, got := range receive(t, c, 2) { // the third, and the queued one
		if got.Code != codes.Unavailable || !got.Unsent || got.Slot < 2 || !strings.Contains(got.Message, `NO_ERROR "bye"`) {
			t.Errorf("call %d: %s %q, unsent %v", got.Slot, got.Code, got.Message, got.Unsent)
		}
	}
	late := do(t, c, call())[0]
	if late.Code != codes.Unavailable || !late.Unsent {
		t.Errorf("a call afterwards: %s %q, unsent %v", late.Code, late.Message, late.Unsent)
	}
	close(away)
	for _, got := range receive(t, c, 2) {
		if got.Code != codes.OK || string(got.Response) != []string{"first", "second"}[got.Slot] {
			t.Errorf("call %d: %s %q", got.Slot, got.Code, got.Message)
		}
	}
	if err := over(t, c); !strings.Contains(err.Error(), "is closing the connection") {
		t.Error(err)
	}
}

func TestGoAwayClosesIdleConnection(t *testing.T) {
	c := dial(t, scripted(t, func(p *peer) {
		p.answer(p.request(), "ok")
		p.must(p.WriteGoAway(1, http2.ErrCodeEnhanceYourCalm, nil))
		p.linger()
	}), nil)
	do(t, c, call())
	if err := over(t, c); !strings.Contains(err.Error(), "ENHANCE_YOUR_CALM") {
		t.Error(err)
	}
}

// If a call ends in Flush, a blocked Receive returns it.
func TestFlushWakesBlockedReceive(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := dial(t, scripted(t, func(p *peer) {
			p.must(p.WriteGoAway(p.request(), http2.ErrCodeNo, nil))
			p.linger()
		}), nil)
		c.Send(call())
		c.Flush()
		received := make(chan []*rpc.Call)
		go func() {
			done, _ := c.Receive(nil)
			received <- done
		}()
		etcdtest.Eventually(t, 10*time.Second, "GOAWAY", func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.drainReason != nil
		})
		etcdtest.OK(t, c.net.SetReadDeadline(time.Time{})) // no ticks
		c.Send(call())
		c.Flush()
		select {
		case done := <-received:
			if len(done) != 1 || !done[0].Unsent {
				t.Errorf("%+v", done)
			}
		case <-time.After(10 * time.Second):
			t.Error("Receive is still blocked")
			_ = c.Close()
			<-received
		}
	})
}

// When a connection is lost, its calls end. Those that were still queued end as unsent.
func TestBrokenConnectionFailsAllCalls(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(p *peer)
		text string
	}{
		"closed":                {func(p *peer) {}, "closed the connection"},
		"reset":                 {func(p *peer) { etcdtest.OK(t, p.conn.(*net.TCPConn).SetLinger(0)) }, "connection"},
		"closed inside a frame": {func(p *peer) { _, _ = p.conn.Write([]byte{0, 0, 9, 0, 0, 0}) }, "closed the connection"},
	} {
		t.Run(name, func(t *testing.T) {
			c := dial(t, scripted(t, func(p *peer) {
				p.request()
				test.end(p)
			}, http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: 1}), nil)
			for _, got := range do(t, c, calls(3)...) {
				if got.Code != codes.Unavailable || got.Unsent != (got.Slot > 0) || !strings.Contains(got.Message, test.text) {
					t.Errorf("call %d: %s %q, unsent %v", got.Slot, got.Code, got.Message, got.Unsent)
				}
			}
			over(t, c)
		})
	}
}

// Close ends Receive and the remaining calls. It may be called from any
// goroutine, and repeatedly.
func TestCloseFailsPendingCalls(t *testing.T) {
	c := dial(t, scripted(t, (*peer).linger), nil)
	for _, call := range calls(3) {
		c.Send(call)
	}
	c.Flush()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_ = c.Close()
		_ = c.Close()
	}()
	for _, got := range receive(t, c, 3) {
		if got.Code != codes.Unavailable || got.Unsent {
			t.Errorf("%s %q, unsent %v", got.Code, got.Message, got.Unsent)
		}
	}
	<-closed
	if err := over(t, c); !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}

// A call without a response times out, and its stream is cancelled. A late
// response is ignored.
func TestCallTimesOutAndCancelsStream(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const timeout = 5 * time.Second
		cancelled := make(chan http2.ErrCode, 1)
		c := dial(t, scripted(t, func(p *peer) {
			id := p.request()
			r, ok := next[*http2.RSTStreamFrame](p)
			if !ok || r.StreamID != id {
				t.Errorf("%v, %v", r, ok)
				return
			}
			cancelled <- r.ErrCode
			p.answer(id, "late")
			p.serve()
		}), limit(timeout))
		start := time.Now()
		got := do(t, c, call())[0]
		took := got.Ended.Sub(start)
		if got.Code != codes.DeadlineExceeded || got.Unsent || took != timeout {
			t.Errorf("%s %q after %v, unsent %v", got.Code, got.Message, took, got.Unsent)
		}
		if code := <-cancelled; code != http2.ErrCodeCancel {
			t.Error(code)
		}
		if got := do(t, c, got)[0]; got.Code != codes.OK || string(got.Response) != "ok" {
			t.Errorf("%s %q", got.Code, got.Message)
		}
	})
}

// Calls also time out in the queue, and while they wait for a window.
func TestQueuedAndBlockedCallsTimeOut(t *testing.T) {
	const timeout = 5 * time.Second
	for name, setting := range map[string]http2.Setting{
		"in the queue": {ID: http2.SettingMaxConcurrentStreams, Val: 0},
		"for a window": {ID: http2.SettingInitialWindowSize, Val: 0},
	} {
		runSimulated(t, name, func(t *testing.T) {
			c := dial(t, scripted(t, func(p *peer) {
				for p.WritePing(false, [8]byte{}) == nil {
					time.Sleep(maxTick / 10) // Data that arrives all the time must not postpone the ticks.
					if _, ok := next[*http2.PingFrame](p); !ok {
						return
					}
				}
			}, setting), limit(timeout))
			for range 3 {
				start := time.Now()
				for _, got := range do(t, c, calls(5)...) {
					if took := got.Ended.Sub(start); got.Code != codes.DeadlineExceeded || got.Unsent || took != timeout {
						t.Errorf("%s %q after %v, unsent %v", got.Code, got.Message, took, got.Unsent)
					}
				}
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			if len(c.streams)+len(c.queue)+len(c.blockedStreams) > 0 || len(c.freeStreams) > 5 {
				t.Errorf("left: %d streams, %d queued, %d blocked, %d free", len(c.streams), len(c.queue), len(c.blockedStreams), len(c.freeStreams))
			}
		})
	}
}

// The server may notice the timeout of a call first. grpc-go then resets the stream and cancels its handler,
// whose status can arrive before the reset.
func TestCancelAfterTimeoutIsDeadlineExceeded(t *testing.T) {
	for name, cancel := range map[string]func(*peer, uint32){
		"reset":  reset(http2.ErrCodeCancel),
		"status": func(p *peer, id uint32) { p.headers(id, true, slices.Concat(opening, []string{"grpc-status", "1"})...) },
	} {
		runSimulated(t, name, func(t *testing.T) {
			const timeout = 5 * time.Second
			c := dial(t, scripted(t, func(p *peer) {
				id := p.request()
				<-time.After(timeout)
				cancel(p, id)
				p.linger()
			}), limit(timeout))
			etcdtest.OK(t, c.net.SetReadDeadline(time.Time{})) // no ticks
			if got := do(t, c, call())[0]; got.Code != codes.DeadlineExceeded {
				t.Errorf("%s %q", got.Code, got.Message)
			}
		})
	}
}

func TestCallSucceedsWithoutTimeout(t *testing.T) {
	c := dial(t, scripted(t, (*peer).serve), limit(0))
	if got := do(t, c, call())[0]; got.Code != codes.OK {
		t.Errorf("%s %q", got.Code, got.Message)
	}
}

// A peer that has disappeared does not answer pings; one that is only slow does.
func TestPingsDetectDeadPeerButNotSlowPeer(t *testing.T) {
	// Silence counts from the first tick after the last data.
	for name, test := range map[string]struct {
		engine  Engine
		silence time.Duration
	}{
		"vanished":                      {silence: 15 * time.Second},
		"vanished, with other timeouts": {engine: Engine{PingAfter: time.Second, PingTimeout: 3 * time.Second}, silence: 4 * time.Second},
	} {
		runSimulated(t, name, func(t *testing.T) {
			c := dialWith(t, test.engine, targetAt(t, scripted(t, (*peer).linger)))
			takes(t, maxTick+test.silence, func() {
				if got := do(t, c, call())[0]; got.Code != codes.Unavailable || got.Message != errPingTimeout.Error() {
					t.Errorf("%s %q", got.Code, got.Message)
				}
			})
			over(t, c)
		})
	}

	runSimulated(t, "slow", func(t *testing.T) {
		var pings atomic.Int64
		c := dial(t, scripted(t, func(p *peer) {
			id := p.request()
			for range 5 {
				f, ok := next[*http2.PingFrame](p)
				if !ok {
					return
				}
				pings.Add(1)
				p.must(p.WritePing(true, f.Data))
			}
			p.answer(id, "ok")
			p.linger()
		}), nil)
		takes(t, 5*(maxTick+10*time.Second)+simulated.RoundTrip, func() {
			if got := do(t, c, call())[0]; got.Code != codes.OK || pings.Load() != 5 {
				t.Errorf("%s %q, %d pings", got.Code, got.Message, pings.Load())
			}
		})
	})
}

// The peer's pings are answered while calls are in flight, at the next tick at
// the latest.
func TestPeerPingsAreAcknowledged(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := dial(t, scripted(t, func(p *peer) {
			id := p.request()
			for i := range byte(3) {
				data := [8]byte{i, 2, 3, 4, 5, 6, 7, 8}
				p.must(p.WritePing(false, data))
				if f, ok := next[*http2.PingFrame](p); !ok || !f.IsAck() || f.Data != data {
					t.Errorf("%v", f)
				}
			}
			p.answer(id, "ok")
			p.linger()
		}), nil)
		takes(t, 3*maxTick+simulated.RoundTrip, func() {
			if got := do(t, c, call())[0]; got.Code != codes.OK {
				t.Errorf("%s %q", got.Code, got.Message)
			}
		})
	})
}

// When all stream IDs are used up, the connection ends after its last call.
func TestConnectionEndsWhenStreamIDsRunOut(t *testing.T) {
	c := dial(t, scripted(t, (*peer).serve), nil)
	c.nextStreamID = maxStreamID - 2
	for _, got := range do(t, c, calls(3)...) {
		if ok := got.Slot < 2; (got.Code == codes.OK) != ok || got.Unsent == ok {
			t.Errorf("call %d: %s %q, unsent %v", got.Slot, got.Code, got.Message, got.Unsent)
		}
	}
	if err := over(t, c); !errors.Is(err, errStreamIDsExhausted) {
		t.Error(err)
	}
}

// Calls may be sent and received by different goroutines.
func TestConcurrentSendAndReceive(t *testing.T) {
	c := dial(t, scripted(t, (*peer).serve), nil)
	const total = 5000
	free := make(chan *rpc.Call, 32)
	for range cap(free) {
		free <- call()
	}
	go func() {
		for range total {
			c.Send(<-free)
			c.Flush()
		}
	}()
	var done []*rpc.Call
	for n := 0; n < total; n += len(done) {
		var err error
		if done, err = c.Receive(done[:0]); err != nil {
			t.Fatal(err)
		}
		for _, got := range done {
			if got.Code != codes.OK {
				t.Fatalf("%s %q", got.Code, got.Message)
			}
			free <- got
		}
	}
}

// The connection is idle for a moment whenever its calls time out together.
func TestPingsDetectDeadPeerDespiteShortTimeout(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := dial(t, scripted(t, (*peer).linger), func(target *rpc.Target) { target.Timeout = 4 * time.Second })

		for i, want := range []codes.Code{codes.DeadlineExceeded, codes.DeadlineExceeded, codes.DeadlineExceeded, codes.Unavailable} {
			if got := do(t, c, call())[0]; got.Code != want {
				t.Errorf("call %d: %s %q, want %s", i, got.Code, got.Message, want)
			}
		}
	})
}

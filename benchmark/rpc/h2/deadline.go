package h2

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
)

// minTick and maxTick bound the interval at which RPC deadlines and connection health are checked. Within
// these bounds, the interval is one sixteenth of the RPC timeout.
const (
	minTick = time.Millisecond
	maxTick = 250 * time.Millisecond
)

func tickInterval(timeout time.Duration) time.Duration {
	if timeout <= 0 {
		return maxTick
	}
	return min(max(timeout/16, minTick), maxTick)
}

// resetReadDeadline makes a blocked read return after c.tick, so that RPC timeouts are checked regularly.
func (c *conn) resetReadDeadline(now time.Time) error { return c.net.SetReadDeadline(now.Add(c.tick)) }

// onTick fails RPCs that have timed out and checks the connection's health. The caller must hold c.mu.
func (c *conn) onTick(now time.Time) {
	for _, s := range c.streams {
		if c.timedOut(s, now) {
			c.end(s, c.timeoutOutcome(), now, false)
			c.health.unanswered = true
		}
	}

	c.queue = slices.DeleteFunc(c.queue, func(s *stream) bool {
		expired := c.timedOut(s, now)
		if expired {
			c.deliver(s, c.timeoutOutcome(), now)
		}
		return expired
	})

	c.checkHealth(now)
	c.flushNeeded = true
	c.flushPending()
	if c.err == nil {
		_ = c.resetReadDeadline(now) // If this fails, the next read will fail too.
	}
}

// timedOut reports whether the call has timed out.
func (c *conn) timedOut(s *stream, now time.Time) bool {
	return c.timeout > 0 && now.Sub(s.flushedAt) >= c.timeout
}

func (c *conn) timeoutOutcome() outcome {
	return outcome{code: codes.DeadlineExceeded, message: fmt.Sprintf("no response within %v", c.timeout)}
}

// health holds the keepalive state used to detect a peer that has disappeared without closing the
// connection.
type health struct {
	gotData     bool // a read has returned data since the last check
	silentSince time.Time
	// unanswered is true if an RPC has timed out during the silence, which then continues while no RPC is in flight.
	unanswered bool
	// pingSent is when the outstanding ping was sent. It is zero if no ping is outstanding.
	pingSent time.Time
}

var errPingTimeout = errors.New("the server is not responding to pings")

// withDefaults returns a copy of e with defaults for the fields that are not set.
func (e Engine) withDefaults() Engine {
	e.PingAfter = cmp.Or(e.PingAfter, 10*time.Second)
	e.PingTimeout = cmp.Or(e.PingTimeout, 5*time.Second)
	return e
}

// checkHealth sends a ping if RPCs are in flight and the peer has been silent for too long. It closes the
// connection if the ping times out.
func (c *conn) checkHealth(now time.Time) {
	h := &c.health
	idle := len(c.streams) == 0
	switch {
	case h.gotData, idle && !h.unanswered:
		*h = health{silentSince: now}
	case !h.pingSent.IsZero():
		if now.Sub(h.pingSent) >= c.keepalive.PingTimeout {
			c.closeWithError(errPingTimeout)
		}
	case !idle && now.Sub(h.silentSince) >= c.keepalive.PingAfter:
		_ = c.framer.WritePing(false, [8]byte{'a', 'l', 'i', 'v', 'e', '?'})
		h.pingSent = now
	}
}

package h2

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
)

// Deadlines and the health of the connection are checked at each tick. The
// interval is a sixteenth of the timeout, within these bounds.
const (
	minTick = time.Millisecond
	maxTick = 250 * time.Millisecond
)

func tickFor(timeout time.Duration) time.Duration {
	if timeout <= 0 {
		return maxTick
	}
	return min(max(timeout/16, minTick), maxTick)
}

// resetReadDeadline sets the read deadline to the next tick.
func (c *conn) resetReadDeadline(now time.Time) error { return c.net.SetReadDeadline(now.Add(c.tick)) }

// onTick ends calls that have timed out. The caller holds the lock.
func (c *conn) onTick(now time.Time) {
	for _, s := range c.streams {
		if c.timedOut(s, now) {
			c.end(s, c.timeoutOutcome(), now, false)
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
		_ = c.resetReadDeadline(now) // the next read returns the error
	}
}

// timedOut reports whether the call has timed out.
func (c *conn) timedOut(s *stream, now time.Time) bool {
	return c.timeout > 0 && now.Sub(s.flushedAt) >= c.timeout
}

func (c *conn) timeoutOutcome() outcome {
	return outcome{code: codes.DeadlineExceeded, message: fmt.Sprintf("no response within %v", c.timeout)}
}

// health helps to detect a peer that has disappeared without closing the connection.
type health struct {
	gotData  bool // a read has returned data since the last check
	since    time.Time
	pingSent time.Time // when a ping was sent, zero if none is pending
}

var errPingTimeout = errors.New("the server is not responding to pings")

// withDefaults replaces zero values by defaults.
func (e Engine) withDefaults() Engine {
	e.PingAfter = cmp.Or(e.PingAfter, 10*time.Second)
	e.PingTimeout = cmp.Or(e.PingTimeout, 5*time.Second)
	return e
}

// checkHealth pings a peer that sends nothing although calls are in flight, and
// ends the connection if there is no response.
func (c *conn) checkHealth(now time.Time) {
	h := &c.health
	switch {
	case h.gotData, len(c.streams) == 0:
		*h = health{since: now}
	case !h.pingSent.IsZero():
		if now.Sub(h.pingSent) >= c.keepalive.PingTimeout {
			c.closeWithError(errPingTimeout)
		}
	case now.Sub(h.since) >= c.keepalive.PingAfter:
		_ = c.framer.WritePing(false, [8]byte{'a', 'l', 'i', 'v', 'e', '?'})
		h.pingSent = now
	}
}

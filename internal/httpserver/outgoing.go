package httpserver

import (
	"net/http"
	"sync"
	"time"
)

const (
	// maxResponseMemory limits the memory held by responses that are still being sent, in bytes. It applies
	// separately to Options.PriorityPaths and to all other paths, and is enough for a dozen of the largest
	// /metrics responses.
	maxResponseMemory = 16 << 20
	// maxUncountedWrite is the size in bytes up to which a write does not count towards the limit.
	maxUncountedWrite = 4 << 10
)

// responseLimiter limits the memory held by responses that are being sent. A buffer that is sent to several clients
// counts only once. If the limit is exceeded, the oldest response is aborted. Clients that read at a normal
// speed finish long before that happens, and new requests are never rejected.
type responseLimiter struct {
	limit int

	mu        sync.Mutex // guards the fields below
	bytes     int
	responses map[*byte]*response // keyed by the address of the buffer's first byte
}

// response tracks one response buffer and the writers that are sending it to clients.
type response struct {
	size    int
	since   time.Time
	senders map[*sender]struct{}
}

func newResponseLimiter(limit int) *responseLimiter {
	return &responseLimiter{limit: limit, responses: map[*byte]*response{}}
}

// begin records that the writer s has started to send buffer b, which counts towards the limit until end is
// called. The buffer must not be empty.
func (o *responseLimiter) begin(s *sender, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		a = &response{size: len(b), since: time.Now(), senders: map[*sender]struct{}{}}
		o.responses[&b[0]] = a
		o.bytes += a.size
	}
	a.senders[s] = struct{}{}
	for o.bytes > o.limit && len(o.responses) > 1 {
		o.abortOldest(a)
	}
}

// abortOldest aborts the oldest response other than spared. The caller must hold mu.
func (o *responseLimiter) abortOldest(spared *response) {
	var oldest *response
	var key *byte
	for k, a := range o.responses {
		if a != spared && (oldest == nil || a.since.Before(oldest.since)) {
			oldest, key = a, k
		}
	}
	for s := range oldest.senders {
		s.abort()
	}
	o.bytes -= oldest.size
	delete(o.responses, key)
}

// end records that s has sent b.
func (o *responseLimiter) end(s *sender, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		return // the response was aborted
	}
	delete(a.senders, s)
	if len(a.senders) == 0 {
		o.bytes -= a.size
		delete(o.responses, &b[0])
	}
}

// sender is an http.ResponseWriter whose large writes count towards the memory limit.
type sender struct {
	http.ResponseWriter
	outgoing *responseLimiter
}

// Unwrap returns the underlying writer for http.ResponseController.
func (s *sender) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// Write implements http.ResponseWriter.
func (s *sender) Write(b []byte) (int, error) {
	if len(b) <= maxUncountedWrite {
		return s.ResponseWriter.Write(b)
	}
	s.outgoing.begin(s, b)
	defer s.outgoing.end(s, b)
	return s.ResponseWriter.Write(b)
}

// abort makes the current write fail.
func (s *sender) abort() {
	_ = http.NewResponseController(s.ResponseWriter).SetWriteDeadline(time.Unix(1, 0))
}

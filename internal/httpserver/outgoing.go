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
	usedBytes int
	responses map[*byte]*inFlightResponse // keyed by the address of the buffer's first byte
}

// inFlightResponse tracks one response buffer and the writers that are sending it to clients.
type inFlightResponse struct {
	size    int
	started time.Time
	writers map[*limitedWriter]struct{}
}

func newResponseLimiter(limit int) *responseLimiter {
	return &responseLimiter{limit: limit, responses: map[*byte]*inFlightResponse{}}
}

// begin records that the writer s has started to send buffer b, which counts towards the limit until end is
// called. The buffer must not be empty.
func (o *responseLimiter) begin(s *limitedWriter, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		a = &inFlightResponse{size: len(b), started: time.Now(), writers: map[*limitedWriter]struct{}{}}
		o.responses[&b[0]] = a
		o.usedBytes += a.size
	}
	a.writers[s] = struct{}{}
	for o.usedBytes > o.limit && len(o.responses) > 1 {
		o.abortOldest(a)
	}
}

// abortOldest aborts the oldest response other than spared. The caller must hold mu.
func (o *responseLimiter) abortOldest(spared *inFlightResponse) {
	var oldest *inFlightResponse
	var key *byte
	for k, a := range o.responses {
		if a != spared && (oldest == nil || a.started.Before(oldest.started)) {
			oldest, key = a, k
		}
	}
	for s := range oldest.writers {
		s.abort()
	}
	o.usedBytes -= oldest.size
	delete(o.responses, key)
}

// end records that s has sent b.
func (o *responseLimiter) end(s *limitedWriter, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		return // the response was aborted
	}
	delete(a.writers, s)
	if len(a.writers) == 0 {
		o.usedBytes -= a.size
		delete(o.responses, &b[0])
	}
}

// limitedWriter is an http.ResponseWriter whose large writes count towards the memory limit.
type limitedWriter struct {
	http.ResponseWriter
	limiter *responseLimiter
}

// Unwrap returns the underlying writer for http.ResponseController.
func (s *limitedWriter) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// Write implements http.ResponseWriter.
func (s *limitedWriter) Write(b []byte) (int, error) {
	if len(b) <= maxUncountedWrite {
		return s.ResponseWriter.Write(b)
	}
	s.limiter.begin(s, b)
	defer s.limiter.end(s, b)
	return s.ResponseWriter.Write(b)
}

// hold counts b towards the limit until release is called, for a response that is made from b in small writes.
func hold(w http.ResponseWriter, b []byte) (release func()) {
	switch s := w.(type) {
	case *limitedWriter:
		s.limiter.begin(s, b)
		return func() { s.limiter.end(s, b) }
	case interface{ Unwrap() http.ResponseWriter }:
		return hold(s.Unwrap(), b)
	}
	return func() {}
}

// abort makes the current write fail.
func (s *limitedWriter) abort() {
	_ = http.NewResponseController(s.ResponseWriter).SetWriteDeadline(time.Unix(1, 0))
}

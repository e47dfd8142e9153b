package httpserver

import (
	"net/http"
	"sync"
	"time"
)

const (
	// maxOutgoing limits the memory held by responses that are still being sent, in bytes. It applies
	// separately to vital requests and to all others, and is enough for a dozen of the largest /metrics
	// responses.
	maxOutgoing = 16 << 20
	// smallWrite is the size in bytes up to which a write does not count towards the limit.
	smallWrite = 4 << 10
)

// outgoing limits the memory held by responses that are being sent. A buffer that is sent to several clients
// counts only once. If the limit is exceeded, the oldest response is aborted. Clients that read at a normal
// speed finish long before that happens, and new requests are never rejected.
type outgoing struct {
	limit int

	mu        sync.Mutex // guards the fields below
	bytes     int
	responses map[*byte]*response // keyed by the address of the buffer's first byte
}

// response tracks one buffer and the senders that are writing it.
type response struct {
	size    int
	since   time.Time
	readers map[*sender]struct{}
}

func newOutgoing(limit int) *outgoing {
	return &outgoing{limit: limit, responses: map[*byte]*response{}}
}

// begin records that s is sending b, until end is called. The buffer must not be empty.
func (o *outgoing) begin(s *sender, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		a = &response{size: len(b), since: time.Now(), readers: map[*sender]struct{}{}}
		o.responses[&b[0]] = a
		o.bytes += a.size
	}
	a.readers[s] = struct{}{}
	for o.bytes > o.limit && len(o.responses) > 1 {
		o.cut(a)
	}
}

// cut aborts the oldest response other than spared. The caller must hold mu.
func (o *outgoing) cut(spared *response) {
	var oldest *response
	var key *byte
	for k, a := range o.responses {
		if a != spared && (oldest == nil || a.since.Before(oldest.since)) {
			oldest, key = a, k
		}
	}
	for s := range oldest.readers {
		s.cut()
	}
	o.bytes -= oldest.size
	delete(o.responses, key)
}

// end records that s has sent b.
func (o *outgoing) end(s *sender, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a := o.responses[&b[0]]
	if a == nil {
		return // the response was aborted
	}
	delete(a.readers, s)
	if len(a.readers) == 0 {
		o.bytes -= a.size
		delete(o.responses, &b[0])
	}
}

// sender is an http.ResponseWriter whose large writes count towards the memory limit.
type sender struct {
	http.ResponseWriter
	outgoing *outgoing
}

// Unwrap returns the underlying writer for http.ResponseController.
func (s *sender) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// Write implements http.ResponseWriter.
func (s *sender) Write(b []byte) (int, error) {
	if len(b) <= smallWrite {
		return s.ResponseWriter.Write(b)
	}
	s.outgoing.begin(s, b)
	defer s.outgoing.end(s, b)
	return s.ResponseWriter.Write(b)
}

// cut makes the current write fail.
func (s *sender) cut() {
	_ = http.NewResponseController(s.ResponseWriter).SetWriteDeadline(time.Unix(1, 0))
}

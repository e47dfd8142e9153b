package httpserver

import (
	"net/http"
	"sync"
	"time"
)

const (
	// maxOutgoing is the maximum memory of responses to slow clients, in bytes, for vital
	// requests and for all others: enough for a dozen of the largest expositions.
	maxOutgoing = 16 << 20
	// smallWrite is the size up to which writes are not counted, in bytes.
	smallWrite = 4 << 10
)

// outgoing limits the memory of responses that are being sent. Clients that receive the
// same bytes share them, and they count once. Beyond the limit, the oldest response is
// cut off: a client that reads at a normal speed is done long before. No request is
// rejected.
type outgoing struct {
	limit int

	mu        sync.Mutex // guards what follows
	bytes     int
	responses map[*byte]*response // by their first byte
}

// response is a response that is being sent.
type response struct {
	size    int
	since   time.Time
	readers map[*sender]struct{}
}

func newOutgoing(limit int) *outgoing {
	return &outgoing{limit: limit, responses: map[*byte]*response{}}
}

// begin records that s is sending b, which must not be empty, until end is called.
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

// cut cuts off the oldest response except spared. The caller holds mu.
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
		return // it was cut off
	}
	delete(a.readers, s)
	if len(a.readers) == 0 {
		o.bytes -= a.size
		delete(o.responses, &b[0])
	}
}

// sender is a response whose large writes are counted.
type sender struct {
	http.ResponseWriter
	outgoing *outgoing
}

// Unwrap is for http.ResponseController.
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

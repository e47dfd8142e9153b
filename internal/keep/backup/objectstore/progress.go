package objectstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// StallTimeout is how long a request may go without progress in either direction. There is no timeout for a
// whole transfer, because its duration depends on the database size and the network. Only tests change this
// value.
var StallTimeout = 30 * time.Second

// maxResponseSize is the maximum size of a response other than an object, in bytes. A page of a listing contains
// at most 1000 keys of 1024 bytes, and encoding can triple their size.
const maxResponseSize = 16 << 20

// brokenResponseError means that the store's response was missing or incomplete. It implements [net.Error]. It does
// not wrap the cause, because a reader would mistake a wrapped io.EOF for the end of the object.
type brokenResponseError struct {
	reason  string
	stalled bool
}

func (e brokenResponseError) Error() string { return e.reason }
func (e brokenResponseError) Timeout() bool { return e.stalled }
func (brokenResponseError) Temporary() bool { return true }

var errCutOff = brokenResponseError{reason: "the connection broke before the object store's response was complete"}

// mapEOF converts an EOF error to errCutOff and returns other errors unchanged.
func mapEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errCutOff
	}
	return err
}

// A responseObserver inspects the HTTP responses during one call to the minio-go client, which exposes too
// little of them. If the observer returns an error, the request fails.
type responseObserver func(request *http.Request, answer *http.Response, body []byte) error

type observerKey struct{}

func withObserver(ctx context.Context, o responseObserver) context.Context {
	return context.WithValue(ctx, observerKey{}, o)
}

// stallTransport is a transport that cancels requests that make no progress.
type stallTransport struct{ next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t stallTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	// The client retries every request except the lookup of the bucket's region, so retry that here.
	repeat := request.Method == http.MethodGet && request.URL.Query().Has("location")
	for attempt := 1; ; attempt++ {
		answer, err := t.sendAndBuffer(request)
		if !repeat || attempt == maxAttempts || err == nil && answer.StatusCode < http.StatusInternalServerError {
			return answer, err
		}
		if err == nil {
			_ = answer.Body.Close() // the body is in memory, so this cannot fail
		}
		if !waitBeforeRetry(request.Context(), attempt) {
			return nil, request.Context().Err()
		}
	}
}

// sendAndBuffer sends a request and buffers the whole response, unless it is the content of an object. Buffering
// lets the client retry if the body is cut off, because it only retries errors from RoundTrip, not from
// reading the body.
func (t stallTransport) sendAndBuffer(request *http.Request) (*http.Response, error) {
	answer, err := t.send(request)
	if err != nil || request.Header.Get("Range") != "" && answer.StatusCode < http.StatusMultipleChoices {
		return answer, err
	}

	body, err := io.ReadAll(io.LimitReader(answer.Body, maxResponseSize+1))
	_ = answer.Body.Close() // ReadAll has already reported any error
	if err != nil {
		return nil, err
	}
	if len(body) > maxResponseSize {
		return nil, brokenResponseError{reason: fmt.Sprintf("the object store's response is larger than %d MiB", maxResponseSize>>20)}
	}

	if see, ok := request.Context().Value(observerKey{}).(responseObserver); ok {
		if err := see(request, answer, body); err != nil {
			return nil, err
		}
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return answer, nil
}

// send sends a request with a deadline that is extended whenever either body makes progress.
func (t stallTransport) send(request *http.Request) (*http.Response, error) {
	limit := StallTimeout
	if request.Method == http.MethodPost { // some stores send nothing while completing a multipart upload
		limit *= 2
	}
	ctx, cancel := context.WithCancelCause(request.Context())
	d := &stallTimer{ctx: ctx, cancel: cancel, limit: limit}
	d.timer = time.AfterFunc(limit, func() {
		cancel(brokenResponseError{reason: fmt.Sprintf("the object store has not sent or accepted any data for %s", limit), stalled: true})
	})

	request = request.WithContext(ctx)
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = requestBody{request.Body, d}
	}
	answer, err := t.next.RoundTrip(request)
	if err != nil {
		defer d.end()
		return nil, d.failureCause(err)
	}
	d.timer.Stop()
	answer.Body = responseBody{answer.Body, d}
	return answer, nil
}

// stallTimer cancels a request when its timer fires.
type stallTimer struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	limit  time.Duration

	bodyMu sync.Mutex // guards the body of the request
}

// failureCause returns the error to report for a failed request: the stall if there was one, and otherwise err.
func (d *stallTimer) failureCause(err error) error {
	if stall, ok := errors.AsType[brokenResponseError](context.Cause(d.ctx)); ok {
		return stall
	}
	return mapEOF(err)
}

// end cancels the request and blocks further reads of its body, which the client rewinds or refills for the
// next request. As documented for [http.RoundTripper], the transport may keep reading the body after it has
// returned.
func (d *stallTimer) end() {
	d.bodyMu.Lock()
	defer d.bodyMu.Unlock()

	d.timer.Stop()
	d.cancel(nil)
}

// requestBody extends the deadline on each read. A read indicates progress, because the transport reads more
// only after the store has accepted the previous data.
type requestBody struct {
	io.ReadCloser

	deadline *stallTimer
}

func (s requestBody) Read(p []byte) (int, error) {
	s.deadline.bodyMu.Lock()
	defer s.deadline.bodyMu.Unlock()
	if err := context.Cause(s.deadline.ctx); err != nil {
		return 0, err
	}

	s.deadline.timer.Reset(s.deadline.limit)
	return s.ReadCloser.Read(p)
}

// responseBody applies the deadline to each read of a response. The time that the caller spends between reads
// does not count.
type responseBody struct {
	io.ReadCloser

	deadline *stallTimer
}

func (r responseBody) Read(p []byte) (int, error) {
	r.deadline.timer.Reset(r.deadline.limit)
	n, err := r.ReadCloser.Read(p)
	r.deadline.timer.Stop()
	if err != nil && !errors.Is(err, io.EOF) {
		err = r.deadline.failureCause(err)
	}
	return n, err
}

func (r responseBody) Close() error {
	defer r.deadline.end()
	return r.ReadCloser.Close()
}

// waitBeforeRetry waits for about as long as minio-go does between its own retries. It returns false if ctx ends first.
func waitBeforeRetry(ctx context.Context, failures int) bool {
	return background.Sleep(ctx, time.Duration(failures)*minio.DefaultRetryUnit)
}

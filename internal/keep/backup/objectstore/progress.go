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
)

// StallLimit is how long a request may make no progress in either direction. A transfer as a
// whole has no limit, because that depends on the database and the network. Only tests change it.
var StallLimit = 30 * time.Second

// maxResponse is the size of the largest answer that is not an object, in bytes. A page of a
// list has at most 1000 keys of 1024 bytes, which may take three times as much when encoded.
const maxResponse = 16 << 20

// brokenError says that the store did not answer, or not completely. It is a [net.Error]. It
// wraps nothing, because a reader would take an io.EOF in it for the end of the object.
type brokenError struct {
	reason  string
	stalled bool
}

func (e brokenError) Error() string { return e.reason }
func (e brokenError) Timeout() bool { return e.stalled }
func (brokenError) Temporary() bool { return true }

var errCutOff = brokenError{reason: "the connection broke before the object store's response was complete"}

// broken gives the end of a connection a name, and returns other errors as they are.
func broken(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errCutOff
	}
	return err
}

// An observer sees the answers to the requests of one call, of which the client passes on too
// little. An error makes the request fail.
type observer func(request *http.Request, answer *http.Response, body []byte) error

type observerKey struct{}

func observe(ctx context.Context, o observer) context.Context {
	return context.WithValue(ctx, observerKey{}, o)
}

// stallTransport is a transport that ends requests which make no progress.
type stallTransport struct{ next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t stallTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	// The client repeats every request except the one for the region of the bucket.
	repeat := request.Method == http.MethodGet && request.URL.Query().Has("location")
	for attempt := 1; ; attempt++ {
		answer, err := t.exchange(request)
		if !repeat || attempt == attempts || err == nil && answer.StatusCode < http.StatusInternalServerError {
			return answer, err
		}
		if err == nil {
			_ = answer.Body.Close() // it is in memory
		}
		if err := pause(request.Context(), attempt); err != nil {
			return nil, err
		}
	}
}

// exchange sends a request. It reads every answer but an object to its end, because the client
// repeats a request only if it fails before the body.
func (t stallTransport) exchange(request *http.Request) (*http.Response, error) {
	answer, err := t.send(request)
	if err != nil || request.Header.Get("Range") != "" && answer.StatusCode < http.StatusMultipleChoices {
		return answer, err
	}

	body, err := io.ReadAll(io.LimitReader(answer.Body, maxResponse+1))
	_ = answer.Body.Close() // reading has shown what is wrong with it
	if err != nil {
		return nil, err
	}
	if len(body) > maxResponse {
		return nil, brokenError{reason: fmt.Sprintf("the object store's response is larger than %d MiB", maxResponse>>20)}
	}

	if see, ok := request.Context().Value(observerKey{}).(observer); ok {
		if err := see(request, answer, body); err != nil {
			return nil, err
		}
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return answer, nil
}

// send sends a request under a deadline that each piece of either body renews.
func (t stallTransport) send(request *http.Request) (*http.Response, error) {
	limit := StallLimit
	if request.Method == http.MethodPost { // some stores are silent while they join the parts of an upload
		limit *= 2
	}
	ctx, cancel := context.WithCancelCause(request.Context())
	d := &deadline{ctx: ctx, cancel: cancel, limit: limit}
	d.timer = time.AfterFunc(limit, func() {
		cancel(brokenError{reason: fmt.Sprintf("the object store has not sent or accepted any data for %s", limit), stalled: true})
	})

	request = request.WithContext(ctx)
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = requestBody{request.Body, d}
	}
	answer, err := t.next.RoundTrip(request)
	if err != nil {
		defer d.end()
		return nil, d.reason(err)
	}
	d.timer.Stop()
	answer.Body = responseBody{answer.Body, d}
	return answer, nil
}

// deadline cancels a request when its timer fires.
type deadline struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	limit  time.Duration

	sending sync.Mutex // guards the body of the request
}

// reason returns why the request has failed with err.
func (d *deadline) reason(err error) error {
	if stall, ok := errors.AsType[brokenError](context.Cause(d.ctx)); ok {
		return stall
	}
	return broken(err)
}

// end gives the body of the request back to the client, which rewinds or refills it for the next request.
// The transport may go on reading after it has returned, as the documentation of [http.RoundTripper] says.
func (d *deadline) end() {
	d.sending.Lock()
	defer d.sending.Unlock()

	d.timer.Stop()
	d.cancel(nil)
}

// requestBody is the body of a request. The transport reads more when the store has taken the rest.
type requestBody struct {
	io.ReadCloser

	deadline *deadline
}

func (s requestBody) Read(p []byte) (int, error) {
	s.deadline.sending.Lock()
	defer s.deadline.sending.Unlock()
	if err := context.Cause(s.deadline.ctx); err != nil {
		return 0, err
	}

	s.deadline.timer.Reset(s.deadline.limit)
	return s.ReadCloser.Read(p)
}

// responseBody is the body of an answer. The time between two reads is ours, and does not count.
type responseBody struct {
	io.ReadCloser

	deadline *deadline
}

func (r responseBody) Read(p []byte) (int, error) {
	r.deadline.timer.Reset(r.deadline.limit)
	n, err := r.ReadCloser.Read(p)
	r.deadline.timer.Stop()
	if err != nil && !errors.Is(err, io.EOF) {
		err = r.deadline.reason(err)
	}
	return n, err
}

func (r responseBody) Close() error {
	defer r.deadline.end()
	return r.ReadCloser.Close()
}

// pause waits before the next attempt, about as long as the client does.
func pause(ctx context.Context, failures int) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Duration(failures) * minio.DefaultRetryUnit):
		return nil
	}
}

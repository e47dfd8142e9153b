package objectstore

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// hastyTransport returns before it has read the request, as the contract of a RoundTripper allows.
type hastyTransport struct {
	err    error
	unread io.Reader
}

func (h *hastyTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	h.unread = request.Body
	if h.err != nil {
		return nil, h.err
	}
	return httptest.NewRecorder().Result(), nil
}

// The client rewinds a body to repeat a request, so a late read would take bytes from the next attempt.
func TestRequestBodyIsNotReadAfterRoundTrip(t *testing.T) {
	for _, failure := range []error{nil, errCutOff} {
		part, next := strings.NewReader("part"), &hastyTransport{err: failure}
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "http://127.0.0.1:1/a", part)
		answer, err := stallTransport{next}.RoundTrip(request)
		if err == nil {
			err = answer.Body.Close()
		}
		if !errors.Is(err, failure) {
			t.Fatalf("got %v, want %v", err, failure)
		}

		if late, err := io.ReadAll(next.unread); err == nil || len(late) > 0 {
			t.Errorf("after a request that ended with %v, the transport read %q: %v", failure, late, err)
		}
	}
}

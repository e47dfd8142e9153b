package alerttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/iotest"
)

// countedErrors is a test that does not fail with them.
type countedErrors struct {
	testing.TB
	count int
}

func (c *countedErrors) Errorf(string, ...any) { c.count++ }

func TestSinksIgnoreBrokenMessagesDuringCleanup(t *testing.T) {
	reported := &countedErrors{TB: t}
	sinks := NewSinks(reported)
	breakOff := func() {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", iotest.ErrReader(io.ErrUnexpectedEOF))
		sinks.decodeJSON(httptest.NewRecorder(), request, nil)
		if reported.count != 1 {
			t.Errorf("%d errors, want only that of the first message", reported.count)
		}
	}

	breakOff()
	t.Cleanup(breakOff)
}

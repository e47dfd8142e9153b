// Package webclient provides the HTTP client for third-party servers. It keeps redirects from leaking
// credentials to another host, and limits the size and duration of responses.
package webclient

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// New returns a client that follows redirects only on the same host, because the transport may add
// credentials to every request. A response larger than maxBytes after decompression is an error. The timeout
// includes reading the response.
func New(transport http.RoundTripper, timeout time.Duration, maxBytes int64) *http.Client {
	return &http.Client{Transport: limitedTransport{transport, maxBytes}, Timeout: timeout, CheckRedirect: checkRedirect}
}

// checkRedirect allows up to two redirects on the same host. A redirect may upgrade to HTTPS but not downgrade to HTTP.
func checkRedirect(r *http.Request, via []*http.Request) error {
	from := via[len(via)-1].URL
	if !strings.EqualFold(r.URL.Host, from.Host) || r.URL.Scheme != from.Scheme && r.URL.Scheme != "https" {
		return errors.New("refusing to follow a redirect to another host or to plain http, " +
			"which could leak credentials: if the new URL is correct, configure it directly")
	}
	// After status 301, 302 or 303, Go sends a GET without the body. Its success would pass for a delivery.
	if method := via[0].Method; r.Method != method {
		return fmt.Errorf("refusing to follow a redirect that would turn %s into %s and drop its data: check the URL and the credentials",
			method, r.Method)
	}
	if len(via) > 2 {
		return errors.New("too many redirects")
	}
	return nil
}

// limitedTransport limits the size of responses.
type limitedTransport struct {
	next     http.RoundTripper
	maxBytes int64
}

// RoundTrip implements http.RoundTripper.
func (b limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := b.next.RoundTrip(r)
	if err == nil {
		resp.Body = limitedBody{http.MaxBytesReader(nil, resp.Body, b.maxBytes)}
	}
	return resp, err
}

// CloseIdleConnections forwards http.Client.CloseIdleConnections to the wrapped transport.
func (b limitedTransport) CloseIdleConnections() {
	if c, ok := b.next.(interface{ CloseIdleConnections() }); ok {
		c.CloseIdleConnections()
	}
}

// limitedBody wraps a response body to reword the error from http.MaxBytesReader, whose message refers to a request body.
type limitedBody struct{ io.ReadCloser }

// Read implements io.Reader.
func (b limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = fmt.Errorf("the response has more than %d bytes", tooLarge.Limit)
	}
	return n, err
}

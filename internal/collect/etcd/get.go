package etcd

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"sync"
)

// Get requests a path that the member serves over HTTP, on the connection for calls. That works
// only with TLS: without, etcd takes everything that arrives over HTTP/2 for gRPC. Errors are like
// those of Call. The caller must close the body.
func (c *Conn) Get(ctx context.Context, path string) (*http.Response, error) {
	l, conn, err := c.channel.connect(ctx)
	if err != nil {
		return nil, err
	}
	base := c.channel.base
	r, err := conn.RoundTrip((&http.Request{
		Method: http.MethodGet, URL: &url.URL{Scheme: base.Scheme, Host: base.Host, Path: path}, Header: http.Header{},
	}).WithContext(ctx))
	if err != nil {
		err = c.channel.explain(ctx, l, err)
		l.release()
		return nil, err
	}
	r.Body = OnClose(r.Body, l.release)
	return r, nil
}

// OnClose returns a body that calls done once it has been closed.
func OnClose(body io.ReadCloser, done func()) io.ReadCloser {
	return &releasingBody{ReadCloser: body, done: sync.OnceFunc(done)}
}

type releasingBody struct {
	io.ReadCloser
	done func()
}

// Close implements io.Closer.
func (b *releasingBody) Close() error {
	defer b.done()
	return b.ReadCloser.Close()
}

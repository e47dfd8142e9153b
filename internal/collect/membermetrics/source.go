package membermetrics

import (
	"compress/gzip"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// maxExposition is the maximum size of a member's metrics after decompression, in bytes. Real
	// ones have about 200 KiB.
	maxExposition = 4 << 20
	// Buffer sizes of a connection. They are small because requests are tiny, and there may be
	// hundreds of connections.
	readBuffer, writeBuffer = 4 << 10, 512
)

var (
	errTooLong        = fmt.Errorf("the metrics response is larger than %d bytes", maxExposition)
	errNoSource       = errors.New("the member's metrics URL is unknown")
	errOtherMember    = errors.New("the URL serves the metrics of a different member")
	errSeveralMembers = errors.New("the URL serves the metrics of several members, as a load balancer does")
)

// source is a target with its connections and its latest metrics.
type source struct {
	url       string
	client    func() *http.Client // made on first use: with TLS, conn is usually enough
	anonymous bool                // only the metrics themselves identify the member
	scheduled atomic.Bool         // a routine request is queued or in progress

	turn         chan struct{} // held during a request; guards the next line
	began, ended time.Time     // of the latest request

	// The Reader's mu guards what follows.
	sightings      cluster.Sightings // empty unless anonymous
	behind         cluster.Destination
	mayChangeHands bool // members have restarted since the last sighting
	control        etcd.Control
	conn           *etcd.Conn // see Target
	isGuess        bool       // see Target
	separateConn   bool       // the metrics are not served over conn
	latest         Metrics    // zero before the first attempt to read a digest
	wanted         time.Time  // when the digest in latest was asked for, which is before its request had a slot
	read           time.Time  // when the digest in latest was read to its end
	failed         time.Time  // when a request last failed
	quotaChecked   time.Time  // when the metrics were last read, or asked for because of the quota
	unanswered     time.Time  // when the first request after the latest digest began; zero if none has
	pace           pace
}

// newSource creates the source of a target.
func (r *Reader) newSource(t Target) *source {
	s := &source{url: t.URL, anonymous: t.Member == 0, turn: make(chan struct{}, 1)}
	if !s.anonymous {
		s.behind = cluster.Destination{Kind: cluster.OneMember, Member: cluster.Identity{Member: t.Member}}
	}
	s.client = sync.OnceValue(func() *http.Client { return r.newClient(s, t.TLS) })
	return s
}

// newClient creates the client of a source. It does not follow redirects, which could lead
// anywhere.
func (r *Reader) newClient(s *source, secure *tls.Config) *http.Client {
	d := net.Dialer{Timeout: r.opts.DialTimeout}
	d.ControlContext = func(ctx context.Context, network, address string, raw syscall.RawConn) error {
		r.mu.Lock()
		control := s.control
		r.mu.Unlock()
		if control == nil {
			return nil
		}
		return control(ctx, network, address, raw)
	}

	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return etcd.DialHost(ctx, r.opts.Network, &d, network, address)
	}
	if network, socket := etcd.Network(s.url); network == "unix" {
		dial = func(ctx context.Context, _, _ string) (net.Conn, error) { return d.DialContext(ctx, network, socket) }
	}

	return &http.Client{
		Transport: &http.Transport{
			DialContext: dial, TLSClientConfig: secure,
			MaxIdleConnsPerHost: 1, MaxConnsPerHost: 4, IdleConnTimeout: 90 * time.Second,
			DisableCompression: true, // compressing costs etcd a third more CPU
			// Without TLS, a connection is cheaper to open than to keep: that takes two
			// goroutines and their buffers for each of perhaps a thousand members. With TLS, each
			// handshake would cost both sides a millisecond.
			DisableKeepAlives: secure == nil,
			ReadBufferSize:    readBuffer, WriteBufferSize: writeBuffer, MaxResponseHeaderBytes: 64 << 10,
			ResponseHeaderTimeout: r.opts.Timeout,
			// A handshake outlives its request, and would count against MaxConnsPerHost for ever.
			TLSHandshakeTimeout: r.opts.Timeout,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse
		},
	}
}

// open requests the metrics. The body is limited in size and must be closed.
func (r *Reader) open(ctx context.Context, s *source) (io.ReadCloser, error) {
	u, err := url.JoinPath(etcd.HTTP(s.url), "metrics")
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u, nil)
	if err != nil {
		return nil, err
	}

	resp, err := r.request(s, req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer func() { _ = resp.Body.Close() }()
		return nil, rejection(u, resp)
	}

	body := &limitedBody{Closer: resp.Body, r: resp.Body, left: maxExposition}
	if resp.Header.Get("Content-Encoding") == "gzip" { // although we did not request it
		if body.r, err = gzip.NewReader(resp.Body); err != nil {
			_ = body.Close()
			return nil, err
		}
	}
	return body, nil
}

// request sends a request for the metrics: over the connection for gRPC if that is possible, so that
// a monitor needs only one connection to each member.
func (r *Reader) request(s *source, req *http.Request) (*http.Response, error) {
	r.mu.Lock()
	conn := s.conn
	if s.separateConn || !etcd.Secure(s.url) {
		conn = nil
	}
	r.mu.Unlock()
	if conn == nil {
		return s.client().Do(req)
	}
	resp, err := conn.Get(req.Context(), req.URL.Path)
	if err != nil || resp.StatusCode == http.StatusOK {
		return resp, err
	}
	_ = resp.Body.Close() // etcd 3.6 can serve them on another port, and a proxy may know only gRPC
	r.mu.Lock()
	s.separateConn = true
	r.mu.Unlock()
	return s.client().Do(req)
}

// limitedBody is a body that returns an error when it exceeds its size limit.
type limitedBody struct {
	io.Closer
	r    io.Reader
	left int
}

func (l *limitedBody) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errTooLong
	}
	n, err := l.r.Read(p[:min(len(p), l.left)])
	l.left -= n
	return n, err
}

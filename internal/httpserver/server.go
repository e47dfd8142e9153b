// Package httpserver serves a handler on one or more listeners. It provides resource limits, TLS and
// passwords from exporter-toolkit's web configuration file, authentication, error responses and graceful
// shutdown. The only routes that it defines are the login routes.
package httpserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/activation"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Options configures the listeners, authentication and limits of a Server.
type Options struct {
	ListenAddresses []string // "host:port"; port 0 selects a free port
	SystemdSocket   bool     // take the listeners from systemd, not from ListenAddresses
	ConfigFile      string   // exporter-toolkit's file for TLS and authentication; "" for neither
	Tokens          []Token  // bearer tokens that each grant access to one path
	Authenticator   *Authenticator
	// Listen opens a listener for one of ListenAddresses. If it is nil, TCP is used. Tests that use simulated
	// time provide an in-memory listener.
	Listen func(address string) (net.Listener, error)
	// Open lists the paths that require no password or token, such as liveness probes. The paths include the prefix.
	Open []string
	// PriorityPaths lists the paths used by scrapes and health checks, including the prefix. Half of the connections
	// and half of the response memory are reserved for these paths.
	PriorityPaths []string
	// Hosts are the host names that loopback listeners accept besides localhost. Other
	// names are rejected there, which protects against DNS rebinding.
	Hosts []string
	// AllowUnknownHost reports whether a loopback listener should accept a request despite an unknown host name. If it
	// is nil, there are no exceptions.
	AllowUnknownHost func(r *http.Request) bool
	// Refused, if not nil, is called for each request that is rejected before it reaches the handler.
	Refused func(r *http.Request, e *Error)
	// Wrap, if not nil, adds middleware that runs before the server's own checks.
	Wrap func(http.Handler) http.Handler

	// WriteTimeout limits the duration of a whole request, including its handler. It must exceed the longest
	// scrape, or responses for slow clusters are cut off.
	WriteTimeout   time.Duration // 0 means 35 s
	MaxConnections int           // total for all listeners (see connLimiter); 0 means 2048 or half the open file limit, whichever is lower
}

const (
	readHeaderTimeout     = 5 * time.Second // also bounds a TLS handshake
	readTimeout           = 30 * time.Second
	idleTimeout           = 60 * time.Second // longer than common scrape intervals, so that connections are reused
	maxHeaderBytes        = 32 << 10
	maxStreams            = 64               // concurrent requests per HTTP/2 connection
	defaultWriteTimeout   = 35 * time.Second // scrapes may take up to 30 s
	shutdownGrace         = 10 * time.Second // time for running requests to finish at shutdown
	defaultMaxConnections = 2048             // enough for 200 scrapes per second that each take ten seconds
)

// Server serves one handler on one or more listeners until it is stopped.
type Server struct {
	opts             Options
	log              *slog.Logger
	outerHandler     http.Handler // Server.admit, wrapped by Options.Wrap
	next             http.Handler
	guard            *webConfigGuard // nil without a web configuration file
	tokenFileErrors  fileErrors      // read failures of the files in Options.Tokens
	hostWarning      sync.Once       // warns about the first request that AllowUnknownHost accepts
	http             *http.Server
	tlsEnabled       bool // whether TLS is enabled; http.TLSConfig cannot tell, because net/http may set it
	listeners        []net.Listener
	inFlight         inFlight
	conns            *connLimiter
	responseLimiters map[bool]*responseLimiter // keyed by whether the request's path is in Options.PriorityPaths

	stopping context.Context // done when the shutdown begins
	stop     context.CancelFunc
}

// New validates the web configuration and binds the listeners, so that errors are reported before anything
// runs. Connections are not accepted until Run is called. Call Close if Run is never called.
func New(o Options, h http.Handler, logger *slog.Logger) (*Server, error) {
	s, err := newUnboundServer(o, h, logger)
	if err != nil {
		return nil, err
	}
	s.listeners, err = openListeners(o)
	if err != nil {
		return nil, err
	}
	s.stopping, s.stop = context.WithCancel(context.Background())
	return s, nil
}

// Check validates the options as New does, but does not bind the listeners.
func Check(o Options, logger *slog.Logger) error {
	_, err := newUnboundServer(o, http.NotFoundHandler(), logger)
	return err
}

// newUnboundServer validates the options and builds a Server that has no listeners yet.
func newUnboundServer(o Options, h http.Handler, logger *slog.Logger) (*Server, error) {
	if !o.SystemdSocket {
		if err := checkAddresses(o.ListenAddresses); err != nil {
			return nil, err
		}
	}

	s := &Server{
		opts: o, log: logger, next: h, inFlight: inFlight{changed: sync.NewCond(new(sync.Mutex))},
		conns:            newConnLimiter(cmp.Or(o.MaxConnections, maxConnectionsFor(maxFiles()))),
		responseLimiters: map[bool]*responseLimiter{true: newResponseLimiter(maxResponseMemory), false: newResponseLimiter(maxResponseMemory)},
	}
	s.http = &http.Server{
		Handler:           s,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      cmp.Or(o.WriteTimeout, defaultWriteTimeout),
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: maxStreams},
		BaseContext:       listenerContext,
		ConnContext:       withConn,
		ConnState:         s.conns.track,
		ErrorLog:          log.New(errorLog{logger}, "", 0),
	}

	s.outerHandler = http.HandlerFunc(s.admit)
	if o.Wrap != nil {
		s.outerHandler = o.Wrap(s.outerHandler)
	}

	if o.ConfigFile != "" {
		var err error
		s.guard, err = newGuard(o.ConfigFile, logger)
		if err != nil {
			return nil, err
		}
		s.tlsEnabled, err = s.guard.configureTLS(s.http)
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

func checkAddresses(addresses []string) error {
	if len(addresses) == 0 {
		return errors.New("no address to listen on")
	}
	for _, address := range addresses {
		if err := config.CheckListenAddress(address); err != nil {
			return err
		}
	}
	return nil
}

// openListeners opens all listeners. If one fails, it closes those that are already open.
func openListeners(o Options) ([]net.Listener, error) {
	if o.SystemdSocket {
		listeners, err := activation.Listeners()
		if err == nil && len(listeners) == 0 {
			err = errors.New("systemd passed no sockets")
		}
		if err != nil {
			return nil, fmt.Errorf("listen on systemd's sockets: %w", err)
		}
		return listeners, nil
	}

	listen := o.Listen
	if listen == nil {
		listen = func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
	}

	var listeners []net.Listener
	for _, address := range o.ListenAddresses {
		l, err := listen(address)
		if err != nil {
			for _, open := range listeners {
				open.Close()
			}
			return nil, fmt.Errorf("listen on %s: %w", address, err)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// Addrs returns the bound addresses, in the order of the options.
func (s *Server) Addrs() []net.Addr {
	return lists.Map(s.listeners, net.Listener.Addr)
}

// Close closes the listeners of a server that was not run.
func (s *Server) Close() {
	s.stop()
	for _, l := range s.listeners {
		l.Close()
	}
}

// Run serves until ctx is done or a listener fails. It then accepts no more connections,
// and returns when the running requests have ended. Requests that run longer than the
// grace period are cut off, which is an error.
func (s *Server) Run(ctx context.Context) error {
	defer s.Close()
	s.log.Info("serving HTTP", "tls", s.tlsEnabled)
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var serving sync.WaitGroup
	failures := make([]error, len(s.listeners))
	for i, l := range s.listeners {
		serving.Go(func() {
			if err := s.serve(l); !errors.Is(err, http.ErrServerClosed) {
				failures[i] = fmt.Errorf("serve HTTP: %w", err)
				giveUp()
			}
		})
	}

	<-ctx.Done()
	err := s.shutdown(context.WithoutCancel(ctx))
	serving.Wait()
	return errors.Join(append(failures, err)...)
}

// serve accepts connections until the server is shut down.
func (s *Server) serve(l net.Listener) error {
	if s.tlsEnabled {
		return s.http.ServeTLS(l, "", "")
	}
	return s.http.Serve(l)
}

// shutdown stops the server and waits for all handlers to return. It aborts requests that outlast the grace period.
func (s *Server) shutdown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, shutdownGrace)
	defer cancel()
	s.log.Debug("stopping the HTTP server", "in_flight", s.inFlight.count())
	s.stop()
	if err := s.http.Shutdown(ctx); err == nil {
		return nil
	}
	cut := s.inFlight.count()
	s.http.Close() // cancels the contexts of the remaining requests
	s.inFlight.wait()
	if cut == 0 {
		return nil
	}
	return fmt.Errorf("stop the HTTP server: %d requests cut off after %s", cut, shutdownGrace)
}

// defaultHeaders are sent with every response unless the handler or the web configuration overrides them. The status
// page sets its own Content-Security-Policy. Responses reflect the current state, so caches must not store
// them.
var defaultHeaders = map[string]string{
	"Cache-Control":           "no-store",
	"Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
	"Referrer-Policy":         "no-referrer",
	"X-Content-Type-Options":  "nosniff",
	"X-Frame-Options":         "DENY",
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.inFlight.add(1)
	defer s.inFlight.add(-1)
	s.outerHandler.ServeHTTP(w, r)
}

// admit identifies the caller, and passes the request to the handler unless the web configuration
// rejects the caller.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) {
	for name, value := range defaultHeaders {
		w.Header().Set(name, value)
	}
	vital := slices.Contains(s.opts.PriorityPaths, r.URL.Path)
	s.conns.setPriority(r.Context(), vital)
	w = &limitedWriter{ResponseWriter: w, limiter: s.responseLimiters[vital]}

	info, refusal := s.identify(w.Header(), r)
	if refusal != nil && refusal.Status == http.StatusUnauthorized && isPreflight(r) {
		refusal = nil
	}
	refusal = cmp.Or(s.checkHost(r), refusal)
	r = r.WithContext(context.WithValue(r.Context(), requestInfoKey{}, info))

	if s.log.Enabled(r.Context(), slog.LevelDebug) {
		began, recorded := time.Now(), &Recorder{ResponseWriter: w}
		w = recorded
		defer func() { logRequest(s.log, r, recorded, time.Since(began)) }()
	}

	if refusal != nil {
		if s.opts.Refused != nil {
			s.opts.Refused(r, refusal)
		}
		refusal.Send(w)
		return
	}
	s.next.ServeHTTP(w, r)
}

// isPreflight reports whether r is a CORS preflight request. Browsers send those without
// credentials, and the response has only headers.
func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Origin") != "" && r.Header.Get("Access-Control-Request-Method") != ""
}

// inFlight counts the running requests. A sync.WaitGroup cannot be used, because new requests may begin while
// another goroutine is waiting.
type inFlight struct {
	changed *sync.Cond // signals changes of n; its lock guards n
	n       int
}

func (f *inFlight) add(n int) {
	f.changed.L.Lock()
	defer f.changed.L.Unlock()
	f.n += n
	f.changed.Broadcast()
}

func (f *inFlight) count() int {
	f.changed.L.Lock()
	defer f.changed.L.Unlock()
	return f.n
}

// wait returns when no request is running.
func (f *inFlight) wait() {
	f.changed.L.Lock()
	defer f.changed.L.Unlock()
	for f.n > 0 {
		f.changed.Wait()
	}
}

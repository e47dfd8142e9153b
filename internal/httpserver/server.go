// Package httpserver serves a handler on one or more listeners. It provides limits, TLS
// and passwords from exporter-toolkit's web configuration file, authentication, error
// responses, and a graceful shutdown. It has no routes except those of the login.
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

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Options say where and how HTTP is served.
type Options struct {
	ListenAddresses []string // "host:port"; port 0 selects a free port
	SystemdSocket   bool     // take the listeners from systemd, not from ListenAddresses
	ConfigFile      string   // exporter-toolkit's file for TLS and authentication; "" for neither
	Tokens          []Token  // for single paths
	Authenticator   *Authenticator
	// Listen opens one of ListenAddresses; nil for TCP. Tests on simulated time listen in memory.
	Listen func(address string) (net.Listener, error)
	// Open lists paths that require no password or token, such as those of liveness
	// probes, with the prefix.
	Open []string
	// Vital lists the paths that scrapes and health checks need, with the prefix. Half of
	// the connections, and of the memory for responses, is for them.
	Vital []string
	// Hosts are the host names that loopback listeners accept besides localhost. Other
	// names are rejected there, which protects against DNS rebinding.
	Hosts []string
	// AnyHost reports whether a request is accepted there in spite of its host name; nil for
	// none.
	AnyHost func(r *http.Request) bool
	// Refused is called for requests that are rejected before they reach the handler;
	// may be nil.
	Refused func(r *http.Request, e *Error)
	// Wrap puts a handler in front of the server's own checks; may be nil.
	Wrap func(http.Handler) http.Handler

	// WriteTimeout is for a whole request, including its handler. It must be longer than
	// the longest scrape, otherwise responses for slow clusters are cut off.
	WriteTimeout   time.Duration // 0: 35 s
	Grace          time.Duration // for running requests at shutdown; 0: 10 s
	MaxConnections int           // of all listeners; beyond, see connections.victim; 0: 2048, or half of the files that may be open
}

const (
	readHeaderTimeout     = 5 * time.Second // also bounds a TLS handshake
	readTimeout           = 30 * time.Second
	idleTimeout           = 60 * time.Second // above the usual scrape intervals, so that connections are kept
	maxHeaderBytes        = 32 << 10
	maxStreams            = 64               // concurrent requests of one HTTP/2 connection
	defaultWriteTimeout   = 35 * time.Second // scrapes may take up to 30 s
	defaultGrace          = 10 * time.Second
	defaultMaxConnections = 2048 // ten seconds of 200 scrapes each
)

// Server serves one handler on some listeners until it is stopped.
type Server struct {
	opts        Options
	log         *slog.Logger
	front       http.Handler // admit, behind Options.Wrap
	next        http.Handler
	guard       *guard     // nil without a web configuration file
	files       fileErrors // of Options.Tokens
	hostWarning sync.Once  // warns about the first request that AnyHost accepts
	http        *http.Server
	tls         bool // not the same as http.TLSConfig != nil, because net/http may set that
	listeners   []net.Listener
	inFlight    inFlight
	conns       *connections
	outgoing    map[bool]*outgoing // by whether the request is vital

	stopping context.Context // done when the shutdown begins
	stop     context.CancelFunc
}

// New checks the web configuration and binds the listeners, so that errors appear before
// anything runs. Connections are accepted from Run on. Call Close if Run is never called.
func New(o Options, h http.Handler, logger *slog.Logger) (*Server, error) {
	s, err := prepare(o, h, logger)
	if err != nil {
		return nil, err
	}
	s.listeners, err = bind(o)
	if err != nil {
		return nil, err
	}
	s.stopping, s.stop = context.WithCancel(context.Background())
	return s, nil
}

// Check returns the errors of New, except those of binding the listeners.
func Check(o Options, logger *slog.Logger) error {
	_, err := prepare(o, http.NotFoundHandler(), logger)
	return err
}

// prepare returns a server without listeners.
func prepare(o Options, h http.Handler, logger *slog.Logger) (*Server, error) {
	if !o.SystemdSocket {
		if err := checkAddresses(o.ListenAddresses); err != nil {
			return nil, err
		}
	}

	o.Grace = cmp.Or(o.Grace, defaultGrace)
	s := &Server{
		opts: o, log: logger, next: h, inFlight: inFlight{changed: sync.NewCond(new(sync.Mutex))},
		conns:    newConnections(cmp.Or(o.MaxConnections, connectionsFor(maxFiles()))),
		outgoing: map[bool]*outgoing{true: newOutgoing(maxOutgoing), false: newOutgoing(maxOutgoing)},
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

	s.front = http.HandlerFunc(s.admit)
	if o.Wrap != nil {
		s.front = o.Wrap(s.front)
	}

	if o.ConfigFile != "" {
		var err error
		s.guard, err = newGuard(o.ConfigFile, logger)
		if err != nil {
			return nil, err
		}
		s.tls, err = s.guard.secure(s.http)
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

// bind opens the listeners, all or none.
func bind(o Options) ([]net.Listener, error) {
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
	addrs := make([]net.Addr, len(s.listeners))
	for i, l := range s.listeners {
		addrs[i] = l.Addr()
	}
	return addrs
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
	s.log.Info("serving HTTP", "tls", s.tls)
	ended := make(chan error, len(s.listeners))
	for _, l := range s.listeners {
		go func() { ended <- s.serve(l) }()
	}

	var failed []error
	running := len(s.listeners)
	select {
	case <-ctx.Done():
	case err := <-ended: // they end by themselves only on an error
		failed = append(failed, fmt.Errorf("serve HTTP: %w", err))
		running--
	}

	failed = append(failed, s.shutdown(context.WithoutCancel(ctx)))
	for range running {
		if err := <-ended; err != nil && !errors.Is(err, http.ErrServerClosed) {
			failed = append(failed, fmt.Errorf("serve HTTP: %w", err))
		}
	}
	return errors.Join(failed...)
}

// serve accepts connections until the server is shut down.
func (s *Server) serve(l net.Listener) error {
	if s.tls {
		return s.http.ServeTLS(l, "", "")
	}
	return s.http.Serve(l)
}

// shutdown returns when all handlers have ended.
func (s *Server) shutdown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.Grace)
	defer cancel()
	s.log.Debug("stopping the HTTP server", "in_flight", s.inFlight.count())
	s.stop()
	if err := s.http.Shutdown(ctx); err == nil {
		return nil
	}
	cut := s.inFlight.count()
	s.http.Close() // cancels the contexts of what still runs
	s.inFlight.wait()
	if cut == 0 {
		return nil
	}
	return fmt.Errorf("stop the HTTP server: %d requests cut off after %s", cut, s.opts.Grace)
}

// headers are sent with every response unless the handler or the web configuration
// overrides them; the status page has its own policy. Responses show the current state,
// so caches must not store them.
var headers = map[string]string{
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
	s.front.ServeHTTP(w, r)
}

// admit identifies the caller, and passes the request to the handler unless the web configuration
// rejects the caller.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) {
	for name, value := range headers {
		w.Header().Set(name, value)
	}
	vital := slices.Contains(s.opts.Vital, r.URL.Path)
	s.conns.mark(r.Context(), vital)
	w = &sender{ResponseWriter: w, outgoing: s.outgoing[vital]}

	info, refusal := s.identify(w.Header(), r)
	if refusal != nil && refusal.Status == http.StatusUnauthorized && preflight(r) {
		refusal = nil
	}
	refusal = cmp.Or(s.checkHost(r), refusal)
	r = r.WithContext(context.WithValue(r.Context(), infoKey{}, info))

	if s.log.Enabled(r.Context(), slog.LevelDebug) {
		began, recorded := time.Now(), &Recorder{ResponseWriter: w}
		w = recorded
		defer func() { logRequest(s.log, r, recorded, time.Since(began)) }()
	}

	if refusal != nil {
		if s.opts.Refused != nil {
			s.opts.Refused(r, refusal)
		}
		refusal.answer(w)
		return
	}
	s.next.ServeHTTP(w, r)
}

// preflight reports whether r is a CORS preflight request. Browsers send those without
// credentials, and the response has only headers.
func preflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Origin") != "" && r.Header.Get("Access-Control-Request-Method") != ""
}

// inFlight counts the running requests. A sync.WaitGroup cannot be used, because requests
// may begin during wait.
type inFlight struct {
	changed *sync.Cond // its lock guards n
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

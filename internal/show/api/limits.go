package api

import (
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

const requestIDHeader = "X-Request-ID"

// withRequestID echoes the client's request ID in the response, or generates one, so that both sides can find
// the request in their logs.
func withRequestID(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := r.Header.Get(requestIDHeader)
		if !isRequestID(id) {
			id = strconv.FormatUint(rand.Uint64(), 16)
		}
		w.Header().Set(requestIDHeader, id)
		next.ServeHTTP(w, r)
	})
}

var isRequestID = lazyregexp.New(`^[0-9A-Za-z._-]{1,64}$`).MatchString

// withCORS allows requests to the API from pages of other origins, as configured (CORS).
func withCORS(c config.CORS, next http.Handler) http.Handler {
	if len(c.Origins) == 0 {
		return next
	}

	all := slices.Contains(c.Origins, "*")
	methods, headers := strings.Join(c.Methods, ", "), strings.Join(c.Headers, ", ")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isAPIPath(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}

		origin, h := r.Header.Get("Origin"), w.Header()
		allowed := origin != "" && (all || slices.Contains(c.Origins, origin))
		if !all {
			h.Add("Vary", "Origin")
		}
		if allowed {
			if all {
				origin = "*"
			}
			h.Set("Access-Control-Allow-Origin", origin)
			h.Set("Access-Control-Expose-Headers", "ETag, Location, Retry-After, "+requestIDHeader)
			if c.Credentials {
				h.Set("Access-Control-Allow-Credentials", "true")
			}
		}

		if r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
			next.ServeHTTP(w, r)
			return
		}

		if allowed {
			h.Set("Access-Control-Allow-Methods", methods)
			if headers != "" {
				h.Set("Access-Control-Allow-Headers", headers)
			}
			h.Set("Access-Control-Max-Age", "600")
		}
		w.WriteHeader(http.StatusNoContent)
	})
}

// maxClients is the maximum number of clients tracked for rate limiting. At the limit, idle clients are
// evicted, or all clients if none is idle.
const maxClients = 10_000

// limits enforces the API's per-client rate limit and its limit on concurrent requests.
type limits struct {
	settings    config.API
	concurrency *concurrencyLimiter

	mu      sync.Mutex // guards what follows
	clients map[string]*rate.Limiter
}

// concurrencyLimiter limits concurrent requests. When all slots are taken, a client that holds no slot still
// gets one, so that a single client cannot lock out the others. The total never exceeds twice the limit.
type concurrencyLimiter struct {
	limit int

	mu            sync.Mutex     // guards what follows
	slotsByClient map[string]int // number of slots held by each client
	total         int
}

func newConcurrencyLimiter(limit int) *concurrencyLimiter {
	return &concurrencyLimiter{limit: limit, slotsByClient: map[string]int{}}
}

// acquire takes a slot, and returns false if there is none.
func (p *concurrencyLimiter) acquire(client string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.total >= p.limit && (p.slotsByClient[client] > 0 || p.total >= 2*p.limit) {
		return false
	}
	p.slotsByClient[client]++
	p.total++
	return true
}

func (p *concurrencyLimiter) release(client string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	p.slotsByClient[client]--
	if p.slotsByClient[client] == 0 {
		delete(p.slotsByClient, client)
	}
}

// limitStreams wraps the handler of a stream, which holds a slot until it ends.
func (p *concurrencyLimiter) limitStreams(stream handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		client := clientOf(r)
		if !p.acquire(client) {
			w.Header().Set("Connection", "close") // an idle connection would count towards the limit shared with other clients
			return newProblem(http.StatusServiceUnavailable, "too_many_streams", "too many streams are open").withRetryAfter(heartbeatInterval)
		}
		defer p.release(client)
		return stream(w, r)
	}
}

func newLimits(c config.API) *limits {
	return &limits{settings: c, concurrency: newConcurrencyLimiter(c.MaxConcurrent), clients: map[string]*rate.Limiter{}}
}

// withLimits wraps next with the rate and concurrency limits.
func (a *api) withLimits(next handler) handler {
	l := a.limits
	return func(w http.ResponseWriter, r *http.Request) error {
		client := clientOf(r)
		if wait := l.retryDelay(client); wait > 0 {
			return newProblem(http.StatusTooManyRequests, "", "too many requests").withRetryAfter(wait)
		}
		if !l.concurrency.acquire(client) {
			return newProblem(http.StatusServiceUnavailable, "", "too many concurrent requests").withRetryAfter(time.Second)
		}
		defer l.concurrency.release(client)
		return next(w, r)
	}
}

// retryDelay returns how long a client must wait before its next request; 0 if the request
// is allowed now.
func (l *limits) retryDelay(client string) time.Duration {
	if l.settings.Rate <= 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	limiter := l.clients[client]
	if limiter == nil {
		if len(l.clients) >= maxClients {
			l.evictClients()
		}
		limiter = rate.NewLimiter(rate.Limit(l.settings.Rate), l.settings.Burst)
		l.clients[client] = limiter
	}
	if limiter.Allow() {
		return 0
	}
	return time.Duration(float64(time.Second) / l.settings.Rate)
}

// evictClients drops idle clients, meaning those whose token bucket is full, or all clients if none is idle.
// The caller must hold mu.
func (l *limits) evictClients() {
	maps.DeleteFunc(l.clients, func(_ string, c *rate.Limiter) bool { return c.Tokens() >= float64(l.settings.Burst) })
	if len(l.clients) >= maxClients {
		clear(l.clients)
	}
}

// clientOf identifies a client by its user, otherwise by its address.
func clientOf(r *http.Request) string {
	if c := httpserver.CallerOf(r.Context()); c.Name != "" {
		return string(c.Method) + " " + c.Name
	}
	return httpserver.ClientOf(r.RemoteAddr)
}

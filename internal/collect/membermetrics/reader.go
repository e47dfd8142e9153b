package membermetrics

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// readTimeout is the default timeout for reading a member's metrics.
	readTimeout = 5 * time.Second
)

// Options of a Reader.
type Options struct {
	Cluster     string         // name of the cluster, for the log
	Logger      *slog.Logger   // nil disables logging
	DialTimeout time.Duration  // for establishing a connection; 0 means only Timeout applies
	Timeout     time.Duration  // for reading a member's metrics; 0 means 5 s
	Network     config.Network // as in config.Cluster
	Scheduler   *Scheduler     // nil starts all requests at once
}

// Metrics holds the latest metrics of one target.
type Metrics struct {
	Member  cluster.ID // 0 unless exactly one member is known to be behind the URL
	URL     string
	Digest  cluster.Digest   // the latest one, regardless of its age; At is zero if there is none
	Failure *cluster.Failure // of the last attempt; nil if it succeeded
}

// Reader reads the metrics of one cluster's members. It is safe for concurrent
// use.
type Reader struct {
	opts       Options
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	background sync.WaitGroup // requests in the background
	following  sync.Mutex     // held by FollowMembers, so that the newest list of members wins

	mu      sync.Mutex // guards what follows, and the fields of sources that say so
	closed  bool
	sources map[targetKey]*source
	members []cluster.ID                        // of the member list; nil when it is not known
	quotas  map[cluster.ID]cluster.Opt[float64] // in bytes, according to the members' own metrics

	discardDigests bool
}

// targetKey identifies a target.
type targetKey struct {
	url    string
	member cluster.ID
}

// New returns a Reader without targets.
func New(o Options) *Reader {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.Timeout = cmp.Or(o.Timeout, readTimeout)
	ctx, cancel := context.WithCancel(context.Background())
	return &Reader{opts: o, ctx: ctx, cancel: cancel, quotas: map[cluster.ID]cluster.Opt[float64]{}}
}

// Close cancels all requests and waits for those in the background.
func (r *Reader) Close() {
	r.cancel()
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.background.Wait()
	r.Follow(nil, nil)
}

// Follow replaces the targets and the IDs in the member list (nil if not known). Targets
// that remain keep their state.
func (r *Reader) Follow(targets []Target, members []cluster.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		targets = nil
	}

	r.members = members
	next := make(map[targetKey]*source, len(targets))
	present := map[cluster.ID]bool{}
	for _, t := range targets {
		p := targetKey{t.URL, t.Member}
		s := r.sources[p]
		if s == nil {
			s = r.newSource(t)
		}
		s.control, s.conn, s.isGuess = t.Control, t.Conn, t.IsGuess
		r.locate(s)
		next[p] = s
		present[s.member()] = true
	}

	for p, s := range r.sources {
		if next[p] == nil {
			s.client().CloseIdleConnections()
		}
	}

	r.sources = next
	maps.DeleteFunc(r.quotas, func(id cluster.ID, _ cluster.Opt[float64]) bool { return !present[id] && !slices.Contains(members, id) })
}

// Members returns the latest metrics of each member, ordered by ID, and of each target whose
// member is unknown. If several targets lead to the same member, the newest digest counts:
// alternating between them, counters would seem to go backwards. A URL that never worked is
// left out if another one on the same host does: some distributions moved the port. So is a guess that
// never worked.
func (r *Reader) Members() []Metrics {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]Metrics, 0, len(r.sources))
	works := map[string]bool{} // by host
	for _, s := range r.sources {
		if s.anonymous && s.member() != 0 {
			works[hostOf(s.url)] = true
		}
	}
	for _, s := range r.sources {
		unused := s.behind.Kind == cluster.UnknownDestination && works[hostOf(s.url)]
		isWrongGuess := s.isGuess && s.latest.Digest.At.IsZero()
		if s.latest.URL != "" && !unused && !isWrongGuess {
			out = append(out, s.latest)
		}
	}
	slices.SortFunc(out, func(a, b Metrics) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), b.Digest.At.Compare(a.Digest.At), cmp.Compare(a.URL, b.URL))
	})
	return slices.CompactFunc(out, func(a, b Metrics) bool { return a.Member != 0 && a.Member == b.Member })
}

// Strays returns the failing targets that count as no member's. Unlike Members, it leaves none out.
// complete is false until a digest was requested from each target.
func (r *Reader) Strays() (strays []Metrics, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	complete = len(r.sources) > 0
	for _, s := range r.sources {
		complete = complete && s.latest.URL != ""
		if s.member() == 0 && s.latest.Failure != nil {
			strays = append(strays, s.latest)
		}
	}
	return strays, complete
}

// hostOf returns the host of a canonical URL, without the port.
func hostOf(canonical string) string { return canonical[:strings.LastIndexByte(canonical, ':')] }

// Digests returns the latest metrics of the members whose last request succeeded.
func (r *Reader) Digests() map[cluster.ID]cluster.Digest {
	digests := map[cluster.ID]cluster.Digest{}
	for _, m := range r.Members() {
		if m.Failure == nil && m.Member != 0 {
			digests[m.Member] = m.Digest
		}
	}
	return digests
}

// DiscardDigests sets whether only Open stores digests. Other requests then yield just identities and quotas.
func (r *Reader) DiscardDigests(discard bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.discardDigests = discard
}

// storeDigest stores the result of a request that was wanted and began at the given times. If it overlaps
// with one from Open, it is unknown which result is older, so the second one is dropped: a counter that goes
// backwards would look like a restart. The caller holds mu.
func (r *Reader) storeDigest(s *source, e exposition, wanted, at time.Time, err error) {
	now := Metrics{Member: s.member(), URL: s.url}
	if err != nil {
		s.failed = time.Now()
		now.Failure = failureOf(err, time.Since(at))
		if s.latest.Member == s.member() {
			now.Digest = s.latest.Digest
		}
		s.latest = now
		return
	}

	s.unanswered = time.Time{}
	if at.Before(s.read) {
		return
	}
	now.Digest = e.digest
	now.Digest.At = at
	s.latest, s.wanted, s.read = now, wanted, time.Now()
}

// untilClosed returns a context that is cancelled with ctx or by Close.
func (r *Reader) untilClosed(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	detach := context.AfterFunc(r.ctx, cancel)
	return ctx, func() {
		detach()
		cancel()
	}
}

// memberIDs returns the members that were last passed to Follow.
func (r *Reader) memberIDs() []cluster.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.members
}

package membermetrics

import (
	"cmp"
	"context"
	"errors"
	"io"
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
	// quotaRefresh is how often quotas are read. They are set by a flag of etcd, so they only
	// change with a restart.
	quotaRefresh = 5 * time.Minute
)

// Options of a Reader.
type Options struct {
	Cluster     string         // name of the cluster, for the log
	Logger      *slog.Logger   // nil disables logging
	DialTimeout time.Duration  // for establishing a connection; 0 means only Timeout applies
	Timeout     time.Duration  // for reading a member's metrics; 0 means 5 s
	Network     config.Network // as in config.Cluster
	Throttle    *Throttle      // nil treats slow members like quick ones
}

// Metrics holds the latest metrics of one target.
type Metrics struct {
	Member  cluster.ID // 0 while the member behind the URL is unknown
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
	members []cluster.ID // of the member list; nil when it is not known
	quotas  map[cluster.ID]quota
}

// targetKey identifies a target.
type targetKey struct {
	url    string
	member cluster.ID
}

// quota is the quota of a member, according to its own metrics.
type quota struct {
	bytes cluster.Opt[float64] // +Inf for none
	read  time.Time            // when the latest metrics were requested
	tried time.Time            // when RefreshQuotas last requested them
}

// New returns a Reader without targets.
func New(o Options) *Reader {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.Timeout = cmp.Or(o.Timeout, readTimeout)
	ctx, cancel := context.WithCancel(context.Background())
	return &Reader{opts: o, ctx: ctx, cancel: cancel, quotas: map[cluster.ID]quota{}}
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

	next := make(map[targetKey]*source, len(targets))
	present := map[cluster.ID]bool{}
	for _, t := range targets {
		p := targetKey{t.URL, t.Member}
		s := r.sources[p]
		if s == nil {
			s = r.newSource(t)
		}
		s.control, s.conn = t.Control, t.Conn
		next[p] = s
		present[s.member] = true
	}

	for p, s := range r.sources {
		if next[p] == nil {
			s.client().CloseIdleConnections()
		}
	}

	r.sources, r.members = next, members
	maps.DeleteFunc(r.quotas, func(id cluster.ID, _ quota) bool { return !present[id] && !slices.Contains(members, id) })
}

// Members returns the latest metrics of each member, ordered by ID, and of each target whose
// member is unknown. If several targets lead to the same member, the newest digest counts:
// alternating between them, counters would seem to go backwards. A URL that never worked is
// left out if another one on the same host does: some distributions moved the port.
func (r *Reader) Members() []Metrics {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]Metrics, 0, len(r.sources))
	works := map[string]bool{} // by host
	for _, s := range r.sources {
		if s.anonymous && s.member != 0 {
			works[hostOf(s.url)] = true
		}
	}
	for _, s := range r.sources {
		if s.latest.URL != "" && (s.member != 0 || !works[hostOf(s.url)]) {
			out = append(out, s.latest)
		}
	}
	slices.SortFunc(out, func(a, b Metrics) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), b.Digest.At.Compare(a.Digest.At), cmp.Compare(a.URL, b.URL))
	})
	return slices.CompactFunc(out, func(a, b Metrics) bool { return a.Member != 0 && a.Member == b.Member })
}

// Strays returns the targets that have never worked, so that their member is unknown. Unlike
// Members, it leaves none out. complete is false until a digest was requested from each target.
func (r *Reader) Strays() (strays []Metrics, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	complete = len(r.sources) > 0
	for _, s := range r.sources {
		complete = complete && s.latest.URL != ""
		if s.member == 0 && s.latest.Failure != nil {
			strays = append(strays, s.latest)
		}
	}
	return strays, complete
}

// hostOf returns the host of a canonical URL, without the port.
func hostOf(canonical string) string { return canonical[:strings.LastIndexByte(canonical, ':')] }

// Quota is the space quota from the latest metrics of a member, in bytes; +Inf for no limit.
func (r *Reader) Quota(id cluster.ID) cluster.Opt[float64] {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quotas[id].bytes
}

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

// Quotas returns the known quotas of the members that answered, as cluster.QuotaOf does.
func (r *Reader) Quotas(members []cluster.Member, configured int64) map[cluster.ID]cluster.Quota {
	quotas := map[cluster.ID]cluster.Quota{}
	for i := range members {
		m := &members[i]
		if q, ok := cluster.QuotaOf(m.Status, r.Quota(m.ID), configured).Get(); ok {
			quotas[m.ID] = q
		}
	}
	return quotas
}

// Refresh reads the metrics of all targets whose digest is older than age, and waits until all are
// done. The capacity of slots limits how many requests start at once; see awaitTurn.
func (r *Reader) Refresh(ctx context.Context, age time.Duration, slots chan struct{}) {
	var wg sync.WaitGroup
	for _, s := range r.olderThan(age) {
		wg.Go(func() { r.refresh(ctx, s, slots) })
	}
	wg.Wait()
}

// RefreshIdle is Refresh for a schedule whose calls may overlap. It leaves out the targets that an
// earlier call is still reading, so that one member that hangs does not hold up the others.
func (r *Reader) RefreshIdle(ctx context.Context, age time.Duration, slots chan struct{}) {
	var wg sync.WaitGroup
	for _, s := range r.olderThan(age) {
		if s.scheduled.Swap(true) {
			continue
		}
		wg.Go(func() {
			defer s.scheduled.Store(false)
			r.refresh(ctx, s, slots)
		})
	}
	wg.Wait()
}

func (r *Reader) refresh(ctx context.Context, s *source, slots chan struct{}) {
	wanted := time.Now()
	release, err := r.awaitTurn(ctx, s, slots)
	if err != nil {
		return
	}
	defer release()

	at := time.Now()
	e, err := r.fetch(ctx, s)
	if errors.Is(ctx.Err(), context.Canceled) {
		return // A reload or a shutdown is no fault of the member.
	}
	r.recordPace(s, time.Since(at), err)
	r.storeDigest(s, e, wanted, at, err)
}

// olderThan returns the sources without a digest that was asked for within age, as through Open. Counting from
// the start of its request instead would skip every other read of a member that has to queue.
func (r *Reader) olderThan(age time.Duration) []*source {
	r.mu.Lock()
	defer r.mu.Unlock()
	var old []*source
	for _, s := range r.sources {
		if s.latest.Digest.At.IsZero() || time.Since(s.wanted) >= age {
			old = append(old, s)
		}
	}
	return old
}

// storeDigest stores the result of a request that was wanted and began at the given times. If two
// requests overlap, it is unknown which result is older, so the second one is dropped: a counter
// that goes backwards would look like a restart.
func (r *Reader) storeDigest(s *source, e exposition, wanted, at time.Time, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		err = r.accept(s, e, at)
	}
	if err != nil && s.anonymous && r.unlisted(s.member) {
		s.member = 0 // Nobody reports the failures of a former member.
	}

	now := Metrics{Member: s.member, URL: s.url}
	if err != nil {
		s.dropConnection()
		s.failed = time.Now()
		now.Failure = failureOf(err, time.Since(at))
		if s.latest.Member == s.member {
			now.Digest = s.latest.Digest
		}
		s.latest = now
		return
	}
	if at.Before(s.read) {
		return
	}
	now.Digest = e.digest
	now.Digest.At = at
	s.latest, s.wanted, s.read = now, wanted, time.Now()
}

// RefreshQuotas reads the metrics of members whose Status does not include the quota
// (before etcd 3.6.6), unless they were read in the last five minutes. It does not wait for
// the requests, which are cancelled with ctx.
func (r *Reader) RefreshQuotas(ctx context.Context, missing map[cluster.ID]bool) {
	wanted := slices.Contains(slices.Collect(maps.Values(missing)), true)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed || !wanted {
		return
	}
	for _, s := range r.sources {
		if r.unidentified(s) {
			r.identify(s, make(chan struct{}, 1)) // do not wait for it
			continue
		}
		q := r.quotas[s.member]
		if !missing[s.member] || time.Since(q.read) < quotaRefresh || time.Since(q.tried) < quotaRefresh {
			continue
		}
		q.tried = time.Now()
		r.quotas[s.member] = q
		r.background.Go(func() { r.fetchIdentityAndQuota(ctx, s) })
	}
}

// Open requests the member's own metrics, as text of at most 4 MiB. Reading them to the end
// also updates the digest and the quota, or fails if they are another member's. The caller must close the reader.
func (r *Reader) Open(ctx context.Context, member cluster.ID) (io.ReadCloser, error) {
	s, err := r.sourceOf(ctx, member)
	if err != nil {
		return nil, err
	}
	ctx, cancel := r.untilClosed(ctx)
	at := time.Now()
	body, err := r.open(ctx, s)
	if err != nil {
		cancel()
		r.lookElsewhere(s)
		return nil, err
	}

	done := func(e exposition) error {
		r.storeDigest(s, e, at, at, nil)
		if e.member != 0 && e.member != member {
			return errOtherMember
		}
		return nil
	}
	return &parsingBody{body: body, cancel: cancel, parser: newParser(r.memberIDs()), done: done}, nil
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

// fetch requests and parses the metrics of a source.
func (r *Reader) fetch(ctx context.Context, s *source) (exposition, error) {
	ctx, cancel := r.untilClosed(ctx)
	defer cancel()
	ctx, stop := context.WithTimeout(ctx, r.opts.Timeout)
	defer stop()
	body, err := r.open(ctx, s)
	if err != nil {
		return exposition{}, err
	}
	defer func() { _ = body.Close() }()
	return parse(body, r.memberIDs()...)
}

// memberIDs returns the members that were last passed to Follow.
func (r *Reader) memberIDs() []cluster.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.members
}

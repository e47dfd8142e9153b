package fleet

import (
	"maps"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// readingWindow is the minimum period over which a member's load and disk latency
// are computed, once there is enough data. The maximum is twice that.
const readingWindow = 5 * time.Minute

// readings keeps the parts of the members' own metrics that show their current
// load and disk latency. These are counters since the start of a member, so it
// takes two readings to compute a rate.
type readings struct {
	mu       sync.Mutex // guards the fields below
	byMember map[cluster.ID]window
}

// window has the newest reading, the one it is compared with, and the one that
// will replace the latter when it is old enough.
type window struct {
	base, next, last  reading
	methods, versions []Rate // between base and last
	// The least slow watchers that any reading had, from base on and from next on.
	slow, nextSlow cluster.Opt[float64]
}

type reading struct {
	at                      time.Time
	walFsync, backendCommit cluster.DigestHistogram
	methods, versions       []requestCount
	own                     float64 // requests that we have sent

	requests, failures, cpu, received, sent cluster.Opt[float64] // the counters behind Usage
}

// restartedSince reports whether a counter has started over. The syncs alone may not show that: a
// member that serves only reads makes most of them when it starts.
func (r *reading) restartedSince(before *reading) bool {
	fell := func(from, to cluster.Opt[float64]) bool { return from.OK && to.OK && to.Or(0) < from.Or(0) }
	return r.walFsync.Count < before.walFsync.Count || fell(before.requests, r.requests) || fell(before.cpu, r.cpu)
}

// etcdServices is how the names of etcd's own gRPC services begin.
const etcdServices = "etcdserverpb."

// Usage is the recent load of a member, per second. It covers the last 5 to 10
// minutes, or the time since monitoring began if that is shorter.
type Usage struct {
	Requests cluster.Opt[float64] // without streams, as in the bundled rules
	Failures cluster.Opt[float64] // requests that failed because of etcd, not the client
	CPU      cluster.Opt[float64] // seconds: 1 is one core
	Received cluster.Opt[float64] // bytes, since etcd 3.6
	Sent     cluster.Opt[float64]

	Methods  []Rate // what clients request, most frequent first
	Versions []Rate // who does, by version of their etcd library
	// SlowWatchers is how many watchers have been behind all the time. It is unknown until
	// that is 5 minutes.
	SlowWatchers cluster.Opt[float64]
}

func readingOf(d cluster.Digest, own ownRequests) reading {
	r := reading{at: d.At, own: own.total()}
	for _, h := range d.Histograms {
		switch h.Name {
		case cluster.DigestWALFsync:
			r.walFsync = h
		case cluster.DigestBackendCommit:
			r.backendCommit = h
		}
	}
	r.cpu = d.Value(cluster.DigestCPU)
	r.received = d.Value(cluster.DigestNetworkReceive)
	r.sent = d.Value(cluster.DigestNetworkTransmit)
	if d.LacksValues() {
		return r
	}

	var requests, failures float64
	r.methods, r.versions = requestCounts(d, own)
	for _, t := range r.methods {
		requests += t.all
		failures += t.failed
	}
	r.requests, r.failures = cluster.Known(requests), cluster.Known(failures)
	return r
}

// streams are the methods that the bundled rules do not count as requests.
var streams = []string{"Watch", "LeaseKeepAlive", "Snapshot"}

// record stores the digest of a member, and how many requests we have sent to it.
func (r *readings) record(id cluster.ID, digest cluster.Digest, own ownRequests) {
	if id == 0 || digest.At.IsZero() {
		return
	}
	now, slow := readingOf(digest, own), digest.Value(cluster.DigestSlowWatchers)
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.byMember[id]
	if w.base.at.IsZero() || now.restartedSince(&w.last) {
		w = window{base: now, next: now, slow: slow, nextSlow: slow}
	}
	w.slow, w.nextSlow = least(w.slow, slow), least(w.nextSlow, slow)
	if now.at.Sub(w.next.at) >= readingWindow {
		w.base, w.next = w.next, now
		w.slow, w.nextSlow = w.nextSlow, slow
	}
	w.last = now
	seconds, sent := now.at.Sub(w.base.at).Seconds(), now.own-w.base.own
	w.methods, w.versions = rates(w.base.methods, now.methods, sent, seconds), rates(w.base.versions, now.versions, sent, seconds)
	if r.byMember == nil {
		r.byMember = map[cluster.ID]window{}
	}
	r.byMember[id] = w
}

// least is unknown if either value is.
func least(a, b cluster.Opt[float64]) cluster.Opt[float64] {
	x, xKnown := a.Get()
	y, yKnown := b.Get()
	if !xKnown || !yKnown {
		return cluster.Opt[float64]{}
	}
	return cluster.Known(min(x, y))
}

// retain drops the readings of members that are not in the map.
func (r *readings) retain(members map[cluster.ID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byMember, func(id cluster.ID, _ window) bool {
		_, ok := members[id]
		return !ok
	})
}

// since returns the disk latencies and the usage of the members whose last
// reading is newer than at.
func (r *readings) since(at time.Time) (map[cluster.ID]cluster.Disk, map[cluster.ID]Usage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	disks, usage := map[cluster.ID]cluster.Disk{}, map[cluster.ID]Usage{}
	for id, w := range r.byMember {
		if w.last.at.After(at) {
			disks[id], usage[id] = w.disk(), w.usage()
		}
	}
	return disks, usage
}

func (w window) disk() cluster.Disk {
	return cluster.Disk{
		WALFsync:         cluster.QuantileBetween(0.99, w.base.walFsync, w.last.walFsync),
		WALFsyncP95:      cluster.QuantileBetween(0.95, w.base.walFsync, w.last.walFsync),
		BackendCommit:    cluster.QuantileBetween(0.99, w.base.backendCommit, w.last.backendCommit),
		BackendCommitP95: cluster.QuantileBetween(0.95, w.base.backendCommit, w.last.backendCommit),

		WALFsyncMean:      w.last.walFsync.MeanSince(w.base.walFsync),
		BackendCommitMean: w.last.backendCommit.MeanSince(w.base.backendCommit),

		WALFsyncFloor:      cluster.QuantileFloor(0.99, cluster.IncreaseBetween(w.base.walFsync, w.last.walFsync)),
		BackendCommitFloor: cluster.QuantileFloor(0.99, cluster.IncreaseBetween(w.base.backendCommit, w.last.backendCommit)),
	}
}

func (w window) usage() Usage {
	base, last := &w.base, &w.last
	seconds := last.at.Sub(base.at).Seconds()
	rate := func(from, to cluster.Opt[float64]) cluster.Opt[float64] {
		increase, known := cluster.CounterIncrease(from, to).Get()
		if !known || seconds <= 0 {
			return cluster.Opt[float64]{}
		}
		return cluster.Known(increase / seconds)
	}
	u := Usage{
		Requests: rate(base.requests, last.requests), Failures: rate(base.failures, last.failures), CPU: rate(base.cpu, last.cpu),
		Received: rate(base.received, last.received), Sent: rate(base.sent, last.sent),
		Methods: w.methods, Versions: w.versions,
	}
	if seconds >= readingWindow.Seconds() {
		u.SlowWatchers = w.slow
	}
	return u
}

package fleet

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// readingWindow is the minimum period over which a member's load and disk latency
// are computed, once there is enough data. The maximum is twice that.
const readingWindow = 5 * time.Minute

// maxReadingSpan returns the longest time between two readings whose difference still describes the present.
// A window exceeds it only after a gap in the readings.
func maxReadingSpan(fetchInterval time.Duration) time.Duration {
	return 2 * (readingWindow + fetchInterval)
}

// metricWindows tracks each member's load and disk latency, using the member's own metrics. These metrics are
// cumulative counters, so it takes two readings to compute a rate.
type metricWindows struct {
	mu       sync.Mutex // guards the fields below
	byMember map[cluster.ID]metricWindow
}

// metricWindow is a sliding window over one member's counters. Rates are computed between the "base" and
// "last" snapshots. When the "next" snapshot is readingWindow old, it becomes the new base.
type metricWindow struct {
	base, next, last  metricReading
	methods, versions []cluster.Rate // request rates over the window
	// slowWatchers is the lowest number of slow watchers seen since the "base" snapshot.
	// nextSlowWatchers is the lowest since the "next" snapshot.
	slowWatchers, nextSlowWatchers cluster.Opt[float64]

	floorWindow FloorWindow
	floors      cluster.Floors

	latencies []cluster.RequestLatency // of client requests over the window
	lastSlow  map[string]slowReading   // by kind of request, the last reading that showed a new slow one

	lacksQuorum bool      // according to the latest round that could tell
	rejoinedAt  time.Time // when a round first saw the member in the quorum again
	term        uint64    // of the latest round that knew it
}

type metricReading struct {
	at                      time.Time
	walFsync, backendCommit cluster.DigestHistogram
	requestDurations        []cluster.DigestHistogram
	roundTrips              []cluster.DigestHistogram // without their buckets, to save memory
	methods, versions       []requestCount
	fromMonitor             float64 // requests that we have sent

	requests, failures, cpu, received, sent cluster.Opt[float64] // the counters from which Usage is computed
}

// restartedSince reports whether any counter was reset. The fsync count alone is not enough: a
// member that serves only reads does most of its fsyncs at startup, so the count may not decrease.
func (r *metricReading) restartedSince(before *metricReading) bool {
	decreased := func(from, to cluster.Opt[float64]) bool { return from.OK && to.OK && to.Or(0) < from.Or(0) }
	return r.walFsync.Count < before.walFsync.Count || decreased(before.requests, r.requests) || decreased(before.cpu, r.cpu)
}

// Usage is the recent load of a member, per second. It covers the last 5 to 10
// minutes, or the time since monitoring began if that is shorter.
type Usage struct {
	Requests cluster.Opt[float64] // excludes streams
	Failures cluster.Opt[float64] // requests that failed because of etcd, not the client
	CPU      cluster.Opt[float64] // in cores
	// Received and Sent are network bytes per second. They require etcd 3.6 or later.
	Received cluster.Opt[float64]
	Sent     cluster.Opt[float64]

	Methods  []cluster.Rate // request rates by method, highest first
	Versions []cluster.Rate // request rates by client library version
	// SlowWatchers is the minimum number of slow watchers over the whole period. It is unknown until
	// the period is at least 5 minutes long.
	SlowWatchers cluster.Opt[float64]

	// RequestLatencies has the latency of recent client requests, by kind of request. It is empty if etcd does
	// not measure them, and until the member's metrics have been read twice.
	RequestLatencies []cluster.RequestLatency

	// Floors covers only the last 4 to 5 minutes.
	Floors cluster.Floors

	roundTripsBefore, roundTrips []cluster.DigestHistogram // at the start and at the end of the period
}

// RoundTrip returns the mean of a member's recent round trips to a peer, in seconds. It is unknown if the
// member has measured none in the period of u.
func (u Usage) RoundTrip(peer cluster.ID) cluster.Opt[float64] {
	toPeer := func(h cluster.DigestHistogram) bool { return slices.Equal(h.Labels, []string{peer.String()}) }
	mean := lists.First(u.roundTrips, toPeer).MeanSince(lists.First(u.roundTripsBefore, toPeer))
	return cluster.KnownIf(mean, mean > 0)
}

func readingOf(d cluster.Digest, fromMonitor monitorRequests) metricReading {
	r := metricReading{at: d.At, fromMonitor: fromMonitor.total()}
	for _, h := range d.Histograms {
		switch h.Name {
		case cluster.DigestWALFsync:
			r.walFsync = h
		case cluster.DigestBackendCommit:
			r.backendCommit = h
		case cluster.DigestRequestDuration:
			r.requestDurations = append(r.requestDurations, h)
		case cluster.DigestPeerRoundTrip:
			h.Buckets = nil
			r.roundTrips = append(r.roundTrips, h)
		}
	}
	r.cpu = d.Value(cluster.DigestCPU)
	r.received = d.Value(cluster.DigestNetworkReceive)
	r.sent = d.Value(cluster.DigestNetworkTransmit)
	if d.LacksValues() {
		return r
	}

	r.methods, r.versions = requestCounts(d, fromMonitor)
	r.requests = cluster.Known(lists.Sum(r.methods, func(c requestCount) float64 { return c.total }))
	r.failures = cluster.Known(lists.Sum(r.methods, func(c requestCount) float64 { return c.failed }))
	return r
}

// record stores a member's latest metrics, together with the number of requests that we have sent
// to the member.
func (r *metricWindows) record(id cluster.ID, digest cluster.Digest, fromMonitor monitorRequests, fetchInterval time.Duration) {
	if id == 0 || digest.At.IsZero() {
		return
	}
	current, slowWatchers := readingOf(digest, fromMonitor), digest.Value(cluster.DigestSlowWatchers)
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.byMember[id]
	if w.base.at.IsZero() || current.restartedSince(&w.last) {
		w = metricWindow{base: current, next: current, last: current, slowWatchers: slowWatchers, nextSlowWatchers: slowWatchers}
	}
	w.slowWatchers, w.nextSlowWatchers = minOpt(w.slowWatchers, slowWatchers), minOpt(w.nextSlowWatchers, slowWatchers)

	// After a gap, the window may have to advance early, or twice.
	for current.at.Sub(w.next.at) >= readingWindow || current.at.Sub(w.base.at) > maxReadingSpan(fetchInterval) {
		w.base, w.next = w.next, current
		w.slowWatchers, w.nextSlowWatchers = w.nextSlowWatchers, slowWatchers
	}

	w.noteSlowRequests(&current)
	w.last = current
	w.latencies = w.requestLatencies()
	w.floorWindow, w.floors = w.floorWindow.Advance(digest)

	seconds, sent := current.at.Sub(w.base.at).Seconds(), current.fromMonitor-w.base.fromMonitor
	w.methods = clientRates(w.base.methods, current.methods, sent, seconds)
	w.versions = clientRates(w.base.versions, current.versions, sent, seconds)
	if r.byMember == nil {
		r.byMember = map[cluster.ID]metricWindow{}
	}
	r.byMember[id] = w
}

// minOpt returns the smaller of two values. The result is unknown if either value is unknown.
func minOpt(a, b cluster.Opt[float64]) cluster.Opt[float64] {
	return cluster.KnownIf(min(a.Or(0), b.Or(0)), a.OK && b.OK)
}

// retain drops the readings of members that are not in the map.
func (r *metricWindows) retain(members map[cluster.ID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byMember, func(id cluster.ID, _ metricWindow) bool { return members[id] == "" })
}

// since returns the disk latency and load of each member whose metrics were fetched after the given
// time.
func (r *metricWindows) since(at time.Time) (map[cluster.ID]cluster.Disk, map[cluster.ID]Usage) {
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

// fewSyncs returns the recent disk syncs of members that had too few fsyncs or commits to compute a 99th
// percentile. It skips a member if it had no syncs or its metrics have not been fetched since the given time.
func (r *metricWindows) fewSyncs(at time.Time) map[cluster.ID]cluster.Syncs {
	r.mu.Lock()
	defer r.mu.Unlock()

	syncs := map[cluster.ID]cluster.Syncs{}
	for id, w := range r.byMember {
		fsyncs, commits := w.last.walFsync.FewSince(w.base.walFsync), w.last.backendCommit.FewSince(w.base.backendCommit)
		if w.last.at.After(at) && fsyncs.Count+commits.Count > 0 {
			syncs[id] = cluster.Syncs{From: w.base.at, To: w.last.at, Fsyncs: fsyncs, Commits: commits}
		}
	}
	return syncs
}

func (w *metricWindow) disk() cluster.Disk {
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

func (w *metricWindow) usage() Usage {
	base, last := &w.base, &w.last
	seconds := last.at.Sub(base.at).Seconds()
	rate := func(from, to cluster.Opt[float64]) cluster.Opt[float64] {
		increase, known := cluster.CounterIncrease(from, to).Get()
		return cluster.KnownIf(increase/seconds, known && seconds > 0)
	}
	return Usage{
		Requests: rate(base.requests, last.requests), Failures: rate(base.failures, last.failures), CPU: rate(base.cpu, last.cpu),
		Received: rate(base.received, last.received), Sent: rate(base.sent, last.sent),
		Methods: w.methods, Versions: w.versions, RequestLatencies: w.latencies, Floors: w.floors,
		SlowWatchers:     cluster.KnownIf(w.slowWatchers.Or(0), w.slowWatchers.OK && seconds >= readingWindow.Seconds()),
		roundTripsBefore: base.roundTrips, roundTrips: last.roundTrips,
	}
}

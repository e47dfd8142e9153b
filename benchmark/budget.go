package benchmark

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// quotaBudget prevents a run from filling the databases. A member that reaches its
// quota blocks everyone's writes until someone repairs it, and checking the
// sizes once a second would be too late. So before each write is sent, it is
// charged with the most that it can add to a database. A write that might not
// fit is not sent. The charge is released only when a check of the sizes must
// include the write. Failed writes stay charged, because etcd may still have
// made them.
type quotaBudget struct {
	maxFraction   float64      // maximum fraction of the quota; 0 for no limit
	keySpace      int64        // maximum number of different keys that the run writes
	txnKeys       atomic.Int64 // keys written per transaction in the current phase
	fragmentation float64      // bytes, see maxFragmentation

	sent, keys   atomic.Int64 // charged so far: bytes, and number of keys
	acknowledged atomic.Int64 // the part of sent that succeeded
	limit        atomic.Int64 // for sent plus the cost of removing the keys

	mu        sync.Mutex  // guards the fields below
	checks    []sizeCheck // the latest ones, in order
	databases map[cluster.ID]database
}

// sizeCheck records how far the run was when the sizes were read.
type sizeCheck struct {
	at           time.Time
	acknowledged int64  // bytes
	index        uint64 // the highest raft index of any member, read a moment later
}

// database is what is known about a member's database.
type database struct {
	label    string
	at       time.Time // of the values below
	size     float64   // bytes
	quota    float64   // bytes
	included int64     // the part of acknowledged that size includes
}

// Constants for size checks.
const (
	// commitDelay is how long after its response a write is included in the size in
	// Status: etcd commits ten times a second.
	commitDelay = 500 * time.Millisecond
	// maxSizeChecks is enough for a member that is a minute behind the others.
	maxSizeChecks = 60
)

func newQuotaBudget(c Config) *quotaBudget {
	r := &quotaBudget{
		maxFraction: c.Fuse.QuotaShare, keySpace: c.keyCount(), fragmentation: maxFragmentation(c.KeySize + c.ValueSize),
		databases: map[cluster.ID]database{},
	}
	r.txnKeys.Store(1)
	if c.Type == Txns {
		r.txnKeys.Store(int64(c.TxnOps))
	}
	r.limit.Store(math.MaxInt64)
	return r
}

// The most that a database grows per key, in bytes. Measured with etcd 3.5 and
// 3.7, with values of 0 to 1.5 MB and commits of one write to thousands:
// between 88 bytes for an empty value and 1.2 bytes per byte for the largest.
// The worst case is a value slightly larger than half a page, which takes a
// whole page of 4096 bytes.
const (
	costPerKey  = 128  // plus twice the request, but no more than
	costOfPage  = 2304 // plus one and a half times the request
	costRemoval = 128  // per deleted key: the deletion is a revision too
)

// maxFragmentation is how much more a database can grow, once: each commit writes its
// last leaf page, with up to four values, to a new place, and leaves a hole.
func maxFragmentation(value int) float64 { return 64<<10 + 10*float64(value) }

// cost returns the most that a call can add to a database.
func (r *quotaBudget) cost(m rpc.Method, request []byte) (keys, bytes int64) {
	switch m {
	case rpc.Put, rpc.LeaseGrant:
		keys = 1
	case rpc.Txn:
		keys = r.txnKeys.Load()
	default:
		return 0, 0
	}
	size := int64(len(request))
	return keys, size + min(keys*costPerKey+size, keys*costOfPage+size/2)
}

// reserve charges a call before it is sent, and reports whether the budget covers
// it. If not, it must not be sent.
func (r *quotaBudget) reserve(m rpc.Method, request []byte) bool {
	keys, bytes := r.cost(m, request)
	if keys == 0 || r.maxFraction <= 0 {
		return true
	}
	removal := costRemoval * min(r.keys.Add(keys), r.keySpace)
	return r.sent.Add(bytes)+removal <= r.limit.Load()
}

// succeeded records that a charged call was successful.
func (r *quotaBudget) succeeded(m rpc.Method, request []byte) {
	if keys, bytes := r.cost(m, request); keys > 0 && r.maxFraction > 0 {
		r.acknowledged.Add(bytes)
	}
}

// beginCheck starts a check of the sizes. Pass the result to update.
func (r *quotaBudget) beginCheck() sizeCheck {
	return sizeCheck{at: time.Now(), acknowledged: r.acknowledged.Load()}
}

// update records the sizes found by a check. For members that did not respond,
// the earlier values stay valid.
func (r *quotaBudget) update(check sizeCheck, v cluster.Verdict, quotas map[cluster.ID]cluster.Quota) {
	if r.maxFraction <= 0 {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	for _, m := range v.Members {
		if m.Status == nil {
			continue
		}
		check.index = max(check.index, m.Status.RaftIndex.Or(check.index))
		quota, known := quotas[m.ID]
		size, sized := m.Status.DBSize.Get()
		if !known || !sized {
			continue
		}

		applied := m.Status.Applied.Or(0) // If it is unknown, none of our writes count as included.
		r.databases[m.ID] = database{
			label: m.Label, at: check.at, size: float64(size), quota: quota.Bytes,
			included: max(r.databases[m.ID].included, r.included(check.at, applied)),
		}
	}

	if check.index > 0 {
		r.checks = append(r.checks, check)
		r.checks = r.checks[max(0, len(r.checks)-maxSizeChecks):]
	}

	limit := int64(math.MaxInt64)
	for _, d := range r.databases {
		limit = min(limit, r.limitOf(d))
	}
	r.limit.Store(limit)
}

// included returns how many of the acknowledged bytes are included in the size that
// a member reported at a time, when it had applied the log up to an index.
func (r *quotaBudget) included(at time.Time, applied uint64) int64 {
	var bytes int64
	for _, check := range r.checks {
		if at.Sub(check.at) >= commitDelay && check.index <= applied {
			bytes = check.acknowledged
		}
	}
	return bytes
}

// limitOf returns how many bytes may be sent in total before a database reaches
// the maximum fraction of its quota.
func (r *quotaBudget) limitOf(d database) int64 {
	left := r.maxFraction*d.quota - d.size - r.fragmentation
	if left >= math.MaxInt64/2 {
		return math.MaxInt64
	}
	return d.included + int64(left)
}

// exhaustedError returns the reason why reserve refused a call.
func (r *quotaBudget) exhaustedError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var fullest database
	for _, d := range r.databases {
		if fullest.label == "" || r.limitOf(d) < r.limitOf(fullest) {
			fullest = d
		}
	}
	return fmt.Errorf("the database of member %s was %s in size %s ago; including later writes, it may reach %.0f %% of its quota of %s",
		fullest.label, mib(fullest.size), display.PreciseSeconds(time.Since(fullest.at).Seconds()), 100*r.maxFraction, mib(fullest.quota))
}

func mib(bytes float64) string { return fmt.Sprintf("%.1f MiB", bytes/(1<<20)) }

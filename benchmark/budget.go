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

// quotaBudget prevents a run from filling the databases. A member that reaches its quota blocks all
// writes until it is repaired, and polling the database sizes once a second would react too late.
//
// Each write therefore reserves its worst-case size before it is sent, and is not sent if it might
// not fit. The reservation is released once a polled size is certain to include the write. Failed
// writes keep their reservation, because etcd may have applied them anyway.
type quotaBudget struct {
	maxFraction   float64      // maximum fraction of the quota; 0 for no limit
	keySpace      int64        // maximum number of different keys that the run writes
	txnKeys       atomic.Int64 // keys written per transaction in the current phase
	fragmentation float64      // bytes, see maxFragmentation

	sent, keys   atomic.Int64 // bytes and keys reserved so far
	acknowledged atomic.Int64 // reserved bytes whose writes succeeded
	limit        atomic.Int64 // maximum for the reserved bytes plus the cost of deleting the keys

	mu        sync.Mutex  // guards the fields below
	checks    []sizeCheck // recent size checks, oldest first
	databases map[cluster.ID]database
}

// sizeCheck records the run's progress at the time the database sizes were polled.
type sizeCheck struct {
	at           time.Time
	acknowledged int64  // bytes
	index        uint64 // the highest raft index of any member, read a moment later
}

// database is what is known about a member's database.
type database struct {
	label         string
	at            time.Time // when the values below were read
	size          float64   // bytes
	quota         float64   // bytes
	includedBytes int64     // acknowledged bytes that are already counted in size
}

// Constants for size checks.
const (
	// commitDelay is how long an acknowledged write may take to appear in the database size that Status
	// reports. etcd commits ten times a second.
	commitDelay = 500 * time.Millisecond
	// maxSizeChecks is the number of size checks to keep. It covers a member that lags by a minute.
	maxSizeChecks = 60
)

func newQuotaBudget(c Config) *quotaBudget {
	b := &quotaBudget{
		maxFraction: c.Fuse.QuotaShare, keySpace: c.keyCount(), fragmentation: maxFragmentation(c.KeySize + c.ValueSize),
		databases: map[cluster.ID]database{},
	}
	b.txnKeys.Store(1)
	if c.Type == Txns {
		b.txnKeys.Store(int64(c.TxnOps))
	}
	b.limit.Store(math.MaxInt64)
	return b
}

// These constants bound how much a database grows per key, in bytes. They were measured on etcd 3.5
// and 3.7, with values of up to 1.5 MB and up to thousands of writes per commit. Growth ranged from
// 88 bytes for an empty value to 1.2 times the size of the largest value. The worst case is a value
// slightly larger than half a page, which takes up a whole 4096-byte page.
//
// A write is charged the smaller of two estimates.
const (
	costPerKey  = 128  // the first estimate adds this to twice the request size
	costOfPage  = 2304 // the second estimate adds this to 1.5 times the request size
	costRemoval = 128  // deleting a key also creates a revision
)

// maxFragmentation returns a one-off allowance for fragmentation, in bytes. Each commit copies the
// last leaf page, which holds up to four values, and leaves a hole at the old location.
func maxFragmentation(value int) float64 { return 64<<10 + 10*float64(value) }

// cost returns the maximum number of keys and bytes that a call can add to a database.
func (b *quotaBudget) cost(m rpc.Method, request []byte) (keys, bytes int64) {
	switch m {
	case rpc.Put, rpc.LeaseGrant:
		keys = 1
	case rpc.Txn:
		keys = b.txnKeys.Load()
	default:
		return 0, 0
	}
	size := int64(len(request))
	return keys, size + min(keys*costPerKey+size, keys*costOfPage+size/2)
}

// reserve charges a call to the budget and reports whether the call fits. A call that does not fit
// must not be sent.
func (b *quotaBudget) reserve(m rpc.Method, request []byte) bool {
	keys, bytes := b.cost(m, request)
	if keys == 0 || b.maxFraction <= 0 {
		return true
	}
	removal := costRemoval * min(b.keys.Add(keys), b.keySpace)
	return b.sent.Add(bytes)+removal <= b.limit.Load()
}

// acknowledge records that a call succeeded after its space was reserved.
func (b *quotaBudget) acknowledge(m rpc.Method, request []byte) {
	if keys, bytes := b.cost(m, request); keys > 0 && b.maxFraction > 0 {
		b.acknowledged.Add(bytes)
	}
}

// beginCheck starts a check of the sizes. Pass the result to update.
func (b *quotaBudget) beginCheck() sizeCheck {
	return sizeCheck{at: time.Now(), acknowledged: b.acknowledged.Load()}
}

// update records the sizes found by a check. For members that did not respond,
// the earlier values stay valid.
func (b *quotaBudget) update(check sizeCheck, v cluster.Verdict, quotas map[cluster.ID]cluster.Quota) {
	if b.maxFraction <= 0 {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	for _, m := range v.Members {
		if m.Status == nil {
			continue
		}
		check.index = max(check.index, m.Status.RaftIndex.Or(check.index))
		quota, known := quotas[m.ID]
		size, sizeKnown := m.Status.DBSize.Get()
		if !known || !sizeKnown {
			continue
		}

		applied := m.Status.Applied.Or(0) // If it is unknown, none of our writes count as included.
		b.databases[m.ID] = database{
			label: m.Label, at: check.at, size: float64(size), quota: quota.Bytes,
			includedBytes: max(b.databases[m.ID].includedBytes, b.includedBytes(check.at, applied)),
		}
	}

	if check.index > 0 {
		b.checks = append(b.checks, check)
		b.checks = b.checks[max(0, len(b.checks)-maxSizeChecks):]
	}

	limit := int64(math.MaxInt64)
	for _, d := range b.databases {
		limit = min(limit, b.limitOf(d))
	}
	b.limit.Store(limit)
}

// includedBytes returns how many acknowledged bytes are certain to be counted in a member's
// database size, given when the size was read and the member's applied index at that time.
func (b *quotaBudget) includedBytes(at time.Time, applied uint64) int64 {
	var bytes int64
	for _, check := range b.checks {
		if at.Sub(check.at) >= commitDelay && check.index <= applied {
			bytes = check.acknowledged
		}
	}
	return bytes
}

// limitOf returns how many bytes may be sent in total before a database reaches
// the maximum fraction of its quota.
func (b *quotaBudget) limitOf(d database) int64 {
	headroom := b.maxFraction*d.quota - d.size - b.fragmentation
	if headroom >= math.MaxInt64/2 {
		return math.MaxInt64
	}
	return d.includedBytes + int64(headroom)
}

// exhaustedError returns the reason why reserve refused a call.
func (b *quotaBudget) exhaustedError() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var fullest database
	for _, d := range b.databases {
		if fullest.label == "" || b.limitOf(d) < b.limitOf(fullest) {
			fullest = d
		}
	}
	return fmt.Errorf("with further writes, the database of member %s could reach %s of its quota of %s (its size was %s when checked %s ago)",
		fullest.label, formatPercent(100*b.maxFraction), formatMiB(fullest.quota),
		formatMiB(fullest.size), display.PreciseSeconds(time.Since(fullest.at).Seconds()))
}

func formatMiB(bytes float64) string { return fmt.Sprintf("%.1f MiB", bytes/(1<<20)) }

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
// writes keep their reservation, because etcd may have applied them anyway. Other runs cannot see
// the reservations, so these are also limited to the share of the run's seat.
type quotaBudget struct {
	// maxFraction is the fraction of its quota that a database may fill. Zero disables the limit.
	maxFraction float64
	keySpace    int64        // maximum number of different keys that the run writes
	txnKeys     atomic.Int64 // keys written per transaction in the current phase
	// fragmentation is the number of bytes set aside for fragmentation. See maxFragmentation.
	fragmentation float64

	reservedBytes, reservedKeys atomic.Int64 // bytes and keys reserved so far
	acknowledgedBytes           atomic.Int64 // reserved bytes whose writes succeeded
	// limit caps the sum of the reserved bytes and the bytes needed to delete the keys afterwards.
	limit atomic.Int64

	mu        sync.Mutex  // guards the fields below
	checks    []sizeCheck // recent size checks, oldest first
	databases map[cluster.ID]database
	first     firstStatuses
	share     float64 // fraction of the free quota that may be reserved
	guest     bool    // whether the run must leave half of the quota that was free at its start
}

// sizeCheck records the run's progress at the time the database sizes were polled.
type sizeCheck struct {
	at                time.Time
	acknowledgedBytes int64  // bytes of writes that had succeeded before the poll
	index             uint64 // highest raft index that any member reported in the poll
}

// database holds the last known size and quota of a member's database.
type database struct {
	label         string
	at            time.Time // when the values below were read
	size          float64   // bytes
	firstSize     float64   // bytes at the start of the run
	quota         float64   // bytes
	isAssumed     bool      // whether the real quota is unknown
	includedBytes int64     // acknowledged bytes that are already counted in size
}

// Constants for size checks.
const (
	// commitDelay is how long an acknowledged write may take to appear in the database size that Status
	// reports. etcd commits ten times a second.
	commitDelay = 500 * time.Millisecond
	// maxSizeChecks is the number of size checks to keep. At one check per second, this is enough
	// history for a member that lags by a minute.
	maxSizeChecks = 60
)

func newQuotaBudget(c Config) *quotaBudget {
	b := &quotaBudget{
		maxFraction: c.Fuse.QuotaShare, keySpace: c.keyCount(), fragmentation: maxFragmentation(c.KeySize + c.ValueSize),
		databases: map[cluster.ID]database{}, first: c.first, share: 1,
	}
	if b.first == nil {
		b.first = firstStatuses{}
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
	costPerKey      = 128  // the first estimate adds this to twice the request size
	costOfPage      = 2304 // the second estimate adds this to 1.5 times the request size
	costPerDeletion = 128  // deleting a key also creates a revision
)

// maxFragmentation returns a one-off allowance for fragmentation, in bytes. Each commit copies the
// last leaf page, which holds up to four values, and leaves a hole at the old location.
func maxFragmentation(value int) float64 { return 64<<10 + 10*float64(value) }

// cost returns the maximum number of keys and bytes that an RPC can add to a database.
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

// reserve charges an RPC's worst-case size to the budget. It returns false if the budget is
// exceeded, in which case the RPC must not be sent.
func (b *quotaBudget) reserve(m rpc.Method, request []byte) bool {
	keys, bytes := b.cost(m, request)
	if keys == 0 || b.maxFraction <= 0 {
		return true
	}
	deletionBytes := costPerDeletion * min(b.reservedKeys.Add(keys), b.keySpace)
	return b.reservedBytes.Add(bytes)+deletionBytes <= b.limit.Load()
}

// acknowledge records the success of an RPC that was previously passed to reserve.
func (b *quotaBudget) acknowledge(m rpc.Method, request []byte) {
	if keys, bytes := b.cost(m, request); keys > 0 && b.maxFraction > 0 {
		b.acknowledgedBytes.Add(bytes)
	}
}

// beginCheck records the run's progress. Call it just before polling the database sizes, and pass
// the result to update afterwards.
func (b *quotaBudget) beginCheck() sizeCheck {
	return sizeCheck{at: time.Now(), acknowledgedBytes: b.acknowledgedBytes.Load()}
}

// update stores the polled database sizes and recalculates b.limit. Members that did not respond
// keep their previous sizes.
func (b *quotaBudget) update(check sizeCheck, v cluster.Verdict, quotas map[cluster.ID]cluster.Quota) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, m := range v.Members {
		if m.Status == nil {
			continue
		}
		check.index = max(check.index, m.Status.RaftIndex.Or(check.index))
		quota, known := quotas[m.ID]
		size, sizeKnown := m.Status.DBSize.Get()
		if sizeKnown && b.first[m.ID] == nil {
			b.first[m.ID] = m.Status
		}
		if !known || !sizeKnown {
			continue
		}

		// If the applied index is unknown, assume that the member has applied no further writes.
		appliedIndex := m.Status.Applied.Or(0)
		b.databases[m.ID] = database{
			label: m.Label, at: check.at, size: float64(size), firstSize: float64(b.first[m.ID].DBSize.Or(0)), quota: quota.Bytes,
			isAssumed: quota.Source == quotaAssumed, includedBytes: max(b.databases[m.ID].includedBytes, b.includedBytes(check.at, appliedIndex)),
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

// setShare and setGuest take effect at the next update.
func (b *quotaBudget) setShare(share float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.share = share
}

func (b *quotaBudget) setGuest(guest bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.guest = guest
}

func (b *quotaBudget) firstStatus(id cluster.ID) *cluster.Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.first[id]
}

// includedBytes returns how many of the bytes written by the run are definitely included in a member's
// database size, given the time of the poll and the applied index that the member reported.
func (b *quotaBudget) includedBytes(at time.Time, appliedIndex uint64) int64 {
	var bytes int64
	for _, check := range b.checks {
		if at.Sub(check.at) >= commitDelay && check.index <= appliedIndex {
			bytes = check.acknowledgedBytes
		}
	}
	return bytes
}

// ceilingOf returns the size up to which the run may fill database d, and the rule that sets it.
func (b *quotaBudget) ceilingOf(d database) (bytes float64, rule string) {
	bytes, rule = b.maxFraction*d.quota, "set --fuse-quota-share to change that limit"
	if half := (d.firstSize + d.quota) / 2; b.guest && half < bytes {
		bytes, rule = half, "the cluster may hold other keys, so a run takes only half of the free quota unless you set --fuse-quota-share"
	}
	if shared := d.size + b.share*(d.quota-d.size); shared < bytes {
		bytes, rule = shared, "unless --fuse-quota-share is 0, the latest writes must leave room for other runs: lower --rate, --clients or --value-size"
		if b.share < firstSeatShare {
			rule += ", or wait: another benchmark is running, or was killed in the last minute"
		}
	}
	return bytes, rule
}

// limitOf returns the total number of bytes that the run may write before database d could reach its ceiling.
func (b *quotaBudget) limitOf(d database) int64 {
	ceiling, _ := b.ceilingOf(d)
	headroom := ceiling - d.size - b.fragmentation
	if headroom >= math.MaxInt64/2 {
		return math.MaxInt64
	}
	return d.includedBytes + int64(headroom)
}

// exhaustedError returns the error to report when reserve fails. The error names the member with the
// least space left.
func (b *quotaBudget) exhaustedError() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var fullestDB database
	for _, d := range b.databases {
		if fullestDB.label == "" || b.limitOf(d) < b.limitOf(fullestDB) {
			fullestDB = d
		}
	}

	ceiling, rule := b.ceilingOf(fullestDB)
	if fullestDB.isAssumed {
		rule += "; that quota is only etcd's default, so set --db-quota-bytes if it differs"
	}
	return fmt.Errorf("with further writes, the database of member %s could reach %s of its quota of %s (its size was %s when checked %s ago); %s",
		fullestDB.label, formatPercent(100*ceiling/fullestDB.quota), formatMiB(fullestDB.quota),
		formatMiB(fullestDB.size), display.PreciseSeconds(time.Since(fullestDB.at).Seconds()), rule)
}

func formatMiB(bytes float64) string { return fmt.Sprintf("%.1f MiB", bytes/(1<<20)) }

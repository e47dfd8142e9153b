package benchmark

import (
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// These limits apply while the keys are being populated for a rate-limited run.
const (
	minPreparationRate = 50 // requests per second

	// The batch limits are far below etcd's defaults for --max-txn-ops (128) and --max-request-bytes (1.5 MiB).
	maxBatchKeys  = 16
	maxBatchBytes = 64_000
	putOverhead   = 16 // bytes that the encoding adds to a key and its value

	// Failed writes are retried, because the leader may change or the auth token may expire during a
	// slow preparation.
	populateAttempts = 3
)

// Preparation describes the keys that were written before the measurement.
type Preparation struct {
	Keys    int64   `json:"keys"`
	Bytes   int64   `json:"bytes"` // total size of the keys and values
	Seconds float64 `json:"seconds"`
}

// preparationRate returns the request rate, per second, for the self-check and for populating the
// keys. It applies only if the run is rate-limited.
func (c Config) preparationRate() float64 { return max(c.Rate, minPreparationRate) }

// batchSize returns the number of keys to write per request when populating the keys for a
// rate-limited run.
func (c Config) batchSize() int64 {
	keysThatFit := int64(maxBatchBytes / (c.KeySize + c.ValueSize + putOverhead))
	return max(1, min(keysThatFit, maxBatchKeys, c.keyCount()))
}

// populate writes the keys that the workload needs, if any.
func (r *run) populate() (Preparation, error) {
	if !r.c.needsKeys() {
		return Preparation{}, nil
	}

	write := r.populateAtFullSpeed
	if r.c.Rate > 0 {
		write = r.populatePaced
	}

	start := time.Now()
	if err := write(); err != nil {
		return Preparation{}, fmt.Errorf("cannot populate the keys: %w", err)
	}

	keys := r.c.keyCount()
	return Preparation{Keys: keys, Bytes: keys * int64(r.c.KeySize+r.c.ValueSize), Seconds: time.Since(start).Seconds()}, nil
}

// populateAtFullSpeed writes the keys without a rate limit. It returns an error if any write fails.
func (r *run) populateAtFullSpeed() error {
	c := r.c
	c.Type, c.Distribution, c.KeySpace = Write, Sequential, r.c.keyCount()

	r.c.progress(Progress{Phase: "populate", Total: c.KeySpace, P99: math.NaN(), Left: -1})
	return r.runWrites(newPhase(newWorkload(c, r.keys, r.seed), c.KeySpace))
}

// populatePaced writes the keys in rate-limited transactions. If the first transaction keeps
// failing, it falls back to writing one key per request.
func (r *run) populatePaced() error {
	size := r.c.batchSize()
	err := r.writeBatches(size, []int64{0})
	if err != nil && size > 1 && !r.ended() {
		r.c.Logger.Warn("transactions keep failing; writing the keys one by one", "err", err)
		size = 1
		err = r.writeBatches(size, []int64{0})
	}
	if err != nil {
		return err
	}

	var pending []int64
	for first := size; first < r.c.keyCount(); first += size {
		pending = append(pending, first)
	}
	seconds := float64(len(pending)) / r.c.preparationRate()
	r.c.progress(Progress{Phase: "populate", Total: r.c.keyCount(), P99: math.NaN(), Left: seconds})
	return r.writeBatches(size, pending)
}

// writeBatches writes batches of consecutive keys, and retries the batches that fail. Each element
// of pending is the number of a batch's first key.
func (r *run) writeBatches(size int64, pending []int64) (err error) {
	for attempt := 0; attempt < populateAttempts && len(pending) > 0; attempt++ {
		pending, err = r.tryBatches(size, pending)
	}
	return err
}

// tryBatches sends each batch once, and returns the first key number of every batch that failed. If
// the run has ended, it returns no batches, so that none is retried.
func (r *run) tryBatches(size int64, firstKeys []int64) (failed []int64, err error) {
	budget := r.observer.budget
	previousSize := budget.txnKeys.Swap(size)
	defer budget.txnKeys.Store(previousSize)

	work := &batchWrites{
		keys: r.keys, value: randomValue(r.c.ValueSize, r.seed), size: size, total: r.c.keyCount(),
		firstKeys: firstKeys, succeeded: make([]bool, len(firstKeys)),
	}
	p := newPhase(work, int64(len(firstKeys)))
	p.pacer = &pacer{rate: r.c.preparationRate()}

	err = r.runWrites(p)
	if r.ended() {
		return nil, err
	}

	for i, succeeded := range work.succeeded {
		if !succeeded {
			failed = append(failed, firstKeys[i])
		}
	}
	return failed, err
}

// runWrites runs a phase to its end, and returns an error if any of its writes failed.
func (r *run) runWrites(p *phase) error {
	result, err := r.runPhase(p, 0)
	if err != nil {
		return err
	}

	for key, f := range newTotals(p.work.kinds(), result.recorders).failures {
		return fmt.Errorf("%d writes failed: %s: %s", f.count, key.code, etcd.Plain(rpc.Put.Path(), f.text))
	}
	return nil
}

// batchWrites is a workload in which each operation writes some consecutive keys.
type batchWrites struct {
	keys        keyspace
	value       []byte
	size, total int64 // number of keys per batch, and across all batches

	firstKeys []int64 // first key of each batch
	succeeded []bool  // whether each batch has been written
}

func (*batchWrites) kinds() []kind         { return []kind{{name: "write"}} }
func (*batchWrites) templates() []template { return nil }

func (b *batchWrites) begin(o *op) {
	first := b.firstKeys[o.index]
	if b.size == 1 {
		o.Method, o.Request = rpc.Put, encode(b.put(first))
		return
	}

	txn := &pb.TxnRequest{}
	for key := first; key < min(first+b.size, b.total); key++ {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: b.put(key)}})
	}
	o.Method, o.Request = rpc.Txn, encode(txn)
}

func (b *batchWrites) put(key int64) *pb.PutRequest {
	return &pb.PutRequest{Key: b.keys.key(key), Value: b.value}
}

func (b *batchWrites) end(o *op) (more bool, problem string) {
	b.succeeded[o.index] = true
	return false, ""
}

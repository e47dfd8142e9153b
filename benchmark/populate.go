package benchmark

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// These limits apply while the keys are being populated for a rate-limited run.
const (
	minPreparationRate = 50 // requests per second

	// The batch limits are far below etcd's defaults for --max-txn-ops (128) and --max-request-bytes (1.5 MiB).
	maxBatchKeys  = 16
	maxBatchBytes = 64_000
	putOverhead   = 16 // bytes that the encoding adds to a key and its value

	// Failed writes are retried, because the leader may change during a slow preparation.
	populateAttempts = 3

	// batchesPerRound is how many batches are tracked for a retry at a time, so that the memory does not
	// grow with the key space.
	batchesPerRound = 4096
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

// keysToPrepare returns the number of keys that must exist before the measurement. A paced delete
// cannot reach more keys than it has operations, so it gets only those unless the user set the key space.
func (c Config) keysToPrepare() int64 {
	if !c.needsKeys() {
		return 0
	}

	limitedBySchedule := c.Type == Delete && c.Rate > 0 && c.Duration > 0
	if limitedBySchedule && c.KeySpace == 0 {
		schedule := pacer{rate: c.Rate}
		return min(schedule.count(c.Duration), c.keyCount())
	}
	return c.keyCount()
}

// batchSize returns the number of keys to write per request when populating the keys for a
// rate-limited run.
func (c Config) batchSize() int64 {
	keysThatFit := int64(maxBatchBytes / (c.KeySize + c.ValueSize + putOverhead))
	return max(1, min(keysThatFit, maxBatchKeys, c.keysToPrepare()))
}

// preparedKeys records the keys that a run has written, so that the steps of a rate search can share them.
type preparedKeys struct {
	count   int64       // the keys numbered below this have been written
	deleted int64       // the keys numbered below this have been deleted since then
	latest  Preparation // describes the most recent writes
}

// populate writes the keys that the workload needs, unless they already exist.
func (r *run) populate() (Preparation, error) {
	needed := r.c.keysToPrepare()
	missing := needed
	if needed == r.prepared.count {
		missing = r.prepared.deleted
	}
	if missing == 0 {
		return r.prepared.latest, nil
	}

	write := r.populateAtFullSpeed
	if r.c.Rate > 0 {
		write = r.populatePaced
	}

	start := time.Now()
	if err := write(missing); err != nil {
		return Preparation{}, fmt.Errorf("cannot populate the keys: %w", err)
	}

	written := Preparation{Keys: missing, Bytes: missing * int64(r.c.KeySize+r.c.ValueSize), Seconds: time.Since(start).Seconds()}
	r.prepared = preparedKeys{count: needed, latest: written}
	return written, nil
}

// reportPreparation reports the progress of a preparation at once, and then every second until stop is
// called. plannedSeconds is the first estimate, or negative if there is none. Later estimates come from
// the measured speed, because etcd may be slower than planned.
func (r *run) reportPreparation(written *atomic.Int64, total int64, plannedSeconds float64) (stop func()) {
	start := time.Now()
	p := Progress{Phase: "populate", Total: total, P99: math.NaN(), Left: plannedSeconds}
	r.c.progress(p)

	ctx, cancel := context.WithCancel(r.ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() {
		for background.Sleep(ctx, time.Second) {
			done, elapsed := written.Load(), time.Since(start)
			p.Rate = perSecond(done-p.Done, (elapsed - p.Elapsed).Seconds())
			p.Done, p.Elapsed = done, elapsed
			if done > 0 {
				p.Left = elapsed.Seconds() * float64(total-done) / float64(done)
			}
			r.c.progress(p)
		}
	})

	return func() {
		cancel()
		reporting.Wait()
	}
}

// writesTo returns a workload that writes the first keys of the run.
func (r *run) writesTo(keys int64, distribution string) workload {
	c := r.c
	c.Type, c.Distribution, c.KeySpace = Write, distribution, keys
	return newWorkload(c, r.keys, r.seed)
}

// populateAtFullSpeed writes the keys without a rate limit. It returns an error if any write fails.
func (r *run) populateAtFullSpeed(keys int64) error {
	p := newPhase(r.writesTo(keys, Sequential), keys)
	stop := r.reportPreparation(&p.ended, keys, -1)
	defer stop()

	return r.runWrites(p)
}

// populatePaced writes the keys in rate-limited transactions. If the first transaction keeps
// failing, it falls back to writing one key per request.
func (r *run) populatePaced(keys int64) error {
	work := &batchWrites{keys: r.keys, value: randomValue(r.c.ValueSize, r.seed), size: r.c.batchSize(), total: keys}
	err := r.writeBatches(work, []int64{0})
	if err != nil && work.size > 1 && !r.ended() {
		r.c.Logger.Warn("transactions keep failing; writing the keys one by one", "err", err)
		work.size = 1
		err = r.writeBatches(work, []int64{0})
	}
	if err != nil {
		return err
	}

	remainingBatches := (keys - 1) / work.size
	stop := r.reportPreparation(&work.written, keys, float64(remainingBatches)/r.c.preparationRate())
	defer stop()

	for next := work.size; next < keys; {
		var round []int64
		for ; next < keys && len(round) < batchesPerRound; next += work.size {
			round = append(round, next)
		}
		if err := r.writeBatches(work, round); err != nil {
			return err
		}
	}
	return nil
}

// writeBatches writes batches of consecutive keys, and retries the batches that fail. Each element
// of pending is the number of a batch's first key.
func (r *run) writeBatches(work *batchWrites, pending []int64) (err error) {
	for attempt := 0; attempt < populateAttempts && len(pending) > 0; attempt++ {
		pending, err = r.tryBatches(work, pending)
	}
	return err
}

// tryBatches sends each batch once, and returns the first key number of every batch that failed. If
// the run has ended, it returns no batches, so that none is retried.
func (r *run) tryBatches(work *batchWrites, firstKeys []int64) (failed []int64, err error) {
	budget := r.observer.budget
	previousSize := budget.txnKeys.Swap(work.size)
	defer budget.txnKeys.Store(previousSize)

	round := &batchRound{batchWrites: work, firstKeys: firstKeys, succeeded: make([]bool, len(firstKeys))}
	p := newPhase(round, int64(len(firstKeys)))
	p.pacer = &pacer{rate: r.c.preparationRate()}

	err = r.runWrites(p)
	if r.ended() {
		return nil, err
	}

	for i, succeeded := range round.succeeded {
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

// batchWrites describes a preparation in which each request writes some consecutive keys.
type batchWrites struct {
	keys        keyspace
	value       []byte
	size, total int64 // number of keys per batch, and across all batches

	written atomic.Int64 // number of keys that etcd has acknowledged
}

// batchRound is a workload that sends some of the batches once.
type batchRound struct {
	*batchWrites

	firstKeys []int64 // first key of each batch
	succeeded []bool  // whether each batch has been written
}

func (*batchRound) kinds() []kind         { return []kind{{name: "write"}} }
func (*batchRound) templates() []template { return nil }

func (b *batchRound) begin(o *op) {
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

func (b *batchRound) end(o *op) (more bool, problem string) {
	b.succeeded[o.index] = true
	b.written.Add(min(b.size, b.total-b.firstKeys[o.index]))
	return false, ""
}

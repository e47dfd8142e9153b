package ops

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// maxTxnKeys is the default of etcd's --max-txn-ops.
	maxTxnKeys = 128
	// maxTxnBytes is a third of the default of --max-request-bytes, so that other clients wait less.
	// A larger value has a transaction of its own.
	maxTxnBytes = 512 << 10

	// A round of transactions ends after this time, or this space in the database. The lock, the
	// quota and the health of the cluster are checked before each round.
	roundTime  = 500 * time.Millisecond
	roundSpace = 2 << 20
)

// creation is the state of a step that creates keys.
type creation struct {
	waiting      []NewKey
	space        int64 // that they need; see spaceOf
	withoutLease bool
	pause        time.Duration // what is left of it; see [KeyStage]
	// The limits of a transaction. etcd does not reveal its own, so they fall when it rejects one.
	maxKeys, maxBytes int
	tooLarge          string // the first key that does not fit into any
}

// keyValue is a key with its value in memory.
type keyValue struct {
	key, value []byte
	lease      int64
}

// requestSize returns the bytes that a key adds to a transaction, which names it three times.
func requestSize(keySize, valueSize int) int { return 3*keySize + valueSize + 64 }

// createKeys does one round of a step.
func createKeys(ctx context.Context, c clusterClient, f *Facts, s *Step) error {
	if s.creation.pause > 0 {
		background.Sleep(ctx, min(s.creation.pause, roundTime))
		s.creation.pause -= roundTime
		return ctx.Err()
	}

	// Earlier results, which other goroutines may be reading, point to the old counts.
	counts := *s.Keys
	s.Keys = &counts
	w := keyWriter{client: c, creation: &s.creation, counts: &counts, compare: f.quoted("endpoint hashkv --cluster")}

	end, floor := time.Now().Add(roundTime), w.space-roundSpace
	for len(w.waiting) > 0 && w.space > floor && time.Now().Before(end) {
		batch, err := w.nextBatch()
		if err != nil {
			return err
		}
		if err := w.write(ctx, batch); err != nil {
			return err
		}
	}

	if len(w.waiting) == 0 && counts.TooLarge > 0 {
		return fmt.Errorf("etcd rejected %s as too large (for example %s): raise etcd's %s",
			display.Count(counts.TooLarge, "key"), ShowKey(w.tooLarge), f.style().Mention("max-request-bytes", ""))
	}
	return nil
}

// keyWriter writes the keys of a step.
type keyWriter struct {
	*creation

	client  clusterClient
	counts  *KeyCounts
	compare string // the command that compares the members
}

// nextBatch takes the keys of the next transaction from those that wait, and reads their values.
func (w *keyWriter) nextBatch() ([]keyValue, error) {
	var batch []keyValue
	size := 0
	for _, k := range w.waiting {
		size += requestSize(len(k.Key), k.Size)
		if len(batch) == w.maxKeys || len(batch) > 0 && size > w.maxBytes {
			break
		}
		value, err := k.Value()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", ShowKey(k.Key), err)
		}
		batch = append(batch, keyValue{key: []byte(k.Key), value: value, lease: k.Lease})
	}

	w.space -= spaceOf(w.waiting[:len(batch)])
	w.waiting = w.waiting[len(batch):]
	return batch, nil
}

// write creates those keys of a batch that do not exist, in their order.
func (w *keyWriter) write(ctx context.Context, batch []keyValue) error {
	for len(batch) > 0 {
		revision, existing, err := w.client.create(ctx, batch)
		if err != nil {
			return w.rejected(ctx, batch, err)
		}
		if len(existing) == 0 {
			w.counts.Created += len(batch)
			return w.verify(ctx, batch, revision)
		}

		w.counts.Existed += len(existing)
		batch = slices.DeleteFunc(batch, func(kv keyValue) bool { return existing[string(kv.key)] })
	}
	return nil
}

// rejected handles the error of a transaction. If it is due to its size or to a lease, the halves are
// written separately, so that one key does not stop the others.
func (w *keyWriter) rejected(ctx context.Context, batch []keyValue, err error) error {
	leaseGone := errors.Is(err, rpctypes.ErrLeaseNotFound)
	switch {
	case len(batch) == 1 && leaseGone && w.withoutLease && batch[0].lease != 0:
		batch[0].lease = 0
		return w.write(ctx, batch)
	case len(batch) == 1 && leaseGone:
		w.counts.LeaseGone++
		return nil
	case len(batch) == 1 && isTooLarge(err):
		if w.counts.TooLarge == 0 {
			w.tooLarge = string(batch[0].key)
		}
		w.counts.TooLarge++
		return nil
	case len(batch) == 1:
		return err

	case errors.Is(err, rpctypes.ErrTooManyOps):
		w.maxKeys = min(w.maxKeys, len(batch)/2)
	case isTooLarge(err):
		size := 0
		for _, kv := range batch {
			size += requestSize(len(kv.key), len(kv.value))
		}
		w.maxBytes = min(w.maxBytes, size/2)
	case !leaseGone:
		return err
	}

	half := len(batch) / 2
	if err := w.write(ctx, batch[:half]); err != nil {
		return err
	}
	return w.write(ctx, batch[half:])
}

// isTooLarge reports whether etcd, or gRPC in front of it, has rejected a request for its size.
func isTooLarge(err error) bool {
	return errors.Is(err, rpctypes.ErrRequestTooLarge) ||
		status.Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max")
}

// verify reads back the keys that were created at a revision.
func (w *keyWriter) verify(ctx context.Context, batch []keyValue, revision int64) error {
	found, err := w.client.readBack(ctx, batch)
	if err != nil {
		return fmt.Errorf("read the new keys back: %w", err)
	}

	for i, kv := range batch {
		stored := found[i].GetKvs()
		switch {
		case len(stored) == 0 && found[i].GetHeader().GetRevision() > revision, len(stored) > 0 && stored[0].ModRevision > revision:
			continue // Another client has changed it since.
		case len(stored) == 0, stored[0].ModRevision != revision, !bytes.Equal(stored[0].Value, kv.value), stored[0].Lease != kv.lease:
			return fmt.Errorf("%s was written at revision %d, but reading it back returned a different result: compare the members with %s",
				ShowKey(string(kv.key)), revision, w.compare)
		}
		w.counts.Verified++
	}
	return nil
}

// create implements clusterClient. A transaction nested in it for each key would need no second attempt,
// but etcd counts nested writes neither against the quota nor under the alarm NOSPACE.
func (c *Cluster) create(ctx context.Context, batch []keyValue) (revision int64, existing map[string]bool, err error) {
	txn := &pb.TxnRequest{}
	for _, kv := range batch {
		txn.Compare = append(txn.Compare, &pb.Compare{Key: kv.key, Target: pb.Compare_CREATE, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_CreateRevision{}})
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: kv.key, Value: kv.value, Lease: kv.lease}}})
		txn.Failure = append(txn.Failure, rangeOp(&pb.RangeRequest{Key: kv.key, CountOnly: true}))
	}

	resp, err := c.txn(ctx, txn)
	if err != nil || resp.GetSucceeded() {
		return resp.GetHeader().GetRevision(), nil, err
	}

	existing = map[string]bool{}
	for i, r := range resp.GetResponses() {
		if r.GetResponseRange().GetCount() > 0 {
			existing[string(batch[i].key)] = true
		}
	}
	if len(existing) == 0 {
		return 0, nil, errors.New("inconsistent response from etcd: the transaction failed because a key exists, but none of the transaction's keys was found")
	}
	return 0, existing, nil
}

// readBack implements clusterClient.
func (c *Cluster) readBack(ctx context.Context, batch []keyValue) ([]*pb.RangeResponse, error) {
	txn := &pb.TxnRequest{}
	for _, kv := range batch {
		txn.Success = append(txn.Success, rangeOp(&pb.RangeRequest{Key: kv.key}))
	}

	resp, err := c.txn(ctx, txn)
	if err != nil {
		return nil, err
	}
	var found []*pb.RangeResponse
	for _, r := range resp.GetResponses() {
		found = append(found, r.GetResponseRange())
	}
	return found, nil
}

// maxTxnResponse is the maximum size of the response to a transaction, in bytes. It is far above
// the 10 MiB that etcd recommends as the maximum of a request.
const maxTxnResponse = 256 << 20

// txn makes a transaction that can be repeated. Its response has an answer to each operation.
func (c *Cluster) txn(ctx context.Context, txn *pb.TxnRequest) (resp *pb.TxnResponse, err error) {
	err = c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) (err error) {
		resp, err = conn.KV.Txn(ctx, txn, grpc.MaxCallRecvMsgSize(maxTxnResponse))
		return err
	})
	if err == nil && len(resp.GetResponses()) != len(txn.Success) {
		err = fmt.Errorf("etcd returned %d responses for a transaction with %d operations", len(resp.GetResponses()), len(txn.Success))
	}
	return resp, err
}

func rangeOp(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

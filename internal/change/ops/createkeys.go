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
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// maxTxnKeys is the default of etcd's --max-txn-ops.
	maxTxnKeys = 128
	// maxTxnBytes limits the size of a transaction to a third of etcd's default --max-request-bytes, so that
	// other clients are delayed less. A larger value is written in a dedicated transaction.
	maxTxnBytes = 512 << 10

	// A round of transactions ends after maxRoundTime, or once its keys take up maxRoundBytes in the
	// database. The lock, the quota and the cluster's health are checked before each round.
	maxRoundTime  = 500 * time.Millisecond
	maxRoundBytes = 2 << 20
)

// keyCreation is the state of a step that creates keys.
type keyCreation struct {
	pendingKeys  []NewKey
	neededBytes  int64 // bytes that the waiting keys need; see estimateSpace
	withoutLease bool
	pause        time.Duration // time left to wait before the first key is written
	// maxKeys and maxBytes limit the size of a transaction. etcd does not report its own limits, so these are
	// lowered whenever it rejects a transaction as too large.
	maxKeys, maxBytes int
	firstTooLarge     string // the first key that was too large even on its own
}

// keyValue is a key with its value in memory.
type keyValue struct {
	key, value []byte
	lease      int64
}

// requestSize estimates how many bytes a key and its value add to a transaction. The key appears three times:
// in the comparison, the put and the fallback read.
func requestSize(keySize, valueSize int) int { return 3*keySize + valueSize + 64 }

// createKeys runs one round of a CreateKeys step. A round either waits for part of the pause or writes transactions.
func createKeys(ctx context.Context, c clusterClient, f *Facts, s *Step) error {
	if s.creation.pause > 0 {
		background.Sleep(ctx, min(s.creation.pause, maxRoundTime))
		s.creation.pause -= maxRoundTime
		return ctx.Err()
	}

	// Copy the counts, because other goroutines may be reading earlier results that point to them.
	counts := *s.Keys
	s.Keys = &counts
	w := keyWriter{client: c, keyCreation: &s.creation, counts: &counts, compareCommand: f.quotedCommand("endpoint hashkv --cluster")}

	end, floor := time.Now().Add(maxRoundTime), w.neededBytes-maxRoundBytes
	for len(w.pendingKeys) > 0 && w.neededBytes > floor && time.Now().Before(end) {
		batch, err := w.nextBatch()
		if err != nil {
			return err
		}
		if err := w.write(ctx, batch); err != nil {
			return err
		}
	}

	if len(w.pendingKeys) == 0 && counts.TooLarge > 0 {
		return fmt.Errorf("etcd rejected %s as too large (for example %s): raise etcd's %s",
			display.Count(counts.TooLarge, "key"), FormatKey(w.firstTooLarge), f.settingsStyle().Mention("max-request-bytes", ""))
	}
	return nil
}

// keyWriter writes the keys of a step.
type keyWriter struct {
	*keyCreation

	client         clusterClient
	counts         *KeyCounts
	compareCommand string // ctl command line that compares the members' data, for error messages
}

// nextBatch dequeues the keys for the next transaction and loads their values.
func (w *keyWriter) nextBatch() ([]keyValue, error) {
	var batch []keyValue
	size := 0
	for _, k := range w.pendingKeys {
		size += requestSize(len(k.Key), k.Size)
		if len(batch) == w.maxKeys || len(batch) > 0 && size > w.maxBytes {
			break
		}
		value, err := k.Value()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", FormatKey(k.Key), err)
		}
		batch = append(batch, keyValue{key: []byte(k.Key), value: value, lease: k.Lease})
	}

	w.neededBytes -= estimateSpace(w.pendingKeys[:len(batch)])
	w.pendingKeys = w.pendingKeys[len(batch):]
	return batch, nil
}

// write creates the keys of a batch in order, skipping any that already exist.
func (w *keyWriter) write(ctx context.Context, batch []keyValue) error {
	for len(batch) > 0 {
		revision, existing, err := w.client.create(ctx, batch)
		if err != nil {
			return w.handleRejection(ctx, batch, err)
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

// handleRejection handles a failed transaction. If the cause is its size or a missing lease, the two halves of the
// batch are retried separately, so that one bad key does not block the others.
func (w *keyWriter) handleRejection(ctx context.Context, batch []keyValue, err error) error {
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
			w.firstTooLarge = string(batch[0].key)
		}
		w.counts.TooLarge++
		return nil
	case len(batch) == 1:
		return err

	case errors.Is(err, rpctypes.ErrTooManyOps):
		w.maxKeys = min(w.maxKeys, len(batch)/2)
	case isTooLarge(err):
		size := lists.Sum(batch, func(kv keyValue) int { return requestSize(len(kv.key), len(kv.value)) })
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

// verify reads back the keys that were created at the given revision, and returns an error if any differs
// from what was written.
func (w *keyWriter) verify(ctx context.Context, batch []keyValue, revision int64) error {
	found, err := w.client.readBack(ctx, batch)
	if err != nil {
		return fmt.Errorf("read the new keys back: %w", err)
	}

	for i, kv := range batch {
		stored := found[i].GetKvs()
		switch {
		case len(stored) == 0 && found[i].GetHeader().GetRevision() > revision, len(stored) > 0 && stored[0].ModRevision > revision:
			continue // Another client has since changed or deleted the key.
		case len(stored) == 0, stored[0].ModRevision != revision, !bytes.Equal(stored[0].Value, kv.value), stored[0].Lease != kv.lease:
			return fmt.Errorf("%s was written at revision %d, but reading it back returned a different result: compare the members with %s",
				FormatKey(string(kv.key)), revision, w.compareCommand)
		}
		w.counts.Verified++
	}
	return nil
}

// create implements clusterClient. It uses a flat transaction, which must be retried if some of the keys
// exist. One nested transaction per key would avoid the retry, but etcd checks nested writes against neither
// the quota nor the NOSPACE alarm.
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
	txn.Success = lists.Map(batch, func(kv keyValue) *pb.RequestOp { return rangeOp(&pb.RangeRequest{Key: kv.key}) })

	resp, err := c.txn(ctx, txn)
	if err != nil {
		return nil, err
	}
	return lists.Map(resp.GetResponses(), (*pb.ResponseOp).GetResponseRange), nil
}

// maxTxnResponse is the maximum size of a transaction's response, in bytes. It is far above the 10 MiB that
// etcd recommends as the maximum request size.
const maxTxnResponse = 256 << 20

// txn commits a transaction with retries, so the transaction must be safe to repeat. It returns an error
// unless there is one response per operation.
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

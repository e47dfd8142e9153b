package ops

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// KeyResult lists the keys from the selected deletions that are still missing after [Undelete]. It excludes
// keys that were skipped for a reported reason.
type KeyResult struct {
	// Missing lists the keys, formatted by [FormatKey]. It is null if the cluster could not be read.
	Missing []string `json:"missing"`
	// Uncounted explains why more keys may be missing than are listed. It is empty if the list is complete.
	Uncounted string `json:"uncounted,omitempty"`
	// Advice explains where the missing keys can be recovered from.
	Advice []string `json:"advice"`
}

// MissingKeys returns the names of the given keys that do not currently exist, omitting keys whose lease has ended.
func (c *Cluster) MissingKeys(ctx context.Context, keys []NewKey) ([]string, error) {
	absent, err := c.absentKeys(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the keys: %w", err)
	}

	var missing []string
	ended := map[int64]bool{0: false}
	for _, k := range absent {
		if _, asked := ended[k.Lease]; !asked {
			ended[k.Lease], err = c.leaseEnded(ctx, k.Lease)
			if err != nil {
				return nil, fmt.Errorf("read the lease of %s: %w", FormatKey(k.Key), err)
			}
		}
		if !ended[k.Lease] {
			missing = append(missing, k.Key)
		}
	}
	return missing, nil
}

// absentKeys returns the keys that do not exist. It looks up each key individually, because a range from the
// first key to the last could span the whole database.
func (c *Cluster) absentKeys(ctx context.Context, keys []NewKey) (absent []NewKey, err error) {
	for size := maxTxnKeys; len(keys) > 0; {
		batch, txn := keys[:min(size, len(keys))], &pb.TxnRequest{}
		for _, k := range batch {
			txn.Success = append(txn.Success, rangeOp(&pb.RangeRequest{Key: []byte(k.Key), CountOnly: true}))
		}

		resp, err := c.txn(ctx, txn)
		if len(batch) > 1 && (errors.Is(err, rpctypes.ErrTooManyOps) || isTooLarge(err)) {
			size = len(batch) / 2
			continue
		}
		if err != nil {
			return nil, err
		}

		for i, r := range resp.GetResponses() {
			if r.GetResponseRange().GetCount() == 0 {
				absent = append(absent, batch[i])
			}
		}
		keys = keys[len(batch):]
	}
	return absent, nil
}

func (c *Cluster) leaseEnded(ctx context.Context, id int64) (ended bool, err error) {
	err = c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		resp, err := conn.Lease.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id})
		ended = resp.GetTTL() < 0
		return err
	})
	return ended, err
}

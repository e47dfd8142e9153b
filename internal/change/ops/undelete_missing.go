package ops

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// KeyResult says which keys of the chosen deletions are missing at the end of [Undelete]. Those that were left
// out for a stated reason do not count.
type KeyResult struct {
	// Missing has the names of [ShowKey]. It is null if the cluster could not be read.
	Missing []string `json:"missing"`
	// Uncounted says why more keys may be missing; empty if all were counted.
	Uncounted string `json:"uncounted,omitempty"`
	// Advice says where the keys can be had.
	Advice []string `json:"advice"`
}

// MissingKeys returns the names of those keys that do not exist now. It leaves out those whose lease has ended.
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
				return nil, fmt.Errorf("read the lease of %s: %w", ShowKey(k.Key), err)
			}
		}
		if !ended[k.Lease] {
			missing = append(missing, k.Key)
		}
	}
	return missing, nil
}

// absentKeys asks for each key by its name, because a range from the first to the last can be the whole database.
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

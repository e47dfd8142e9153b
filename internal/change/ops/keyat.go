package ops

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// PastKey is a key as it was at some revision.
type PastKey struct {
	Compacted   bool  // The member no longer has that revision.
	ModRevision int64 // the revision of its last write; 0 if it did not exist
	Value       []byte
}

// KeyAt reads a key at the given revision from one member's local data. The read is serializable, so it needs
// no quorum.
func (c *Cluster) KeyAt(ctx context.Context, member cluster.ID, key []byte, revision int64) (k PastKey, err error) {
	err = c.callMember(ctx, member, callTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		r, err := conn.KV.Range(ctx, &pb.RangeRequest{Key: key, Revision: revision, Serializable: true})
		for _, kv := range r.GetKvs() {
			k.ModRevision, k.Value = kv.ModRevision, kv.Value
		}
		return err
	})

	if errors.Is(err, rpctypes.ErrCompacted) {
		return PastKey{Compacted: true}, nil
	}
	return k, err
}

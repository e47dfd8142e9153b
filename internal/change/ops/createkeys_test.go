package ops

import (
	"context"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// readsBack creates keys at revision 10, and returns its response when they are read.
type readsBack struct {
	clusterClient
	response *pb.RangeResponse
}

func (readsBack) create(context.Context, []keyValue) (int64, map[string]bool, error) {
	return 10, nil, nil
}

func (r readsBack) readBack(context.Context, []keyValue) ([]*pb.RangeResponse, error) {
	return []*pb.RangeResponse{r.response}, nil
}

func TestCreatedKeysAreVerified(t *testing.T) {
	for name, c := range map[string]struct {
		revision int64
		stored   []*mvccpb.KeyValue
		verified int
		fails    bool
	}{
		"the same":      {revision: 11, stored: []*mvccpb.KeyValue{{ModRevision: 10, Value: []byte("v")}}, verified: 1},
		"changed since": {revision: 11, stored: []*mvccpb.KeyValue{{ModRevision: 11, Value: []byte("w")}}},
		"deleted since": {revision: 11},
		"other bytes":   {revision: 10, stored: []*mvccpb.KeyValue{{ModRevision: 10, Value: []byte("w")}}, fails: true},
		"other lease":   {revision: 10, stored: []*mvccpb.KeyValue{{ModRevision: 10, Value: []byte("v"), Lease: 1}}, fails: true},
		"missing":       {revision: 10, fails: true},
	} {
		w := keyWriter{client: readsBack{response: &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: c.revision}, Kvs: c.stored}}, counts: &KeyCounts{}}
		err := w.write(t.Context(), []keyValue{{key: []byte("k"), value: []byte("v")}})
		if (err != nil) != c.fails || w.counts.Verified != c.verified {
			t.Errorf("%s: %+v, %v", name, w.counts, err)
		}
	}
}

package benchmark

import (
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// TestRequestTemplateIsPatchedCorrectly: an encoded message has the values that were patched into it.
func TestRequestTemplateIsPatchedCorrectly(t *testing.T) {
	c := Default()
	c.Type, c.KeySpace = Txns, 500
	k := newKeyspace(c, "abcdef")
	w := newWorkload(c, k, 3)
	o := &op{index: 12, messages: [][]byte{slices.Clone(w.templates()[0].bytes)}}
	w.begin(o)
	var m pb.TxnRequest
	if err := proto.Unmarshal(o.Request, &m); err != nil {
		t.Fatal(err)
	}
	first := w.(*singleCall).chooser.key(12)
	if got := string(m.Compare[0].Key); got != string(k.key(first)) || len(got) != c.KeySize {
		t.Errorf("compares %q, want %q", got, k.key(first))
	}
	seen := map[string]bool{}
	for i, s := range m.Success {
		put := s.GetRequestPut()
		if string(put.Key) != string(k.key((first+int64(i))%500)) || len(put.Value) != c.ValueSize || seen[string(put.Key)] {
			t.Errorf("writes %q", put.Key)
		}
		seen[string(put.Key)] = true
	}
	if len(m.Success) != c.TxnOps {
		t.Errorf("%d writes", len(m.Success))
	}
}

func TestVarintFieldIsReadFromRangeResponse(t *testing.T) {
	for count, more := range map[int64]bool{0: false, 1: true, 12345: true} {
		m, err := proto.Marshal(&pb.RangeResponse{
			Header: &pb.ResponseHeader{Revision: 4, MemberId: 9}, Count: count, More: more,
			Kvs: nil,
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := varintField(m, rangeCountField); got != uint64(count) {
			t.Errorf("count %d, want %d", got, count)
		}
		for i := range m { // cut off anywhere, it must not panic
			varintField(m[:i], rangeCountField)
		}
	}
}

// TestMissingLeaseIsAnErrorOnlyWithinItsTTL: a client that is idle for longer must expect its lease to be gone.
func TestMissingLeaseIsAnErrorOnlyWithinItsTTL(t *testing.T) {
	for idle, want := range map[time.Duration]Operations{
		(leaseTTL - 1) * time.Second: {Succeeded: 1, Failed: 1},
		(leaseTTL + 1) * time.Second: {Succeeded: 2},
	} {
		onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
			c.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
				if method == "Lease/LeaseRevoke" {
					return rpctypes.ErrGRPCLeaseNotFound
				}
				return nil
			}})

			cfg.Type, cfg.Connections, cfg.Clients = Lease, 1, 1
			cfg.Ops, cfg.Duration, cfg.Rate = 2, 0, 1/idle.Seconds()
			mustComplete(t, cfg, want)
		})
	}
}

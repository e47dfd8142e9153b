package etcd

import (
	"bytes"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestLeasesAreCountedWithoutBeingKept(t *testing.T) {
	const leases = 500_000 // more than fit into maxResponse
	resp := &pb.LeaseLeasesResponse{Header: &pb.ResponseHeader{MemberId: 7}}
	for i := range int64(leases) {
		resp.Leases = append(resp.Leases, &pb.LeaseStatus{ID: 1<<62 + i})
	}
	message, err := encode(resp)
	etcdtest.OK(t, err)

	var got leaseCounter
	allocations := testing.AllocsPerRun(1, func() {
		got = leaseCounter{}
		etcdtest.OK(t, decodeUpTo(bytes.NewReader(message), &got, maxResponse))
	})
	if got.count != leases || got.GetHeader().GetMemberId() != 7 || allocations > leases/100 {
		t.Errorf("%d leases from %v, with %.0f allocations", got.count, got.GetHeader(), allocations)
	}

	if err := decodeUpTo(bytes.NewReader(message[:len(message)/2]), &leaseCounter{}, maxResponse); err == nil {
		t.Error("half a response is counted")
	}
}

package snapshot

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// slowMember sends a snapshot of three parts, with a delay before each.
type slowMember struct {
	pb.MaintenanceClient
	delay time.Duration
}

func (m slowMember) Snapshot(ctx context.Context, _ *pb.SnapshotRequest, _ ...grpc.CallOption) (pb.Maintenance_SnapshotClient, error) {
	return &slowStream{ctx: ctx, delay: m.delay, left: 3}, nil
}

type slowStream struct {
	grpc.ClientStream
	ctx   context.Context
	delay time.Duration
	left  int
}

func (s *slowStream) Recv() (*pb.SnapshotResponse, error) {
	select {
	case <-s.ctx.Done():
		return nil, s.ctx.Err()
	case <-time.After(s.delay):
	}

	if s.left == 0 {
		return nil, io.EOF
	}
	s.left--
	return &pb.SnapshotResponse{Blob: []byte("part")}, nil
}

// slowWriter takes that long for each write.
type slowWriter time.Duration

func (w slowWriter) Write(p []byte) (int, error) {
	time.Sleep(time.Duration(w))
	return len(p), nil
}

func TestOnlyASilentMemberStallsTheDownload(t *testing.T) {
	download := func(member, destination time.Duration) (err error) {
		synctest.Test(t, func(t *testing.T) {
			from := source{conn: &etcd.Conn{Maintenance: slowMember{delay: member}}}
			err = from.download(t.Context(), slowWriter(destination))
		})
		return err
	}

	if err := download(time.Second, 2*stallTimeout); err != nil {
		t.Errorf("with a slow destination: %v", err)
	}
	if err := download(2*stallTimeout, time.Second); err == nil || !strings.Contains(err.Error(), "the member has sent no data") {
		t.Errorf("with a silent member: %v", err)
	}
}

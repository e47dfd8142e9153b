package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// maxFragment bounds a response with changes. A fragment is as large as the member's
// --max-request-bytes allows, and etcd recommends at most 10 MiB for that.
const maxFragment = 64 << 20

// Changes is a watch of all keys that begins now. Unlike [Conn.Watch] and etcd's client, it cannot
// be resumed: a member locks out writes while it reads old revisions for a watch.
type Changes struct {
	// Created is the header with which the member accepted the watch. All later revisions follow.
	Created *pb.ResponseHeader

	stream pb.Watch_WatchClient
}

// WatchAll returns when the member has accepted the watch, which ends with ctx.
func (c *Conn) WatchAll(ctx context.Context) (*Changes, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	unanswered := time.AfterFunc(c.opts.LinearizableTimeout, func() { cancel(errNotAccepted) })
	defer unanswered.Stop()

	// Without this, a member that loses its leader would just stay silent.
	ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
	w := &Changes{}
	err := c.Call(ctx, func(ctx context.Context) error { return w.create(ctx, pb.NewWatchClient(c.channel)) })
	if err == nil {
		return w, nil
	}

	cancel(nil)
	if errors.Is(context.Cause(ctx), errNotAccepted) {
		return nil, errNotAccepted
	}
	return nil, err
}

func (w *Changes) create(ctx context.Context, client pb.WatchClient) (err error) {
	w.stream, err = client.Watch(ctx, grpc.MaxCallRecvMsgSize(maxFragment))
	if err != nil {
		return err
	}

	all := &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, Fragment: true}
	err = w.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: all}})
	if err != nil && !errors.Is(err, io.EOF) { // after EOF, Recv returns the reason
		return err
	}

	resp, err := w.Next()
	w.Created = resp.GetHeader()
	return Identified(resp, err)
}

// Next waits for the next response. After an error, there are no more.
func (w *Changes) Next() (*pb.WatchResponse, error) {
	resp, err := w.stream.Recv()
	switch {
	case errors.Is(err, io.EOF):
		return nil, ErrWatchEnded
	case err != nil:
		return nil, err
	case resp.CompactRevision > 0:
		return nil, fmt.Errorf("%w: revisions before %d are compacted", ErrWatchEnded, resp.CompactRevision)
	case resp.Canceled && strings.Contains(resp.CancelReason, "permission denied"):
		return nil, rpctypes.ErrGRPCPermissionDenied
	case resp.Canceled:
		return nil, fmt.Errorf("%w: %s", ErrWatchEnded, Plain("/etcdserverpb.Watch/Watch", shorten(resp.CancelReason)))
	}
	return resp, nil
}

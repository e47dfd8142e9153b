package etcd

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// CountLeases lists the leases, which costs no proposal, and returns their number. The caller sets the deadline.
func (c *Conn) CountLeases(ctx context.Context) (int, *cluster.Failure) {
	var resp leaseCounter
	start := time.Now()
	err := c.Call(ctx, func(ctx context.Context) error {
		resp = leaseCounter{}
		return c.channel.Invoke(ctx, pb.Lease_LeaseLeases_FullMethodName, &pb.LeaseLeasesRequest{}, &resp)
	})

	if err = Identified(&resp, err); err != nil {
		return 0, c.explain(c.Failure(err, start))
	}
	return resp.count, nil
}

// leaseCounter counts the leases of a response while it arrives, so that its size does not matter. etcd cannot
// list them in pages.
type leaseCounter struct {
	pb.LeaseLeasesResponse // holds the header, and one part of the leases at a time

	count int
}

// decode implements partialDecoder.
func (l *leaseCounter) decode(message io.Reader, size int64) error {
	unread := fieldReader{LimitedReader: io.LimitedReader{R: bufio.NewReader(message), N: size}}
	for unread.N > 0 {
		fields, err := unread.readFields(l.ProtoReflect().Descriptor())
		if errors.Is(err, errMalformed) {
			return err
		}
		if err != nil {
			return errors.Join(io.ErrUnexpectedEOF, err)
		}

		if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(fields, &l.LeaseLeasesResponse); err != nil {
			return status.Errorf(codes.Internal, "decode the response: %v", err)
		}
		l.count, l.Leases = l.count+len(l.Leases), l.Leases[:0]
	}
	return nil
}

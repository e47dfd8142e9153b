package etcd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"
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
	header pb.ResponseHeader
	count  int
}

// The fields of a LeaseLeasesResponse.
const headerField, leaseField = 1, 2

// decode implements partialDecoder.
func (l *leaseCounter) decode(message io.Reader, size int64) error {
	buffered := bufio.NewReader(message)
	unread := &fieldReader{R: buffered, N: size}
	for unread.N > 0 {
		tag, tagErr := binary.ReadUvarint(unread)
		length, lengthErr := binary.ReadUvarint(unread)
		if err := cmp.Or(tagErr, lengthErr); err != nil {
			return errors.Join(io.ErrUnexpectedEOF, err)
		}

		field, kind := protowire.DecodeTag(tag)
		if kind == protowire.VarintType { // a field of a later release
			continue
		}
		if kind != protowire.BytesType || length > uint64(min(unread.N, int64(buffered.Size()))) {
			return errMalformed
		}

		content, err := buffered.Peek(int(length))
		switch {
		case err != nil:
			return errors.Join(io.ErrUnexpectedEOF, err)
		case field == leaseField:
			l.count++
		case field == headerField && proto.Unmarshal(content, &l.header) != nil:
			return errMalformed
		}

		skipped, _ := buffered.Discard(len(content)) // It cannot fail after Peek.
		unread.N -= int64(skipped)
	}
	return nil
}

// GetHeader returns the header of the response.
func (l *leaseCounter) GetHeader() *pb.ResponseHeader { return &l.header }

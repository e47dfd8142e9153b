package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ErrWatchEnded is returned by Watch when the member ends the watch.
var ErrWatchEnded = errors.New("the member ended the watch")

var errNotAccepted = fmt.Errorf("the member did not accept the watch: %w", context.DeadlineExceeded)

// Position is where a watch continues. The zero value is now.
type Position struct {
	Cluster  uint64 // ID of the cluster whose revisions are counted
	Revision int64  // the first that was not delivered as a whole
}

// Watch calls handle for each batch of changes to keys with the prefix, in order,
// until ctx ends or the stream breaks. It returns the position at which another
// Watch misses no change. That one repeats changes if this one ended within a
// revision. If the position belongs to another cluster or lies in the future, as after
// a restore from a backup, Watch ends, and the next one starts now.
// handle is also called without changes, once, when the member has accepted the watch.
// The changes have no values, and their keys are cut off after maxWatchedKey bytes.
func (c *Conn) Watch(ctx context.Context, prefix string, from Position, handle func([]*mvccpb.Event)) (next Position, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	unanswered := time.AfterFunc(c.opts.LinearizableTimeout, func() { cancel(errNotAccepted) })
	defer unanswered.Stop()
	defer func() {
		if errors.Is(context.Cause(ctx), errNotAccepted) {
			err = errNotAccepted
		}
	}()

	// Without this, a member that loses its leader would just stay silent.
	streamCtx := metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
	token := c.login.current()
	next = from
	stream, err := pb.NewWatchClient(c.channel).Watch(c.WithToken(streamCtx))
	if err != nil {
		return next, err
	}
	err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
		Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), StartRevision: from.Revision, ProgressNotify: true, Fragment: true,
	}}})
	if err != nil && !errors.Is(err, io.EOF) { // after EOF, Recv returns the reason
		return next, err
	}

	var reader watchReader
	for {
		err := stream.RecvMsg(&reader)
		resp := reader.part
		switch {
		case err != nil:
			_ = c.renewToken(ctx, err, token) // It is for the next Watch; this one has failed either way.
			return next, err
		case resp.CompactRevision > 0:
			next.Revision = resp.CompactRevision
			return next, fmt.Errorf("%w: revisions before %d are compacted", ErrWatchEnded, resp.CompactRevision)
		case resp.Canceled:
			_ = c.renewToken(ctx, errors.New(resp.CancelReason), token)
			return next, fmt.Errorf("%w: %s", ErrWatchEnded, resp.CancelReason)
		case resp.Header.GetClusterId() == 0:
			return next, ErrNoIdentity
		case next.Cluster != 0 && resp.Header.GetClusterId() != next.Cluster:
			return Position{}, fmt.Errorf("%w: the member now belongs to another cluster", ErrWatchEnded)
		case resp.Created && resp.Header.GetRevision()+1 < from.Revision:
			next, err = c.confirmPosition(ctx, prefix, from)
			if err != nil {
				return next, err
			}
		}
		if resp.Created {
			unanswered.Stop()
		}
		if resp.Created || len(resp.Events) > 0 {
			handle(resp.Events)
		}
		next = next.after(resp)
	}
}

// confirmPosition is for a member that has not reached the position, and would wait for it in silence. If the
// member was only lagging, the error is nil. Otherwise, the result is the position for the next watch.
func (c *Conn) confirmPosition(ctx context.Context, prefix string, p Position) (Position, error) {
	// Whoever may watch the prefix may also read it, which does not hold for HealthKey.
	revision, err := c.latestRevision(ctx, cmp.Or(prefix, HealthKey))
	if err != nil {
		return p, err
	}

	if revision+1 < p.Revision {
		p.Revision = revision + 1
		return p, fmt.Errorf("%w: the cluster went back to revision %d", ErrWatchEnded, revision)
	}
	return p, nil
}

// after returns the position after a response. While a watch catches up, etcd sends
// at most 1,000 revisions at once, under a header with the current revision, which
// may be far ahead of them. A large batch arrives in fragments, which may end
// within a revision.
func (p Position) after(resp *pb.WatchResponse) Position {
	p.Cluster = resp.Header.GetClusterId()
	switch n := len(resp.Events); {
	case n > 0 && resp.Fragment:
		p.Revision = resp.Events[n-1].Kv.GetModRevision()
	case n > 0:
		p.Revision = resp.Events[n-1].Kv.GetModRevision() + 1
	case resp.Created && p.Revision > 0: // the changes since then are yet to come
	default: // nothing is missing up to the revision of a notice of progress
		p.Revision = max(p.Revision, resp.Header.GetRevision()+1)
	}
	return p
}

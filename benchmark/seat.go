package benchmark

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// Concurrent runs see each other's writes only once the database size includes them. To divide the room
// for the other writes, each run takes a numbered seat: an empty lease with a well-known ID. etcd grants an
// ID only once, needs no key permission for it, and frees the seat of a killed run.
const (
	seatLeaseBase = 0x62656e6368 << 16 // "bench"
	seatTTL       = time.Minute
	seatCount     = 100
	seatTimeout   = 10 * time.Second // of each call, because --timeout is meant for the measured ones
)

// seat is a run's place among the concurrent runs.
type seat struct {
	number int64     // from 1
	first  int64     // the run's first seat; it takes no better one, which its owner may be renewing
	taken  time.Time // zero while the lease is not held
}

const firstSeatShare = 0.5

// share returns the seat's fraction of the free quota. The shares 1/2, 1/6, 1/12 and so on add up to less
// than 1, so no run has to give way to a newcomer.
func (s *seat) share() float64 { return 2 * firstSeatShare / float64(s.number*(s.number+1)) }

// take takes the first free seat. It also renews a seat, because the engines have no streams for a keep-alive.
func (s *seat) take(ctx context.Context, d *driver) error {
	c, err := d.newCaller(ctx, 0, seatTimeout)
	if err != nil {
		return err
	}
	defer c.close()
	if err := s.leave(c); err != nil {
		return err
	}

	for number := max(s.first, 1); number <= seatCount; number++ {
		_, err := c.do(rpc.LeaseGrant, &pb.LeaseGrantRequest{ID: seatLeaseBase + number, TTL: int64(seatTTL.Seconds())})
		if err == nil {
			*s = seat{number: number, first: cmp.Or(s.first, number), taken: time.Now()}
			d.observer.budget.setShare(s.share())
		}
		if occupied := c.call.Code == codes.FailedPrecondition; !occupied {
			return err
		}
	}
	return errors.New("too many are running")
}

// leave frees the seat.
func (s *seat) leave(c *caller) error {
	if time.Since(s.taken) >= seatTTL {
		return nil // The seat may be another run's by now.
	}
	s.taken = time.Time{} // Even a call that fails may have freed the seat for another run.

	_, err := c.do(rpc.LeaseRevoke, &pb.LeaseRevokeRequest{ID: seatLeaseBase + s.number})
	if c.call.Code == codes.NotFound {
		return nil
	}
	return err
}

// holdSeat takes a seat, and renews it until release is called.
func (d *driver) holdSeat() (release func(context.Context), err error) {
	if d.c.Fuse.QuotaShare <= 0 {
		return func(context.Context) {}, nil
	}

	s := &seat{}
	if err := s.take(d.ctx, d); err != nil {
		return nil, fmt.Errorf("cannot take a lease to share the quota with other benchmarks (--fuse-quota-share): %w", err)
	}

	ctx, cancel := context.WithCancel(context.WithoutCancel(d.ctx)) // The cleanup writes too.
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for background.Sleep(ctx, seatTTL/3) {
			if err := s.take(ctx, d); err != nil && ctx.Err() == nil {
				d.c.Logger.Warn("cannot renew the lease that shares the quota with other benchmarks", "err", err)
			}
		}
	})
	return func(ctx context.Context) {
		cancel()
		renewing.Wait()

		ctx, stop := context.WithTimeout(ctx, time.Second)
		defer stop()
		if c, err := d.newCaller(ctx, 0, seatTimeout); err == nil {
			defer c.close()
			_ = s.leave(c) // If that fails, the lease expires.
		}
	}, nil
}

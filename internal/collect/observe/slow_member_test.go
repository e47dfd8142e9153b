package observe

// These tests check that the wait for one member does not distort the rest of a round.

import (
	"context"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// delaying returns a value for fake.Script.Before that delays Status and reads.
func delaying(status, read time.Duration) func(context.Context, string) error {
	delays := map[string]time.Duration{"Maintenance/Status": status, "KV/Range": read}
	return func(ctx context.Context, method string) error {
		background.Sleep(ctx, delays[method])
		return ctx.Err()
	}
}

func TestSlowMemberDoesNotMakeOthersLag(t *testing.T) {
	for name, delay := range map[string]func(context.Context, string) error{
		"its read times out": delaying(0, time.Hour),
		"its status is late": delaying(3*time.Second, 3*time.Second),
	} {
		simulate(t, name, func(t *testing.T) {
			f, began := fake.New(t, 3), time.Now()
			behindBy := func(entries uint64) func(*pb.StatusResponse) {
				return func(r *pb.StatusResponse) {
					r.RaftIndex = 1000 + uint64(time.Since(began).Milliseconds())/2
					r.RaftAppliedIndex = r.RaftIndex - entries
				}
			}
			scriptAll(f, fake.Script{Status: behindBy(0)})
			f.Server(2).SetScript(fake.Script{Status: behindBy(700), Before: delay})

			v := judge(t, newObserver(t, f.Endpoints()))
			for i, want := range []uint64{0, 0, 700} {
				if got := v.Members[i].Lag; got != cluster.Known(want) {
					t.Errorf("member %d has a lag of %v, want %d", i, got, want)
				}
			}
		})
	}
}

func TestShortRoundsStopAskingAFrozenMemberForTheList(t *testing.T) {
	for name, frozen := range map[string]int{"with a quorum": 1, "without a quorum": 2} {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			f.Elect(2)
			c := newObserver(t, f.Endpoints())
			judge(t, c)
			for i := range frozen {
				f.Server(i).Freeze()
			}

			for round := range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), 1750*time.Millisecond)
				v := c.Observe(ctx).Verdict
				cancel()
				if round > 0 && v.Voters != cluster.Known(3) {
					t.Errorf("round %d has %v voters", round, v.Voters)
				}
				time.Sleep(3 * time.Second)
			}
		})
	}
}

// The follower's read succeeds only once it has caught up, so it does not vouch for the earlier Status.
func TestFollowerLagsEvenIfOnlyItsStatusIsPrompt(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		at := func(index uint64) func(*pb.StatusResponse) {
			return func(r *pb.StatusResponse) { r.RaftIndex, r.RaftAppliedIndex = index, index }
		}
		f := fake.New(t, 3)
		scriptAll(f, fake.Script{Status: at(4000), Before: delaying(1200*ms, 0)})
		f.Server(2).SetScript(fake.Script{Status: at(1000), Before: delaying(0, 4*time.Second)})

		if got := judge(t, newObserver(t, f.Endpoints())).Members[2].Lag; got != cluster.Known[uint64](3000) {
			t.Errorf("the lag is %v, want 3000", got)
		}
	})
}

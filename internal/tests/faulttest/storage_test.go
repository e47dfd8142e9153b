package faulttest

import (
	"context"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const quota = 64 << 20

// storage: clients fill, use or misuse the database.
func storage() []*scenario {
	return []*scenario{
		{
			name: "no space", fault: "the database is full (NOSPACE)", cluster: etcdtest.Options{Members: 3, QuotaBytes: 16 << 20}, quick: true,
			repair:   freeSpace,
			inject:   func(r *rig) { etcdtest.OK(r, r.RaiseNoSpace(r.ctx)) },
			remedies: []string{"nospace"},
			must:     []string{"EtcdAlarmActive/critical", "EtcdServerDatabaseNearQuota/critical", "EtcdServerAlarmActive/critical"},
			may: []string{
				"EtcdDatabaseNearQuota/warning", "EtcdServerDatabaseNearQuota/warning", "EtcdDatabaseFillingUp/warning", "EtcdServerDatabaseFillingUp/warning",
				"EtcdDatabaseFillingUp/critical", "EtcdServerDatabaseFillingUp/critical",
				"EtcdDatabaseNearQuota/critical", // only if it comes before the alarm
				"EtcdGRPCErrorBudgetBurn/warning", "EtcdGRPCErrorBudgetBurn/critical",
				"EtcdSlowApplies/warning", "EtcdServerSlowApplies/warning", // it is filled in one go
			},
		},
		{
			name: "near quota", fault: "the database reaches 85 % of its quota", cluster: etcdtest.Options{Members: 3, QuotaBytes: quota},
			repair: freeSpace,
			inject: func(r *rig) {
				cl := r.Client(r.T)
				value := strings.Repeat("v", 64<<10)
				for i := 0; ; i++ {
					_, err := cl.Put(r.ctx, fmt.Sprint("etcdtest/", i), value)
					etcdtest.OK(r, err)
					st, err := r.Member(0).Status(r.ctx)
					etcdtest.OK(r, err)
					if st.DbSize > quota*85/100 {
						return
					}
				}
			},
			must: []string{"EtcdDatabaseNearQuota/warning", "EtcdServerDatabaseNearQuota/warning"},
			may: []string{
				"EtcdDatabaseFillingUp/warning", "EtcdServerDatabaseFillingUp/warning",
				"EtcdDatabaseFillingUp/critical", "EtcdServerDatabaseFillingUp/critical",
			},
		},
		{
			name: "fragmented", fault: "most of a database of 300 MB is compacted away", cluster: three(),
			repair: defragment, lasts: 45 * time.Minute,
			inject: func(r *rig) {
				cl := r.Client(r.T)
				value := strings.Repeat("v", 1<<20)
				var revision int64
				for range 300 {
					resp, err := cl.Put(r.ctx, "one", value)
					etcdtest.OK(r, err)
					revision = resp.Header.Revision
				}
				_, err := cl.Compact(r.ctx, revision, clientv3.WithCompactPhysical())
				etcdtest.OK(r, err)
			},
			must: []string{"EtcdDatabaseFragmented/info", "EtcdServerDatabaseFragmented/info"},
			// Writing and deleting 300 MB at once is heavy load.
			may: with(elected, "EtcdSlowApplies/warning", "EtcdServerSlowApplies/warning", "EtcdBackendCommitSlow/warning", "EtcdServerBackendCommitSlow/warning",
				"EtcdServerHeartbeatSendFailures/warning"),
		},
		{
			name: "compaction stopped", fault: "15 000 writes after the last compaction", cluster: three(),
			repair: compact, lasts: 165 * time.Minute,
			inject: func(r *rig) {
				cl := r.Client(r.T)
				resp, err := cl.Put(r.ctx, "one", "1")
				etcdtest.OK(r, err)
				_, err = cl.Compact(r.ctx, resp.Header.Revision)
				etcdtest.OK(r, err)
				r.wait(5 * interval) // so that the compaction is observed
				r.repeat(20*time.Millisecond, func(ctx context.Context, _ int) { _, _ = cl.Put(ctx, "one", "1") })
			},
			patience: 9 * time.Minute, // two hours are four minutes here
			must:     []string{"EtcdCompactionStalled/warning"},
		},
		{
			name: "slow watcher", fault: "a client opens watches and does not read the events", cluster: three(),
			repair: undo,
			inject: func(r *rig) {
				ctx, cancel := context.WithCancel(r.ctx)
				r.undo = cancel
				for w := range 4 {
					stream, err := pb.NewWatchClient(r.Client(r.T, r.Member(0).Endpoint()).ActiveConnection()).Watch(ctx)
					etcdtest.OK(r, err)
					etcdtest.OK(r, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
						CreateRequest: &pb.WatchCreateRequest{Key: []byte("etcdtest/"), RangeEnd: []byte("etcdtest0"), StartRevision: 1, WatchId: int64(w + 1)},
					}}))
				}
				// Far more than fits in the buffers of the connections, but far
				// below the quota.
				etcdtest.OK(r, r.Put(r.ctx, 6000, 64<<10))
			},
			must: []string{"EtcdSlowWatchers/warning", "EtcdServerSlowWatchers/warning"},
			may: with(elected, "EtcdDatabaseFillingUp/warning", "EtcdServerDatabaseFillingUp/warning",
				"EtcdSlowApplies/warning", "EtcdServerSlowApplies/warning", "EtcdBackendCommitSlow/warning",
				"EtcdServerBackendCommitSlow/warning", "EtcdWALFsyncSlow/warning", "EtcdServerWALFsyncSlow/warning"),
		},
		{
			name: "idle and loaded", fault: "nothing: 200 writes per second", cluster: three(),
			inject: func(r *rig) {
				for range 12 {
					etcdtest.OK(r, r.Put(r.ctx, 1000, 256))
					r.wait(interval)
				}
			},
			heal: func(*rig) {},
		},
	}
}

package app

import (
	"fmt"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

func TestStallElectionAndLagMetricsAreAccurate(t *testing.T) {
	t.Parallel()
	random := suite.Random(t)
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 3)
		members.SetMetricsText(new(fake.Activity).Metrics())
		slow, steady := members.Server(2), members.Server(0)
		s := startWithDefaults(t, members.Endpoints())
		ofSlow := startWitness(t, random, slow.URL, 300*time.Millisecond, witness.Serializable, witness.Status)
		ofSteady := startWitness(t, random, steady.URL, time.Second, witness.Status)
		time.Sleep(15 * time.Second)

		for i := range 8 {
			members.Elect(i % 2)
			stallsOf(0.5, 30)(random, slow)
			time.Sleep(15 * time.Second)
		}

		ahead := 1 + random.Uint64N(4000)
		steady.SetScript(fake.Script{Status: func(r *pb.StatusResponse) {
			r.RaftIndex += ahead
			r.RaftAppliedIndex += ahead
		}})
		time.Sleep(3 * time.Second)
		metrics := s.exposition()

		// A stall counts from a wait of 2 s, and the first probe may come a second into it.
		stalls := interval{float64(ofSlow.Stalls(3*time.Second, time.Hour)), float64(ofSlow.Stalls(1500*time.Millisecond, time.Hour))}
		stalls.check(t, "the number of stalls", metrics.of("member_stalls_total", slow.Name, `cause="other"`))

		changes := float64(ofSteady.LeaderChanges(time.Hour))
		interval{changes, changes}.check(t, "the number of leader changes", metrics[`etcd_monitor_cluster_leader_changes_total{cluster="test"}`])

		lag := float64(ofSteady.Latest().GetRaftIndex() - ofSlow.Latest().GetRaftAppliedIndex())
		interval{lag, lag}.check(t, "the lag", metrics.of("member_raft_lag_entries", slow.Name))
	})
}

// requestCounters are those of a member's process.
type requestCounters struct {
	members *fake.Cluster

	mu             sync.Mutex // guards the fields below
	started        time.Time
	served, failed int
	rejectsWrites  bool
}

func (c *requestCounters) restart(rejectsWrites bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started, c.rejectsWrites = time.Now(), rejectsWrites
	c.served, c.failed = 0, 0
}

// handle counts a request, and returns how it fails. The process syncs its log a few times when it
// starts, and never again, as if it served only reads.
func (c *requestCounters) handle(kind string) (fault *fake.Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rejectsWrites && kind == "KV/Put" {
		fault = &fake.Faults[1]
		c.failed++
	} else {
		c.served++
	}

	c.members.SetMetricsText(fmt.Sprintf(`# TYPE etcd_server_id gauge
etcd_server_id{server_id="0"} 1
process_start_time_seconds %d
# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 4
etcd_disk_wal_fsync_duration_seconds_sum 0.004
etcd_disk_wal_fsync_duration_seconds_count 4
# TYPE grpc_server_handled_total counter
grpc_server_handled_total{grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} %d
grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} %d
`, c.started.Unix(), c.served, c.failed))
	return fault
}

func TestRequestRatesMatchIndependentClient(t *testing.T) {
	t.Parallel()
	random := suite.Random(t)
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 1)
		member, counters := members.Server(0), &requestCounters{members: members, started: time.Now()}
		member.SetScript(fake.Script{Fault: counters.handle})
		s := startWithDefaults(t, members.Endpoints())
		w := startWitness(t, random, member.URL, drawSeconds(random, 0.2, 0.4), witness.Linearizable, witness.Write)

		wantRates := func(when string) {
			all, failed := w.Requests(30 * time.Second)
			api := answerTo[map[string]any](t, s, "/api/v1/metrics/current")
			requests, _ := api["request_rate"].(float64)
			around(all/30).check(t, when+", the request rate", requests)
			errors, _ := api["error_rate"].(float64)
			around(failed/all).check(t, when+", the error rate", errors)
		}

		time.Sleep(3 * time.Minute)
		wantRates("at first")

		member.Kill()
		time.Sleep(5 * time.Second)
		counters.restart(true)
		member.Restart()
		time.Sleep(time.Minute)
		wantRates("after a restart")
	})
}

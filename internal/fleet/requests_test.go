package fleet

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

const putDurations = `etcd_server_request_duration_seconds_bucket{success="%[1]v",type="Put",le="1.024"} %[2]d
etcd_server_request_duration_seconds_bucket{success="%[1]v",type="Put",le="2.048"} %[3]d
etcd_server_request_duration_seconds_sum{success="%[1]v",type="Put"} 45
etcd_server_request_duration_seconds_count{success="%[1]v",type="Put"} %[3]d
`

// The member's first writes are 90 fast ones and 30 that fail after 1.5 s. Then its clients are idle.
func TestSlowWritesFindingStartsEndsAndExpires(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 1, true)
		s.members.SetMetricsText(s.activity.Metrics() + fmt.Sprintf(putDurations, true, 90, 90) + fmt.Sprintf(putDurations, false, 0, 30))
		after := func(pause time.Duration, reasons ...check.ID) (cluster.RequestLatency, []check.Finding) {
			time.Sleep(pause)
			s.wantReasons(reasons...)
			view := s.Latest()[0]
			others := func(f check.Finding) bool { return f.ID != check.WritesSlow }
			return view.Usage[view.Verdict.Members[0].ID].RequestLatencies[0], slices.DeleteFunc(view.Health.Findings, others)
		}

		writes, findings := after(20*time.Second, check.WritesSlow)
		for q, want := range map[float64]float64{0.5: 1.024 * 60 / 90, 0.95: 1.024 * 1.8, 0.99: 1.024 * 1.96} {
			if got := writes.Quantile(q).Or(0); math.Abs(got-want) > 1e-9 {
				t.Errorf("quantile %v is %v, want %v", q, got, want)
			}
		}
		if len(findings) != 1 || findings[0].Remark {
			t.Errorf("just after the writes: %+v", findings)
		}

		if _, findings = after(time.Minute); len(findings) != 1 || findings[0].Ended.IsZero() {
			t.Errorf("a minute later: %+v", findings)
		}
		if writes, findings = after(2 * readingWindow); len(findings) != 0 || writes.Quantile(0.5).OK {
			t.Errorf("after the window: %+v, %+v", writes, findings)
		}
	})
}

func TestWritesThatAwaitedQuorumAreNotBlamedOnLoadAfterwards(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, true)
		advisesCensus := func(slowWrites int) bool {
			s.members.SetMetricsText(s.activity.Metrics() + fmt.Sprintf(putDurations, false, 0, slowWrites))
			time.Sleep(30 * time.Second)

			view := s.Latest()[0]
			findings := slices.DeleteFunc(view.Findings(view.Config, nil, time.Now()), func(f check.Finding) bool { return f.ID != check.WritesSlow })
			if len(findings) == 0 {
				t.Fatal("the slow writes are not reported")
			}
			return strings.Contains(fmt.Sprint(check.Plan(findings)), "census")
		}

		s.members.Server(1).Isolate()
		s.members.Server(2).Isolate()
		if advisesCensus(10) {
			t.Error("a census is advised without a quorum")
		}

		s.members.Heal()
		for range 4 {
			if advisesCensus(15) {
				t.Error("a census is advised for writes that waited for the quorum")
			}
		}
		if !advisesCensus(20) {
			t.Error("no census is advised for writes that were slow despite a quorum")
		}

		s.members.Server(0).Kill() // The election is over before a round can miss the leader.
		s.members.Elect(1)
		time.Sleep(time.Second)
		s.members.Server(0).Restart()
		if advisesCensus(25) {
			t.Error("a census is advised for writes that waited for an election")
		}
	})
}

// Neither a learner nor a member that denies us its status says whether it has a leader.
func TestMemberWithUnknownLeaderRegainsTheQuorum(t *testing.T) {
	t.Parallel()
	r := metricWindows{byMember: map[cluster.ID]metricWindow{1: {}}}
	for _, hasQuorum := range []bool{false, true} {
		r.recordQuorum(&cluster.Verdict{HasQuorum: cluster.Known(hasQuorum), Members: []cluster.Member{{ID: 1, Up: cluster.Known(true)}}})
		if r.byMember[1].lacksQuorum == hasQuorum {
			t.Errorf("the member does not follow the cluster, whose quorum is %t", hasQuorum)
		}
	}
}

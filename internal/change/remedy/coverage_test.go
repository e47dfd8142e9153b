package remedy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// quietPoint returns a point of three healthy members.
func quietPoint(at time.Time) store.Point {
	yes := cluster.Known[int64](1)
	p := store.Point{At: at, Values: store.Values{store.Up: yes, store.Confirmed: yes}}
	for id := cluster.ID(1); id <= 3; id++ {
		p.Members = append(p.Members, store.MemberPoint{ID: id, Values: store.Values{
			store.Up: yes, store.Confirmed: yes, store.Lag: cluster.Known[int64](0),
			store.Size: cluster.Known[int64](220 << 20), store.InUse: cluster.Known[int64](200 << 20), store.Fsync: cluster.Known[int64](4000),
		}})
	}
	return p
}

// TestCoverageExplainsUntestedHistory removes one kind of data at a time from two hours of complete history.
func TestCoverageExplainsUntestedHistory(t *testing.T) {
	without := func(f store.Metric, from int) func(int, *store.Point) bool {
		return func(_ int, p *store.Point) bool {
			for i := from; i < len(p.Members); i++ {
				p.Members[i].Values[f].OK = false
			}
			return true
		}
	}
	for name, c := range map[string]struct {
		replay func(*Replay)
		point  func(minute int, p *store.Point) (keep bool)
		want   map[string]string // by policy; the others are tested throughout
	}{
		"complete": {},
		"no events": {replay: func(r *Replay) { r.Events = nil }, want: map[string]string{
			"nospace": "0 in 0s|alarms are unknown", "slow_leader": "0 in 0s|no event that identifies the leader", "learner": "0 in 0s|which members were learners",
		}},
		"unreachable now": {replay: func(r *Replay) { r.Now = fleet.View{} }, want: map[string]string{
			"fragmentation": "0 in 0s|the cluster is not responding now; set db_quota_bytes", "learner": "0 in 0s|is not responding now",
		}},
		"one quota":            {replay: func(r *Replay) { delete(r.Now.Quotas, 2) }, want: map[string]string{"fragmentation": "0 in 0s|the quota of m2 is unknown"}},
		"no fsync":             {point: without(store.Fsync, 0), want: map[string]string{"slow_leader": "0 in 0s|no WAL fsync durations"}},
		"only the leader's":    {point: without(store.Fsync, 1), want: map[string]string{"slow_leader": "0 in 0s|for the followers"}},
		"no sizes of the data": {point: without(store.InUse, 0), want: map[string]string{"fragmentation": "0 in 0s|its metrics are missing"}},
		"gaps": {point: func(minute int, _ *store.Point) bool { return minute%30 < 20 }, want: map[string]string{
			"fragmentation": "0 in 0s|too many gaps", "nospace": "0 in 1h20m0s", "slow_leader": "0 in 1h20m0s", "learner": "0 in 1h20m0s",
		}},
		"coarse": {
			replay: func(r *Replay) { r.Step, r.Interval = 20*time.Minute, 20*time.Minute },
			point:  func(minute int, _ *store.Point) bool { return minute%20 == 0 },
			want:   map[string]string{"nospace": "0 in 0s|too coarse", "slow_leader": "0 in 0s|too coarse", "learner": "0 in 0s|too coarse"},
		},
		"a learner that has been promoted since": {
			replay: func(r *Replay) {
				r.Events = append(r.Events, store.Event{Time: noon.Add(time.Hour), Type: store.MemberPromoted, Member: "m3"})
			},
			want: map[string]string{"learner": "1 in 2h0m0s"},
		},
		"below min_gain": {
			replay: func(r *Replay) { r.Defragment.MinGain, r.Policies[1].When.All[0].Limit = 64<<20, 0.01 },
			want:   map[string]string{"fragmentation": "0 in 2h0m0s|idle 1h30m0s"},
		},
	} {
		r := Replay{
			Enabled: true, Policies: config.BundledPolicies(), Interval: time.Minute,
			Step: time.Minute, Now: healthy(3), Labels: map[cluster.ID]string{1: "m1", 2: "m2", 3: "m3"},
			Events: []store.Event{{Time: noon.Add(20 * time.Second), Type: store.ClusterConnected, Data: map[string]any{"leader": "m1"}}},
		}
		if c.replay != nil {
			c.replay(&r)
		}
		for minute := range 120 {
			if p := quietPoint(noon.Add(time.Duration(minute) * time.Minute)); c.point == nil || c.point(minute, &p) {
				r.Next(p)
				r.Next(p) // A point that is read twice counts once.
			}
		}

		for _, got := range r.Coverage() {
			want, special := c.want[got.Policy.Name]
			if !special {
				want = "0 in 2h0m0s|[] idle 0s"
			}
			text := fmt.Sprintf("%d in %s %v idle %s", got.Proposals, got.Tested, got.Untested, got.Idle)
			if begin, part, _ := strings.Cut(want, "|"); !strings.HasPrefix(text, begin) || !strings.Contains(text, part) {
				t.Errorf("%s: %s: %s, want %s", name, got.Policy.Name, text, want)
			}
		}
	}
}

// TestIrreversibleActionsMatchConfig: check config expects backups for the same actions as the guards do.
func TestIrreversibleActionsMatchConfig(t *testing.T) {
	for name, a := range actions {
		if p := (config.Policy{Action: name}); p.Irreversible() != a.irreversible {
			t.Errorf("%s: the configuration and the guards disagree", name)
		}
	}
}

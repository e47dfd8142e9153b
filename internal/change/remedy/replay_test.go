package remedy

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// TestReplayProposesRemediesFromHistory repeats a day on which the alarm NOSPACE was active for a while, a member was down,
// and a slow disk led.
func TestReplayProposesRemediesFromHistory(t *testing.T) {
	at := func(minute int) time.Time { return noon.Add(time.Duration(minute) * time.Minute) }
	event := func(minute int, kind store.EventType, member string, data map[string]any) store.Event {
		return store.Event{Time: at(minute), Type: kind, Member: member, Data: data}
	}
	nospace := map[string]any{"alarm": "NOSPACE"}
	r := Replay{
		Enabled: true, Policies: config.BundledPolicies(), Interval: time.Minute,
		Now: healthy(3),
		Events: []store.Event{
			event(-600, store.ClusterConnected, "", map[string]any{"leader": "m1"}),
			event(100, store.AlarmRaised, "m2", nospace), event(110, store.AlarmCleared, "m2", nospace),
			event(200, store.LeaderChanged, "m3", nil),
			event(300, store.AlarmRaised, "m2", nospace),
			event(310, store.ClusterConnected, "", map[string]any{"leader": "m1"}), // the alarm ended before the restart
		},
		Backups: []store.Backup{{Time: at(50), Proven: at(51)}},
	}
	r.Now.Quotas[2] = cluster.Quota{Bytes: 400 << 20} // With ample space, the alarm would only be disarmed.
	var got []string
	for minute := range 400 {
		yes := cluster.Known[int64](1)
		p := store.Point{At: at(minute), Values: store.Values{store.Up: yes, store.Confirmed: yes}}
		for id := cluster.ID(1); id <= 3; id++ {
			m := store.MemberPoint{ID: id, Values: store.Values{
				store.Up: yes, store.Confirmed: yes, store.Lag: cluster.Known[int64](0),
				store.Size: cluster.Known[int64](220 << 20), store.InUse: cluster.Known[int64](200 << 20), store.Fsync: cluster.Known[int64](4000),
			}}
			if id == 3 {
				m.Values[store.Fsync].V = 300_000
			}
			if id == 1 && minute >= 300 && minute < 305 {
				m.Values[store.Up].V, m.Values[store.Confirmed].V, m.Values[store.Size].OK = 0, 0, false
			}
			p.Members = append(p.Members, m)
		}
		for _, proposal := range r.Next(p) {
			got = append(got, proposal.Plan.Time.Format("15:04")+" "+proposal.Policy.Name+": "+in(proposal))
		}
	}
	want := []string{
		"13:41 nospace: compact, defragment m2, defragment m3, move_leader m1, defragment m1, disarm",
		"15:30 slow_leader: move_leader m3",
		"17:01 nospace:  | ",
		"17:05 nospace: compact, ",
	}
	if len(got) != len(want) {
		t.Fatalf("%q, want %q", got, want)
	}
	for i := range want {
		if !strings.HasPrefix(got[i], want[i]) {
			t.Errorf("%q, want %q", got[i], want[i])
		}
	}
}

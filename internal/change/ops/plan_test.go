package ops

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// change modifies the facts of a healthy cluster.
type change func(*Facts)

// healthy returns a cluster with that many voters, of which the first leads.
// Their database files have 300 MiB, of which 100 are unused.
func healthy(voters int, changes ...change) Facts {
	f := Facts{Now: time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC), Digests: map[cluster.ID]cluster.Digest{}, Quotas: map[cluster.ID]cluster.Quota{}}
	f.Cluster, f.Up, f.HasQuorum, f.MembershipStale = "east", true, cluster.Known(true), cluster.Known(false)
	f.Voters, f.QuorumSize = cluster.Known(voters), cluster.Known(cluster.QuorumSize(voters))
	f.Start, f.Leader = f.Now, cluster.Claim{Leader: 1, Term: 2}
	for i := range voters {
		id := cluster.ID(i + 1)
		name := "m" + id.String()
		f.Members = append(f.Members, cluster.Member{
			Label: name, ID: id, Listed: true, Started: true, Up: cluster.Known(true), Confirmed: cluster.Known(true),
			Status: &cluster.Status{MemberID: id, Version: "3.7.3", DBSize: cluster.Known[int64](300 << 20), DBInUse: cluster.Known[int64](200 << 20), Revision: cluster.Known[int64](50_000), RaftIndex: cluster.Known[uint64](60_000), Term: 2},
			Alarms: map[string]bool{},
		})
		f.List = append(f.List, cluster.ListedMember{ID: id, Name: name, PeerURLs: []string{"http://" + name + ":2380"}, ClientURLs: []string{"http://" + name + ":2379"}})
		f.Digests[id] = cluster.Digest{Values: []cluster.DigestValue{{Name: "slow_watchers"}, {Name: "compact_revision", Value: 1000}}}
		f.Quotas[id] = cluster.Quota{Bytes: 400 << 20}
	}
	for _, c := range changes {
		c(&f)
	}
	return f
}

func down(id cluster.ID) change {
	return func(f *Facts) {
		m := f.Member(id)
		m.Up, m.Confirmed, m.Status = cluster.Known(false), cluster.Opt[bool]{}, nil
	}
}

func learner(id cluster.ID) change {
	return func(f *Facts) {
		m := f.Member(id)
		m.Learner, m.Confirmed = true, cluster.Opt[bool]{}
		f.Voters.V--
		f.Learners = cluster.Known(f.Learners.V + 1)
		f.QuorumSize.V = cluster.QuorumSize(f.Voters.V)
	}
}

func full(f *Facts) {
	for i := range f.Members {
		f.Members[i].Alarms = map[string]bool{"NOSPACE": true}
	}
}

func small(f *Facts) {
	for i := range f.Members {
		f.Members[i].Status.DBInUse.V = 10 << 20
	}
}

func corrupt(f *Facts) { f.Members[1].Alarms = map[string]bool{"CORRUPT": true} }

func defragmenting(id cluster.ID) change {
	return func(f *Facts) {
		d := f.Digests[id]
		d.Values = append(slices.Clone(d.Values), cluster.DigestValue{Name: "defrag_inflight", Value: 1})
		f.Digests[id] = d
	}
}

func slowWatcher(f *Facts) {
	f.Digests[2] = cluster.Digest{Values: []cluster.DigestValue{{Name: "slow_watchers", Value: 3}}}
}

// in formats a plan in one line: its steps, or why it is refused.
func in(p Plan) string {
	if len(p.Refusals) > 0 {
		return "refused: " + strings.Join(p.Refusals, "; ")
	}
	var steps []string
	for _, s := range p.Steps {
		steps = append(steps, strings.TrimSpace(string(s.Action)+" "+s.Member))
	}
	return strings.Join(steps, ", ")
}

func TestOperationsPlanExpectedStepsOrRefuse(t *testing.T) {
	night, err := config.ParseHours("22:00-05:30")
	if err != nil {
		t.Fatal(err)
	}
	gain := func(d config.Defragment) Defragment { return Defragment{Defragment: d} }
	added := AddToCluster{Member: "new", PeerURLs: []string{"http://new:2380"}}
	for _, c := range []struct {
		name  string
		do    Operation
		facts Facts
		want  string // the whole plan, or a part of the refusal
	}{
		{"the leader comes last", Defragment{}, healthy(3), "defragment m2, defragment m3, move_leader m1, defragment m1"},
		{"a small leader does not hand over", Defragment{}, healthy(3, small), "defragment m2, defragment m3, defragment m1"},
		{"one member", Defragment{Members: []string{"m3"}}, healthy(3), "defragment m3"},
		{"no such member", Defragment{Members: []string{"m9"}}, healthy(3), `refused: the cluster has no member "m9"`},
		{"nothing to gain", gain(config.Defragment{MinGain: 200 << 20}), healthy(3), ""},
		{"nothing to gain, but no space", gain(config.Defragment{MinGain: 200 << 20, Hours: night}), healthy(3, full), "defragment m2, defragment m3, move_leader m1, defragment m1"},
		{"little of the quota", gain(config.Defragment{MinQuotaShare: 0.8}), healthy(3), ""},
		{"at noon", gain(config.Defragment{Hours: night}), healthy(3), "refused: the current time, 12:00, is outside the allowed hours 22:00-05:30"},
		{"a member is down", Defragment{}, healthy(3, down(3)), "refused: the cluster would lose its quorum without m2: m3: it is not responding"},
		{"one of five is down", Defragment{}, healthy(5, down(3)), "defragment m2, defragment m4, defragment m5, move_leader m1, defragment m1"},
		{"two of five are down", Defragment{}, healthy(5, down(3), down(4)), "refused: the cluster would lose its quorum without m2"},
		{"learners are left out", Defragment{}, healthy(4, learner(4)), "defragment m2, defragment m3, move_leader m1, defragment m1"},
		{"another defragmentation is running", Defragment{}, healthy(3, defragmenting(2)), "refused: member m2 is being defragmented"},
		{"wrong data", Defragment{}, healthy(3, corrupt), "refused: the CORRUPT alarm is active"},
		{"no quorum", Defragment{}, healthy(3, func(f *Facts) { f.HasQuorum = cluster.Known(false) }), "refused: the cluster has lost its quorum"},
		{"a single member", Defragment{}, healthy(1), "refused: with only 1 voting member, all clients have to wait while m1 is being defragmented"},
		{"a single member, accepted", Defragment{Outage: true}, healthy(1), "defragment m1"},
		{"accepting an outage does not help if a member is down", Defragment{Outage: true}, healthy(3, down(2)), "refused: the cluster would lose its quorum without m3"},

		{"the leadership moves", HandOver{"m3"}, healthy(3), "move_leader m1"},
		{"it is there already", HandOver{"m1"}, healthy(3), ""},
		{"to a member that is down", HandOver{"m3"}, healthy(3, down(3)), "refused: m3 cannot take over the leadership: it is not responding"},
		{"to a learner", HandOver{"m4"}, healthy(4, learner(4)), "refused: m4 cannot take over the leadership: it is a learner"},

		{"compaction", CompactHistory{Keep: 1000}, healthy(3), "compact"},
		{"compaction to a future revision", CompactHistory{UpTo: 50_001}, healthy(3), "refused: cannot compact to a future revision: the cluster is only at revision 50000"},
		{"compacted already", CompactHistory{Keep: 49_500}, healthy(3), ""},
		{"watchers are behind", CompactHistory{Keep: 1000}, healthy(3, slowWatcher), "refused: found 3 watchers lagging behind on m2: a compaction could drop events"},
		{"the state of the watchers is unknown", CompactHistory{}, healthy(3, func(f *Facts) { delete(f.Digests, 3) }), "refused: cannot read the metrics of m3"},
		{"watchers are ignored", CompactHistory{IgnoreWatchers: true}, healthy(3, slowWatcher), "compact"},

		{"a member is removed", RemoveFromCluster{"m3"}, healthy(3), "remove_member m3"},
		{"the leader is removed", RemoveFromCluster{"m1"}, healthy(3), "move_leader m1, remove_member m1"},
		{"a dead member is removed", RemoveFromCluster{"m3"}, healthy(3, down(3)), "remove_member m3"},
		{"a healthy member, while another one is dead", RemoveFromCluster{"m2"}, healthy(3, down(3)), "refused: m2 cannot be removed: without it, the quorum would be 2 of 2 voting members, but only 1 is healthy: m3: it is not responding"},
		{"the only member", RemoveFromCluster{"m1"}, healthy(1), "refused: m1 cannot be removed: it is the only voting member"},
		{"a learner is removed", RemoveFromCluster{"m3"}, healthy(3, learner(3)), "remove_member m3"},
		{"a member is added", added, healthy(3), "add_learner new"},
		{"only an older member could join", added, healthy(3, downgrading("3.6.0")), "refused: a downgrade is enabled"},
		{"the name is taken", AddToCluster{Member: "m2", PeerURLs: []string{"http://new:2380"}}, healthy(3), "refused: there is already a member m2"},
		{"the address is taken", AddToCluster{Member: "new", PeerURLs: []string{"http://m2:2380"}}, healthy(3), "refused: http://m2:2380 already belongs to member m2"},
		{"a learner is promoted", Promote{"m3"}, healthy(3, learner(3)), "promote_member m3"},
		{"a voter cannot be promoted", Promote{"m3"}, healthy(3), "refused: m3 cannot be promoted: it is already a voting member"},
		{"too many are down for one more vote", Promote{"m4"}, healthy(4, learner(4), down(3), down(2)), "refused: m4 cannot be promoted: after the promotion, the quorum would be 3 of 4 voting members, but only 2 would be healthy"},
		{"a dead member is replaced", Replace{"m3", added}, healthy(3, down(3)), "remove_member m3, add_learner new, await_member new, promote_member new"},
		{"a dead member is replaced under the same name", Replace{"m3", AddToCluster{Member: "m3", PeerURLs: []string{"http://m3:2380"}}}, healthy(3, down(3)), "remove_member m3, add_learner m3, await_member m3, promote_member m3"},
		{"a dead member is replaced by one that etcd would reject", Replace{"m3", AddToCluster{Member: "new", PeerURLs: []string{"127.0.0.1:2380"}}}, healthy(3, down(3)), `refused: m3 cannot be replaced because new would be unable to join: "127.0.0.1:2380" is not a peer URL`},
		{"a healthy member is replaced", Replace{"m1", added}, healthy(3), "add_learner new, await_member new, promote_member new, move_leader m1, remove_member m1"},

		{"no space", RepairNoSpace{Keep: 100}, healthy(3, full), "compact, defragment m2, defragment m3, move_leader m1, defragment m1, disarm"},
		{"space", RepairNoSpace{}, healthy(3), ""},
	} {
		p := c.do.Plan(c.facts)
		got := in(p)
		if refused := strings.HasPrefix(c.want, "refused: "); got != c.want && (!refused || !strings.HasPrefix(got, c.want)) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if p.Allowed() != (got != "" && !strings.HasPrefix(got, "refused: ")) {
			t.Errorf("%s: allowed is %t", c.name, p.Allowed())
		}
	}
}

// TestNoSpaceIsDisarmedOnlyIfMembersHaveRoom: an alarm is disarmed only if every member that may be running is known to have space.
func TestNoSpaceIsDisarmedOnlyIfMembersHaveRoom(t *testing.T) {
	for name, c := range map[string]struct {
		change change
		want   string // part of the error; empty for none
	}{
		"enough":            {func(*Facts) {}, ""},
		"too little":        {func(f *Facts) { f.Quotas[2] = cluster.Quota{Bytes: 301 << 20} }, "The database of m2 uses"},
		"an unknown quota":  {func(f *Facts) { delete(f.Quotas, 2) }, "db_quota_bytes"},
		"an unknown size":   {func(f *Facts) { down(3)(f); f.Member(3).Unreached = true }, "m3 is unknown"},
		"one is down":       {down(3), ""},
		"no limit at all":   {func(f *Facts) { f.Quotas[2] = cluster.Quota{Bytes: math.Inf(1)} }, ""},
		"one never started": {func(f *Facts) { down(3)(f); f.Member(3).Started = false }, ""},
	} {
		f := healthy(3, c.change)
		if err := f.checkSpace(RepairNoSpace{}); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The estimate uses earlier defragmentations unless the member had far less data then.
func TestDowntimeEstimateUsesComparableEarlierRuns(t *testing.T) {
	for sum, want := range map[float64]string{3: "1.5 s, the mean of 2 earlier runs", 0.2: "4.0 s, estimated from its size"} {
		f := healthy(3)
		f.Digests[2] = cluster.Digest{Histograms: []cluster.DigestHistogram{{Name: "defrag_duration_seconds", Count: 2, Sum: sum}}}
		db, _ := databaseSizesOf(f.Member(2))
		still, basis := f.estimateDowntime(2, db)
		if got := display.Seconds(still) + ", " + basis; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// TestDefragmentWarnsAboutLivenessProbe: on large Kubernetes clusters, the plan mentions the liveness probe.
func TestDefragmentWarnsAboutLivenessProbe(t *testing.T) {
	for size, want := range map[int64]bool{200 << 20: false, 4 << 30: true} {
		f := healthy(3, func(f *Facts) { f.Kubernetes, f.Members[1].Status.DBInUse.V = true, size })
		if p := (Defragment{}).Plan(f); strings.Contains(strings.Join(p.Advice, ""), "liveness") != want {
			t.Errorf("with %d bytes: %q", size, p.Advice)
		}
	}
}

// TestCompactPlanNotesWhenKubernetesCompacts: the plan calls a compaction useless only as long as Kubernetes does it.
func TestCompactPlanNotesWhenKubernetesCompacts(t *testing.T) {
	for name, c := range map[string]struct {
		ago  time.Duration // since the last compaction; 0 if there was none since the start a day ago
		want bool
	}{"regular": {4 * time.Minute, true}, "stopped": {time.Hour, false}, "never": {0, false}} {
		f := healthy(1)
		last := float64(0)
		if c.ago > 0 {
			last = float64(f.Now.Add(-c.ago).Unix())
		}
		f.Kubernetes = true
		f.Digests[1] = cluster.Digest{Values: []cluster.DigestValue{
			{Name: "slow_watchers"},
			{Name: "start_time_seconds", Value: float64(f.Now.Add(-24 * time.Hour).Unix())},
			{Name: "last_compaction_timestamp_seconds", Value: last},
			{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.KV", "Compact", "OK"}, Value: 280},
		}}
		if p := (CompactHistory{}).Plan(f); strings.Contains(strings.Join(p.Advice, ""), "little to gain") != c.want {
			t.Errorf("%s: %q", name, p.Advice)
		}
	}
}

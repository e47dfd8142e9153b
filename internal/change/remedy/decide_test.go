package remedy

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

// change modifies a healthy cluster.
type change func(*fleet.View)

// healthy returns a cluster of that many members with fast disks, of which m1 leads. They use
// 200 MiB of databases of 220 MiB, with a quota of 1 GiB. There is a tested backup of today.
func healthy(members int, changes ...change) fleet.View {
	v := fleet.View{
		Quotas: map[cluster.ID]cluster.Quota{}, Disks: map[cluster.ID]cluster.Disk{}, Endpoints: map[cluster.ID]string{1: "http://m1:2379"},
		Thresholds: config.Thresholds{}.Effective(members, true),
		Backups:    &fleet.Backups{OK: true, Proof: true, Count: 1, CountProven: 1, Proven: noon.Add(-time.Hour)},
	}
	v.Verdict = cluster.Verdict{
		Cluster: "east", Start: noon, Up: true, HasQuorum: cluster.Known(true), MembershipStale: cluster.Known(false), Leader: cluster.Claim{Leader: 1, Term: 2},
		Voters: cluster.Known(members), QuorumSize: cluster.Known(cluster.QuorumSize(members)), FailureTolerance: cluster.Known(members - cluster.QuorumSize(members)),
	}
	for i := range members {
		id := cluster.ID(i + 1)
		v.Verdict.Members = append(v.Verdict.Members, cluster.Member{
			Label: "m" + id.String(), ID: id, Listed: true, Started: true, Up: cluster.Known(true), Confirmed: cluster.Known(true), Lag: cluster.Known[uint64](0),
			Status: &cluster.Status{Version: "3.7.3", DBSize: cluster.Known[int64](220 << 20), DBInUse: cluster.Known[int64](200 << 20), Revision: cluster.Known[int64](50_000)},
		})
		v.Verdict.List = append(v.Verdict.List, cluster.ListedMember{ID: id, Name: "m" + id.String()})
		v.Quotas[id] = cluster.Quota{Bytes: 1 << 30}
		v.Disks[id] = cluster.Disk{WALFsync: cluster.Known(0.004)}
		v.Digests = append(v.Digests, fleet.Digest{Member: "m" + id.String(), Digest: digest("slow_watchers", 0)})
	}
	for _, c := range changes {
		c(&v)
	}
	return v
}

func digest(name string, value float64) cluster.Digest {
	return cluster.Digest{At: noon, Values: []cluster.DigestValue{{Name: name, Value: value}}}
}

func full(v *fleet.View) {
	v.Verdict.Members[0].Alarms = map[string]bool{"NOSPACE": true}
	v.Quotas[1] = cluster.Quota{Bytes: 220 << 20}
}

func fragmented(v *fleet.View) {
	for i := range v.Verdict.Members {
		v.Verdict.Members[i].Status.DBSize.V = 700 << 20
	}
}

func slow(ids ...cluster.ID) change {
	return func(v *fleet.View) {
		for _, id := range ids {
			v.Disks[id] = cluster.Disk{WALFsync: cluster.Known(0.256)}
		}
	}
}

func down(id cluster.ID) change {
	return func(v *fleet.View) {
		m := &v.Verdict.Members[id-1]
		m.Up, m.Confirmed, m.Status = cluster.Known(false), cluster.Opt[bool]{}, nil
		v.Verdict.FailureTolerance.V--
	}
}

func learner(lag uint64) change {
	return func(v *fleet.View) {
		m := &v.Verdict.Members[len(v.Verdict.Members)-1]
		m.Learner, m.Confirmed, m.Lag.V = true, cluster.Opt[bool]{}, lag
		voters := len(v.Verdict.Members) - 1
		v.Verdict.Voters.V, v.Verdict.QuorumSize.V, v.Verdict.FailureTolerance.V = voters, cluster.QuorumSize(voters), voters-cluster.QuorumSize(voters)
	}
}

func running(version string) change {
	return func(v *fleet.View) {
		for i := range v.Verdict.Members {
			v.Verdict.Members[i].Status.Version = version
		}
	}
}

// in formats a proposal in one line: its steps, and what speaks against them.
func in(p Proposal) string {
	var steps []string
	for _, s := range p.Plan.Steps {
		steps = append(steps, strings.TrimSpace(string(s.Action)+" "+s.Member))
	}
	text := strings.Join(steps, ", ")
	if len(p.Held) > 0 {
		text += " | " + strings.Join(p.Held, "; ")
	}
	return text
}

// bundled returns the bundled policy for a problem.
func bundled(t *testing.T, trigger string) config.Policy {
	t.Helper()
	r := config.Remediation{Enabled: true, Policies: config.BundledPolicies()}
	for _, p := range r.For("east", nil) {
		if p.Trigger == trigger {
			return p
		}
	}
	t.Fatalf("there is no policy for %s", trigger)
	return config.Policy{}
}

func TestDecideProposesOrBlocksRemedies(t *testing.T) {
	const whole = "defragment m2, defragment m3, move_leader m1, defragment m1"
	for _, c := range []struct {
		name, trigger string
		view          fleet.View
		want          string // "" for no proposal
	}{
		{"there is space", "nospace", healthy(3), ""},
		{"there is no space", "nospace", healthy(3, full), "compact, " + whole + ", disarm"},
		{"no space, and a member is down", "nospace", healthy(3, full, down(3)), " | the cluster would lose its quorum without m2: m3: it is not responding; not every member is healthy: m3: it is not responding; the cluster might not survive the loss of a member"},
		{"no space is not a matter of fragmentation", "fragmentation", healthy(3, full, fragmented), ""},
		{"a single member", "nospace", healthy(1, full), " | with only 1 voting member, all clients have to wait while m1 is being defragmented; the cluster might not survive the loss of a member"},

		{"little to gain", "fragmentation", healthy(3), ""},
		{"much to gain", "fragmentation", healthy(3, fragmented), whole},
		{"the quota is not known", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { clear(v.Quotas) }), ""},
		{"a learner catches up", "fragmentation", healthy(4, fragmented, learner(90_000)), whole + " | not every member is healthy: m4: it is 90000 raft entries behind"},
		{"an old release", "fragmentation", healthy(3, fragmented, running("3.5.22")), whole + " | m1 runs etcd 3.5.22: The database can be corrupted if a snapshot arrives during a defragmentation. Fixed in 3.5.23."},
		{"an upgrade", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Verdict.Members[2].Status.Version = "3.6.16" }), whole + " | the members run different versions"},
		{"a downgrade", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Verdict.Members[2].Status.DowngradeEnabled = cluster.Known(true) }), whole + " | a downgrade is under way"},
		{"a backup is being taken", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Digests[1].Digest = digest("active_snapshots", 1) }), whole + " | a backup is being taken from m2, or it is sending a snapshot to another member"},
		{"a defragmentation is running", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Digests[1].Digest = digest("defrag_inflight", 1) }), " | member m2 is being defragmented: wait until it responds again, then repeat this command"},
		{"an election", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Track.LeaderSince = cluster.Known(noon.Add(-time.Minute)) }), whole + " | the leader changed less than 5 minutes ago"},
		{"different data", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Hash = &fleet.HashReport{Mismatch: cluster.Known(true)} }), whole + " | the members have different data"},
		{"no backups", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Backups = nil }), whole + " | no backups are configured, and this action cannot be undone"},
		{"backups cannot be read", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Backups = &fleet.Backups{} }), whole + " | the backups cannot be read, and this action cannot be undone"},
		{"an old backup", "fragmentation", healthy(3, fragmented, func(v *fleet.View) { v.Backups.Proven = noon.Add(-48 * time.Hour) }), whole + " | no backup from the last 26h has passed a test restore, and this action cannot be undone"},

		{"a fast leader", "slow_leader", healthy(3), ""},
		{"a slow leader", "slow_leader", healthy(3, slow(1)), "move_leader m1"},
		{"a slow leader, without backups", "slow_leader", healthy(3, slow(1), func(v *fleet.View) { v.Backups = nil }), "move_leader m1"},
		{"a slow follower", "slow_leader", healthy(3, slow(2)), ""},
		{"all disks are slow", "slow_leader", healthy(3, slow(1, 2, 3)), ""},
		{"the fast followers are down", "slow_leader", healthy(3, slow(1, 2), down(3)), ""},

		{"no learner", "learner", healthy(3), ""},
		{"a learner has caught up", "learner", healthy(4, learner(3)), "promote_member m4"},
		{"a learner is behind", "learner", healthy(4, learner(90_000)), ""},
	} {
		p, ok := Decide(Case{View: c.view, Policy: bundled(t, c.trigger), Since: noon.Add(-time.Hour), Now: noon})
		if got := in(p); got != c.want || ok != (c.want != "") {
			t.Errorf("%s: %t, %q, want %q", c.name, ok, got, c.want)
		}
	}
}

// TestProposalIsBlockedOutsidePolicyHours: a policy waits for its hours.
func TestProposalIsBlockedOutsidePolicyHours(t *testing.T) {
	p := bundled(t, "slow_leader")
	p.Hours, _ = config.ParseHours("22:00-05:30")
	for hour, want := range map[int]string{12: "move_leader m1 | the current time, 12:00, is outside the policy's hours (22:00-05:30)", 23: "move_leader m1"} {
		now := noon.Add(time.Duration(hour-12) * time.Hour)
		if got, _ := Decide(Case{View: healthy(3, slow(1)), Policy: p, Since: noon.Add(-time.Hour), Now: now}); in(got) != want {
			t.Errorf("at %d: %q, want %q", hour, in(got), want)
		}
	}
}

// TestTriggersActionsAndFiguresMatchConfig checks that every trigger, action and figure in package config is implemented here, and vice versa.
func TestTriggersActionsAndFiguresMatchConfig(t *testing.T) {
	var triggers, doing []string
	for _, p := range config.Triggers {
		triggers, doing = append(triggers, p.Name), append(doing, p.Actions...)
	}
	slices.Sort(doing)
	for name, same := range map[string]bool{
		"triggers": equal(triggers, slices.Collect(maps.Keys(detectors))),
		"actions":  equal(slices.Compact(doing), slices.Collect(maps.Keys(actions))),
		"figures":  equal(slices.Clone(config.Figures), slices.Collect(maps.Keys(figureReaders))),
	} {
		if !same {
			t.Errorf("%s differ from those in internal/config", name)
		}
	}
}

func equal(a, b []string) bool {
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

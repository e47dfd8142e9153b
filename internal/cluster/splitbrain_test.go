package cluster

import (
	"slices"
	"testing"
)

// Two confirmed leaderships, and situations that only look like it.
func TestJudgeSplitBrain(t *testing.T) { check(t, splitBrains) }

var (
	// m2 was isolated and restarted with --force-new-cluster. Both halves keep
	// the cluster ID, and both accept writes.
	forced = three.round(up(m1).leads(2), up(m2).leads(3), up(m3).follows(m1, 2))
	// The data directory of a single member was copied and started twice.
	cloned = one.round(up(m1).leads(2), up(m1).leads(3).on("http://x1:2379"))
	// Copies of a stopped member start in the same term. Only later writes
	// distinguish them: a linearizable read never returns an older revision than
	// an earlier one.
	copied = one.round(up(m1).leads(3).revision(70), up(m1).leads(3).revision(50).on("http://x1:2379"))
)

var splitBrains = []row{
	{"force-new-cluster: one cluster ID, two terms, both confirmed twice", forced.repeated(), `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 1
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"an election between two reads is over in the second pass", three.round(
		up(m1).leads(2), up(m2).leads(3), up(m3).follows(m2, 3)).
		secondPass(up(m1).follows(m2, 3), up(m2).leads(3), up(m3).follows(m2, 3)), `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"elections in both passes: no two leaderships lasted", three.round(
		up(m1).leads(2), up(m2).leads(3), up(m3).follows(m2, 3)).
		secondPass(up(m1).follows(m3, 4), up(m2).follows(m3, 4), up(m3).leads(4)), `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"a deposed leader, whose read hangs in the second pass", forced.
		secondPass(up(m1).leads(2).hangs(), up(m2).leads(3), up(m3).follows(m2, 3)), `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"caught up from a raft snapshot: the right leader, in an old term", three.round(
		up(m1).leads(5), up(m2).follows(m1, 5), up(m3).follows(m1, 2)).repeated(), `
		quorum 1, m1 leads in term 5, claims 1, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0`},
	{"no time was left for the second pass", forced, `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"a clone that leads in another term", cloned.repeated(), `
		quorum 1, m1 leads in term 3, claims 2, split brain 0 1
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m1-a1 up 1, confirmed 1, partition 0, leads`},
	{"one member at two addresses, re-elected between the looks", cloned.
		secondPass(up(m1).leads(3), up(m1).leads(3).on("http://x1:2379")), `
		quorum 1, m1 leads in term 3, claims 1, split brain 0 0
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads`},
	{"a clone in the same term, with different data", copied.repeated(), `
		quorum 1, m1 leads in term 3, claims 2, split brain 0 1
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m1-a1 up 1, confirmed 1, partition 0, leads`},
	{"one busy member at two addresses", copied.
		secondPass(up(m1).leads(3).revision(90), up(m1).leads(3).revision(70).on("http://x1:2379")), `
		quorum 1, m1 leads in term 3, claims 1, split brain 0 0
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads`},
	{"a third address, whose read hangs, does not merge the clones", one.round(
		up(m1).leads(2).hangs().on("http://a:2379"), up(m1).leads(2), up(m1).leads(3).on("http://x1:2379")).repeated(), `
		quorum 1, m1 leads in term 3, claims 2, split brain 0 1
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m1-a1 up 1, confirmed 1, partition 0, leads`},
	{"an alarm is raised on a member, and so on its clone", one.round(
		up(m1).leads(2).alarm("NOSPACE", m1), up(m1).leads(3).on("http://x1:2379")).repeated(), `
		quorum 1, m1 leads in term 3, claims 2, split brain 0 1
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads, NOSPACE
		m1-a1 up 1, confirmed 1, partition 0, leads, NOSPACE`},
	// The proxy sent Status to the deposed leader, twice, and the read to a
	// member of the majority: that confirms no leadership.
	{"Status and read of different members behind a proxy", three.round(
		up(m1).leads(2).servedBy(m3).on("http://proxy:2379"), up(m2).leads(3), up(m3).follows(m2, 3)).repeated(), `
		quorum 1, m2 leads in term 3, claims 2, split brain 0 0
		voters 3, up 3, confirmed -, quorum size 2, tolerance -
		m1 up 1, confirmed -, partition -, leads
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
}

// More than one cluster in one list of endpoints.
func TestJudgeEndpointsFromDifferentClusters(t *testing.T) { check(t, twoClusters) }

var twoClusters = []row{
	{"a stray endpoint of another cluster counts for the split brain only", three.round(
		up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2), up(m4).in(c2).leads(9).alarm("NOSPACE", m1)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 1 0, clusters [c1 c2], about c1
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0`},
	{"a tie goes to the lower ID", one.round(up(m1).leads(2), up(m2).in(c2).leads(9)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 1 0, clusters [c1 c2], about c1
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads`},
	{"the majority takes precedence over the lower ID", started(m2, m3).round(
		up(m2).in(c2).leads(9), up(m3).in(c2).follows(m2, 9), up(m1).leads(2)), `
		quorum 1, m2 leads in term 9, claims 1, split brain 1 0, clusters [c1 c2], about c2
		voters 2, up 2, confirmed 2, quorum size 2, tolerance 0
		m2 up 1, confirmed 1, partition 0, leads
		m3 up 1, confirmed 1, partition 0`},
	{"silent members still belong to their cluster, which has lost its quorum", three.round(
		up(m1).leaderless(2), killed(m2), killed(m3), up(m4).in(c2).leads(9), up(m5).in(c2).follows(m4, 9)).
		lists(three.returnedBy(m1)), `
		quorum 0, claims 0, split brain 1 0, clusters [c1 c2], about c1
		voters 3, up 1, confirmed 0, quorum size 2, tolerance -2, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up 0, confirmed 0, partition -, refused
		m3 up 0, confirmed 0, partition -, refused`},
	{"restored from a snapshot: the cluster that answers replaces the old one", one.round(
		up(m1).in(c2).leads(2), killed(m2), killed(m3)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		http://m2:2379 refused
		http://m3:2379 refused`},
	{"a rival does not replace a cluster whose members are silent", one.round(
		up(m4).in(c2).leads(9), killed(m1), killed(m2)).rivals(c1, c2), `
		quorum - no_answer, claims -, split brain 1 0, clusters [c1 c2], about c1
		voters -
		a1 up 0, confirmed 0, partition -, refused
		a2 up 0, confirmed 0, partition -, refused`},
	{"not even if both have the same number of members left", one.round(
		up(m4).in(c2).leads(9), killed(m1)).rivals(c1, c2), `
		quorum - no_answer, claims -, split brain 1 0, clusters [c1 c2], about c1
		voters -
		a1 up 0, confirmed 0, partition -, refused`},
	{"a silent endpoint that had moved to the new cluster before is no rival", one.round(
		up(m4).in(c2).leads(9), killed(m1).in(c2), killed(m2).in(c2)).rivals(c1, c2), `
		quorum 1, a4 leads in term 9, claims 1, split brain 0 0
		voters -
		a1 up 0, confirmed 0, partition -, refused
		a2 up 0, confirmed 0, partition -, refused
		a4 up 1, confirmed 1, partition 0, leads`},
	{"discovered endpoints do not count", one.round(
		up(m5).in(c2).leads(9), up(m1).leads(2).discovered(), up(m2).follows(m1, 2).discovered()).lists(started(m5).returnedIn(c2, m5)), `
		quorum 1, m5 leads in term 9, claims 1, split brain 1 0, clusters [c1 c2], about c2
		voters 1, up 1, confirmed 1, quorum size 1, tolerance 0
		m5 up 1, confirmed 1, partition 0, leads`},
	{"both are silent: the one that most endpoints belonged to", noList.round(
		killed(m1).in(c1), killed(m2).in(c2), killed(m3).in(c2)), `
		quorum - no_answer, claims -, split brain - -, unreachable
		voters -
		a2 up 0, confirmed 0, partition -, refused
		a3 up 0, confirmed 0, partition -, refused
		http://m1:2379 refused`},
}

func TestEndpointsToRecheck(t *testing.T) {
	for _, tt := range []struct {
		name string
		seen round
		want []string
	}{
		{"healthy", three.round(up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2)), nil},
		{"no member answers", three.round(killed(m1), killed(m2)), nil},
		{
			"a claim without a confirmed read does not count",
			three.round(up(m1).leads(2).hangs(), up(m2).leads(3), up(m3).follows(m2, 3)), nil,
		},
		{
			"two confirmed leaderships: all endpoints that confirm one",
			three.round(up(m1).leads(2), up(m2).leads(3), frozen(m3)),
			[]string{urlOf(m1), urlOf(m2)},
		},
		{
			"same leader in another term: there was an election",
			three.round(up(m1).leads(2), up(m2).follows(m1, 3)),
			[]string{urlOf(m1), urlOf(m2)},
		},
		{
			"two clusters with one leader each: no second pass",
			three.round(up(m1).leads(2), up(m2).in(c2).leads(3)), nil,
		},
		{
			"one identity, two revisions",
			one.round(up(m1).leads(2).revision(5), up(m1).leads(2).revision(6).on("http://x1:2379")),
			[]string{urlOf(m1), "http://x1:2379"},
		},
		{
			"one identity, one revision",
			one.round(up(m1).leads(2), up(m1).leads(2).on("http://x1:2379")), nil,
		},
		{
			"two members, two revisions",
			three.round(up(m1).leads(2).revision(5), up(m2).follows(m1, 2).revision(6)), nil,
		},
		{
			"Status and read from different members behind a proxy confirm no leadership",
			three.round(up(m1).leads(2).servedBy(m3), up(m2).leads(3)), nil,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := EndpointsToRecheck(tt.seen.Observation); !slices.Equal(got, tt.want) {
				t.Errorf("queries %v again, want %v", got, tt.want)
			}
		})
	}
}

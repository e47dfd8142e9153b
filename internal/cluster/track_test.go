package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestTrackReportsChangesBetweenRounds counts the changes over several rounds, each one described in a word.
func TestTrackReportsChangesBetweenRounds(t *testing.T) {
	t.Parallel()
	one, two := []ListedMember{{ID: 1}}, []ListedMember{{ID: 1}, {ID: 2}}
	rounds := map[string]Verdict{
		"one":         {MainCluster: 0xa, List: one, MembershipStale: Known(false)},
		"two":         {MainCluster: 0xa, List: two, MembershipStale: Known(false)},
		"restored":    {MainCluster: 0xb, List: two, MembershipStale: Known(false)},
		"unconfirmed": {MainCluster: 0xb, List: one, MembershipStale: Known(true)},
		"unknown":     {},
		"elected":     {Leader: Claim{Leader: 1, Term: 2}},
		"again":       {Leader: Claim{Leader: 1, Term: 3}},
		"first":       {MainCluster: 0xa, List: one, MembershipStale: Known(false), Leader: Claim{Leader: 1, Term: 2}},
		"second":      {MainCluster: 0xb, List: one, MembershipStale: Known(false), Leader: Claim{Leader: 2, Term: 2}},
		"next":        {MainCluster: 0xb, List: one, MembershipStale: Known(false), Leader: Claim{Leader: 1, Term: 3}},
	}
	for _, tt := range []struct{ rounds, want string }{
		{"one one unknown one", ""},
		{"unknown one two", "membership_changed"},
		{"two one two", "membership_changed membership_changed"},
		{"two restored restored", "cluster_replaced"},
		{"one restored", "cluster_replaced"}, // not the added member as well
		{"two unconfirmed restored", "cluster_replaced"},
		{"two unconfirmed two", ""},
		{"elected unknown elected again", "leader_changed"},
		{"first second next", "cluster_replaced leader_changed"}, // a new cluster has a leader, but no election
	} {
		var track Track
		var got []string
		for i, name := range strings.Fields(tt.rounds) {
			v := rounds[name]
			v.Start = time.Unix(int64(i), 0)
			next, changes := track.Next(v)
			if late, none := next.Next(Verdict{Start: v.Start.Add(-time.Second), MainCluster: 0xc, MembershipStale: Known(false)}); len(none) > 0 || fmt.Sprint(late) != fmt.Sprint(next) {
				t.Errorf("%s: a late round changes %v to %v", tt.rounds, next, late)
			}
			track = next
			for _, c := range changes {
				got = append(got, string(c.Kind))
			}
		}
		if !slices.Equal(got, strings.Fields(tt.want)) {
			t.Errorf("%s: changes %v, want %s", tt.rounds, got, tt.want)
		}
		if n := track.LeaderChanges + track.MembershipChanges; n != uint64(len(got)) {
			t.Errorf("%s: counted %d changes, reported %v", tt.rounds, n, got)
		}
	}
}

func TestTrackRemembersTheClusterThatRespondedLast(t *testing.T) {
	t.Parallel()
	rounds := map[string]Verdict{
		"a":    {MainCluster: 0xa, HasQuorum: Known(true)},
		"b":    {MainCluster: 0xb, HasQuorum: Known(true)},
		"lost": {MainCluster: 0xa, HasQuorum: Known(false)},
		"gone": {},
	}
	for names, want := range map[string]ID{"gone": 0, "lost gone": 0xa, "a gone": 0xa, "a b": 0xb, "a gone b gone": 0xb} {
		var track Track
		for name := range strings.FieldsSeq(names) {
			track, _ = track.Next(rounds[name])
		}
		if track.LastCluster != want {
			t.Errorf("%s: the last cluster is %v, want %v", names, track.LastCluster, want)
		}
	}
}

package fleet

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

var began = time.Unix(1000, 0)

// round returns the verdict on a healthy cluster of three, that many seconds
// after the first round.
func round(seconds int, change ...func(*cluster.Verdict)) cluster.Verdict {
	v := cluster.Verdict{
		Cluster: "prod", Start: began.Add(time.Duration(seconds) * time.Second), Up: true, HasQuorum: cluster.Known(true),
		Voters: cluster.Known(3), VotersUp: cluster.Known(3), Leader: cluster.Claim{Leader: 1, Term: 2},
		Members: []cluster.Member{{ID: 1, Label: "m1", Status: &cluster.Status{Version: "3.6.16", Revision: cluster.Known[int64](7)}}, {ID: 2, Label: "m2"}},
	}
	for _, f := range change {
		f(&v)
	}
	return v
}

func failing(endpoint string, why cluster.Reason) func(*cluster.Verdict) {
	return func(v *cluster.Verdict) {
		v.Failed = append(v.Failed, cluster.EndpointFailure{
			Endpoint: endpoint, Member: "m2", Failure: cluster.Failure{Reason: why, Text: "it says so"},
		})
	}
}

func noQuorum(v *cluster.Verdict)      { v.HasQuorum, v.VotersUp = cluster.Known(false), cluster.Known(1) }
func quorumUnknown(v *cluster.Verdict) { v.HasQuorum = cluster.Opt[bool]{} }
func silent(v *cluster.Verdict)        { v.Up, v.HasQuorum = false, cluster.Opt[bool]{} }

func turn(seconds int, hasQuorum bool) cluster.Progress {
	return cluster.Progress{Turns: []cluster.Turn{{At: round(seconds).Start, HasQuorum: hasQuorum}}}
}

func splitByLeaders(v *cluster.Verdict) {
	v.SplitBrain.Leaders, v.ClusterIDs = cluster.Known(true), []cluster.ID{1}
}

func splitOver(v *cluster.Verdict) {
	v.SplitBrain = cluster.SplitBrain{ClusterID: cluster.Known(false), Leaders: cluster.Known(false)}
}

func answering(endpoints ...string) []cluster.Answer {
	var answers []cluster.Answer
	for _, e := range endpoints {
		answers = append(answers, cluster.Answer{Endpoint: e, Status: &cluster.Status{}})
	}
	return answers
}

// seenBefore returns the state after these rounds.
func seenBefore(rounds ...cluster.Verdict) lastState {
	var k lastState
	for _, v := range rounds {
		k = k.next(v, nil)
	}
	return k
}

func memberIs(change func(*cluster.Member)) func(*cluster.Verdict) {
	return func(v *cluster.Verdict) {
		v.Members = slices.Clone(v.Members)
		change(&v.Members[1])
	}
}

var (
	isUp     = memberIs(func(m *cluster.Member) { m.Started, m.Up = true, cluster.Known(true) })
	isDown   = memberIs(func(m *cluster.Member) { m.Started, m.Up = true, cluster.Known(false) })
	isCutOff = memberIs(func(m *cluster.Member) { m.Partition = cluster.Known(true) })
	isJoined = memberIs(func(m *cluster.Member) { m.Partition = cluster.Known(false) })
	isFull   = memberIs(func(m *cluster.Member) { m.Alarms = map[string]bool{"NOSPACE": true, "CORRUPT": false} })
	isEmpty  = memberIs(func(m *cluster.Member) { m.Alarms = map[string]bool{"NOSPACE": false, "CORRUPT": false} })
	isNew    = memberIs(func(m *cluster.Member) { m.Status = &cluster.Status{Version: "3.7.0"} })
	isOld    = memberIs(func(m *cluster.Member) { m.Status = &cluster.Status{Version: "3.6.16"} })
)

func isRemovedFull(v *cluster.Verdict) {
	v.Members = slices.Clone(v.Members[:1])
	v.Members[0].Alarms = map[string]bool{"NOSPACE": false, "CORRUPT": false}
	v.StrayAlarms = []cluster.Alarm{{Member: 2, Type: "NOSPACE"}}
}

// TestClusterStateChangesProduceEvents has one row for each thing that a round can show. Events are written
// as in the log, followed by the message for people.
func TestClusterStateChangesProduceEvents(t *testing.T) {
	t.Parallel()
	joined, voter := cluster.ListedMember{ID: 2, IsLearner: true}, cluster.ListedMember{ID: 2}
	for _, tt := range []struct {
		name string
		transition
		want string
	}{
		{"the first round", transition{after: round(0, failing("http://b", cluster.ReasonRefused), isDown), endpoints: 2}, `
			info connected members=2 voters=3 quorum=true leader=m1 version=3.6.16 revision=7: Connected: 2 members, leader m1, version 3.6.16, revision 7
			warning member is down member=m2 reason=refused: m2 is down: refused
			warning endpoint status request failed member=m2 endpoint=http://b reason=refused err=it says so: http://b did not return its status: refused`},
		{"etcd rejects the first round", transition{after: round(0, quorumUnknown, func(v *cluster.Verdict) { v.Members = nil }, failing("http://b", cluster.ReasonAuth)), endpoints: 1}, `
			warning endpoint status request failed member=m2 endpoint=http://b reason=auth err=it says so: http://b did not return its status: auth`},
		{"no member answers the first round", transition{after: round(0, silent), endpoints: 2}, `
			critical cluster is not responding endpoints=2: No endpoint is responding`},
		{"the first round finds no quorum", transition{after: round(0, noQuorum), progress: turn(0, false)}, `
			info connected members=2 voters=3 quorum=false leader=m1 version=3.6.16 revision=7: Connected: 2 members, leader m1, version 3.6.16, revision 7
			critical quorum lost voters=3 voters_up=1: The quorum is lost: 1 of 3 voters up`},
		{"nothing changed", transition{
			before: round(0, failing("http://b", cluster.ReasonRefused)), lastState: seenBefore(round(0, isDown, isFull, isCutOff, splitByLeaders)),
			after: round(1, failing("http://b", cluster.ReasonRefused), isDown, isFull, isCutOff, splitByLeaders),
		}, ""},
		{"all members stop answering", transition{before: round(0), after: round(1, silent)}, `
			critical cluster is not responding endpoints=0: No endpoint is responding`},
		{"and returns", transition{before: round(1, silent), after: round(2)}, `
			info cluster is responding again: The cluster is responding again`},
		{"the quorum is lost", transition{before: round(0), after: round(1, noQuorum), progress: turn(1, false)}, `
			critical quorum lost voters=3 voters_up=1: The quorum is lost: 1 of 3 voters up`},
		{"the quorum is restored after rounds that could not determine it", transition{
			before: round(2, quorumUnknown), after: round(3), progress: turn(3, true),
		}, `
			info quorum restored voters=3 voters_up=3: The quorum is restored: 3 of 3 voters up`},
		{"the quorum is restored during a round that counted the voters before", transition{
			before: round(1, noQuorum), after: round(2, func(v *cluster.Verdict) { v.VotersUp = cluster.Known(1) }), progress: turn(2, true),
		}, `
			info quorum restored voters=3: The quorum is restored`},
		{"it turns out that there is a quorum", transition{before: round(0, quorumUnknown), after: round(1)}, ""},
		{"a long round finds out, and a short one that began later has ended", transition{
			before: round(2, quorumUnknown), after: round(1, noQuorum, failing("http://b", cluster.ReasonTimeout), isDown), progress: turn(1, false),
		}, `
			critical quorum lost voters=3 voters_up=1: The quorum is lost: 1 of 3 voters up`},
		{"a round that is too late to matter", transition{before: round(2), after: round(1, silent, noQuorum)}, ""},
		{"split brain", transition{before: round(0), after: round(1, splitByLeaders)}, `
			critical split brain cluster_ids=1 leaders=true: Split brain: two or more leaders are confirmed at the same time`},
		{"split brain is over", transition{before: round(0), lastState: seenBefore(round(0, splitByLeaders)), after: round(1, splitOver)}, `
			info split brain resolved: The split brain is resolved`},
		{"split brain, and a round that cannot determine it", transition{before: round(0), lastState: seenBefore(round(0, splitByLeaders)), after: round(1)}, ""},
		{"a member that was in an unknown state is up again", transition{
			before: round(1), lastState: seenBefore(round(0, isDown), round(1)), after: round(2, isUp),
		}, `
			info member is up again member=m2: m2 is up again`},
		{"a member starts, is cut off and raises an alarm", transition{before: round(0), lastState: seenBefore(round(0)), after: round(2, isUp, isCutOff, isFull)}, `
			info member started member=m2: m2 has started
			warning member appears to be cut off from its peers member=m2: m2 is responding, but appears to be cut off from the other members
			critical alarm raised member=m2 alarm=NOSPACE: m2 raised the NOSPACE alarm`},
		{"all of that is over, and it was upgraded", transition{
			before: round(0), lastState: seenBefore(round(0, isOld, isCutOff, isFull)), after: round(2, isNew, isJoined, isEmpty),
		}, `
			info member is no longer cut off member=m2: m2 is no longer cut off
			info version changed member=m2 from=3.6.16 to=3.7.0: m2 is now running 3.7.0 (previously 3.6.16)
			info alarm cleared member=m2 alarm=NOSPACE: The NOSPACE alarm on m2 was cleared`},
		{"a member with an alarm is removed, and the alarm stays", transition{
			before: round(0), lastState: seenBefore(round(0, isFull)), after: round(1, isRemovedFull),
		}, ""},
		{"an endpoint fails for another reason", transition{
			before: round(0, failing("http://b", cluster.ReasonRefused)),
			after:  round(1, failing("http://b", cluster.ReasonTimeout)),
		}, `
			warning endpoint status request failed member=m2 endpoint=http://b reason=timeout err=it says so: http://b did not return its status: timeout`},
		// An endpoint that failed and was then removed by a reload has not
		// recovered.
		{"one endpoint is responding again, one is no longer asked", transition{
			before: round(0, failing("http://back", cluster.ReasonRefused), failing("http://gone", cluster.ReasonRefused), failing("http://dead", cluster.ReasonRefused)),
			after:  round(1, failing("http://dead", cluster.ReasonRefused)), answers: answering("http://back", "http://other"),
		}, `
			info endpoint is returning its status again member=m2 endpoint=http://back: http://back is returning its status again`},
		{"the leader changed, from one that was removed", transition{
			before: round(0), lastState: lastState{members: map[cluster.ID]memberState{0xabc: {label: "m3"}}}, after: round(1),
			changes: []cluster.Change{
				{Kind: cluster.LeaderChanged, From: cluster.Claim{Leader: 0xabc, Term: 1}, To: cluster.Claim{Leader: 1, Term: 3}},
				{Kind: cluster.LeaderChanged, From: cluster.Claim{Leader: 1, Term: 3}, To: cluster.Claim{Leader: 1, Term: 5}},
				{Kind: cluster.MembershipChanged, Before: []cluster.ListedMember{{ID: 0xabc}}, After: []cluster.ListedMember{joined}},
				{Kind: cluster.MembershipChanged, Before: []cluster.ListedMember{joined}, After: []cluster.ListedMember{voter}},
			},
		}, `
			info member removed member=m3: m3 was removed
			info member added member=m2 learner=true: m2 was added as a learner
			info member promoted member=m2: m2 was promoted to a voting member
			info leader changed member=m1 from=m3 to=m1 term=3: m1 is the new leader (previously m3)
			info leader changed member=m1 from=m1 to=m1 term=5: m1 is still the leader, in a new term`},
		{"restored from a snapshot", transition{
			before: round(0), after: round(1), changes: []cluster.Change{{Kind: cluster.ClusterReplaced, Old: 0xabc, New: 0xdef}},
		}, `
			warning cluster ID changed from=abc to=def: A different cluster is responding at these endpoints, possibly after a snapshot restore: cluster ID def (previously abc)`},
		{"a list of lies", transition{before: round(0), after: round(1), changes: []cluster.Change{
			{Kind: cluster.MembershipChanged, After: slices.Repeat([]cluster.ListedMember{{ID: 2}}, 200)},
		}}, strings.Repeat(`
			info member added member=m2 learner=false: m2 was added`, 9) + `
			info member added member=m2 learner=false more=190: m2 was added, and 190 more like this`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, e := range inCausalOrder(tt.events(), nil, nil).events {
				line := fmt.Sprint(e.Severity, " ", e.logMessage)
				for _, a := range e.attrs {
					if a.Key != "" {
						line += " " + a.String()
					}
				}
				got = append(got, line+": "+e.Message)
				if e.Cluster != "prod" || !e.Time.Equal(tt.after.Start) {
					t.Errorf("%s has cluster %q and time %v", line, e.Cluster, e.Time)
				}
			}
			want := strings.Split(strings.ReplaceAll(strings.TrimSpace(tt.want), "\t", ""), "\n")
			if tt.want == "" {
				want = nil
			}
			if !slices.Equal(got, want) {
				t.Errorf("events\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

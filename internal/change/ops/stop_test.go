package ops

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// undiscovered is a member that has never responded to us. Without a reason, no address was tried.
func undiscovered(id cluster.ID, reason cluster.Reason) change {
	return func(f *Facts) {
		m := f.Member(id)
		m.Unreached, m.Up, m.Confirmed, m.Status = true, cluster.Opt[bool]{}, cluster.Opt[bool]{}, nil
		if reason != "" {
			f.Failed = append(f.Failed, cluster.EndpointFailure{Member: m.Label, Endpoint: m.Label + ":2379", Failure: cluster.Failure{Reason: reason}})
		}
	}
}

func TestStopNeedsMajorityOfReadyVoters(t *testing.T) {
	const yes, notNow, never, handOver = "yes", "not now", "never", "hand over"
	behind := func(f *Facts) { f.Member(3).Lag = cluster.Known[uint64](cluster.MaxCaughtUpLag + 1) }
	unconfirmed := func(f *Facts) { f.Member(3).Confirmed = cluster.Known(false) }
	unknown := func(f *Facts) { f.Member(3).Confirmed = cluster.Opt[bool]{} }
	unstarted := func(f *Facts) { undiscovered(3, "")(f); f.Member(3).Started = false }
	noQuorum := func(f *Facts) { f.HasQuorum, f.Leader = cluster.Known(false), cluster.Claim{} }
	noMetrics := func(f *Facts) { f.Digests = nil }
	electing := func(f *Facts) { f.Leader = cluster.Claim{} }
	statusDenied := func(f *Facts) {
		f.Leader, f.Failed = cluster.Claim{}, []cluster.EndpointFailure{{Endpoint: "m1:2379", Failure: cluster.Failure{Reason: cluster.ReasonDenied}}}
	}
	slowLogin := func(f *Facts) {
		m := f.Member(3)
		m.Up, m.Confirmed, m.Status = cluster.Opt[bool]{}, cluster.Opt[bool]{}, nil
		f.Failed = []cluster.EndpointFailure{{Member: "m3", Failure: cluster.Failure{Reason: cluster.ReasonAuth, Login: cluster.LoginUnanswered}}}
	}

	for name, c := range map[string]struct {
		facts              Facts
		stop, want, reason string
	}{
		"healthy":                       {facts: healthy(3), stop: "m2", want: yes, reason: "needs 2 of 3 voting members, and 2 would remain"},
		"the leader":                    {facts: healthy(3), stop: "m1", want: handOver},
		"two followers of five":         {facts: healthy(5), stop: "m2 m3", want: yes},
		"a follower, a peer is cut off": {facts: healthy(3, unconfirmed), stop: "m2", want: notNow},
		"without metrics":               {facts: healthy(3, noMetrics), stop: "m1", want: handOver},
		"one member by three names":     {facts: healthy(3), stop: "m2 2 http://m2:2380", want: yes},
		"an unknown name":               {facts: healthy(5), stop: "m1 m9", want: never, reason: `no member "m9"`},
		"an unknown name, no quorum":    {facts: healthy(3, noQuorum), stop: "m9", want: never, reason: `no member "m9"`},
		"two of three":                  {facts: healthy(3), stop: "m1 m2", want: never, reason: "stop fewer"},
		"two of four":                   {facts: healthy(4), stop: "m1 m2", want: never, reason: "stop fewer"},
		"two of five":                   {facts: healthy(5), stop: "m1 m2", want: handOver},
		"two of five, one down":         {facts: healthy(5, down(3)), stop: "m1 m2", want: notNow, reason: "m3: it is not responding"},
		"the only voter":                {facts: healthy(1), stop: "m1", want: never, reason: "member add"},
		"two voters":                    {facts: healthy(2), stop: "m2", want: never, reason: "member add"},
		"two voters, no quorum":         {facts: healthy(2, down(2), noQuorum), stop: "m1", want: never, reason: "member add"},
		"two voters and a learner":      {facts: healthy(3, learner(3)), stop: "m1", want: notNow, reason: "m3: it is a learner"},
		"one voter and a learner":       {facts: healthy(2, learner(2)), stop: "m1", want: never},
		"a learner":                     {facts: healthy(2, learner(2)), stop: "m2", want: yes},
		"the member that is down":       {facts: healthy(3, down(3)), stop: "m3", want: yes},
		"a peer is behind":              {facts: healthy(3, behind), stop: "m1", want: notNow, reason: "entries behind"},
		"a peer is not confirmed":       {facts: healthy(3, unconfirmed), stop: "m1", want: notNow},
		"a peer is unknown":             {facts: healthy(3, unknown), stop: "m1", want: notNow},
		"a peer has not started":        {facts: healthy(3, unstarted), stop: "m1", want: notNow, reason: "never started"},
		"a peer is slow to log in":      {facts: healthy(3, slowLogin), stop: "m1", want: notNow},
		"a peer is defragmenting":       {facts: healthy(3, defragmenting(2)), stop: "m1", want: notNow, reason: "m2: it is being defragmented"},
		"a spare is defragmenting":      {facts: healthy(5, defragmenting(2)), stop: "m1", want: handOver},
		"NOSPACE":                       {facts: healthy(3, full), stop: "m1", want: handOver},
		"a peer is corrupt":             {facts: healthy(3, corrupt), stop: "m1", want: notNow, reason: "repair corrupt"},
		"the corrupt member":            {facts: healthy(3, corrupt), stop: "m2", want: yes},
		"no quorum":                     {facts: healthy(3, noQuorum), stop: "m1", want: notNow, reason: "lost its quorum"},
		"an election":                   {facts: healthy(3, electing), stop: "m1", want: notNow},
		"only root gets the status":     {facts: healthy(3, statusDenied), stop: "m1", want: never, reason: "user with permission"},
		"a peer has no endpoint":        {facts: healthy(3, undiscovered(3, "")), stop: "m1", want: never, reason: "add its client URL"},
		"a spare has no endpoint":       {facts: healthy(5, undiscovered(3, "")), stop: "m1", want: handOver},
		"a learner has no endpoint":     {facts: healthy(4, learner(4), undiscovered(4, ""), down(3)), stop: "m1", want: notNow},
		"a discovered peer restarts":    {facts: healthy(3, undiscovered(3, cluster.ReasonRefused)), stop: "m1", want: notNow, reason: "start it"},
		"a peer's certificate is bad":   {facts: healthy(3, undiscovered(3, cluster.ReasonTLSNameMismatch)), stop: "m1", want: never},
		"a firewall hides the quorum":   {facts: healthy(3, undiscovered(2, cluster.ReasonTimeout), undiscovered(3, cluster.ReasonTimeout)), stop: "m1", want: never},
	} {
		a := c.facts.answerStop(StopQuestion{Members: strings.Fields(c.stop), HandOver: true})
		got := map[[2]bool]string{{true, false}: yes, {false, true}: notNow, {false, false}: never}[[2]bool{a.OK, a.WaitingCanHelp}]
		if a.transferee != nil && !a.OK {
			got = handOver
		}
		if got != c.want || !strings.Contains(a.Reason, c.reason) {
			t.Errorf("%s: %s (%s), want %s (%s)", name, got, a.Reason, c.want, c.reason)
		}
	}
}

func TestLeaderGetsNoWithoutHandOver(t *testing.T) {
	for name, f := range map[string]Facts{
		"healthy": healthy(5), "a peer is down": healthy(5, down(3)), "a learner": healthy(6, learner(6)),
	} {
		a := f.answerStop(StopQuestion{Members: []string{"m2", "m1"}})
		if a.OK || a.WaitingCanHelp || a.transferee != nil || !strings.Contains(a.Reason, "--hand-over") {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestLeadershipGoesToReadyVoterThatStays(t *testing.T) {
	f := healthy(8, learner(3), defragmenting(4))
	a := f.answerStop(StopQuestion{Members: []string{"m1", "m2"}, HandOver: true})
	if a.transferee == nil || a.transferee.Label != "m5" {
		t.Errorf("want m5: %+v", a)
	}
}

func TestStopAnswerSaysWhetherMemberLeads(t *testing.T) {
	f := healthy(5)
	if a := f.answerStop(StopQuestion{Members: []string{"m2", "1", "2"}}); a.Leads == nil || !*a.Leads || !slices.Equal(a.Members, []string{"m2", "m1"}) {
		t.Errorf("with the leader: %+v", a)
	}
	if a := f.answerStop(StopQuestion{Members: []string{"m2"}}); a.Leads == nil || *a.Leads || a.Leader != "m1" {
		t.Errorf("a follower: %+v", a)
	}

	f.Leader = cluster.Claim{}
	if a := f.answerStop(StopQuestion{Members: []string{"m2"}}); a.Leads != nil {
		t.Errorf("no leader is known: %+v", a)
	}
}

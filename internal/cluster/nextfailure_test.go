package cluster

import "testing"

func TestNextFailureDescribesFailureTolerance(t *testing.T) {
	for _, c := range []struct {
		name  string
		round round
		want  string
	}{
		{"all three", three.round(up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2)), "The cluster can survive one more failure. If two members fail, the quorum will be lost."},
		{"one of three is gone", three.round(up(m1).leads(2), up(m2).follows(m1, 2), killed(m3)), "If one more member fails, the quorum will be lost: writes and linearizable reads will fail."},
		{"two of three are gone", three.round(up(m1).leaderless(2), killed(m2), killed(m3)), "Writes and linearizable reads will fail until one more voting member is back."},
		{"no member reaches another", three.round(up(m1).leaderless(2), up(m2).leaderless(2), up(m3).leaderless(2)), "Writes and linearizable reads will fail until 2 voting members can reach each other. Enough of them are running."},
		{"all five", five.round(up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2), up(m4).follows(m1, 2), up(m5).follows(m1, 2)), "The cluster can survive 2 failures. The quorum will be lost if 3 members fail."},
		{"a single member", started(m1).round(up(m1).leads(2)), "This is the only voting member. If it fails, the cluster goes down."},
		{"two of three have no endpoint", three.round(up(m1).leads(2)), "The effect of one more failure is unknown."},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := Judge(c.round.Observation)
			if v.Start.IsZero() { // table rows have no start time
				v.Start = v.Start.Add(1)
			}
			if got := v.NextFailure(); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
	if got := new(Verdict).NextFailure(); got != "" {
		t.Errorf("%q before the first round", got)
	}
}

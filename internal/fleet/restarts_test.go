package fleet

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// Leadership passes from a to b in the third interval, while one member's metrics are missing.
func TestOnlyRestartOfLeaderExplainsElection(t *testing.T) {
	for name, test := range map[string]struct {
		member      cluster.ID
		back, reset int  // the intervals in which it responds again, and in which its counters are reset
		loops       bool // it keeps restarting afterwards
		kind        cause.Kind
		text        string
	}{
		"a quick restart": {member: 1, back: 3, reset: 3, kind: cause.Restart, text: "a, which was the leader"},
		"a reboot":        {member: 1, back: 20, reset: 20, kind: cause.Restart, text: "a, which was the leader"},
		"a crash loop":    {member: 1, back: 3, reset: 3, loops: true, kind: cause.Unknown, text: "a restarted repeatedly"},
		"a follower":      {member: 3, back: 20, reset: 20, kind: cause.Unknown, text: "c restarted"},
		"the new leader":  {member: 2, back: 3, reset: 3, kind: cause.Unknown, text: "b restarted"},
		"a later restart": {member: 1, back: 10, reset: 20, kind: cause.Unknown, text: "a stopped responding"},
	} {
		var tracker causeTracker
		var got *cause.Verdict
		labels, now := map[cluster.ID]string{1: "a", 2: "b", 3: "c"}, time.Now()
		for i := range 25 {
			now = now.Add(10 * time.Second)
			v := cluster.Verdict{Start: now, Leader: cluster.Claim{Leader: 1, Term: 2}}
			if i >= 3 {
				v.Leader = cluster.Claim{Leader: 2, Term: 3}
			}

			digests := map[cluster.ID]cluster.Digest{}
			for id, label := range labels {
				cpu := float64(100 + i)
				if id == test.member && i >= test.reset {
					cpu -= 100
				}
				if id == test.member && test.loops && i >= 10 {
					cpu = float64(i % 5)
				}
				up := id != test.member || i < 3 || i >= test.back
				if up {
					digests[id] = cluster.Digest{At: now, Values: []cluster.DigestValue{{Name: cluster.DigestCPU, Value: cpu}}}
				}
				v.Members = append(v.Members, cluster.Member{ID: id, Label: label, Started: true, Up: cluster.Known(up)})
			}

			tracker.measure(labels, digests, time.Time{}, now)
			got = tracker.explain(&View{Verdict: v}, i == 3 || i == 4, now)
		}

		if got == nil || got.Findings[0].Kind != test.kind || !strings.Contains(got.Findings[0].Text, test.text) {
			t.Errorf("%s: got %+v, want %s with %q", name, got, test.kind, test.text)
		}

		if r := tracker.restarts(now)[test.member]; (r.InMetrics >= cause.CrashLoopRestarts) != test.loops {
			t.Errorf("%s: the restarts are %+v", name, r)
		}
		if r := tracker.restarts(now.Add(time.Hour))[test.member]; r.InMetrics >= cause.CrashLoopRestarts {
			t.Errorf("%s: an hour later, the restarts are %+v", name, r)
		}
	}
}

func TestOutagesThatTheTermExplainsAreNoCrashLoop(t *testing.T) {
	// Each word is a round, with a character for each member: L leads, f follows, ? responds without a confirmed
	// leader, and - is down. A + raises the term. The rounds are repeated three times.
	for rounds, want := range map[string]int{
		"L - L":               0,
		"L - ? L":             0,
		"L - + L":             3,
		"L - ? + L":           3,
		"Lff -ff Lff":         0,
		"fLf --- fLf":         0,
		"fLf -Lf --- -Lf fLf": 0,
		"fLf --- + fLf":       3,
		"fLf -Lf fLf":         3,
		"fLf --- fLf -Lf fLf": 3,
	} {
		var tracker causeTracker
		now, term := time.Now(), uint64(2)
		for round := range strings.FieldsSeq(strings.Repeat(rounds+" ", 3)) {
			if round == "+" {
				term++
				continue
			}

			now = now.Add(10 * time.Second)
			v := cluster.Verdict{Start: now, Up: strings.Trim(round, "-") != ""}
			for i, state := range round {
				v.Members = append(v.Members, cluster.Member{ID: cluster.ID(i + 1), Up: cluster.Known(state != '-')})
				if state == 'L' {
					v.Leader = cluster.Claim{Leader: cluster.ID(i + 1), Term: term}
				}
			}
			tracker.recordOutages(&v)
		}

		if got := tracker.restarts(now)[1].Outages; got != want {
			t.Errorf("%s: the first member has %d outages, want %d", rounds, got, want)
		}
	}
}

func TestRollingRestartsAreNoCrashLoop(t *testing.T) {
	// Each word is a step of four minutes, and names the members that restart in it. A ! is a loss of the quorum.
	for steps, want := range map[string]string{
		"a b c a b c a b c":                       "",
		"a b c c b a b a c":                       "",
		"b c . . . a . a b c . . . . . . . a b c": "", // The hour begins in the middle of the first.
		"a b c a b c a b c a":                     "a",
		"a a a":                                   "a",
		"a b c a a":                               "a",
		"a b a b a b":                             "ab",
		"abc ! abc ! abc":                         "abc",
		"a b c a ! b c a b c":                     "abc",
		"a b c a b c a b c . . . . . . . . . . . . . . . b b b": "b",
	} {
		var tracker causeTracker
		labels, now := map[cluster.ID]string{1: "a", 2: "b", 3: "c"}, time.Now()
		started, crashing := map[cluster.ID]time.Time{1: now, 2: now, 3: now}, map[string]bool{}

		for step := range strings.FieldsSeq(". " + steps) {
			now = now.Add(4 * time.Minute)
			digests := map[cluster.ID]cluster.Digest{}
			for id, label := range labels {
				if strings.Contains(step, label) {
					started[id] = now
				}
				start := cluster.DigestValue{Name: cluster.DigestStartTime, Value: float64(started[id].Unix())}
				digests[id] = cluster.Digest{At: now, Values: []cluster.DigestValue{start}}
			}
			tracker.recordOutages(&cluster.Verdict{Start: now, HasQuorum: cluster.Known(step != "!")})
			tracker.measure(labels, digests, time.Time{}, now)

			for id, r := range tracker.restarts(now) {
				if r.InMetrics >= cause.CrashLoopRestarts && !r.Rolling {
					crashing[labels[id]] = true
				}
			}
		}

		if got := strings.Join(slices.Sorted(maps.Keys(crashing)), ""); got != want {
			t.Errorf("%s: %q seem to be in a crash loop, want %q", steps, got, want)
		}
	}
}

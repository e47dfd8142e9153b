package cluster

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

var timelineStart = time.Unix(1000, 0)

func atSecond(s float64) time.Time { return timelineStart.Add(time.Duration(s * float64(time.Second))) }

// roundsByName has a verdict for each thing that a round can show.
var roundsByName = map[string]Verdict{
	"elected":  {alarmsRead: true, Up: true, Term: Known[uint64](3), HasQuorum: Known(true), Members: []Member{{Alarms: map[string]bool{NoSpace: false}}}},
	"fine":     {alarmsRead: true, Up: true, Term: Known[uint64](2), HasQuorum: Known(true), Members: []Member{{Alarms: map[string]bool{NoSpace: false}}}},
	"full":     {alarmsRead: true, Up: true, HasQuorum: Known(true), Members: []Member{{Alarms: map[string]bool{NoSpace: true}}}},
	"corrupt":  {alarmsRead: true, Up: true, HasQuorum: Known(true), Members: []Member{{Alarms: map[string]bool{NoSpace: true}}}, StrayAlarms: []Alarm{{Type: Corrupt}}},
	"nostatus": {Up: true, HasQuorum: Known(true), Members: []Member{{}}},
	"lost":     {Up: true, HasQuorum: Known(false)},
	"dead":     {QuorumUnknown: UnknownNoAnswer},
	"expired":  {QuorumUnknown: UnknownTLS, lockedOutByExpiry: true},
	"tls":      {QuorumUnknown: UnknownTLS},
	"hidden":   {Up: true, QuorumUnknown: UnknownUnconfigured, Took: 5 * time.Second},
	"short":    {QuorumUnknown: UnknownDeadlineTooShort, Took: time.Second},
	"refused":  {Up: true, QuorumUnknown: UnknownAuth, refusesRead: true},
	"headless": {Up: true, QuorumUnknown: UnknownAuth, leaderless: true},
}

// replayTimeline plays steps such as "10:lost", and describes the result. "read" is a probe that confirms the quorum,
// "slow" is one that has waited for two seconds, and "sent" is one that is still waiting. "pause" makes the time before
// the next round unwatched.
func replayTimeline(t *testing.T, steps string) string {
	t.Helper()
	var timeline Timeline
	var words []string
	watching := true
	for step := range strings.FieldsSeq(steps) {
		var second float64
		var name string
		if _, err := fmt.Sscanf(step, "%g:%s", &second, &name); err != nil {
			t.Fatal(step, err)
		}

		switch v := roundsByName[name]; name {
		case "read":
			timeline.Confirm(atSecond(second), atSecond(second))
		case "slow":
			timeline.Confirm(atSecond(second-2), atSecond(second))
		case "sent":
			timeline.Expect(atSecond(second))
		case "stop":
			timeline.Finish(atSecond(second))
		case "pause":
			watching = false
		default:
			v.Start = atSecond(second)
			turns := timeline.Record(&v, watching).Turns
			watching = true
			for _, turn := range turns {
				words = append(words, fmt.Sprintf("quorum=%t@%g", turn.HasQuorum, turn.At.Sub(timelineStart).Seconds()))
			}
		}
	}

	periods := timeline.Periods()
	for i, p := range periods {
		if i > 0 && p.From.After(periods[i-1].To) {
			words = append(words, fmt.Sprintf("gap:%g", p.From.Sub(timelineStart).Seconds()))
		}
		words = append(words, fmt.Sprintf("%s:%g", p.Status, p.To.Sub(timelineStart).Seconds()))
	}
	return strings.Join(words, " ")
}

func TestTimelineDividesTimeIntoPeriods(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, steps, want string }{
		{
			"reads date an outage", "0:fine 6:read 6.5:sent 7:sent 8:lost 21:read 22:read 25:fine",
			"quorum=false@6.5 quorum=true@21 available:6.5 no_quorum:21 available:25",
		},
		{"rare reads date only the event", "0:fine 3:read 6:sent 8:lost", "quorum=false@6 available:3.35 no_quorum:8"},
		{"without reads", "0:fine 30:lost 40:fine", "quorum=false@30 quorum=true@40 available:25 no_quorum:40 available:40"},
		{"a stop", "0:fine 6:read 7:stop", "available:6"},
		{"a stop in an outage", "0:dead 5:dead 7:stop", "unreachable:7"},
		{"a stop just after an outage", "0:dead 5:dead 6:read 7:stop", "unreachable:6"},
		{"a read contradicts a round", "0:fine 9:read 8:lost 10:fine", "available:10"},
		{"a round is too late", "0:fine 10:fine 8:lost", "available:10"},
		{
			"the quorum returns between two rounds", "0:fine 0.35:sent 1:lost 4:read 7:read 7.35:sent 10:lost",
			"quorum=false@0.35 quorum=true@4 quorum=false@7.35 available:0.35 no_quorum:4 available:7.35 no_quorum:10",
		},
		{"all are down, then one starts", "0:fine 0.35:sent 1:dead 9:lost 12:fine", "quorum=false@9 quorum=true@12 available:0.35 unreachable:9 no_quorum:12 available:12"},
		{"an election", "0:fine 3:read 6:slow 10:elected", "available:4 election:6 available:10"},
		{"an election whose first read went to the old leader", "0:fine 3:read 3.3:sent 6:slow 10:elected", "available:3.3 election:6 available:10"},
		{"a slow read in the same term", "0:fine 6:slow 10:fine 20:elected", "available:20"},
		{"one member is slow while the leader hands over", "0:fine 5.8:read 6:slow 10:elected", "available:10"},
		{"alarms", "0:fine 10:full 12:corrupt 14:fine", "available:5 nospace:12 corrupt:14 available:14"},
		{"an alarm outlasts an outage", "0:full 0.35:sent 1:dead 5:read 6:full", "nospace:0.35 unreachable:5 nospace:6"},
		{"alarms cannot be read", "0:nostatus 10:lost 15:read 16:nostatus 21:nostatus", "quorum=false@10 quorum=true@15 unobserved:10 no_quorum:15 unobserved:21"},
		{"the only endpoint waits in vain", "0:fine 2:read 4:hidden 10:read 11:fine", "available:2.35 unobserved:11 available:11"},
		{"a short scrape", "0:fine 5:short 10:fine", "available:10"},
		{"our certificate is rejected", "0:fine 2:tls 12:tls 20:fine 30:fine", "available:2 unobserved:20 available:30"},
		{"the server's certificate has expired", "0:fine 1:expired 12:expired 20:fine", "available:1 unreachable:20 available:20"},
		{"members return during a round", "0:dead 8:nostatus 9:fine", "unreachable:8 available:9"},
		{"our login is refused", "0:refused 10:headless 20:refused 30:refused", "quorum=false@10 quorum=true@20 unobserved:10 no_quorum:20 unobserved:30"},
		{"a pause", "0:fine 10:fine 0:pause 90:fine 100:fine", "available:10 gap:90 available:100"},
		{"a pause in an outage", "0:lost 10:lost 0:pause 90:lost", "quorum=false@0 no_quorum:10 gap:90 no_quorum:90"},
	} {
		if got := replayTimeline(t, c.steps); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Prometheus takes a counter that falls for a restart, and the reader of its history relies on the sum.
func TestTotalsOnlyGrowAndAddUpToTheTime(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	names := strings.Fields("fine elected full corrupt nostatus lost dead tls short hidden refused headless")
	first := roundsByName["fine"]
	first.Start = timelineStart
	var timeline Timeline
	timeline.Record(&first, true)

	for i := range 20_000 {
		before := timeline.Totals()
		served := float64(i) - 9*random.Float64()
		timeline.Confirm(atSecond(served-3*random.Float64()), atSecond(served))
		v := roundsByName[names[random.IntN(len(names))]]
		v.Start = atSecond(float64(i) - 5*random.Float64())
		timeline.Record(&v, random.IntN(20) > 0)

		var sum time.Duration
		for status, total := range timeline.Totals() {
			if sum += total.Length; total.Length < before[status].Length {
				t.Fatalf("step %d: %s fell", i, Availabilities[status])
			}
		}
		if want := timeline.Current().To.Sub(timelineStart); sum != want {
			t.Fatalf("step %d: the totals are %v, want %v", i, sum, want)
		}
	}
	if n := len(timeline.Periods()); n != maxPeriods {
		t.Errorf("%d periods are kept", n)
	}
}

func TestOnlyAnExpiredServerCertificateIsAnOutage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reasons []Reason
		want    Availability
	}{
		{reasons: []Reason{ReasonTLSExpired}, want: Unreachable},
		{reasons: []Reason{ReasonTLSExpired, ReasonRefused, ReasonTimeout}, want: Unreachable},
		{reasons: []Reason{ReasonTLSExpired, ReasonTLSUnknownCA}, want: Unobserved},
		{reasons: []Reason{ReasonTLSExpired, ReasonTLSClientCertRejected}, want: Unobserved},
		{reasons: []Reason{ReasonTLSExpired, ReasonAuth}, want: Unobserved},
		{reasons: []Reason{ReasonTLSUnknownCA}, want: Unobserved},
		{reasons: []Reason{ReasonTLSNameMismatch}, want: Unobserved},
		{reasons: []Reason{ReasonTLSClientCertRejected}, want: Unobserved},
	} {
		var o Observation
		for i, reason := range c.reasons {
			f := Failure{Reason: reason, After: MinReadWait}
			o.Answers = append(o.Answers, Answer{
				Endpoint: fmt.Sprint("https://m", i, ":2379"), Configured: true, StatusFailure: &f, Read: Read{Outcome: ReadFailed, Failure: f},
			})
		}
		if v := Judge(o); v.Availability() != c.want {
			t.Errorf("%v: got %s, want %s", c.reasons, v.Availability(), c.want)
		}
	}
}

package observe

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// No response is read in these rounds. Whether the timeouts count against the members depends on
// when this process was paused.
func TestTimeoutDuringProcessPauseIsInconclusive(t *testing.T) {
	for _, test := range []struct {
		name   string
		paused time.Duration // from the start of the round
		want   expect
	}{
		{name: "beyond all deadlines", paused: 7 * time.Second, want: expect{"up m0": nil, "confirmed m0": nil, "quorum": nil}},
		{name: "just beyond the deadline", paused: 2100 * ms, want: expect{"up m0": nil}},
		{name: "until well before the deadline", paused: 1500 * ms, want: expect{"up m0": false}},
		{name: "not at all", want: expect{"up m0": false}},
	} {
		simulate(t, test.name, func(t *testing.T) {
			f := newFake(t, 3)
			c := newObserver(t, f.Endpoints())
			wantHealthy(t, c, 3)
			scriptAll(f, fake.Script{Before: fake.Silent})

			r, _ := c.startRound().(*round)
			r.pauses.RecordRunning(time.Now().Add(test.paused))
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
			defer cancel()
			r.run(ctx)

			test.want.check(t, "after the pause", r.result().Verdict)
		})
	}
}

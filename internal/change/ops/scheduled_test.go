package ops

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestScheduledRunWaitsForBackup(t *testing.T) {
	for lasts, want := range map[time.Duration]int{9 * time.Minute: 3, time.Hour: 1} {
		simulated.Run(t, func(t *testing.T) {
			start, o := time.Now(), Defragment{Scheduled: true}
			s := &sender{scripted: &scripted{facts: healthy(3)}, member: 3, metrics: withValue(cluster.DigestActiveSnapshots), from: start, until: start.Add(lasts)}
			r := runner{client: s, timeouts: DefaultTimeouts}
			_, err := r.run(t.Context(), o, o.Plan(s.facts))

			if did := strings.Count(strings.Join(s.did, " "), "defragment"); did != want || (err == nil) != (want == 3) || IsPostponed(err) || s.locked {
				t.Errorf("beside a backup of %v: %q, locked %t, %v", lasts, s.did, s.locked, err)
			}
		})
	}
}

func TestOnlyHoursAndFreshLocksPostponeARun(t *testing.T) {
	heldFor := func(age time.Duration) error { return Locked{Holder: Holder{ID: "1", Since: time.Now().Add(-age)}} }

	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"success":                  {},
		"the hours have ended":     {err: errOutsideHours, want: true},
		"another run was faster":   {err: heldFor(time.Second), want: true},
		"a stale lock":             {err: heldFor(time.Hour)},
		"a lock from the future":   {err: heldFor(-time.Hour)},
		"our lock is left behind":  {err: errors.Join(errOutsideHours, releaseError{errors.New("no quorum")})},
		"the cluster is worse now": {err: regressionError{earlierError: errOutsideHours.Error()}},
	} {
		if got := IsPostponed(c.err); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestScheduledRunNeedsAGainDuringNoSpace(t *testing.T) {
	f := healthy(3, full)

	for scheduled, want := range map[bool]bool{false: true, true: false} {
		p := Defragment{MinGain: 1 << 40, Scheduled: scheduled}.Plan(f)
		if !f.NoSpace() || p.Allowed() != want || len(p.Refusals) > 0 {
			t.Errorf("if scheduled is %t, the plan is %+v", scheduled, p)
		}
	}
}

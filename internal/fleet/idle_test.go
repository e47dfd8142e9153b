package fleet

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

func TestIdlePeriodOutlastsABusyDay(t *testing.T) {
	var tracker idleTracker
	start := time.Now()
	round := func(n int) time.Time { return start.Add(time.Duration(n) * 10 * time.Second) }

	for n, revision := range []int64{5, 7, 7, 0, 7} { // 0 is a round without an answer.
		tracker.record(backup.Owner{Revision: revision, Seen: round(n)})
	}
	for n := 5; n <= 9000; n++ {
		tracker.record(backup.Owner{Revision: int64(100 + n), Seen: round(n)})
	}

	want := []backup.IdlePeriod{
		{Revision: 7, From: round(1), Until: round(5)},
		{Revision: 9100, From: round(9000), Until: round(9000)},
	}
	if got := tracker.all(); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

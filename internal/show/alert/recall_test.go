package alert

import (
	"slices"
	"testing"
	"time"
)

func TestRepetitionAfterRestartIsNoChange(t *testing.T) {
	t.Parallel()
	before, after := newReceiver(t), newReceiver(t)
	before.sends(firing("A", epoch))
	after.Refill(before.Changes())

	after.now = epoch.Add(time.Hour)
	after.sends(firing("A", epoch))
	if got := after.seen(); !slices.Equal(got, []string{"A"}) || len(after.Firing()) != 1 {
		t.Errorf("the changes are %v, and %d alerts fire", got, len(after.Firing()))
	}

	early := newReceiver(t)
	early.sends(firing("A", epoch))
	early.Refill(before.Changes())
	if got := early.seen(); !slices.Equal(got, []string{"A"}) {
		t.Errorf("with a repetition before the history is loaded, the changes are %v", got)
	}
}

// The start of an alert may have gone to another replica.
func TestResolutionOfUnseenOccurrenceIsAChange(t *testing.T) {
	t.Parallel()
	r := newReceiver(t)
	for range 2 {
		r.now = r.now.Add(time.Hour)
		r.sends(resolved("A", r.now.Add(-time.Minute), r.now))
	}
	if got := r.seen(); !slices.Equal(got, []string{"-A", "-A"}) {
		t.Errorf("the changes are %v", got)
	}
}

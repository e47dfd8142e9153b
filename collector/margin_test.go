package collector

import (
	"testing"
	"time"
)

func TestResponseMarginGrowsWithLag(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name               string
		timeout, lag, want time.Duration
	}{
		{"nothing known", 10 * time.Second, 0, 250 * ms},
		{"an idle machine", 10 * time.Second, 5 * ms, 260 * ms},
		{"a busy one", 10 * time.Second, 400 * ms, 1050 * ms},
		{"so busy that little could be observed", 10 * time.Second, time.Minute, 2750 * ms},
		{"a short timeout", 400 * ms, 0, 100 * ms},
		{"a short timeout on a busy machine", 400 * ms, time.Second, 200 * ms},
	} {
		if got := responseMargin(tt.timeout, tt.lag); got != tt.want {
			t.Errorf("%s: %s of %s, want %s", tt.name, got, tt.timeout, tt.want)
		}
	}
}

func TestLagTrackerReturnsRecentMaximum(t *testing.T) {
	var l lagTracker
	start := time.Unix(1_800_000_000, 0)
	for _, step := range []struct {
		after, lag, want time.Duration
	}{
		{0, time.Second, time.Second},
		{time.Minute, time.Millisecond, time.Second},
		{2 * time.Minute, 2 * time.Second, 2 * time.Second},
		{lagWindow + time.Minute, time.Millisecond, 2 * time.Second},
		{lagWindow + 3*time.Minute, time.Millisecond, time.Millisecond},
	} {
		now := start.Add(step.after)
		l.add(step.lag, now)
		if got := l.recent(now); got != step.want {
			t.Errorf("after %s: %s, want %s", step.after, got, step.want)
		}
	}
	if got := l.recent(start.Add(time.Hour)); got != 0 {
		t.Errorf("an hour later: %s", got)
	}
}

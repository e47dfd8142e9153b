package benchmark

import (
	"testing"
	"time"
)

// TestPacerSchedulesSteadyRateAndRamp: operations are due at even intervals, or at shorter and shorter
// ones in a ramp, and their number fits the duration.
func TestPacerSchedulesSteadyRateAndRamp(t *testing.T) {
	steady := pacer{rate: 200}
	if steady.due(0) != 0 || steady.due(1) != 5e6 || steady.due(200) != 1e9 || steady.count(time.Second) != 200 {
		t.Errorf("steady: %d, %d, %d; %d", steady.due(0), steady.due(1), steady.due(200), steady.count(time.Second))
	}
	ramp := pacer{rate: 100, ramp: 2} // 100 operations in the ramp, then 100 a second
	if got := ramp.due(25); got != 1e9 {
		t.Errorf("a quarter of the ramp's operations is due at %d", got)
	}
	if got := ramp.due(100); got != 2e9 {
		t.Errorf("the ramp ends at %d", got)
	}
	for d, want := range map[time.Duration]int64{time.Second: 25, 2 * time.Second: 100, 3 * time.Second: 200} {
		if got := ramp.count(d); got != want {
			t.Errorf("%d in %v, want %d", got, d, want)
		}
	}
	for i := range int64(300) {
		if ramp.due(i+1) <= ramp.due(i) {
			t.Errorf("operation %d is due before %d", i+1, i)
		}
	}
}

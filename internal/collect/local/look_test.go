package local

import (
	"testing"
	"testing/synctest"
	"time"
)

// The timeout must be generous, because an inspection is needed most on an overloaded host.
func TestStageTimeoutAllowsSlowReadsButNotHangs(t *testing.T) {
	for takes, awaited := range map[time.Duration]bool{15 * time.Second: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			done, err := runWithTimeout(t.Context(), stageTimeout, func() (bool, error) {
				time.Sleep(takes)
				return true, nil
			})
			if done != awaited || (err == nil) != awaited {
				t.Errorf("a look of %s: got %t, %v", takes, done, err)
			}

			time.Sleep(takes) // A read that was left behind must end before the test does.
		})
	}
}

// The guards of the recovery steps rely on this.
func TestAnAddressResolvesToItself(t *testing.T) {
	for text, want := range map[string]string{"192.0.2.1": "192.0.2.1", "::ffff:192.0.2.1": "192.0.2.1", "2001:db8::1%eth0": "2001:db8::1"} {
		if got := NewLookUp(t.Context())(text); len(got) != 1 || got[0].String() != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}

package background

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSlotExpiresOnlyWithCPUToSpare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lease = 25 * time.Millisecond
		slots, busyUntil := make(chan struct{}, 1), time.Now().Add(time.Second)
		release, err := leaseSlot(t.Context(), slots, lease, func() {
			if time.Now().Before(busyUntil) {
				time.Sleep(2 * maxCPUWait)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		defer release()

		slots <- struct{}{}
		if late := time.Since(busyUntil); late < 0 || late > 2*lease {
			t.Errorf("the slot was freed %v after the shortage had ended", late)
		}
	})
}

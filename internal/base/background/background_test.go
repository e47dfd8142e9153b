package background

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestGroupCloseWaitsAndRejectsNewGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group
		var ended atomic.Int32
		for i := range 3 {
			if !g.Go(func() { time.Sleep(time.Duration(i) * time.Second); ended.Add(1) }) {
				t.Fatal("an open group did not start a goroutine")
			}
		}
		g.Close()
		if n := ended.Load(); n != 3 {
			t.Errorf("Close returned when only %d of 3 goroutines had ended", n)
		}
		if g.Go(func() { ended.Add(1) }) {
			t.Error("a closed group started a goroutine")
		}
		g.Close()
		if n := ended.Load(); n != 3 {
			t.Errorf("%d ran", n)
		}
	})
}

package textfile

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestWithTimeoutAbandonsBlockedAccess checks that a blocked access times out, that the number of blocked
// accesses is limited, and that the file is readable again once its file system responds.
func TestWithTimeoutAbandonsBlockedAccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responds := make(chan struct{})
		blocked := func() (int, error) { <-responds; return 1, nil }
		works := func() (int, error) { return 2, nil }

		if _, err := WithTimeout("a", blocked); !errors.Is(err, ErrBlocked) {
			t.Errorf("a blocked access: %v", err)
		}
		if n, err := WithTimeout("a", works); n != 2 || err != nil {
			t.Errorf("the file that has replaced it: %d, %v", n, err)
		}

		var all sync.WaitGroup
		for range maxBlockedAccesses {
			all.Go(func() { _, _ = WithTimeout("a", blocked) })
		}
		all.Wait()
		began := time.Now()
		if _, err := WithTimeout("a", blocked); !errors.Is(err, ErrBlocked) || time.Since(began) > 0 {
			t.Errorf("after many: %v after %s", err, time.Since(began))
		}
		if _, err := WithTimeout("b", works); err != nil {
			t.Errorf("another file: %v", err)
		}

		close(responds)
		synctest.Wait()
		if n, err := WithTimeout("a", blocked); n != 1 || err != nil {
			t.Errorf("after it has responded: %d, %v", n, err)
		}
	})
}

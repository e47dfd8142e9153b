//go:build !linux

package benchmark

import "time"

// preciseTimer falls back to time.Sleep on systems other than Linux.
type preciseTimer struct{}

func newPreciseTimer() (*preciseTimer, error) { return &preciseTimer{}, nil }

func (*preciseTimer) sleep(d time.Duration) {
	time.Sleep(d)
}

// cancel does nothing, because only the sampling of Linux's run queue needs it.
func (*preciseTimer) cancel() {}

func (*preciseTimer) close() {}

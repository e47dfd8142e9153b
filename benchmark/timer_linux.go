package benchmark

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// preciseTimer sleeps with an accuracy of tens of microseconds. Go's timers are too coarse for
// pacing: in an idle process they can be a millisecond late, and a small RPC takes only about that
// long.
type preciseTimer struct {
	file *os.File
	fd   int
}

func newPreciseTimer() (*preciseTimer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("cannot create a timer: %w", err)
	}
	return &preciseTimer{os.NewFile(uintptr(fd), "timer"), fd}, nil
}

func (t *preciseTimer) sleep(d time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, d.Nanoseconds()))}
	if err := unix.TimerfdSettime(t.fd, 0, &spec, nil); err != nil {
		return
	}
	var expirations [8]byte
	_, _ = t.file.Read(expirations[:]) // blocks this goroutine until the timer fires
}

// cancel ends the current sleep and all later ones.
func (t *preciseTimer) cancel() { _ = t.file.SetReadDeadline(time.Now()) }

func (t *preciseTimer) close() { _ = t.file.Close() }

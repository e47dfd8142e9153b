package etcdtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// UsageOf returns the CPU and memory usage of a process. It reads the CPU time from schedstat, which has
// nanosecond resolution, whereas /proc/<pid>/stat has only hundredths of a second.
func UsageOf(pid int) (Usage, error) {
	var u Usage
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if err == nil && len(threads) == 0 {
		err = errors.New("no such process, or no schedstat")
	}
	if err != nil {
		return u, fmt.Errorf("usage of process %d: %w", pid, err)
	}
	for _, file := range threads {
		var ran time.Duration
		if err := scanNumbers(file, &ran); err != nil && !errors.Is(err, os.ErrNotExist) { // the thread may have ended
			return u, fmt.Errorf("usage of process %d: %w", pid, err)
		}
		u.CPU += ran
	}
	var size, pages, shared int64
	if err := scanNumbers(fmt.Sprintf("/proc/%d/statm", pid), &size, &pages, &shared); err != nil {
		return u, fmt.Errorf("usage of process %d: %w", pid, err)
	}
	u.RSS = pages * int64(os.Getpagesize())
	u.AnonRSS = (pages - shared) * int64(os.Getpagesize())
	return u, nil
}

// scanNumbers reads the numbers at the start of a file.
func scanNumbers(file string, numbers ...any) error {
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = fmt.Sscan(string(text), numbers...)
	}
	return err
}

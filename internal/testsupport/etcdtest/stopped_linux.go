package etcdtest

import (
	"bytes"
	"fmt"
	"os"
	"time"
)

// stopped waits until a process has stopped after SIGSTOP. The signal is
// delivered with a slight delay, during which the process may still respond.
func stopped(pid int) error {
	for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			return fmt.Errorf("process %d: %w", pid, err)
		}
		// In /proc/<pid>/stat, the process state follows the command name. The name is in parentheses and may
		// itself contain them, so look for the last one.
		if bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" T")) {
			return nil
		}
	}
	return fmt.Errorf("process %d does not stop", pid)
}

package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"syscall"
)

// releaseStartupMemory releases the memory pages of the executable, most of
// which only the startup or other commands need. The kernel reads the others
// from the file again.
func releaseStartupMemory() error {
	self, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return err
	}
	f, err := os.Open("/proc/self/smaps")
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	var begin, end uint64
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		line := lines.Text()
		fields := strings.Fields(line)
		if !strings.HasSuffix(fields[0], ":") { // a new mapping
			begin, end = 0, 0
			if strings.HasSuffix(line, " "+self) && !strings.Contains(fields[1], "w") {
				if _, err := fmt.Sscanf(fields[0], "%x-%x", &begin, &end); err != nil {
					return err
				}
			}
			continue
		}
		// Pages that differ from the file, for example after relocation, would
		// be lost.
		if fields[0] != "Anonymous:" || fields[1] != "0" || end == 0 {
			continue
		}
		if _, _, errno := syscall.Syscall(syscall.SYS_MADVISE, uintptr(begin), uintptr(end-begin), syscall.MADV_DONTNEED); errno != 0 {
			return errno
		}
	}
	return lines.Err()
}

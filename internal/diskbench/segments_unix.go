//go:build unix

package diskbench

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

const segmentPrefix = ".etcd-monitor-benchmark-"

// tmpfileFileSystems lists the file systems that sync an unnamed (O_TMPFILE) file like any other file. Btrfs and ZFS
// skip their log for such files, and would appear faster than they are.
var tmpfileFileSystems = []string{"ext2", "ext3", "ext4", "xfs", "tmpfs", "ramfs"}

// segments creates WAL segment files that do not outlive the process, even if it is killed. If possible the
// files have no name, so that the kernel frees them. Otherwise a child process removes them.
type segments struct {
	path    string
	unnamed bool

	cleaner     *exec.Cmd // nil if no cleanup process is running
	cleanerPipe io.Closer // the cleaner waits until this pipe is closed
}

// newSegments prepares to create segment files in dir. It also returns a warning if a segment could be left
// behind when the process is killed.
func newSegments(dir string, target volume) (s *segments, warning string) {
	// filepath.Join would resolve "link/.." to another directory than the kernel does.
	s = &segments{path: dir + "/" + segmentPrefix + rand.Text(), unnamed: slices.Contains(tmpfileFileSystems, target.fileSystem)}
	if s.unnamed {
		return s, ""
	}
	if err := s.startCleaner(); err != nil {
		return s, fmt.Sprintf("if this process is killed, %q will remain until the next run, because the cleanup process could not start: %v", s.path, err)
	}
	return s, ""
}

// startCleaner starts a shell that removes the segment when this process exits. The shell runs in its own
// session, so that signals to our process group do not reach it. It is started without a context, because it
// must outlive this process.
func (s *segments) startCleaner() error {
	cmd := exec.Command("/bin/sh", "-c", `read -r line; rm -f -- "$0"`, s.path)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	alive, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.cleaner, s.cleanerPipe = cmd, alive
	return nil
}

func (s *segments) create() (*os.File, error) {
	dir, _ := filepath.Split(s.path)
	if s.unnamed {
		return createUnnamed(dir)
	}

	removeAbandoned(dir)
	file, err := os.OpenFile(s.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	_ = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) // if locking is unsupported, removeAbandoned removes nothing
	return file, nil
}

func (s *segments) remove(file *os.File) error {
	if s.unnamed {
		return file.Close()
	}
	return errors.Join(os.Remove(s.path), file.Close())
}

func (s *segments) close() {
	if s.cleaner != nil {
		_ = s.cleanerPipe.Close()
		_ = s.cleaner.Wait() // remove has already reported any failure to delete the segment
	}
}

// removeAbandoned removes segments left by runs whose cleanup process also died, for example in a power
// failure. It skips the segments of running benchmarks, which are locked. Errors are ignored, because the run
// does not depend on this cleanup.
func removeAbandoned(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), segmentPrefix) || !entry.Type().IsRegular() {
			continue
		}
		file, err := os.OpenFile(dir+entry.Name(), os.O_WRONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
		if err != nil {
			continue
		}

		if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
			_ = os.Remove(file.Name())
		}
		_ = file.Close()
	}
}

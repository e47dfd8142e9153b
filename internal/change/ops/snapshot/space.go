package snapshot

import (
	"cmp"
	"fmt"
	"io"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// walFileSize is the size of a new WAL file, in bytes. A test restore creates one in addition to the database.
const walFileSize = 64 << 20

// checkFreeSpace returns an error if writing n more bytes to dir would leave less than minFree bytes free;
// see [Options]. etcd's data may be on the same disk, and a member crashes if it runs out of space.
func checkFreeSpace(dir string, n, minFree int64) error {
	space, ok := disk.Of(dir)
	if !ok || minFree < 0 {
		return nil // Skip the check. If the disk is full, the write itself will fail.
	}
	minFree = cmp.Or(minFree, space.Reserve())
	if space.Free-n >= minFree {
		return nil
	}
	return fmt.Errorf("%w: %s has %s free, but %s is needed and another %s must stay free (--min-free) because etcd or other programs may use the same disk",
		syscall.ENOSPC, dir, formatBytes(space.Free), formatBytes(n), formatBytes(minFree))
}

func formatBytes(n int64) string { return display.Bytes(float64(n)) }

// spaceCheckInterval is how many bytes are written between two checks of the free space.
const spaceCheckInterval = 16 << 20

// spaceCheckingWriter is a writer that periodically checks the free disk space and fails if too little is
// left. One check in advance is not enough, because other programs use the disk too.
type spaceCheckingWriter struct {
	io.Writer

	dir     string
	minFree int64
	written int64 // bytes written since the last check
}

func (c *spaceCheckingWriter) Write(p []byte) (int, error) {
	c.written += int64(len(p))
	if c.written >= spaceCheckInterval {
		c.written = 0
		if err := checkFreeSpace(c.dir, 0, c.minFree); err != nil {
			return 0, err
		}
	}
	return c.Writer.Write(p)
}

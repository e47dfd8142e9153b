package snapshot

import (
	"cmp"
	"fmt"
	"io"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// walFile is the size of a new write-ahead log, which a test restore creates too.
const walFile = 64 << 20

// checkFreeSpace returns an error if n more bytes in that directory would leave less than minFree; see
// [Options]. etcd's data may be on the same disk, and a member without space dies.
func checkFreeSpace(dir string, n, minFree int64) error {
	space, ok := disk.Of(dir)
	if !ok || minFree < 0 {
		return nil // writing fails by itself if the disk is full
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

// spaceCheckingWriter writes as long as there is enough free space, since others use the disk too.
type spaceCheckingWriter struct {
	io.Writer

	dir     string
	minFree int64
	written int64 // since the last check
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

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

// logRoom is the room for the five WAL files that etcd keeps by default, in bytes.
const logRoom = 5 * walFileSize

// checkRoom returns an error if a backup of size bytes must not be saved in dir. largestDatabase is in bytes too.
func (o Options) checkRoom(dir string, size, largestDatabase int64) error {
	err := checkFreeSpace(dir, size, o.MinFree)
	if !o.LeaveRoom {
		return err
	}

	space, known := disk.Of(dir)
	switch room := roomForEtcd(space, largestDatabase); {
	case !known:
		err = fmt.Errorf("the free space in %s is unknown (--leave-room)", dir)
	case room > 0 && space.Free-size < room:
		err = fmt.Errorf("%s has %s free, but the backup needs %s, and etcd may need another %s on this disk "+
			"for a defragmentation and its log (--leave-room)", dir, formatBytes(space.Free), formatBytes(size), formatBytes(room))
	case err == nil:
		return nil
	}
	return fmt.Errorf("%w\nno backup was saved: save it on another disk or another machine, or use - as FILE and pipe it elsewhere", err)
}

// roomForEtcd returns how many bytes a member may need on a disk to defragment its database and go on writing.
func roomForEtcd(space disk.Space, database int64) int64 {
	// A disk that holds less than one WAL file, such as a pod's empty /tmp, is not the disk of a member.
	if used := space.Size - space.Free; used < walFileSize {
		return 0
	}
	return database + logRoom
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

// Package disk reports the free space on a file system and how much of it to keep in reserve. It also replaces
// files safely, and hides operating system differences in renaming and removing files.
package disk

// Bounds for [Space.Reserve]. A backup may share a disk with etcd, which allocates its WAL in 64 MB files and
// exits if it cannot write.
const (
	minReserve = 192 << 20
	maxReserve = 1 << 30
)

// Space is the free and total space of a file system, in bytes.
type Space struct {
	Free int64 // available to this process
	Size int64
}

// Reserve returns the number of bytes to leave free for other programs: 5 % of the file system, clamped to
// between 192 MiB and 1 GiB.
func (s Space) Reserve() int64 { return min(max(s.Size/20, minReserve), maxReserve) }

// Package disk reports the space of file systems, and what must stay free on them. It also hides
// how systems differ in renaming and removing files.
package disk

// A member of etcd dies if it cannot write, and creates its log in files of 64 MB. The disk of a
// backup may also be the one with etcd's data.
const (
	leastReserve = 192 << 20
	mostReserve  = 1 << 30
)

// Space is that of one file system, in bytes.
type Space struct {
	Free int64 // for this process
	Size int64
}

// Reserve returns how much we leave free for others: 5 % of the file system, between 192 MiB and
// 1 GiB.
func (s Space) Reserve() int64 { return min(max(s.Size/20, leastReserve), mostReserve) }

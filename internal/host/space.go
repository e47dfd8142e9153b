package host

import (
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

const (
	// WALFileSize is the size in bytes that etcd preallocates for each WAL file (SegmentSizeBytes in
	// server/storage/wal). A running member holds one spare file, and reserves another as soon as it uses that one.
	WALFileSize = 64_000_000

	// PartialCopyPattern matches the copy in member/snap that a defragmentation writes. etcd 3.4 to 3.7 leave it
	// behind if the disk fills up: defrag in server/storage/backend asks for its path only after closing it.
	PartialCopyPattern = "db.tmp.*"
)

// DeletePartialCopies returns the command that deletes what failed defragmentations have left in a data directory.
// It skips the copy of a running defragmentation, which holds a lock on it.
func DeletePartialCopies(dataDir string) string {
	snap := display.ShellQuote(path.Join(dataDir, "member/snap") + "/")
	return "find " + snap + " -name '" + PartialCopyPattern + `' -exec flock -n {} rm -v {} \;`
}

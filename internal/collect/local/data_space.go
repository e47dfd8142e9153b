package local

import (
	"os"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// sizeOfPartialCopies returns the disk space of the copies in a data directory that no defragmentation is writing.
// bbolt locks a copy for as long as it is open.
func sizeOfPartialCopies(dataDir string) (bytes int64) {
	for _, file := range filesIn(filepath.Join(dataDir, "member/snap"), "") {
		isCopy, _ := filepath.Match(host.PartialCopyPattern, filepath.Base(file)) // The pattern is valid.
		if !isCopy || lockedBy(file) != 0 {
			continue
		}
		if info, err := os.Lstat(file); err == nil {
			bytes += allocatedBytes(info)
		}
	}
	return bytes
}

// lacksSpareWAL reports whether etcd has created its spare WAL file, but could not give it the full size. It then
// exits when it needs that file (filePipeline in server/storage/wal).
func lacksSpareWAL(walDir string) bool {
	short := false
	for _, name := range []string{"0.tmp", "1.tmp"} {
		info, err := os.Stat(filepath.Join(walDir, name))
		if err != nil {
			continue
		}
		if info.Size() >= host.WALFileSize {
			return false // The other file may be left over from an earlier process.
		}
		short = true
	}
	return short
}

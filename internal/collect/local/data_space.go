package local

import (
	"os"
	"path/filepath"
	"time"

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
	// Every new spare file is short for a moment, at the start and whenever a WAL file is full.
	const allocationTime, interval = 2 * time.Second, 50 * time.Millisecond

	for range allocationTime / interval {
		if created, isShort := shortSpareWAL(walDir); !isShort || time.Since(created) >= allocationTime {
			return isShort
		}
		time.Sleep(interval)
	}
	return true
}

// shortSpareWAL returns the time of the newest spare WAL file, unless there is none, or one has the full size.
func shortSpareWAL(walDir string) (created time.Time, isShort bool) {
	for _, name := range []string{"0.tmp", "1.tmp"} {
		info, err := os.Stat(filepath.Join(walDir, name))
		if err != nil {
			continue
		}
		if info.Size() >= host.WALFileSize {
			return time.Time{}, false // The other file may be left over from an earlier process.
		}
		if info.ModTime().After(created) {
			created = info.ModTime()
		}
	}
	return created, !created.IsZero()
}

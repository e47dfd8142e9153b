package store

import (
	"fmt"
	"time"
)

// Backup is a backup of a cluster, as last seen on disk. It may have been deleted
// since.
type Backup struct {
	Time     time.Time // when it was taken
	Cluster  string
	File     string    // name, without the directory
	By       string    // user and host that took it; "" if unknown
	Size     int64     // in bytes
	SHA256   string    // hash of the file; "" if unknown
	Revision int64     // 0 if unknown, in which case Keys is unknown too
	Keys     int       // number of keys
	Proven   time.Time // when a test restore last succeeded; zero if none did, or if the last one failed
}

// ID returns an identifier for the backup that is the same in every process.
func (b *Backup) ID() string { return fmt.Sprintf("%s/%s@%d", b.Cluster, b.File, b.Time.Unix()) }

// Record returns the backup in the form in which it is stored.
func (b *Backup) Record() (Record, error) {
	return NewRecord(BackupKind, b.ID(), b.Time, b.Cluster, b.File, b)
}

// Package backup finds the backups of a cluster, whether etcd-monitor or another tool took them. It also
// writes backups and their records, which are JSON files with metadata.
package backup

import "time"

// RecordSuffix is appended to the name of a backup to name its record.
const RecordSuffix = ".json"

// maxRecordSize is the maximum size of a record, in bytes.
const maxRecordSize = 1 << 20

// recordFormat is the version of the record format. Increase it if an earlier version of etcd-monitor would
// misinterpret a record.
const recordFormat = 1

// Record holds the metadata of a backup. It is stored in a separate JSON file; [location] lists the places
// where that file may be.
type Record struct {
	Format    int       `json:"format,omitempty"`     // set by WriteRecord; 0 in the oldest records, which have version 1
	Cluster   string    `json:"cluster,omitempty"`    // name in the configuration
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal
	Endpoint  string    `json:"endpoint,omitempty"`   // endpoint of the member that was backed up
	MemberID  string    `json:"member_id,omitempty"`  // hexadecimal ID of that member
	Version   string    `json:"etcd_version,omitempty"`
	TakenAt   time.Time `json:"taken_at"`
	By        string    `json:"by,omitempty"` // user and host that took it
	Size      int64     `json:"size_bytes"`
	SHA256    string    `json:"sha256"` // hash of the whole file, as printed by sha256sum
	// Job is nil for another tool's backup, and if the record names none.
	Job *Job `json:"job,omitempty"`
	// Tail is the last 32 bytes of the file in hexadecimal. In a snapshot, these bytes are its hash, so a
	// file with a different tail is not the file that this record describes. Tail is empty in old records.
	Tail string `json:"tail,omitempty"`
	// Head is a hash of the start of the file and of the database in it. It is set for tar archives and copied
	// databases, whose size and tail are often the same every night. Head is empty in old records.
	Head string `json:"head,omitempty"`
	// Revision is the last revision in the backup. If there was no test restore, it is the revision that the
	// cluster confirmed before the backup was taken. Zero means unknown.
	Revision int64 `json:"revision,omitempty"`
	Keys     int   `json:"keys"` // keys counted by a test restore; zero if untested
	// ProvenAt is when a test restore of the backup last succeeded. It is zero if the backup is untested or
	// the last test failed.
	ProvenAt time.Time `json:"proven_at,omitzero"`
	// Copied is true if the backup is a copy of a database file rather than a snapshot, so no hash protects
	// its content. Only a test restore detects this.
	Copied bool `json:"copied,omitempty"`
	// Doubt is the reason, if any, to suspect that the member held wrong data when the backup was taken. A
	// test restore cannot detect that.
	Doubt string `json:"doubt,omitempty"`
	// Damage is the reason why the file cannot be restored, unless it has passed a test since. The next three
	// fields identify the file as it was then, which may not be as the rest of the record describes it.
	Damage      string `json:"damage,omitempty"`
	DamagedSize int64  `json:"damaged_size_bytes,omitempty"`
	DamagedTail string `json:"damaged_tail,omitempty"`
	DamagedHead string `json:"damaged_head,omitempty"`
	// ClockStepped is true if an earlier backup had a later time, so TakenAt does not give their order.
	ClockStepped bool `json:"clock_stepped,omitempty"`
	// Members lists the cluster's members at the time of the backup, so that a lost cluster can be restored.
	Members []Member `json:"members,omitempty"`
	// Replaces is the record of the file that this backup is about to overwrite. If the process dies before
	// overwriting the file, Replaces still describes it.
	Replaces *Record `json:"replaces,omitempty"`
}

// SavedByUs reports whether etcd-monitor took the backup. Otherwise, TakenAt is an estimate.
func (r Record) SavedByUs() bool { return r.ClusterID != "" || r.By != "" }

// IsFuture reports whether the backup is dated later than now, by more than clocks normally differ.
func (r Record) IsFuture(now time.Time) bool { return r.TakenAt.After(now.Add(clockMargin)) }

// needsTail reports whether the file's tail helps to decide if the record describes it.
func (r Record) needsTail() bool { return r.Tail != "" || r.Damage != "" }

// Member is the information about a member that a restore needs.
type Member struct {
	Name     string   `json:"name"`
	PeerURLs []string `json:"peer_urls"`
}

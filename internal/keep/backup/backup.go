// Package backup finds the backups of a cluster: those that etcd-monitor made, and those
// that other tools made. It also writes backups, and the records that describe them.
package backup

import "time"

// RecordSuffix is appended to the name of a backup to name its record.
const RecordSuffix = ".json"

// maxRecord is the maximum size of a record, in bytes.
const maxRecord = 1 << 20

// recordFormat is the version of the format of records. Increase it when an earlier
// version of etcd-monitor would misunderstand a record.
const recordFormat = 1

// Record describes a backup. It is stored as JSON; see [location].
type Record struct {
	Format    int       `json:"format,omitempty"`     // set by WriteRecord; 0 in the oldest records, which have version 1
	Cluster   string    `json:"cluster,omitempty"`    // name in the configuration
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal
	Endpoint  string    `json:"endpoint,omitempty"`   // of the member that the backup comes from
	Version   string    `json:"etcd_version,omitempty"`
	TakenAt   time.Time `json:"taken_at"`
	By        string    `json:"by,omitempty"` // user and host that took it
	Size      int64     `json:"size_bytes"`
	SHA256    string    `json:"sha256"` // of the whole file, as sha256sum prints it
	// Tail has the last 32 bytes of the file in hexadecimal, which are the hash of a
	// snapshot: a file with another tail is not the one that is described. It is empty in
	// old records.
	Tail string `json:"tail,omitempty"`
	// Revision is the last one in the backup. Without a test restore, it is the one
	// that the cluster had confirmed before. Zero means unknown.
	Revision int64 `json:"revision,omitempty"`
	Keys     int   `json:"keys"` // found by a test restore; zero if there was none
	// ProvenAt is when a test restore of the backup last succeeded. It is zero if
	// there was none, or if the last one failed.
	ProvenAt time.Time `json:"proven_at,omitzero"`
	// Copied is true if it is no snapshot, but a copied database file, whose content no hash
	// protects. Only a test restore finds this out.
	Copied bool `json:"copied,omitempty"`
	// Doubt says why the data of the member may have been wrong. A test restore cannot find
	// that out. It is empty if there was no sign of it.
	Doubt string `json:"doubt,omitempty"`
	// Members are the members of the cluster at that time, for a restore after
	// the cluster is lost.
	Members []Member `json:"members,omitempty"`
	// Replaces is the record of the file that this one is about to replace. It describes the
	// file as long as that has not happened, because a process died.
	Replaces *Record `json:"replaces,omitempty"`
}

// SavedByUs reports whether etcd-monitor took the backup. Otherwise, TakenAt is an estimate.
func (r Record) SavedByUs() bool { return r.ClusterID != "" || r.By != "" }

// Member is what a restore needs to know about a member.
type Member struct {
	Name     string   `json:"name"`
	PeerURLs []string `json:"peer_urls"`
}

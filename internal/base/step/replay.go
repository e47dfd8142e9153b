package step

import (
	"fmt"
	"strings"
)

// Replay is a repair that lets etcd start from a damaged data directory by replaying its write-ahead log.
type Replay struct {
	From uint64 `json:"from,omitzero"` // raft index of the starting snapshot
	To   uint64 `json:"to,omitzero"`   // raft index of the last WAL entry

	// These fields select what is moved aside: files in member/snap, WAL files, and member/snap/db.
	Snapshots     []string `json:"snapshots,omitempty"`
	Logs          []string `json:"logs,omitempty"`
	DropsDatabase bool     `json:"drops_database,omitzero"`
	Backup        string   `json:"backup,omitzero"` // the backup that replaces the database, or ""
	BackupSHA256  string   `json:"backup_sha256,omitzero"`

	// LastLog is the WAL file in which the log ends, at offset End. SHA256 is the hash of its first
	// [Replay.Hashed] bytes.
	LastLog string `json:"last_log"`
	SHA256  string `json:"sha256"`
	End     int64  `json:"end"`
	// Cuts is true if the WAL is damaged after End and must be truncated, which may lose acknowledged writes.
	Cuts   bool   `json:"cuts,omitzero"`
	Record []byte `json:"record,omitempty"` // a record to append to the WAL at End

	// LegacyEntries is true if the replay includes entries that etcd 3.5 or earlier wrote before an upgrade.
	LegacyEntries bool `json:"legacy_entries,omitzero"`
}

// LegacyEntriesText says which releases cannot carry out a [Replay] with LegacyEntries.
const LegacyEntriesText = "The log has entries from etcd 3.5 or earlier, on which 3.7.0 to 3.7.3 panic."

// Hashed returns how many leading bytes of LastLog the SHA256 field covers. The range extends past End, where
// etcd appends as soon as it runs, so that the hash changes if etcd has run since the repair was planned. The
// rest of the file is preallocated space.
func (r *Replay) Hashed() int64 { return r.End + 4096 }

// String describes the repair in a sentence or two.
func (r *Replay) String() string {
	does := []string{"keep a copy of the data"}
	for _, part := range []struct {
		needed bool
		text   string
	}{
		{needed: r.DropsDatabase, text: "set the database aside"},
		{needed: r.Backup != "", text: "put the backup in its place"},
		{needed: len(r.Snapshots) > 0, text: "move aside the .snap files that are ahead of the database"},
		{needed: len(r.Logs) > 0, text: "move the damaged part of the log aside"},
		{needed: r.Cuts, text: "cut the log off at the damage"},
		{needed: r.Record != nil, text: "repeat the record of an earlier snapshot at the end of the log, which etcd 3.7 and later need"},
	} {
		if part.needed {
			does = append(does, part.text)
		}
	}

	text := fmt.Sprintf("The step will %s. etcd then replays its write-ahead log from raft entry %d to %d.", strings.Join(does, ", then "), r.From, r.To)
	if r.LegacyEntries {
		text += " " + LegacyEntriesText + " If the member has one of those, first install 3.7.4 or later."
	}
	return text
}

package datadir

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// PlanRepair plans a repair that lets etcd replay the log of a damaged directory. It returns the directory as
// it would be afterwards, and the plan. Both are nil if no such repair is possible.
func (d *Directory) PlanRepair() (*Directory, *step.Replay, error) {
	w := d.wal
	if w == nil || w.Member == 0 && len(w.fileNames) < 2 {
		return nil, nil, nil
	}

	// etcd reads every log file, even those before its snapshot, so try skipping the damaged ones.
	for rest := w; rest.Damage != "" && rest.fileIndex+1 < len(rest.fileNames); {
		names := rest.fileNames[rest.fileIndex+1:]
		rest = &wal{applied: w.applied, releases: releaseTraces{version: w.releases.version, asOf: w.releases.asOf}}
		if err := rest.readFiles(names); err != nil {
			return nil, nil, err
		}
		if after, replay, err := d.planReplay(rest, d.Database); replay != nil || err != nil {
			return after, replay, err
		}
	}
	return d.planReplay(w, d.Database)
}

// PlanRepairWithBackup is like [Directory.PlanRepair], with a backup in place of the database.
func (d *Directory) PlanRepairWithBackup(backup *Database) (*Directory, *step.Replay, error) {
	puts, err := backup.LastPuts(1, backup.Revision)
	if err != nil || len(puts) == 0 || d.wal == nil {
		return nil, nil, err
	}

	// A restore can keep all IDs while restarting the raft index, so matching IDs are not enough: the log
	// must contain the backup's last write.
	w, found := &wal{applied: backup.Applied, releases: tracesFrom(backup)}, false
	w.visit = func(_ uint64, request []byte) {
		found = found || w.Last <= backup.Applied && bytes.Contains(request, puts[0].Key) && bytes.Contains(request, puts[0].Value)
	}
	if err := w.readFiles(d.wal.fileNames); err != nil || !found {
		return nil, nil, err
	}

	after, replay, err := d.planReplay(w, backup)
	if replay == nil {
		return nil, nil, err
	}

	replay.DropsDatabase = true
	if replay.Backup, err = filepath.Abs(backup.File); err != nil {
		return nil, nil, err
	}
	replay.BackupSHA256, err = Checksum(backup.File, math.MaxInt64)
	return after, replay, err
}

// planReplay plans how etcd can replay log w onto database, which is nil if there is none. The results are nil if
// that is impossible.
func (d *Directory) planReplay(w *wal, database *Database) (*Directory, *step.Replay, error) {
	var db Database
	if database != nil {
		db = *database
	}
	if !w.continuesDatabase(&db) {
		return nil, nil, nil
	}

	r := &step.Replay{To: w.Last, DropsDatabase: database == nil, LastLog: filepath.Base(w.fileNames[w.fileIndex]), End: w.endOffset, Cuts: w.Damage != ""}
	if found, err := w.chooseStartSnapshot(r, filepath.Join(d.Path, "snap"), &db); !found {
		return nil, nil, err
	}
	r.LegacyEntries = w.releases.hasLegacyEntriesAfter(r.From)

	for _, name := range d.wal.fileNames {
		if !slices.Contains(w.fileNames[:w.fileIndex+1], name) {
			r.Logs = append(r.Logs, filepath.Base(name))
		}
	}

	var err error
	if r.SHA256, err = Checksum(w.fileNames[w.fileIndex], r.Hashed()); err != nil {
		return nil, nil, err
	}
	return &Directory{Path: d.Path, Log: w.Log, Database: database, Start: r.From}, r, nil
}

// continuesDatabase reports whether the log is a continuation of db, so that etcd could bring db up to
// date by replaying it.
func (w *wal) continuesDatabase(db *Database) bool {
	switch {
	case w.Commit == 0, w.Last < max(w.Commit, db.Applied):
		// Nothing is committed, or the log ends before the last committed or applied entry.
		return false
	case db.Applied > 0 && cluster.FindMember(db.Members, w.Member).ID == 0:
		// The database does not list the member that wrote the log.
		return false
	case w.First == 0 && w.replayFloor == 0 && db.Revision > int64(db.Applied)+1:
		// The database has more revisions than its applied entries can account for. It was restored
		// from a backup, whereas this log starts from an empty database.
		return false
	}

	// A damaged log is only worth replaying if it has an unapplied write other than a membership change.
	return w.Damage == "" || slices.ContainsFunc(w.Writes, func(write Write) bool { return write.Member == 0 })
}

// chooseStartSnapshot finds the newest snapshot at or before the database's applied index, and records in r how to make
// etcd start from it. Up to 3.6, etcd uses the newest snapshot that has a .snap file. From 3.7, it uses the
// last snapshot record in the log (recoverSnapshot in etcdserver/bootstrap.go).
func (w *wal) chooseStartSnapshot(r *step.Replay, dir string, db *Database) (found bool, err error) {
	passed := false
	for _, s := range slices.Backward(w.snapshots) {
		if s.index > w.Commit || s.index < max(w.First, w.replayFloor, w.releases.lastRejected()) {
			continue
		}
		intact, err := s.intactIn(dir)
		if err != nil {
			return false, err
		}

		switch {
		case s.index > db.Applied:
			passed = true
			if intact && !slices.Contains(r.Snapshots, s.file()) {
				r.Snapshots = append(r.Snapshots, s.file())
			}
		case !found && (intact || s.index == 0 || ignoresSnapFiles(db.Version)):
			found, r.From = true, s.index
			if passed && (db.Version == "" || ignoresSnapFiles(w.releases.version)) { // A backup may predate an upgrade.
				r.Record = w.nextRecord(recordSnapshot, s.record)
			}
		}
	}
	return found, nil
}

// nextRecord encodes a record that can be appended to the log, in the format of etcd's wal/encoder.go.
func (w *wal) nextRecord(kind byte, data []byte) []byte {
	record := binary.AppendUvarint([]byte{typeTag, kind, checksumTag}, uint64(crc32.Update(w.checksum, castagnoli, data)))
	record = append(binary.AppendUvarint(append(record, dataTag), uint64(len(data))), data...)

	length := uint64(len(record))
	padding := -length % 8
	if padding > 0 {
		length |= (0x80 | padding) << lengthBits
	}
	return slices.Concat(binary.LittleEndian.AppendUint64(nil, length), record, make([]byte, padding))
}

// trackEntry updates the replay state for a raft entry. The entry overwrites any entries at or after its index.
func (w *wal) trackEntry(kind, term, index uint64, request []byte) {
	if index > w.Last+1 {
		w.replayFloor = max(w.replayFloor, index-1)
		if w.Last > 0 {
			w.lastMissing = max(w.lastMissing, index-1)
		}
	}
	w.Last = index

	for len(w.terms) > 0 && w.terms[len(w.terms)-1].first >= index {
		w.terms = w.terms[:len(w.terms)-1]
	}
	if w.termAt(index) != term {
		w.terms = append(w.terms, raftTerm{term: term, first: index})
	}

	if kind == entryConfChange && w.replayFloor == 0 {
		w.applyConfChange(request)
	}
	if kind != entryConfChange {
		w.releases.track(index, request)
	}
	if w.visit != nil {
		w.visit(kind, request)
	}
}

// trackSnapshot records a snapshot, and raises replayFloor if the snapshot's data is not in the log. That is
// the case for a snapshot received from the leader, and for one created by a restore, which has term 1.
func (w *wal) trackSnapshot(s raftSnapshot) {
	w.snapshots = append(w.snapshots, s)
	if s.index > w.Last || s.term == 1 || s.term != w.termAt(s.index) {
		w.replayFloor = max(w.replayFloor, s.index)
	}
}

// raftTerm is a term, with the index of its first entry in the log.
type raftTerm struct{ term, first uint64 }

func (w *wal) termAt(index uint64) uint64 {
	for _, t := range slices.Backward(w.terms) {
		if t.first <= index {
			return t.term
		}
	}
	return 0
}

func (w *wal) applyConfChange(request []byte) {
	change, details := decodeFields(request)
	var m cluster.ListedMember
	_ = json.Unmarshal(details, &m) // A removal has no details.
	m.ID = cluster.ID(change[3])

	switch i := slices.IndexFunc(w.Members, func(l cluster.ListedMember) bool { return l.ID == m.ID }); {
	case i < 0:
		if change[2] != removeMember && change[2] != updateMember {
			w.Members = append(w.Members, m)
		}
	case change[2] == removeMember:
		w.Members = slices.Delete(w.Members, i, i+1)
	case change[2] == updateMember:
		w.Members[i].PeerURLs = m.PeerURLs
	case change[2] == addVoter:
		w.Members[i].IsLearner = false
	}
}

// Checksum returns the SHA-256 of a file's first bytes, as sha256sum prints it.
func Checksum(file string, size int64) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()

	hash := sha256.New()
	_, err = io.Copy(hash, io.LimitReader(f, size))
	return hex.EncodeToString(hash.Sum(nil)), err
}

package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Committed is all that a member knows its cluster to have accepted. etcd saves its database only every 100 ms, so
// after a crash the last writes are only in the log.
type Committed struct {
	// Database is the file to begin with. It is "" if the requests begin with an empty database.
	Database string
	// Requests are the committed changes that the database lacks, in order. Each is an InternalRaftRequest.
	Requests [][]byte
}

// ReadCommitted reads the directory that contains wal and snap. Its member must be stopped.
//
// seen is a raft index that the caller knows to be committed, although the log may not record that. replay says which
// files to use if the directory is damaged, and is nil otherwise.
func ReadCommitted(memberDir string, seen uint64, replay *step.Replay) (Committed, error) {
	file, err := databaseToContinue(memberDir, replay)
	if err != nil {
		return Committed{}, err
	}

	d := Directory{Database: &Database{}}
	if file != "" {
		if err := viewDatabase(file, d.Database.read); err != nil {
			return Committed{}, fmt.Errorf("read %s: %w", file, err)
		}
	}

	names, err := logFiles(filepath.Join(memberDir, "wal"))
	if err != nil {
		return Committed{}, err
	}
	if replay != nil {
		names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(replay.Logs, filepath.Base(name)) })
	}

	// An entry replaces the earlier one with its index. Whatever followed that one lies beyond Log.Last, unless it is
	// replaced too.
	requests := map[uint64][]byte{}
	w := wal{applied: d.Database.Applied, releases: tracesFrom(d.Database)}
	w.visit = func(kind uint64, request []byte) {
		delete(requests, w.Last)
		if w.Last > w.applied && kind != entryConfChange && changesDatabase(request) {
			requests[w.Last] = request
		}
	}
	if err := w.readFiles(names); err != nil {
		return Committed{}, err
	}
	d.Log = w.Log

	committed := Committed{Database: file}
	for index, last := w.applied+1, min(max(d.LastCommitted(), seen), w.Last); index <= last; index++ {
		if request, isChange := requests[index]; isChange {
			committed.Requests = append(committed.Requests, request)
		}
	}
	return committed, nil
}

// databaseToContinue returns the database onto which etcd would replay the log, or "" if it would create one.
func databaseToContinue(memberDir string, replay *step.Replay) (string, error) {
	switch {
	case replay != nil && replay.DropsDatabase:
		return replay.Backup, nil
	case replay != nil:
		return filepath.Join(memberDir, "snap", "db"), nil
	}

	switch d, err := ReadWithLog(memberDir, "", os.TempDir()); {
	case err != nil:
		return "", err
	case d.Damage != "":
		return "", fmt.Errorf("%s is damaged: %s. Print a new plan, and give it that directory with --data-dir", memberDir, d.Damage)
	case d.Database == nil:
		return "", nil
	case d.Database.Applied < d.Start && isFile(d.snapshotDatabasePath()):
		// The member has received the leader's database, and has ended before it could put that in place.
		return d.snapshotDatabasePath(), nil
	default:
		return d.DatabaseFile(), nil
	}
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// LastCommitted returns the last raft entry that the directory shows to be committed.
func (d *Directory) LastCommitted() uint64 {
	last := d.Log.Commit
	if d.Database != nil { // etcd applies an entry without waiting until the log records its commit.
		last = max(last, d.Database.Applied)
	}

	hasLaterWrite := slices.ContainsFunc(d.Log.Writes, func(w Write) bool { return w.Index > last })
	if hasLaterWrite && d.IsSoleVoter() {
		return d.Log.Last
	}
	return last
}

// IsSoleVoter reports whether the directory's member is the only voter, and no change of the members is pending. Every
// entry in its log has then reached a majority.
func (d *Directory) IsSoleVoter() bool {
	members, settled := d.Log.Members, d.Log.Commit
	if d.Database != nil && d.Database.Applied > 0 {
		members, settled = d.Database.Members, d.Database.Applied
	}

	isOtherVoter := func(m cluster.ListedMember) bool { return !m.IsLearner && m.ID != d.Log.Member }
	isPending := func(w Write) bool { return w.Member != 0 && w.Index > settled }
	return len(members) > 0 && !slices.ContainsFunc(members, isOtherVoter) && !slices.ContainsFunc(d.Log.Writes, isPending)
}

// v2Keys is the directory of the v2 store that holds the keys of clients.
const v2Keys = "1"

// HasV2Keys reports whether clients have stored keys through the v2 API, which are not in the database. It takes the
// directory that contains wal and snap, whose member may be running.
func HasV2Keys(memberDir string) (bool, error) {
	names, err := logFiles(filepath.Join(memberDir, "wal"))
	if err != nil {
		return false, err
	}

	var lastWrite uint64
	w := wal{applied: ^uint64(0)}
	w.visit = func(kind uint64, request []byte) {
		method, path := string(wire.Find(request, v2Method).Bytes), string(wire.Find(request, v2Path).Bytes)
		isWrite := kind != entryConfChange && (method == "PUT" || method == "POST")
		if isWrite && strings.HasPrefix(path, "/"+v2Keys+"/") {
			lastWrite = w.Last
		}
	}
	if err := w.readFiles(names); err != nil {
		return false, err
	}

	snapDir := filepath.Join(memberDir, "snap")
	start, err := w.newestSnapshot(snapDir, "")
	if err != nil || lastWrite > start || start == 0 {
		return lastWrite > start, err
	}

	i := slices.IndexFunc(w.snapshots, func(s raftSnapshot) bool { return s.index == start })
	return snapshotHasV2Keys(filepath.Join(snapDir, w.snapshots[i].file()))
}

// snapshotHasV2Keys reads a .snap file, whose raft snapshot has the v2 store as JSON.
func snapshotHasV2Keys(file string) (bool, error) {
	const dataField = 1 // of raftpb.Snapshot

	text, err := os.ReadFile(file)
	_, snapshot := decodeFields(text)

	var store struct {
		Root struct {
			Children map[string]struct{ Children map[string]struct{} }
		}
	}
	if data := wire.Find(snapshot, dataField).Bytes; len(data) > 0 {
		err = errors.Join(err, json.Unmarshal(data, &store))
	}
	if err != nil {
		return false, fmt.Errorf("read %s: %w", file, err)
	}
	return len(store.Root.Children[v2Keys].Children) > 0, nil
}

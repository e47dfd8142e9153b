package ops

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// errNoLog is returned for a directory without a log, or with an empty one.
var errNoLog = errors.New("it contains no etcd write-ahead log")

var errLocked = errors.New("a running member has locked it, so use a copy")

// Log is the last state in a member's write-ahead log.
type Log struct {
	Member, Cluster cluster.ID
	Term, Commit    uint64 // raft term and the last index that the member knows to be committed
	// Members is the member list in the database. It is empty if that cannot be read, and
	// MembersErr then says why.
	Members    []cluster.ListedMember
	MembersErr error

	// Damage says why etcd cannot use the directory. Term and Commit then end before it.
	Damage string
	// Database is the path of the database if that can be read, and Applied its last raft entry.
	Database string
	Applied  uint64
	// Version is that of the cluster, such as 3.5.0 for every release of 3.5; "" if it is unknown.
	Version string
	// Locked means that a running member has the database open, so that nothing is known about it.
	Locked bool
}

// ReadDataDir reads the data directory of a stopped member, and checks what etcd needs to
// start from it. It changes nothing.
func ReadDataDir(dir string) (Log, error) {
	db := filepath.Join(dir, "member", "snap", "db")
	names, err := logFiles(dir)
	if found := databaseIn(dir); err == nil && len(names) == 0 && found != db {
		err = errNoLog
		if found != "" {
			err = fmt.Errorf("%w, only a database. To restore that, use --snapshot=%s", errNoLog, config.ShellQuote(found))
		}
	}
	if err != nil {
		return Log{}, fmt.Errorf("data directory %s: %w", dir, err)
	}

	var w wal
	if err := w.readFiles(names); err != nil {
		return Log{}, fmt.Errorf("data directory %s: %w", dir, err)
	}
	if len(names) == 0 {
		w.Damage = "member/wal has no write-ahead log (if etcd runs with --wal-dir, copy that directory there)"
	}

	w.Members, w.MembersErr = StoredMembers(db)
	if err := w.checkState(db); err != nil {
		return Log{}, fmt.Errorf("data directory %s: %w", dir, err)
	}
	if w.Commit == 0 && w.Damage == "" {
		return Log{}, fmt.Errorf("data directory %s: %w", dir, errNoLog)
	}
	return w.Log, nil
}

// checkState looks for damage in the files next to the log: the database and raft's snapshots.
func (w *wal) checkState(db string) error {
	applied, version, err := readStoredState(db)
	if errors.Is(err, errLocked) { // etcd has started from it
		w.Locked = true
		return nil
	}
	// A system call that fails here says nothing about the member.
	if _, local := errors.AsType[syscall.Errno](err); local && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the database: %w", err)
	}

	start, snapshotErr := w.newestSnapshot(filepath.Dir(db), version)
	if snapshotErr != nil {
		return snapshotErr
	}

	var damage string
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if start > 0 || w.first > 0 { // otherwise, etcd builds it again from the log
			damage = "member/snap/db is missing or empty"
		}
	case err != nil:
		damage = fmt.Sprintf("member/snap/db is damaged (%q)", err.Error())
	default:
		w.Database, w.Applied, w.Version = db, applied, version
		if damage, err = w.gap(start); err != nil {
			return err
		}
	}

	if damage == "" && w.first > start {
		damage = fmt.Sprintf("the write-ahead log begins at raft entry %d, and member/snap has no intact .snap file for the entries before", w.first)
	}
	w.Damage = cmp.Or(w.Damage, damage)
	return nil
}

// gap says how the database does not fit the log, which etcd replays from start; "" if it does.
func (w *wal) gap(start uint64) (string, error) {
	if end := max(w.last, start); w.Applied > end {
		return fmt.Sprintf("the write-ahead log ends at raft entry %d and member/snap/db at entry %d, so etcd would skip new writes", end, w.Applied), nil
	}
	if w.Applied == 0 || w.Applied >= start {
		return "", nil
	}

	// etcd would replace the database with one that it has received from the leader.
	_, err := os.Stat(filepath.Join(filepath.Dir(w.Database), fmt.Sprintf("%016x.snap.db", start)))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Sprintf("member/snap/db ends at raft entry %d, before the snapshot at entry %d", w.Applied, start), nil
	}
	return "", err
}

// readStoredState returns the last raft entry that was applied to a database, and the version
// of its cluster. It visits all keys, as etcd does when it starts.
func readStoredState(db string) (applied uint64, version string, err error) {
	info, err := os.Stat(db)
	if err != nil {
		return 0, "", err
	}
	if info.Size() == 0 { // etcd treats it as a missing one, and bbolt would try to write to it
		return 0, "", fs.ErrNotExist
	}

	for _, bucket := range []string{"meta", "cluster", "key", "lease"} {
		err := eachPair(db, bucket, func(key, value []byte) error {
			switch {
			case bucket == "meta" && string(key) == "consistent_index" && len(value) == 8:
				applied = binary.BigEndian.Uint64(value)
			case bucket == "cluster" && string(key) == "clusterVersion":
				version = string(value)
			}
			return nil
		})
		if err != nil {
			return 0, "", err
		}
	}
	return applied, version, nil
}

// StoredMembers returns the member list in a database of etcd, which can also be a
// snapshot. It changes nothing.
func StoredMembers(file string) (list []cluster.ListedMember, err error) {
	err = eachStored(file, "members", func(value []byte) error {
		var m cluster.ListedMember // its fields have the names that etcd uses
		err := json.Unmarshal(value, &m)
		list = append(list, m)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the members in %s: %w", file, err)
	}
	return list, nil
}

// eachStored calls visit with the values in a bucket of a database file, until it returns an
// error. A bucket that does not exist is empty.
func eachStored(file, bucket string, visit func(value []byte) error) error {
	return eachPair(file, bucket, func(_, value []byte) error { return visit(value) })
}

// eachPair is [eachStored] with the keys.
func eachPair(file, bucket string, visit func(key, value []byte) error) (err error) {
	// A damaged database can make bbolt panic, or access unmapped memory.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()

	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if errors.Is(err, berrors.ErrTimeout) {
		return errLocked
	}
	if err != nil {
		return err
	}
	err = db.View(func(tx *bbolt.Tx) error {
		b := tx.Bucket([]byte(bucket))
		if b == nil {
			return nil
		}
		return b.ForEach(visit)
	})
	return errors.Join(err, db.Close())
}

// databaseIn returns the database file that is left of a data directory, or "".
func databaseIn(dir string) string {
	for _, name := range []string{"", "db", "snap/db", "member/snap/db"} {
		file := filepath.Join(dir, name)
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
			return file
		}
	}
	return ""
}

// numbers returns the integer fields of a protobuf by field number, and its last
// bytes field.
func numbers(b []byte) (fields [4]uint64, data []byte) {
	for len(b) > 0 {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return fields, data
		}
		b = b[n:]
		switch {
		case kind == protowire.VarintType && field < 4:
			fields[field], n = protowire.ConsumeVarint(b)
		case kind == protowire.BytesType:
			data, n = protowire.ConsumeBytes(b)
		default:
			n = protowire.ConsumeFieldValue(field, kind, b)
		}
		if n < 0 {
			return fields, data
		}
		b = b[n:]
	}
	return fields, data
}

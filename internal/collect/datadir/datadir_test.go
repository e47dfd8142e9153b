package datadir

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// logOf returns a log with records, each of which is a type and the data.
func logOf(records ...[]byte) (file []byte) {
	var checksum uint32
	for _, r := range records {
		checksum = crc32.Update(checksum, castagnoli, r[1:])
		record := slices.Concat(binary.AppendUvarint([]byte{8, r[0], 16}, uint64(checksum)), binary.AppendUvarint([]byte{26}, uint64(len(r)-1)), r[1:])
		file = append(binary.LittleEndian.AppendUint64(file, uint64(len(record))), record...)
	}
	return file
}

var committedNine = []byte{recordState, 8, 2, 16, 1, 24, 9}

// FuzzReadLog: reading ends, whatever the file contains.
func FuzzReadLog(f *testing.F) {
	f.Add(append(logOf(committedNine), make([]byte, 64)...))
	f.Add(logOf(committedNine)[:15])
	f.Fuzz(func(_ *testing.T, data []byte) { _ = new(wal).read(bytes.NewReader(data), segmentSize) })
}

const (
	oldest, newer = "wal/0000000000000000-0000000000000000.wal", "wal/0000000000000001-0000000000000004.wal"
	snapAtFive    = "snap/0000000000000002-0000000000000005.snap"
)

var (
	snapshotAtFive = []byte{recordSnapshot, 8, 5, 16, 2}
	snap           = append(binary.AppendUvarint([]byte{8}, uint64(crc32.Checksum([]byte{1}, castagnoli))), 18, 1, 1)
)

// dataDirWith returns a data directory with these files, and a database that has applied that raft entry.
func dataDirWith(t *testing.T, applied uint64, files map[string][]byte) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "copy")
	etcdtest.OK(t, os.MkdirAll(filepath.Join(dir, "member/wal"), 0o700))
	etcdtest.OK(t, os.MkdirAll(filepath.Join(dir, "member/snap"), 0o700))

	db, err := bbolt.Open(filepath.Join(dir, "member/snap/db"), 0o600, nil)
	etcdtest.OK(t, err)
	etcdtest.OK(t, db.Update(func(tx *bbolt.Tx) error {
		meta, err := tx.CreateBucket([]byte("meta"))
		etcdtest.OK(t, err)
		return meta.Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, applied))
	}))
	etcdtest.OK(t, db.Close())

	for file, text := range files {
		etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "member", file), text, 0o600))
	}
	return dir
}

func TestReadDetectsDamagedDataDir(t *testing.T) {
	whole := logOf(snapshotAtFive, []byte{recordEntry, 8, 0, 16, 2, 24, 9}, committedNine)
	torn := slices.Concat(whole, []byte{12}, make([]byte, 64))
	large := slices.Concat(binary.AppendUvarint([]byte{recordEntry, 8, 0, 16, 2, 24, 9, 34}, segmentSize), make([]byte, segmentSize))

	for name, c := range map[string]struct {
		files    map[string][]byte
		damage   string
		database bool
	}{
		"intact":         {map[string][]byte{oldest: whole}, "", true},
		"large record":   {map[string][]byte{oldest: logOf(snapshotAtFive, large, committedNine)}, "", true},
		"torn":           {map[string][]byte{oldest: torn}, "", true},
		"cut":            {map[string][]byte{oldest: slices.Concat(whole, whole[:10])}, "", true},
		"purged":         {map[string][]byte{newer: whole, snapAtFive: snap}, "", true},
		"changed byte":   {map[string][]byte{oldest: slices.Concat(whole[:len(whole)-1], []byte{99})}, "crc mismatch", true},
		"torn too soon":  {map[string][]byte{oldest: torn, newer: whole}, "incomplete", true},
		"huge record":    {map[string][]byte{oldest: bytes.Repeat([]byte{1}, 8)}, "record too large", true},
		"no .snap":       {map[string][]byte{newer: whole}, ".snap file", true},
		"no log":         {nil, "no write-ahead log", true},
		"empty database": {map[string][]byte{newer: whole, snapAtFive: snap, "snap/db": nil}, "db is missing or empty", false},
		"bad database":   {map[string][]byte{oldest: whole, "snap/db": make([]byte, 1<<15)}, "db is damaged", false},
	} {
		dir := dataDirWith(t, 5, c.files)
		l, err := ReadWithLog(dir, "", t.TempDir())
		etcdtest.OK(t, err)
		if !strings.Contains(l.Damage, c.damage) || c.damage == "" && (l.Damage != "" || l.Log.Commit != 9) {
			t.Errorf("%s: %+v", name, l)
		}

		if (l.Database != nil) != c.database {
			t.Errorf("%s: the database is %+v", name, l.Database)
		}
	}
}

// etcd skips the entries up to the last one in its database, even if they are new.
func TestLogBehindDatabaseIsReportedAsDamage(t *testing.T) {
	entry := func(index byte) []byte { return []byte{recordEntry, 8, 0, 16, 2, 24, index} }
	for name, c := range map[string]struct {
		log     []byte
		applied uint64
		damaged bool
	}{
		"level":                {logOf(entry(9), committedNine), 9, false},
		"commit not yet saved": {logOf(entry(9), committedNine, entry(10)), 10, false},
		"only a snapshot":      {logOf(snapshotAtFive, committedNine), 5, false},
		"tail lost":            {logOf(entry(9), committedNine), 10, true},
		"tail zeroed":          {append(logOf(entry(9), committedNine), make([]byte, 512)...), 10, true},
		"tail overwritten":     {logOf(entry(9), entry(10), entry(9), committedNine), 10, true},
		"lost after snapshot":  {logOf(snapshotAtFive, committedNine), 6, true},
	} {
		l, err := ReadWithLog(dataDirWith(t, c.applied, map[string][]byte{oldest: c.log, snapAtFive: snap}), "", t.TempDir())
		etcdtest.OK(t, err)
		if (l.Damage != "") != c.damaged || l.Database == nil {
			t.Errorf("%s: %+v", name, l)
		}
	}
}

// A real member's files are reported as intact until its log is replaced with an older copy.
func TestReadDetectsOutdatedLogOfRealMember(t *testing.T) {
	suite.Integration(t)
	onEveryRelease(t, func(t *testing.T, c *etcdtest.Cluster) {
		m := c.Member(0)
		file := filepath.Join(m.DataDir(), "member", oldest)
		f, err := os.Open(file)
		etcdtest.OK(t, err)
		earlier, err := io.ReadAll(io.LimitReader(f, 1<<20))
		etcdtest.OK(t, errors.Join(err, f.Close()))

		etcdtest.OK(t, c.Put(t.Context(), 20, 10))
		_, err = c.Client(t).Defragment(t.Context(), c.Endpoints()[0]) // It saves the database.
		etcdtest.OK(t, err)
		etcdtest.OK(t, m.Kill())
		if l, err := ReadWithLog(m.DataDir(), "", t.TempDir()); err != nil || l.Damage != "" || l.Database.Applied < 20 {
			t.Errorf("as it was left: %+v, %v", l, err)
		}

		etcdtest.OK(t, os.WriteFile(file, earlier, 0o600))
		if l, err := ReadWithLog(m.DataDir(), "", t.TempDir()); err != nil || !strings.Contains(l.Damage, "skip new writes") {
			t.Errorf("with the earlier log: %+v, %v", l, err)
		}
	})
}

// An I/O error must not be reported as damage. The test uses a symlink loop, which fails even for root.
func TestIOErrorIsNotReportedAsDamage(t *testing.T) {
	for _, name := range []string{"snap/db", snapAtFive, "snap/0000000000000005.snap.db", "wal", newer} {
		dir := dataDirWith(t, 4, map[string][]byte{newer: logOf(snapshotAtFive, committedNine), snapAtFive: snap})
		dir, err := filepath.EvalSymlinks(dir) // Errors have the real path.
		etcdtest.OK(t, err)
		file := filepath.Join(dir, "member", name)
		etcdtest.OK(t, os.RemoveAll(file))
		etcdtest.OK(t, os.Symlink(file, file))

		if l, err := ReadWithLog(dir, "", t.TempDir()); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v, damage %q", name, err, l.Damage)
		}
	}
}

func TestReadAllowsGlobCharactersInPath(t *testing.T) {
	dir := dataDirWith(t, 0, map[string][]byte{oldest: logOf(committedNine)})
	etcdtest.OK(t, os.Rename(dir, dir+"[1]"))
	if l, err := ReadWithLog(dir+"[1]", "", t.TempDir()); err != nil || l.Log.Commit != 9 {
		t.Errorf("%+v, %v", l, err)
	}
}

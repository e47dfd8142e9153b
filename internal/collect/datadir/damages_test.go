package datadir

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// damage is something that can happen to a data directory. It has no expected result, because etcd decides that.
type damage struct {
	name            string
	apply           mishap
	variesByRelease bool
	// readFrom is the first release that reads the damaged part. It counts as damage before that, because plans depend on it.
	readFrom string
}

type mishap func(*specimen, *rand.Rand)

// No row puts random bytes into a page header, because bbolt could then use up the machine's memory.
var damages = []damage{
	{name: "database cut short", apply: cutDatabase},
	{name: "no database", apply: remove("snap/db")},
	{name: "both meta pages", apply: inPages(func(db, _ []byte, _ *rand.Rand) { clear(db[:2*os.Getpagesize()]) })},
	{name: "page ID", apply: inPages(func(_, branch []byte, _ *rand.Rand) { branch[2] ^= 1 })},
	{name: "branch key", apply: inPages(func(_, branch []byte, r *rand.Rand) {
		element := branch[pageHeaderSize+(1+r.IntN(3))*pageElementSize:]
		element[nativeEndian.Uint32(element)+r.Uint32N(6)] ^= 1
	})},
	{name: "page used twice", apply: inPages(func(_, branch []byte, _ *rand.Rand) { copy(branch[24:32], branch[40:]) })},

	{name: "stored value", apply: inPair("key", "", func(_, value []byte) { value[len(value)-1] ^= 1 })},
	{name: "stored change", apply: inPair("key", "", spoilValue)},
	{name: "type of a field", apply: inPair("key", "", func(_, value []byte) { value[0] ^= 2 })},
	{name: "revision separator", apply: inPair("key", "", func(key, _ []byte) { key[8] ^= 1 })},
	{name: "lease", apply: inPair("lease", "", spoilValue)},
	{name: "user", apply: inPair("authUsers", "", spoilValue)},
	{name: "cluster version", apply: inPair("cluster", "clusterVersion", spoilValue)},
	{name: "member", apply: inPair("members", "", spoilValue), readFrom: "3.6"},
	{name: "member ID", apply: inPair("members", "", func(key, _ []byte) { key[0] = 'x' })},
	{name: "raft configuration", apply: inPair("meta", "confState", spoilValue)},
	{name: "storage version", apply: inPair("meta", "storageVersion", spoilValue)},

	{name: "garbage after the log", variesByRelease: true, apply: inLog(func(_ [][]byte, tail []byte, r *rand.Rand) {
		for i := range 8 + r.IntN(2000) {
			tail[i] = byte(1 + r.IntN(255))
		}
	})},
	{name: "garbage in unused space", apply: inLog(func(_ [][]byte, tail []byte, r *rand.Rand) { copy(tail[8+r.IntN(999):], "garbage") })},
	{name: "long torn record", apply: inLog(func(_ [][]byte, tail []byte, _ *rand.Rand) { tail[3] = 1 }), variesByRelease: true},
	{name: "torn record", apply: inLog(func(puts [][]byte, tail []byte, r *rand.Rand) { copy(tail, puts[0][:8]); tail[1] += byte(r.IntN(9)) })},
	{name: "repeated record", apply: inLog(func(puts [][]byte, tail []byte, r *rand.Rand) { copy(tail, pick(puts, r)) })},
	{name: "logged value", apply: inLog(func(puts [][]byte, _ []byte, r *rand.Rand) { pick(puts, r)[100+r.IntN(500)] ^= 1 })},
	{name: "record length", apply: inLog(func(puts [][]byte, _ []byte, r *rand.Rand) { pick(puts[:5], r)[5] ^= 1 })},
	{name: "record type", apply: inLog(func(puts [][]byte, _ []byte, _ *rand.Rand) { puts[len(puts)-1][9] = recordState })},
	{name: "earlier record type", apply: inLog(func(puts [][]byte, _ []byte, _ *rand.Rand) { puts[len(puts)-2][9] = recordState })},
	{name: "old log file", apply: inFile("wal/*1-*.wal")},
	{name: "no first log file", apply: remove("wal/*0-*.wal")},
	{name: "no middle log file", apply: remove("wal/*1-*.wal")},
	{name: "torn record and a stray file", apply: func(s *specimen, r *rand.Rand) {
		inLog(func(_ [][]byte, tail []byte, _ *rand.Rand) { tail[1] = 8 })(s, r)
		etcdtest.OK(s.t, os.WriteFile(s.path("wal/copy.wal"), nil, 0o600))
	}},

	{name: "newest .snap file", apply: inFile("snap/*.snap")},
	{name: "no .snap files", apply: remove("snap/*.snap")},
	{name: "no .snap files or first log file", apply: remove("snap/*.snap", "wal/*0-*.wal"), variesByRelease: true},
}

func pick(all [][]byte, r *rand.Rand) []byte { return all[r.IntN(len(all))] }

func spoilValue(_, value []byte) { value[0] = 0x0f }

func cutDatabase(s *specimen, r *rand.Rand) {
	etcdtest.OK(s.t, os.Truncate(s.path("snap/db"), 1+r.Int64N(16000)))
}

func remove(patterns ...string) mishap {
	return func(s *specimen, _ *rand.Rand) {
		for _, pattern := range patterns {
			for _, file := range s.glob(pattern) {
				etcdtest.OK(s.t, os.Remove(file))
			}
		}
	}
}

// inFile changes a byte in the last file that matches. In a log, that byte belongs to a value.
func inFile(pattern string) mishap {
	return func(s *specimen, r *rand.Rand) {
		s.edit(slices.Max(s.glob(pattern)), func(content []byte) { content[bytes.Index(content, []byte("vvvv"))+20+r.IntN(100)] ^= 1 })
	}
}

// inPages passes the database and the branch page above its keys to change.
func inPages(change func(db, branch []byte, r *rand.Rand)) mishap {
	return func(s *specimen, r *rand.Rand) {
		var root int
		etcdtest.OK(s.t, viewDatabase(s.path("snap/db"), func(tx *bbolt.Tx) error {
			root = int(tx.Bucket([]byte("key")).Root())
			return nil
		}))
		s.edit(s.path("snap/db"), func(db []byte) { change(db, db[root*os.Getpagesize():], r) })
	}
}

// inPair changes a pair whose key has the prefix, if the release stores one. The pages stay valid.
func inPair(bucket, prefix string, change func(key, value []byte)) mishap {
	return func(s *specimen, r *rand.Rand) {
		db, err := bbolt.Open(s.path("snap/db"), 0o600, &bbolt.Options{NoSync: true, NoFreelistSync: true})
		etcdtest.OK(s.t, err)
		etcdtest.OK(s.t, db.Update(func(tx *bbolt.Tx) error {
			var keys [][]byte
			b := tx.Bucket([]byte(bucket))
			c := b.Cursor()
			for key, _ := c.Seek([]byte(prefix)); key != nil && bytes.HasPrefix(key, []byte(prefix)); key, _ = c.Next() {
				keys = append(keys, bytes.Clone(key))
			}
			if keys == nil {
				return nil
			}

			key := pick(keys, r)
			value := bytes.Clone(b.Get(key))
			etcdtest.OK(s.t, b.Delete(key))
			change(key, value)
			return b.Put(key, value)
		}))
		etcdtest.OK(s.t, db.Close())
	}
}

// inLog passes the records of the last log file that write a key, and its unused space, to change.
func inLog(change func(puts [][]byte, tail []byte, r *rand.Rand)) mishap {
	return func(s *specimen, r *rand.Rand) {
		s.edit(s.lastLog(), func(content []byte) {
			records, tail := splitLog(content)
			puts := slices.DeleteFunc(records, func(record []byte) bool { return !bytes.Contains(record, []byte("kept/")) })
			change(puts, tail, r)
		})
	}
}

// splitLog returns the records of a log file, each with its length and padding, and what follows them.
func splitLog(content []byte) (records [][]byte, tail []byte) {
	for len(content) > 0 && binary.LittleEndian.Uint32(content) > 0 {
		end := 8 + (binary.LittleEndian.Uint32(content)+7)&^7
		records, content = append(records, content[:end]), content[end:]
	}
	return records, content
}

// beginLogFile adds a log file, as etcd does after 64 MB of writes.
func (s *specimen) beginLogFile() {
	w := s.readLog()
	etcdtest.OK(s.t, os.Truncate(s.lastLog(), w.endOffset))
	content, err := os.ReadFile(s.lastLog())
	etcdtest.OK(s.t, err)

	latest := map[byte][]byte{}
	records, _ := splitLog(content)
	for _, record := range records {
		_, latest[record[9]] = decodeFields(record[8:])
	}

	var next []byte
	for _, kind := range []byte{recordChecksum, recordMetadata, recordState} {
		record := w.nextRecord(kind, latest[kind])
		etcdtest.OK(s.t, w.read(bytes.NewReader(record), segmentSize))
		next = append(next, record...)
	}
	name := fmt.Sprintf("wal/%016x-%016x.wal", len(w.fileNames), w.Last+1)
	etcdtest.OK(s.t, os.WriteFile(s.path(name), next, 0o600))
}

func (s *specimen) readLog() *wal {
	var w wal
	etcdtest.OK(s.t, w.readFiles(s.glob("wal/*.wal")))
	return &w
}

func (s *specimen) lastLog() string { return slices.Max(s.glob("wal/*.wal")) }

func (s *specimen) glob(pattern string) []string {
	files, err := filepath.Glob(s.path(pattern))
	etcdtest.OK(s.t, err)
	return files
}

func (s *specimen) edit(file string, change func(content []byte)) {
	content, err := os.ReadFile(file)
	etcdtest.OK(s.t, err)
	change(content)
	etcdtest.OK(s.t, os.WriteFile(file, content, 0o600))
}

package undelete

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// play returns the databases after a history, whose first word is revision 2, as in etcd. The tests of
// package ctl have those of real etcd.
//
//	a,b      writes two keys in one revision
//	a@1      writes a key with a lease: 1 still exists, and any other is gone
//	a!       marks an object for deletion
//	-a,b     deletes two keys in one revision
//	+a,b     brings them back as undelete does, which takes three revisions with its lock
//	compact  compacts up to here
//	backup   saves the backup
//
// With objects, shop is a namespace of Kubernetes, and any other name a ConfigMap in it.
func play(t *testing.T, history string, objects bool) (live, saved *Database) {
	const lock = ops.OwnPrefix + "operation"
	s := &store{objects: objects, revision: 1, values: map[string]string{}, created: map[string]int64{}}

	for word := range strings.FieldsSeq(history) {
		switch {
		case word == "backup":
			saved = s.open(t, "the backup")
		case word == "compact":
			s.compact()
		case word[0] == '-':
			s.transaction(word[1:], s.remove)
		case word[0] == '+':
			s.transaction(lock, func(key string) { s.put(key, `{"id":"x","operation":"undelete"}`, 0) })
			s.transaction(word[1:], func(key string) { s.put(key, s.values[key], 0) })
			s.transaction(lock, s.remove)
		default:
			s.transaction(word, s.write)
		}
	}
	return s.open(t, "the cluster"), saved
}

// store is the history that etcd keeps.
type store struct {
	objects             bool
	revision, compacted int64
	changes             []change
	values              map[string]string // the last ones, also of deleted keys
	created             map[string]int64  // of the keys that exist
}

type change struct {
	revision int64
	place    []byte           // its key in the database
	entry    *mvccpb.KeyValue // a tombstone has only the key
}

func (s *store) transaction(names string, do func(key string)) {
	s.revision++
	for name := range strings.SplitSeq(names, ",") {
		switch {
		case !s.objects, name[0] == '/':
			do(name)
		case strings.HasPrefix(name, "shop"):
			do("/registry/namespaces/" + name)
		default:
			do("/registry/configmaps/shop/" + name)
		}
	}
}

// write gives a key a value that has the revision, so that a test sees which one comes back.
func (s *store) write(text string) {
	text, marked := strings.CutSuffix(text, "!")
	key, id, _ := strings.Cut(text, "@")
	lease, _ := strconv.ParseInt(id, 10, 64) // It is 0 without one.

	var object, mark string
	if marked {
		mark = `,"deletionTimestamp":"2026-01-01T00:00:00Z"`
	}
	if s.objects {
		object = fmt.Sprintf(`"apiVersion":"v1","kind":"Any","metadata":{"uid":%q%s},`, key, mark)
	}
	s.put(key, fmt.Sprintf(`{%s"written":%d}`, object, s.revision), lease)
}

func writtenAt(t *testing.T, value []byte) int64 {
	var v struct{ Written int64 }
	must(t, json.Unmarshal(value, &v))
	return v.Written
}

func (s *store) put(key, value string, lease int64) {
	s.values[key] = value
	if s.created[key] == 0 {
		s.created[key] = s.revision
	}

	entry := &mvccpb.KeyValue{
		Key: []byte(key), Value: []byte(value), CreateRevision: s.created[key], ModRevision: s.revision, Lease: lease,
	}
	s.changes = append(s.changes, change{revision: s.revision, place: placeOf(s.revision, len(s.changes)), entry: entry})
}

func (s *store) remove(key string) {
	delete(s.created, key)
	place := append(placeOf(s.revision, len(s.changes)), 't')
	s.changes = append(s.changes, change{revision: s.revision, place: place, entry: &mvccpb.KeyValue{Key: []byte(key)}})
}

func placeOf(revision int64, position int) []byte {
	main := binary.BigEndian.AppendUint64(nil, uint64(revision))
	return binary.BigEndian.AppendUint64(append(main, '_'), uint64(position))
}

// compact keeps the last write of each key that exists, and the tombstones of the present revision.
func (s *store) compact() {
	last := map[string]int64{}
	for _, c := range s.changes {
		last[string(c.entry.Key)] = c.revision
	}

	s.compacted = s.revision
	s.changes = slices.DeleteFunc(s.changes, func(c change) bool {
		return c.revision < last[string(c.entry.Key)] || c.entry.Value == nil && c.revision < s.revision
	})
}

// save writes a database in the format of etcd, and returns its path.
func (s *store) save(t *testing.T) string {
	buckets := map[string]map[string][]byte{
		"key":   {},
		"meta":  {"finishedCompactRev": placeOf(s.compacted, 0)},
		"lease": {"1": {0x08, 1}}, // a message whose first field, the ID, is 1
	}
	for _, c := range s.changes {
		entry, err := proto.Marshal(c.entry)
		must(t, err)
		buckets["key"][string(c.place)] = entry
	}

	file := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(file, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	must(t, err)
	tx, err := db.Begin(true)
	must(t, err)

	for name, entries := range buckets {
		bucket, err := tx.CreateBucket([]byte(name))
		must(t, err)
		for key, value := range entries {
			must(t, bucket.Put([]byte(key), value))
		}
	}
	must(t, errors.Join(tx.Commit(), db.Close()))
	return file
}

func (s *store) open(t *testing.T, name string) *Database {
	d, err := Open(t.Context(), s.save(t), name)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

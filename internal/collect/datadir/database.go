package datadir

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Database summarises an etcd database. The bucket and key names come from etcd's server/storage/schema/bucket.go.
type Database struct {
	File string // path of the database, or of its copy if it was locked
	// Applied is the index of the last applied raft entry. etcd 3.4 does not always record entries that
	// change no key.
	Applied   uint64
	Revision  int64
	Compacted int64 // Changes up to this revision may have been removed; 0 if none were.
	// Version is the cluster version, such as 3.5.0 for any 3.5 release, or "" if it is unknown.
	Version string
	Members []cluster.ListedMember
	Alarms  []cluster.Alarm
}

// Protobuf field numbers of mvccpb.KeyValue.
const (
	keyField      = 1
	revisionField = 3
	valueField    = 5
)

// revisionSize is the length in bytes of a stored revision: the main revision, an underscore and the
// sub-revision. An extra byte marks a tombstone.
const revisionSize = 17

func revisionOf(stored []byte) int64 { return int64(binary.BigEndian.Uint64(stored)) }

// ReadDatabase reads every key in a database, so it fails if any part would be unreadable for etcd. If a
// running member has locked the file, it reads a copy, which it leaves in the directory work.
func ReadDatabase(file, work string) (Database, error) {
	d := Database{File: file, Revision: 1} // An empty database is at revision 1, but does not store that.
	err := viewDatabase(d.File, d.read)

	if errors.Is(err, errLocked) {
		if d.File, err = copyTo(work, file); err != nil {
			return Database{}, fmt.Errorf("the database is locked by a running member, and copying it failed: %w", err)
		}
		err = viewDatabase(d.File, d.read)
	}
	return d, err
}

func (d *Database) read(tx *bbolt.Tx) error {
	return tx.ForEach(func(name []byte, _ *bbolt.Bucket) error {
		bucket := string(name)
		return forEachInBucket(tx, bucket, func(key, value []byte) error { return d.recordKeyValue(bucket, key, value) })
	})
}

// alarmTypes are the values of etcdserverpb.AlarmType.
var alarmTypes = map[uint64]string{1: cluster.NoSpace, 2: cluster.Corrupt}

func (d *Database) recordKeyValue(bucket string, key, value []byte) error {
	if !d.isDecodable(bucket, key, value) {
		return fmt.Errorf("etcd cannot load the bucket %q", bucket)
	}

	switch bucket {
	case "key":
		return d.recordChange(key, value)
	case "members":
		return d.recordMember(key, value)
	case "meta":
		d.recordMeta(string(key), value)
	case "cluster":
		if string(key) == "clusterVersion" {
			d.Version = string(value)
		}
	case "alarm":
		if alarm, _ := decodeFields(key); alarmTypes[alarm[2]] != "" {
			d.Alarms = append(d.Alarms, cluster.Alarm{Member: cluster.ID(alarm[1]), Type: alarmTypes[alarm[2]]})
		}
	}
	return nil
}

func (d *Database) recordChange(place, change []byte) error {
	if len(place) < revisionSize || place[8] != '_' {
		return fmt.Errorf("key %x is not a valid revision", place)
	}

	revision := revisionOf(place)
	for f, readable := range wire.Fields(change) {
		holdsBytes := f.Number == keyField || f.Number == valueField
		if !readable || holdsBytes && f.Bytes == nil || (f.Number == revisionField && int64(f.Integer) != revision) {
			return fmt.Errorf("revision %d cannot be read", revision)
		}
	}
	d.Revision = max(d.Revision, revision)
	return nil
}

func (d *Database) recordMember(_, value []byte) error {
	var m cluster.ListedMember // The field names match etcd's JSON.
	err := json.Unmarshal(value, &m)
	d.Members = append(d.Members, m)
	return err
}

func (d *Database) recordMeta(key string, value []byte) {
	if len(value) < 8 {
		return
	}

	switch key {
	case "consistent_index":
		d.Applied = binary.BigEndian.Uint64(value)
	case "scheduledCompactRev", "finishedCompactRev":
		// If the last change was a deletion, a compaction can remove it. The compacted revision is then
		// higher than any stored one, so it is also a lower bound for Revision.
		d.Compacted = max(d.Compacted, revisionOf(value))
		d.Revision = max(d.Revision, d.Compacted)
	}
}

// Members returns the member list in a database.
func Members(file string) ([]cluster.ListedMember, error) {
	var d Database
	if err := viewDatabase(file, func(tx *bbolt.Tx) error { return forEachInBucket(tx, "members", d.recordMember) }); err != nil {
		return nil, fmt.Errorf("read the members in %s: %w", file, err)
	}
	return d.Members, nil
}

// Keyspace summarises the keys that etcd loads from a database.
type Keyspace struct {
	// LastChange is the revision of the last change that the database stores, or 0 if it has none. etcdutl adds a bump to it.
	LastChange int64
	Keys       int
}

// ReadKeyspace replays the changes in a database, as restore in etcd's server/storage/mvcc/kvstore.go does.
func ReadKeyspace(file string) (Keyspace, error) {
	var d Database
	keys := map[string]bool{}
	replay := func(place, change []byte) error {
		key := string(wire.Find(change, keyField).Bytes)
		if isTombstone := len(place) > revisionSize; isTombstone {
			delete(keys, key)
		} else if key != "" { // A bump is stored as a change without a key.
			keys[key] = true
		}
		return d.recordChange(place, change)
	}

	if err := viewDatabase(file, func(tx *bbolt.Tx) error { return forEachInBucket(tx, "key", replay) }); err != nil {
		return Keyspace{}, fmt.Errorf("read the keys in %s: %w", file, err)
	}
	return Keyspace{LastChange: d.Revision, Keys: len(keys)}, nil
}

// errFound is a sentinel that stops an iteration at the first match.
var errFound = errors.New("found")

// StoresKubernetes reports whether Kubernetes has written to the database in a file.
func StoresKubernetes(file string) (bool, error) {
	err := viewDatabase(file, func(tx *bbolt.Tx) error {
		return forEachInBucket(tx, "key", func(_, change []byte) error {
			key, value := wire.Find(change, keyField).Bytes, wire.Find(change, valueField).Bytes
			if kubernetes.WroteValue(key, kubernetes.Parse(value)) {
				return errFound
			}
			return nil
		})
	})

	switch {
	case errors.Is(err, errFound):
		return true, nil
	case err != nil:
		return false, fmt.Errorf("read the keys in %s: %w", file, err)
	}
	return false, nil
}

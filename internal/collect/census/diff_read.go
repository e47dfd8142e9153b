package census

import (
	"context"
	"hash/maphash"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Differ compares two backups. It reads them one after the other, so only one has to be on disk at a time. It
// stores each key name once, and a hash instead of each value.
type Differ struct {
	backups []DiffBackup
	states  map[string]*keyStates
	// directoryIndex indexes the key directories of both backups together, so that a key is grouped the same way in each.
	directoryIndex
	// seed is random, so that hash collisions cannot be crafted.
	seed maphash.Seed
}

// keyStates holds a key's state in the old backup and in the new one.
type keyStates [2]keyState

// keyState is the latest write of a key in one backup.
type keyState struct {
	revision       int64
	createRevision int64 // the revision that created the key
	lease          int64
	valueHash      uint64 // hash of the value
	subRevision    uint32 // sub-revision within the transaction
	size           uint32 // key plus value in bytes; 0 if the key does not exist
	encrypted      bool
}

func (s *keyState) exists() bool { return s.size > 0 }

// NewDiffer returns a Differ. Call Read with the old backup, then with the new one, and then Diff.
func NewDiffer() *Differ {
	return &Differ{states: map[string]*keyStates{}, directoryIndex: newDirectoryIndex(), seed: maphash.MakeSeed()}
}

// Read reads one backup's database from file, which must be a plain, unpacked database. b supplies the
// backup's display name and cluster details.
func (d *Differ) Read(ctx context.Context, file string, b DiffBackup) error {
	r, err := NewReader(file)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()

	if b.Revision, err = r.minRevision(); err != nil {
		return err
	}
	err = r.forEachInBucket("key", func(revision, entry []byte) error {
		w, err := parseWrite(revision, entry)
		if err != nil {
			return err
		}
		b.Revision = max(b.Revision, w.Revision)
		d.recordWrite(w)
		return ctx.Err()
	})
	if err != nil {
		return err
	}

	d.backups = append(d.backups, b)
	return nil
}

// recordWrite records a write from the backup that is being read, unless a later write to that key has already been
// seen. Writes can arrive in any order.
func (d *Differ) recordWrite(w Revision) {
	if !w.hasKey() {
		return
	}

	o := kubernetes.Parse(w.Value)
	if kubernetes.WroteValue(w.Key, o) {
		at := d.directory(w.Key)
		d.directories[at].recordType(o, w.Key)
		if o.Encrypted {
			d.directories[at].Encrypted++
		}
	}

	k := d.states[string(w.Key)]
	if k == nil {
		k = &keyStates{}
		d.states[string(w.Key)] = k
	}
	s := &k[len(d.backups)]
	if w.before(s.revision, s.subRevision) {
		return
	}

	*s = keyState{revision: w.Revision, subRevision: w.SubRevision}
	if !w.Deleted {
		s.createRevision, s.lease, s.encrypted = w.CreateRevision, w.Lease, o.Encrypted
		s.valueHash, s.size = maphash.Bytes(d.seed, w.Value), uint32(len(w.Key)+len(w.Value))
	}
}

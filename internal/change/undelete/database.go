// Package undelete chooses deleted keys to bring back, from the history in a snapshot of the
// cluster or from a backup. Package ops creates them.
//
// A [Chooser] scans the databases and returns a [Choice], of which [Prepare] makes the operation.
// Every chooser lists the deletions that the backup and the cluster show together. Which of them is meant
// (deletions.go, doubt.go, churn.go) and whether each of its keys is accounted for (account.go) is the same for all.
// The names of the selected keys are kept in memory. Values stay in the files until they are written.
//
// The history is read from a snapshot, because a member locks out writes while it replays
// revisions for a watch.
package undelete

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

// Database is an open snapshot or backup.
type Database struct {
	// Revision is the latest one.
	Revision int64
	// Compacted is the earliest revision whose state is known; 0 if there was no compaction.
	Compacted int64

	name   string // for messages
	reader *census.Reader
	// lastWrites has those of the last compacted revisions that are known to have written a key.
	lastWrites map[int64]bool
}

// Open opens the database in a file, which must not be packed. name is what messages call it.
func Open(ctx context.Context, file, name string) (*Database, error) {
	reader, err := census.NewReader(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	d := &Database{name: name, reader: reader, lastWrites: map[int64]bool{}}
	if d.Compacted, err = reader.Compacted(); err == nil {
		d.Revision = max(d.Compacted, 1) // That of an empty database is 1.
		err = reader.Revisions(func(r census.Revision) error {
			d.Revision = max(d.Revision, r.Revision)
			for _, written := range []int64{r.Created, r.Revision} {
				if !r.Deleted && written <= d.Compacted && written > d.Compacted-loopStride {
					d.lastWrites[written] = true
				}
			}
			return ctx.Err()
		})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), reader.Close())
	}
	return d, nil
}

// Close closes the file. Values cannot be read afterwards.
func (d *Database) Close() error { return d.reader.Close() }

// Version is a write or a deletion of a key. Its methods Size and Value return the value.
type Version struct {
	census.StoredValue

	Revision int64
	Created  int64 // the revision that created the key; 0 for a tombstone
	Lease    int64 // 0 for none
	Deleted  bool  // it is a tombstone

	position int32 // in its transaction
}

// Key is a key with its versions, the oldest first. It has at most one for a revision. A key that a
// database does not have has none.
type Key struct {
	Name     string
	Versions []Version
}

// At returns the version of the key at a revision, and whether the key existed then. For a revision
// before [Database.Compacted], the result may be wrong.
func (k Key) At(revision int64) (v Version, exists bool) {
	after := len(k.Versions) - len(k.after(revision))
	if after == 0 {
		return Version{}, false
	}
	return k.Versions[after-1], !k.Versions[after-1].Deleted
}

// after returns the versions that are later than a revision.
func (k Key) after(revision int64) []Version {
	return k.Versions[sort.Search(len(k.Versions), func(i int) bool { return k.Versions[i].Revision > revision }):]
}

// CreationAfter returns the first revision after this one that created the key, or 0.
func (k Key) CreationAfter(revision int64) int64 {
	for _, v := range k.after(revision) {
		if v.Created > revision {
			return v.Created
		}
	}
	return 0
}

// Latest returns the last version, and whether the key exists.
func (k Key) Latest() (v Version, exists bool) {
	if len(k.Versions) == 0 {
		return Version{}, false
	}
	v = k.Versions[len(k.Versions)-1]
	return v, !v.Deleted
}

// Exists reports whether the key exists at the latest revision.
func (k Key) Exists() bool {
	_, exists := k.Latest()
	return exists
}

// LastDeletion returns the revision of the last tombstone, or 0.
func (k Key) LastDeletion() int64 { return k.lastDeletionIn(Span{Last: math.MaxInt64}) }

func (k Key) lastDeletionIn(s Span) int64 {
	for _, v := range slices.Backward(k.Versions) {
		if v.Deleted && s.contains(v.Revision) {
			return v.Revision
		}
	}
	return 0
}

// Keys are sorted by name.
type Keys []Key

// Find returns the key with that name, without versions if there is none.
func (keys Keys) Find(name string) Key {
	i, found := slices.BinarySearchFunc(keys, name, func(k Key, name string) int { return strings.Compare(k.Name, name) })
	if !found {
		return Key{Name: name}
	}
	return keys[i]
}

// Scan reads the whole database, and returns the keys for which selects is true. It must not keep
// its argument. Our own keys are never returned: each run deletes the lock, which would
// then be the latest deletion.
func (d *Database) Scan(ctx context.Context, selects func(key []byte) bool) (Keys, error) {
	return d.scan(ctx, func(key []byte) bool { return !bytes.HasPrefix(key, []byte(ops.OwnPrefix)) && selects(key) })
}

func (d *Database) scan(ctx context.Context, selects func(key []byte) bool) (Keys, error) {
	var keys Keys
	index := map[string]int{}
	err := d.reader.Revisions(func(r census.Revision) error {
		if !selects(r.Key) {
			return ctx.Err()
		}

		i, seen := index[string(r.Key)]
		if !seen {
			i = len(keys)
			keys = append(keys, Key{Name: string(r.Key)})
			index[keys[i].Name] = i
		}
		keys[i].Versions = append(keys[i].Versions, Version{
			StoredValue: d.reader.Locate(r), Revision: r.Revision, Created: r.Created, Lease: r.Lease, Deleted: r.Deleted, position: int32(r.Position),
		})
		return ctx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.name, err)
	}

	for i := range keys {
		keys[i].Versions = inOrder(keys[i].Versions)
	}
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys, nil
}

// inOrder sorts versions, and keeps the last one of each revision: clients never see the others.
func inOrder(versions []Version) []Version {
	slices.SortFunc(versions, func(a, b Version) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(b.position, a.position))
	})
	return slices.CompactFunc(versions, func(a, b Version) bool { return a.Revision == b.Revision })
}

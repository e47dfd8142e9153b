// Package undelete selects deleted keys to restore, either from the history in a snapshot of the cluster or
// from a backup. Package ops then creates the keys.
//
// A [Chooser] scans the databases and returns a [Choice], which [Prepare] turns into an operation. Every
// chooser lists the deletions found in the combined history of the backup and the cluster. All choosers share
// the code that decides which deletion the user means (deletions.go, doubt.go, churn.go) and that accounts
// for each of its keys (account.go). The names of the selected keys are kept in memory. Values stay in the
// files until they are written.
//
// The history is read from a snapshot, because a member blocks writes while it replays revisions for a watch.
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

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

// Database is an open snapshot or backup.
type Database struct {
	// Revision is the latest revision in the database.
	Revision int64
	// Compacted is the earliest revision whose state is known; 0 if there was no compaction.
	Compacted int64

	name   string // identifies the database in messages
	reader *census.Reader
	// compactedPuts is the set of revisions that are known to be puts rather than deletions, among the last
	// maxLoopLookback compacted revisions.
	compactedPuts map[int64]bool
}

// Open opens a database file, which must already be unpacked. name identifies the database in messages.
func Open(ctx context.Context, file, name string) (*Database, error) {
	reader, err := census.NewReader(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	d := &Database{name: name, reader: reader, compactedPuts: map[int64]bool{}}
	if d.Compacted, err = reader.Compacted(); err == nil {
		d.Revision = max(d.Compacted, 1) // An empty database is at revision 1.
		err = reader.Revisions(func(r census.Revision) error {
			d.Revision = max(d.Revision, r.Revision)
			for _, written := range []int64{r.CreateRevision, r.Revision} {
				if !r.Deleted && written <= d.Compacted && written > d.Compacted-maxLoopLookback {
					d.compactedPuts[written] = true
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

// Version is one write or deletion of a key. The embedded StoredValue provides the value and its size.
type Version struct {
	census.StoredValue

	Revision int64
	Created  int64 // the revision that created the key; 0 for a tombstone
	Lease    int64 // 0 for none
	Deleted  bool  // true for a tombstone

	subRevision uint32 // the position within the transaction (sub-revision)
}

// Key is a key with its versions, oldest first and at most one per revision. Versions is empty if the key is
// not in the database.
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

// CreationAfter returns the first revision after the given one at which the key was created, or 0 if there is none.
func (k Key) CreationAfter(revision int64) int64 {
	return lists.First(k.after(revision), func(v Version) bool { return v.Created > revision }).Created
}

// Latest returns the last version, and whether the key exists.
func (k Key) Latest() (v Version, exists bool) { return k.At(math.MaxInt64) }

// Exists reports whether the key exists at the latest revision.
func (k Key) Exists() bool {
	_, exists := k.Latest()
	return exists
}

// LastDeletion returns the revision of the key's last tombstone, or 0 if there is none.
func (k Key) LastDeletion() int64 { return k.lastDeletionIn(Span{Last: math.MaxInt64}) }

func (k Key) lastDeletionIn(s Span) int64 {
	for _, v := range slices.Backward(k.Versions) {
		if v.Deleted && s.contains(v.Revision) {
			return v.Revision
		}
	}
	return 0
}

// Keys is a list of keys sorted by name.
type Keys []Key

func (keys Keys) names() []string { return lists.Map(keys, func(k Key) string { return k.Name }) }

// Find returns the named key. If the key is not in the list, the result has no versions.
func (keys Keys) Find(name string) Key {
	i, found := slices.BinarySearchFunc(keys, name, func(k Key, name string) int { return strings.Compare(k.Name, name) })
	if !found {
		return Key{Name: name}
	}
	return keys[i]
}

// Scan reads the whole database and returns the keys for which selects returns true. selects must not retain
// its argument. etcd-monitor's own keys are never returned, because each run deletes its lock key, and that
// would always be the latest deletion.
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
			StoredValue: d.reader.Locate(r), Revision: r.Revision, Created: r.CreateRevision, Lease: r.Lease, Deleted: r.Deleted, subRevision: r.SubRevision,
		})
		return ctx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.name, err)
	}

	for i := range keys {
		keys[i].Versions = sortAndDedupe(keys[i].Versions)
	}
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys, nil
}

// sortAndDedupe sorts versions by revision and keeps only the last version within each revision, because clients
// never see the earlier ones.
func sortAndDedupe(versions []Version) []Version {
	slices.SortFunc(versions, func(a, b Version) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(b.subRevision, a.subRevision))
	})
	return slices.CompactFunc(versions, func(a, b Version) bool { return a.Revision == b.Revision })
}

package datadir

import (
	"bytes"
	"errors"

	"go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Difference returns a revision that both databases have reached but at which their contents differ, or 0 if
// there is none. Revisions that have been compacted cannot be compared.
func Difference(a, b *Database) (revision int64, err error) {
	err = viewDatabase(a.File, func(ofA *bbolt.Tx) error {
		return viewDatabase(b.File, func(ofB *bbolt.Tx) error {
			revision, err = firstMismatch(ofA, ofB, b)
			if revision == 0 && err == nil {
				revision, err = firstMismatch(ofB, ofA, a)
			}
			return err
		})
	})
	return revision, err
}

// firstMismatch returns the first revision in the database ours that is missing or different in the database
// theirs, or 0 if there is none. It considers only revisions that theirs should still contain.
func firstMismatch(ours, theirs *bbolt.Tx, other *Database) (revision int64, err error) {
	changes := theirs.Bucket([]byte("key"))
	if changes == nil {
		return 0, nil
	}

	err = forEachInBucket(ours, "key", func(place, change []byte) error {
		at, found := revisionOf(place), changes.Get(place)
		compacted := found == nil && at <= other.Compacted
		if at > other.Revision || compacted || bytes.Equal(found, change) {
			return nil
		}
		revision = at
		return errFound
	})
	if errors.Is(err, errFound) {
		err = nil
	}
	return revision, err
}

// Put is one write of a key.
type Put struct {
	Revision   int64
	Key, Value []byte
}

// LastPuts returns the last n puts at or before revision upTo, newest first.
func (d *Database) LastPuts(n int, upTo int64) (puts []Put, err error) {
	err = viewDatabase(d.File, func(tx *bbolt.Tx) error {
		changes := tx.Bucket([]byte("key"))
		if changes == nil {
			return nil
		}

		c := changes.Cursor()
		for place, change := c.Last(); place != nil && len(puts) < n; place, change = c.Prev() {
			// A restore with --bump-revision leaves a change without a key.
			key, value := wire.Find(change, keyField).Bytes, wire.Find(change, valueField).Bytes
			if len(place) == revisionSize && revisionOf(place) <= upTo && len(key) > 0 {
				puts = append(puts, Put{Revision: revisionOf(place), Key: bytes.Clone(key), Value: bytes.Clone(value)})
			}
		}
		return nil
	})
	return puts, err
}

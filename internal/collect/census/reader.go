package census

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Reader reads the revisions in a database. It is not safe for concurrent use.
type Reader struct {
	file     *os.File
	database *database
	buckets  map[string]bucket
}

// NewReader opens the database in file, which must be a plain, unpacked database.
func NewReader(file string) (*Reader, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}

	r := &Reader{file: f}
	if err := r.open(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return r, nil
}

func (r *Reader) open() error {
	info, err := r.file.Stat()
	if err != nil {
		return err
	}
	if r.database, err = openDatabase(r.file, info.Size()); err != nil {
		return err
	}
	if r.buckets, err = r.database.buckets(); err != nil {
		return err
	}

	if _, ok := r.buckets["key"]; !ok {
		return errors.New("the file is not an etcd database")
	}
	return nil
}

// Close closes the file. A [StoredValue] cannot be read afterwards.
func (r *Reader) Close() error { return r.file.Close() }

// Revisions calls visit for every stored revision, in file order, and stops at the first error.
func (r *Reader) Revisions(visit func(Revision) error) error {
	return r.database.forEachElement(r.buckets["key"], func(_ uint32, revision, entry []byte) error {
		w, err := parseWrite(revision, entry)
		if err != nil || !w.hasKey() {
			return err
		}
		return visit(w)
	})
}

// Compacted returns the revision of the last compaction, even if it has not finished, or 0 if there was none.
func (r *Reader) Compacted() (revision int64, err error) {
	err = r.forEachInBucket("meta", func(name, value []byte) error {
		if string(name) != "scheduledCompactRev" && string(name) != "finishedCompactRev" {
			return nil
		}
		if len(value) < revisionSize {
			return errInvalidRevision
		}
		revision = max(revision, int64(binary.BigEndian.Uint64(value)))
		return nil
	})
	return revision, err
}

// minRevision returns a lower bound for the current revision: the last compaction's revision, or etcd's
// initial revision 1. The stored keys alone are not enough, because a compaction removes the latest writes if
// they were deletions.
func (r *Reader) minRevision() (int64, error) {
	compacted, err := r.Compacted()
	return max(compacted, 1), err
}

// Leases returns the IDs of all leases.
func (r *Reader) Leases() (map[int64]bool, error) {
	ids := map[int64]bool{}
	err := r.forEachInBucket("lease", func(_, entry []byte) error {
		ids[int64(wire.Find(entry, 1).Integer)] = true
		return nil
	})
	return ids, err
}

// forEachInBucket calls visit for every element of the named bucket. A missing bucket is treated as empty.
func (r *Reader) forEachInBucket(name string, visit func(key, value []byte) error) error {
	b, ok := r.buckets[name]
	if !ok {
		return nil
	}
	return r.database.forEachElement(b, func(_ uint32, key, value []byte) error { return visit(key, value) })
}

// StoredValue refers to a value in a database file, so that it can be read later. The zero StoredValue refers
// to an empty value.
type StoredValue struct {
	source   io.ReaderAt
	offset   int64
	size     uint32
	checksum uint32
}

// Locate returns a reference to a revision's value. It must be called while [Reader.Revisions] is visiting
// that revision.
func (r *Reader) Locate(visited Revision) StoredValue {
	value := visited.Value
	if len(value) == 0 {
		return StoredValue{}
	}
	v := StoredValue{size: uint32(len(value)), checksum: crc32.ChecksumIEEE(value)}

	if r.buckets["key"].inline != nil { // The bucket is inline and smaller than a page, so copying is cheap.
		v.source = bytes.NewReader(slices.Clone(value))
		return v
	}

	// value is a subslice of the read buffer, so the difference between their capacities is its offset in
	// that buffer.
	v.source, v.offset = r.file, r.database.windowOffset+int64(cap(r.database.window)-cap(value))
	return v
}

// Size returns the length of the value, in bytes.
func (v StoredValue) Size() int { return int(v.size) }

// SameChecksum reports whether two values have the same size and checksum.
func (v StoredValue) SameChecksum(other StoredValue) bool {
	return v.size == other.size && v.checksum == other.checksum
}

// Value reads the value from the file.
func (v StoredValue) Value() ([]byte, error) {
	if v.size == 0 {
		return nil, nil
	}

	value := make([]byte, v.size)
	if _, err := v.source.ReadAt(value, v.offset); err != nil {
		return nil, fmt.Errorf("read a value from the database: %w", err)
	}
	if crc32.ChecksumIEEE(value) != v.checksum {
		return nil, errors.New("the database file has changed since it was opened")
	}
	return value, nil
}

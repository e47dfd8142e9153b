package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
)

const (
	// sectorSize is the unit, in bytes, of which every database size is a multiple. A snapshot is such a database
	// followed by its hash.
	sectorSize = 512
	// minSnapshotSize is the size of the smallest possible snapshot, in bytes: an empty database of two pages, plus
	// the hash.
	minSnapshotSize = 2*4096 + sha256.Size
)

// ErrNoHash means that the file does not end with a hash, for example because the
// database was copied from a data directory.
var ErrNoHash = errors.New("the file does not end with a hash: it was truncated or copied from a data directory")

// digest is an io.Writer that verifies a snapshot against the SHA-256 hash that etcd appends to the database.
type digest struct {
	hash hash.Hash
	tail []byte // the last 32 bytes at most, which may be the hash
	size int64
}

func newDigest() *digest { return &digest{hash: sha256.New()} }

// Write implements io.Writer. It never fails.
func (d *digest) Write(p []byte) (int, error) {
	d.size += int64(len(p))
	d.tail = append(d.tail, p...)
	if over := len(d.tail) - sha256.Size; over > 0 {
		d.hash.Write(d.tail[:over])
		d.tail = append(d.tail[:0], d.tail[over:]...)
	}
	return len(p), nil
}

// check finishes the digest. It returns the SHA-256 of the whole file, and an
// error if the hash at the end of the snapshot is missing or wrong.
func (d *digest) check() (string, error) {
	want := d.hash.Sum(nil)
	d.hash.Write(d.tail)
	whole := hex.EncodeToString(d.hash.Sum(nil))
	switch {
	case d.size < minSnapshotSize:
		return whole, fmt.Errorf("the file is too small to be a database (%d bytes)", d.size)
	case d.size%sectorSize != sha256.Size:
		return whole, ErrNoHash
	case !bytes.Equal(want, d.tail):
		return whole, errors.New("the snapshot's hash does not match: the file is damaged")
	}
	return whole, nil
}

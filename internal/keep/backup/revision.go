package backup

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
)

// peekRevision returns the revision of a database from a few of its pages, or 0 if they make no sense. It
// tests nothing.
func peekRevision(snapshot io.ReaderAt) int64 {
	t := boltTree{file: snapshot}
	head := t.read(0, 64) // See databaseSize for its layout.
	if databaseSize(head) == 0 {
		return 0
	}
	t.pageSize = int64(binary.NativeEndian.Uint32(head[24:]))

	// Commits alternate between the two meta pages, so in a copied database the second may be the newer one.
	const transactionAt = 64
	first, second := t.read(transactionAt, 8), t.read(t.pageSize, transactionAt+8)
	if binary.NativeEndian.Uint64(second[transactionAt:]) > binary.NativeEndian.Uint64(first) {
		head = second
	}
	root := int64(binary.NativeEndian.Uint64(head[32:])) * t.pageSize

	keys, meta := t.bucket(root, "key"), t.bucket(root, "meta")
	if keys == 0 || meta == 0 {
		return 0
	}

	revision := int64(1) // An empty database is at revision 1, but does not store that.

	// If the last change was a deletion, a compaction may have removed it.
	const compacted = "scheduledCompactRev"
	if key, value := t.floor(meta, compacted); string(key) == compacted {
		revision = max(revision, int64(binary.BigEndian.Uint64(t.read(value, 8))))
	}

	if last, _ := t.floor(keys, "\xff"); len(last) >= 8 {
		revision = max(revision, int64(binary.BigEndian.Uint64(last)))
	}

	if t.damaged {
		return 0
	}
	return revision
}

// boltTree looks up keys in a bbolt file. Positions are in bytes from the start of the file.
type boltTree struct {
	file     io.ReaderAt
	pageSize int64
	damaged  bool // set once a read has failed or a page is invalid
}

// read always returns size bytes.
func (t *boltTree) read(at, size int64) []byte {
	content := make([]byte, size)
	if n, _ := t.file.ReadAt(content, at); n < len(content) {
		t.damaged = true
	}
	return content
}

// bucket returns the position of a bucket's first page, or 0 if there is no such bucket.
func (t *boltTree) bucket(root int64, name string) int64 {
	const headerSize = 16

	key, value := t.floor(root, name)
	if string(key) != name {
		return 0
	}
	if page := int64(binary.NativeEndian.Uint64(t.read(value, 8))); page != 0 {
		return page * t.pageSize
	}
	return value + headerSize // A small bucket is stored in its parent's page.
}

// floor returns the greatest key below a page that does not exceed limit, and the position of its value. The key
// is nil if there is none.
func (t *boltTree) floor(page int64, limit string) (key []byte, value int64) {
	const branch, leaf, maxDepth = 1, 2, 32

	for range maxDepth {
		header := t.read(page, 16)
		kind, count := binary.NativeEndian.Uint16(header[8:]), int64(binary.NativeEndian.Uint16(header[10:]))
		if kind != branch && kind != leaf {
			break
		}

		key, value = t.floorInPage(page, count, kind == leaf, limit)
		if key == nil || kind == leaf {
			return key, value
		}
		page = value
	}

	t.damaged = true
	return nil, 0
}

// floorInPage is floor for one page. In a branch, the value is the next page.
func (t *boltTree) floorInPage(page, count int64, isLeaf bool, limit string) (key []byte, value int64) {
	const elementSize = 16 // also that of the page's header

	for at := page + count*elementSize; at > page && !t.damaged; at -= elementSize {
		element := t.read(at, elementSize)
		fields := element
		if isLeaf {
			fields = element[4:] // after the flags
		}

		start, size := at+int64(binary.NativeEndian.Uint32(fields)), int64(binary.NativeEndian.Uint32(fields[4:]))
		key = t.read(start, min(size, math.MaxUint8))
		switch {
		case bytes.Compare(key, []byte(limit)) > 0:
		case isLeaf:
			return key, start + size
		default:
			return key, int64(binary.NativeEndian.Uint64(element[8:])) * t.pageSize
		}
	}
	return nil, 0
}

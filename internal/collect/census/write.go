package census

import (
	"encoding/binary"
	"errors"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// write is one revision of a key, as etcd stores it in the "key" bucket. Its slices point into the page buffer.
type write struct {
	revision    int64
	subRevision uint32 // sub-revision within the transaction
	deleted     bool
	key         []byte
	value       []byte
	version     int64 // number of writes since the key was created
	lease       int64
	size        int64 // size of the whole database entry, in bytes
}

// A stored revision is an 8-byte main revision, an underscore and an 8-byte sub-revision. A tombstone has an
// extra marker byte.
const (
	revisionSize = 17
	deletionMark = 't'
)

var errInvalidRevision = errors.New("the database contains an entry that is not a valid etcd revision")

// hasKey reports whether the entry is a real write. etcdutl snapshot restore --bump-revision adds an entry
// without a key, which only sets the revision.
func (w write) hasKey() bool { return len(w.key) > 0 }

// before reports whether w precedes the given revision and sub-revision. Pages are not read in revision order.
func (w write) before(revision int64, position uint32) bool {
	return w.revision < revision || (w.revision == revision && w.subRevision < position)
}

func parseWrite(revision, entry []byte) (write, error) {
	w := write{size: int64(len(revision) + len(entry))}
	if len(revision) < revisionSize || len(revision) > revisionSize+1 || revision[8] != '_' {
		return w, errInvalidRevision
	}
	w.revision = int64(binary.BigEndian.Uint64(revision))
	w.subRevision = uint32(binary.BigEndian.Uint64(revision[9:]))
	w.deleted = len(revision) > revisionSize && revision[revisionSize] == deletionMark
	for f, ok := range wire.Fields(entry) {
		if !ok {
			return w, errInvalidRevision
		}
		switch f.Number {
		case 1:
			w.key = f.Bytes
		case 4:
			w.version = int64(f.Integer)
		case 5:
			w.value = f.Bytes
		case 6:
			w.lease = int64(f.Integer)
		}
	}
	return w, nil
}

package census

import (
	"encoding/binary"
	"errors"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// write is one revision of a key, as etcd stores it in the bucket "key". Its slices are those
// of the page.
type write struct {
	revision int64
	position uint32 // in its transaction
	deleted  bool
	key      []byte
	value    []byte
	version  int64 // number of writes since the key was created
	lease    int64
	size     int64 // of the whole entry in the database
}

// A revision is a number of eight bytes, an underscore and the position in its transaction.
// One that deletes the key has a mark.
const (
	revisionSize = 17
	deletionMark = 't'
)

var errNoRevision = errors.New("the database contains an entry that is not a valid etcd revision")

// hasKey reports whether a client has written the entry. etcdutl snapshot restore --bump-revision
// adds an empty one, which only sets the revision.
func (w write) hasKey() bool { return len(w.key) > 0 }

// before reports whether the write precedes another one. Pages are read in any order.
func (w write) before(revision int64, position uint32) bool {
	return w.revision < revision || (w.revision == revision && w.position < position)
}

func parseWrite(revision, entry []byte) (write, error) {
	w := write{size: int64(len(revision) + len(entry))}
	if len(revision) < revisionSize || len(revision) > revisionSize+1 || revision[8] != '_' {
		return w, errNoRevision
	}
	w.revision = int64(binary.BigEndian.Uint64(revision))
	w.position = uint32(binary.BigEndian.Uint64(revision[9:]))
	w.deleted = len(revision) > revisionSize && revision[revisionSize] == deletionMark
	for f, ok := range wire.Fields(entry) {
		if !ok {
			return w, errNoRevision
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

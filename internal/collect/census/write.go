package census

import (
	"encoding/binary"
	"errors"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Revision is one change of a key, as etcd stores it in the "key" bucket. Its slices are only valid during the call
// that receives it.
type Revision struct {
	Revision       int64
	SubRevision    uint32 // sub-revision within the transaction
	CreateRevision int64  // the revision that created the key; 0 for a deletion
	Lease          int64
	Deleted        bool
	Key, Value     []byte

	version int64 // number of writes since the key was created
	size    int64 // size of the whole database entry, in bytes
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
func (w Revision) hasKey() bool { return len(w.Key) > 0 }

// before reports whether w precedes the given revision and sub-revision. Pages are not read in revision order.
func (w Revision) before(revision int64, position uint32) bool {
	return w.Revision < revision || (w.Revision == revision && w.SubRevision < position)
}

func parseWrite(revision, entry []byte) (Revision, error) {
	w := Revision{size: int64(len(revision) + len(entry))}
	if len(revision) < revisionSize || len(revision) > revisionSize+1 || revision[8] != '_' {
		return w, errInvalidRevision
	}
	w.Revision = int64(binary.BigEndian.Uint64(revision))
	w.SubRevision = uint32(binary.BigEndian.Uint64(revision[9:]))
	w.Deleted = len(revision) > revisionSize && revision[revisionSize] == deletionMark
	for f, ok := range wire.Fields(entry) {
		if !ok {
			return w, errInvalidRevision
		}
		switch f.Number {
		case 1:
			w.Key = f.Bytes
		case 2:
			w.CreateRevision = int64(f.Integer)
		case 4:
			w.version = int64(f.Integer)
		case 5:
			w.Value = f.Bytes
		case 6:
			w.Lease = int64(f.Integer)
		}
	}
	return w, nil
}

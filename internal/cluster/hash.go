package cluster

// Hash is the hash of a member's keyspace, as HashKV returns it.
type Hash struct {
	Member          ID
	Label           string
	Hash            uint32
	Revision        int64 // keys up to this revision were hashed
	CompactRevision int64 // the hash depends on it as well
}

// Diverged reports whether members hold different data at the same revision.
// Hashes are comparable only if both the revision and the compact revision match.
// The result is unknown if no two hashes are comparable.
func Diverged(hashes []Hash) Opt[bool] {
	type at struct{ revision, compact int64 }
	first := map[at]uint32{}
	var diverged Opt[bool]
	for _, h := range hashes {
		k := at{h.Revision, h.CompactRevision}
		switch f, ok := first[k]; {
		case !ok:
			first[k] = h.Hash
		case f != h.Hash:
			return Known(true)
		default:
			diverged = Known(false)
		}
	}
	return diverged
}

package cluster

// Hash is the hash of a member's keyspace, as HashKV returns it.
type Hash struct {
	Member   ID
	Label    string
	Hash     uint32
	Revision int64 // keys up to this revision were hashed
	// Two hashes are comparable only if they have the same Revision and the same CompactRevision.
	CompactRevision int64
}

// CountComparable returns the size of the largest group of hashes that share a revision and a compact
// revision. It returns 0 if no two hashes are comparable.
func CountComparable(hashes []Hash) int {
	counts := map[[2]int64]int{}
	largest := 0
	for _, h := range hashes {
		key := [2]int64{h.Revision, h.CompactRevision}
		counts[key]++
		largest = max(largest, counts[key])
	}

	if largest < 2 {
		return 0
	}
	return largest
}

// Diverged reports whether members hold different data at the same revision.
// Hashes are comparable only if both the revision and the compact revision match.
// The result is unknown if no two hashes are comparable.
func Diverged(hashes []Hash) Opt[bool] {
	type revisions struct{ revision, compact int64 }
	first := map[revisions]uint32{}
	var diverged Opt[bool]
	for _, h := range hashes {
		k := revisions{h.Revision, h.CompactRevision}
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

// Fingerprint identifies the contents of a member's database. Members with the same data have equal
// fingerprints, provided that no write or compaction happens between the measurements. An active
// CORRUPT alarm guarantees this, because it blocks both.
type Fingerprint struct {
	Sum                 uint32
	Revision, Compacted int64
}

// MajorityFingerprint returns the fingerprint shared by a majority of the voters, if there is one. If voters
// is 0 (unknown), it finds no majority.
func MajorityFingerprint(votes map[ID]Fingerprint, voters int) (common Fingerprint, exists bool) {
	count := map[Fingerprint]int{}
	for _, h := range votes {
		count[h]++
		if voters > 0 && count[h] >= QuorumSize(voters) {
			return h, true
		}
	}
	return Fingerprint{}, false
}

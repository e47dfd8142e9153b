package cluster

// Hash is the hash of a member's keyspace, as HashKV returns it.
type Hash struct {
	Member          ID
	Label           string
	Hash            uint32
	Revision        int64 // keys up to this revision were hashed
	CompactRevision int64 // the hash depends on it as well
}

// Comparable returns the largest number of hashes that can be compared with each other, or 0 if no
// two can.
func Comparable(hashes []Hash) int {
	counts := map[[2]int64]int{}
	most := 0
	for _, h := range hashes {
		at := [2]int64{h.Revision, h.CompactRevision}
		counts[at]++
		most = max(most, counts[at])
	}

	if most < 2 {
		return 0
	}
	return most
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

// Fingerprint stands for the data of a member. Those of members with the same data are equal if
// they were taken at the same point in the history, such as while the alarm CORRUPT is active,
// which stops both writes and compactions.
type Fingerprint struct {
	Sum                 uint32
	Revision, Compacted int64
}

// Majority returns the fingerprint that most of the voting members have. If their number is
// unknown, which is 0, there is none.
func Majority(votes map[ID]Fingerprint, voters int) (common Fingerprint, exists bool) {
	count := map[Fingerprint]int{}
	for _, h := range votes {
		count[h]++
		if voters > 0 && count[h] >= QuorumSize(voters) {
			return h, true
		}
	}
	return Fingerprint{}, false
}

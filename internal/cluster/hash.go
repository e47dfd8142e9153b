package cluster

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Hash is the hash of a member's keyspace, as HashKV returns it.
type Hash struct {
	Member   ID
	Label    string
	Hash     uint32
	Revision int64 // keys up to this revision were hashed
	// Two hashes are comparable only if they have the same Revision and the same CompactRevision.
	CompactRevision int64
}

// isComparable reports whether both hashes cover the same revisions.
func (h Hash) isComparable(other Hash) bool {
	return h.Revision == other.Revision && h.CompactRevision == other.CompactRevision
}

func (h Hash) contradicts(other Hash) bool { return h.isComparable(other) && h.Hash != other.Hash }

// CountComparable returns the size of the largest group of hashes that share a revision and a compact
// revision. It returns 0 if no two hashes are comparable.
func CountComparable(hashes []Hash) (largest int) {
	for _, h := range hashes {
		if group := lists.Count(hashes, h.isComparable); group > 1 {
			largest = max(largest, group)
		}
	}
	return largest
}

// Diverged reports whether members hold different data at the same revision.
// Hashes are comparable only if both the revision and the compact revision match.
// The result is unknown if no two hashes are comparable.
func Diverged(hashes []Hash) Opt[bool] {
	isContradicted := func(h Hash) bool { return slices.ContainsFunc(hashes, h.contradicts) }
	return KnownIf(slices.ContainsFunc(hashes, isContradicted), CountComparable(hashes) > 0)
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

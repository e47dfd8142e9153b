package cluster

// This file words the states of a cluster in which commands refuse to act, or doubt their result. Each text is
// empty if the state does not apply, and has no final full stop.

import (
	"maps"
	"slices"
	"strings"
)

// DescribeSplit says how the cluster is split.
func DescribeSplit(v *Verdict) string {
	switch {
	case IsTrue(v.SplitBrain.ClusterID):
		return "the endpoints belong to different clusters"
	case IsTrue(v.SplitBrain.Leaders):
		return "the cluster has split into parts with different leaders"
	}
	return ""
}

// DescribeDivergence names the members whose revisions show that their data differs.
func DescribeDivergence(v *Verdict, findings []RevisionFinding) string {
	var found []string
	for _, f := range findings {
		if m := v.Member(f.Member); f.Member != 0 && m != nil && m.Listed {
			found = append(found, f.Describe(m.Label))
		}
	}
	return strings.Join(found, ". ")
}

// Defragmenting returns the members whose metrics show a defragmentation in progress, in the order of their IDs.
func Defragmenting(digests map[ID]Digest) []ID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(digests)), func(id ID) bool {
		return digests[id].Value(DigestDefragInflight).Or(0) == 0
	})
}

// DescribeDefragmentation names the first of the members that are being defragmented.
func DescribeDefragmentation(v *Verdict, members []ID) string {
	if len(members) == 0 {
		return ""
	}
	return "member " + v.LabelOf(members[0]) + " is being defragmented"
}

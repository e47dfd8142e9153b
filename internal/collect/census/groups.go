package census

import (
	"cmp"
	"slices"
	"strings"
)

func addToGroup(groups map[string]*Group, name string, s Size) *Group {
	g := groups[name]
	if g == nil {
		g = &Group{Name: name}
		groups[name] = g
	}
	g.add(s)
	return g
}

func sortedBySize(groups map[string]*Group) []Group {
	list := make([]Group, 0, len(groups))
	for _, g := range groups {
		list = append(list, *g)
	}
	sortBySize(list)
	return list
}

// sortBySize sorts groups by the size of all revisions, the largest first.
func sortBySize(groups []Group) {
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(b.Stored(), a.Stored()), strings.Compare(a.Name, b.Name), strings.Compare(a.Prefix, b.Prefix))
	})
}

// minListedSize returns the minimum size in bytes for a prefix to be listed: 1 % of the total.
func (c *Census) minListedSize() int64 { return max(c.Stored()/100, 1) }

// prefixes returns all prefixes that hold at least the given number of bytes. It must be called last, because
// it sorts c.directories and so invalidates the keys' directory indexes.
func (c *counter) prefixes(least int64) []Group {
	slices.SortFunc(c.directories, func(a, b directory) int { return strings.Compare(a.path, b.path) })
	found := []Group{}
	collectPrefixes(c.directories, "", least, &found)
	return found
}

// collectPrefixes appends a group for prefix to *to, and recurses into longer prefixes. sorted holds the
// directories under prefix, in path order. Prefixes that hold fewer than least bytes are skipped.
func collectPrefixes(sorted []directory, prefix string, least int64, to *[]Group) {
	g := Group{Name: prefix}
	for i := range sorted {
		g.add(sorted[i].Size)
	}
	if g.Stored() < least {
		return
	}

	parts := 0
	at := len(*to)
	*to = append(*to, g)
	if sorted[0].path == prefix {
		if sorted[0].merged {
			return
		}
		parts++
		sorted = sorted[1:]
	}

	for len(sorted) > 0 {
		next := sorted[0].path[:len(prefix)+strings.IndexByte(sorted[0].path[len(prefix):], '/')+1]
		n := 1
		for n < len(sorted) && strings.HasPrefix(sorted[n].path, next) {
			n++
		}
		collectPrefixes(sorted[:n], next, least, to)
		sorted = sorted[n:]
		parts++
	}

	if prefix == "" || parts == 1 && len(*to) > at+1 { // drop the root, or a prefix that only repeats its single child
		*to = slices.Delete(*to, at, at+1)
	}
}

// restGroupName is the name of the group for keys that belong to no other group.
const restGroupName = "*"

// LargePrefixes returns the non-Kubernetes prefixes that hold at least 2 % of all bytes, largest first. A prefix's
// size excludes any longer prefixes in the result. If the remaining keys also reach 2 %, they are appended as
// "*".
func (c *Census) LargePrefixes() []Group {
	left := Group{Name: restGroupName, Size: c.Size}
	var found []Group
	if c.Kubernetes != nil {
		left.subtract(c.Kubernetes.Size)
	}

	for _, g := range slices.Backward(c.Prefixes) { // children before their parents
		if c.Kubernetes != nil && overlapsAnyPrefix(g.Name, c.Kubernetes.Prefixes) {
			continue
		}
		for _, below := range found {
			if strings.HasPrefix(below.Name, g.Name) {
				g.subtract(below.Size)
			}
		}
		if g.Stored()*50 >= c.Stored() {
			found = append(found, g)
			left.subtract(g.Size)
		}
	}

	sortBySize(found)
	if left.Stored()*50 >= c.Stored() {
		found = append(found, left)
	}
	return found
}

// overlapsAnyPrefix reports whether prefix contains, or is contained in, any of the other prefixes.
func overlapsAnyPrefix(prefix string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool {
		return strings.HasPrefix(prefix, other) || strings.HasPrefix(other, prefix)
	})
}

func (s *Size) subtract(o Size) {
	s.add(Size{Keys: -o.Keys, Bytes: -o.Bytes, OldRevisions: -o.OldRevisions, OldBytes: -o.OldBytes, Managed: -o.Managed, Encrypted: -o.Encrypted})
}

package census

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// sizeUnder returns the total size of the keys under prefix. If the census lists those keys only as part of a
// shorter prefix, their exact size is not known: s is then zero, and unknown is the most that they can
// occupy, in bytes.
func (c *Census) sizeUnder(prefix string) (s Size, unknown int64) {
	if c.directories != nil && !c.Truncated {
		at, _ := slices.BinarySearchFunc(c.directories, prefix, func(d directory, p string) int { return strings.Compare(d.path, p) })
		for ; at < len(c.directories) && strings.HasPrefix(c.directories[at].path, prefix); at++ {
			s.add(c.directories[at].Size)
		}
		return s, 0
	}

	outer := Group{Size: c.Size}
	for _, g := range c.Prefixes { // parents are sorted before their children
		if strings.HasPrefix(g.Name, prefix) {
			return g.Size, 0 // a large prefix is omitted only if a longer one contains all its keys
		}
		if strings.HasPrefix(prefix, g.Name) {
			outer = g
		}
	}

	unknown = outer.Stored()
	last := ""
	for _, g := range c.Prefixes {
		isPart := g.Name != outer.Name && strings.HasPrefix(g.Name, outer.Name)
		if isPart && (last == "" || !strings.HasPrefix(g.Name, last)) {
			unknown -= g.Stored()
			last = g.Name
		}
	}
	if c.mayBeTruncated() {
		return Size{}, unknown
	}

	// The prefix cannot hold more than the total minus the bytes that are known to be elsewhere. That bound
	// is usually 0, which proves that a new control plane did not exist yet when this census was taken.
	elsewhere := c.Unprefixed
	if k := c.Kubernetes; k != nil && !overlapsAnyPrefix(prefix, k.Prefixes) {
		elsewhere += k.Stored()
	}
	return Size{}, min(unknown, c.minListedSize()-1, c.Stored()-elsewhere)
}

// mayBeTruncated reports whether the census may have reached maxDirectories. Format 1 does not record this,
// so it is inferred from the number of revisions.
func (c *Census) mayBeTruncated() bool {
	return c.Truncated || c.Format == 1 && c.Keys+c.OldRevisions >= maxDirectories
}

// survivesJSON reports whether a name is unchanged by a JSON round trip, which replaces invalid UTF-8.
func survivesJSON(name string) bool { return !strings.ContainsRune(name, utf8.RuneError) }

package census

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// below returns what a census has with a prefix. If it lists the prefix only as a part of a
// shorter one, the size is zero, and unknown is how many bytes there may be at most.
func (c *Census) below(prefix string) (s Size, unknown int64) {
	if c.directories != nil && !c.Truncated {
		at, _ := slices.BinarySearchFunc(c.directories, prefix, func(d directory, p string) int { return strings.Compare(d.path, p) })
		for ; at < len(c.directories) && strings.HasPrefix(c.directories[at].path, prefix); at++ {
			s.add(c.directories[at].Size)
		}
		return s, 0
	}

	outer := Group{Size: c.Size}
	for _, g := range c.Prefixes { // one comes before those below it
		if strings.HasPrefix(g.Name, prefix) {
			return g.Size, 0 // a large prefix is only left out if a longer one has all its keys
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

	// Outside the control planes, there is usually nothing. This proves that a tenant is new.
	elsewhere := c.Unprefixed
	if k := c.Kubernetes; k != nil && !overlaps(prefix, k.Prefixes) {
		elsewhere += k.Stored()
	}
	return Size{}, min(unknown, c.minListedSize()-1, c.Stored()-elsewhere)
}

// mayBeTruncated also considers format 1, which does not record it.
func (c *Census) mayBeTruncated() bool {
	return c.Truncated || c.Format == 1 && c.Keys+c.OldRevisions >= maxDirectories
}

// survivesJSON reports whether a name is the same in a census that was read from JSON, which
// replaces bytes that are not UTF-8.
func survivesJSON(name string) bool { return !strings.ContainsRune(name, utf8.RuneError) }

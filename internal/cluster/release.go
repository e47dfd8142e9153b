package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Release is a version of etcd: major, minor, patch.
type Release [3]int

func (r Release) String() string { return fmt.Sprintf("%d.%d.%d", r[0], r[1], r[2]) }

// Compare orders releases, the oldest first.
func (r Release) Compare(other Release) int { return slices.Compare(r[:], other[:]) }

// Minor returns the minor version to which the release belongs: 3.5.0 for 3.5.17.
func (r Release) Minor() Release { return Release{r[0], r[1]} }

// ParseRelease parses a version such as 3.5.17. It ignores suffixes such as -rc.1.
func ParseRelease(version string) (Release, bool) {
	if i := strings.IndexAny(version, "-+"); i >= 0 {
		version = version[:i]
	}
	parts := strings.Split(version, ".")
	var r Release
	if len(parts) != len(r) {
		return r, false
	}
	for i, p := range parts {
		n, err := strconv.Atoi(p)
		if err != nil || n < 0 {
			return r, false
		}
		r[i] = n
	}
	return r, true
}

// VersionAtLeast reports whether a version of etcd such as 3.6.16 or 3.7.0-rc.1 is at
// least the given one. It returns false if the version cannot be parsed.
func VersionAtLeast(version string, major, minor, patch int) bool {
	r, ok := ParseRelease(version)
	return ok && r.Compare(Release{major, minor, patch}) >= 0
}

package host

import (
	_ "embed"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Kind is the type of a flag's value.
type Kind string

// The kinds of flags.
const (
	Switch   Kind = "switch"
	Integer  Kind = "integer"
	Unsigned Kind = "unsigned"
	Duration Kind = "duration"
	URLs     Kind = "urls"
	Other    Kind = "other"
)

// flagTable has one line per flag, with its name, its kind, and the minor versions whose latest pinned
// release supports it. TestFlagTableMatchesEtcdBinaries generates it by querying real etcd binaries.
//
//go:embed flags.txt
var flagTable string

// KnownMinorVersions lists the etcd minor versions whose flags are known.
var KnownMinorVersions = []string{"3.4", "3.5", "3.6", "3.7"}

var flags = sync.OnceValue(func() map[string][]string {
	byName := map[string][]string{}
	for line := range strings.Lines(flagTable) {
		if fields := strings.Fields(line); len(fields) > 2 {
			byName[fields[0]] = fields[1:]
		}
	}
	return byName
})

// KindOf returns the kind of a flag, or "" if no etcd version supports it.
func KindOf(flag string) Kind {
	if row, ok := flags()[flag]; ok {
		return Kind(row[0])
	}
	return ""
}

// VersionsWithFlag returns the minor versions that support a flag.
func VersionsWithFlag(flag string) []string {
	if row, ok := flags()[flag]; ok {
		return row[1:]
	}
	return nil
}

// VersionsThatRead returns the minor versions that read a setting in its given form.
func VersionsThatRead(s Setting) []string {
	if s.Form == Variable && s.Name == "version" { // Versions after 3.4 unset ETCD_VERSION.
		return KnownMinorVersions[:1]
	}
	return VersionsWithFlag(s.Name)
}

// FlagsOf returns the flags of a minor version, or of all versions if minor is "".
func FlagsOf(minor string) []string {
	all := slices.Sorted(maps.Keys(flags()))
	return slices.DeleteFunc(all, func(flag string) bool { return minor != "" && !slices.Contains(VersionsWithFlag(flag), minor) })
}

// Minor returns the member's minor version, such as 3.6 for 3.6.4, or "" if it is unknown.
func (m *Member) Minor() string {
	parts := strings.SplitN(m.Version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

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

// flagTable has a line for each flag: its name, its kind, and the minor versions whose last pinned release has it.
// TestFlags writes it from the answers of real etcd.
//
//go:embed flags.txt
var flagTable string

// Minors are the versions of etcd whose flags we know.
var Minors = []string{"3.4", "3.5", "3.6", "3.7"}

var flags = sync.OnceValue(func() map[string][]string {
	byName := map[string][]string{}
	for line := range strings.Lines(flagTable) {
		if fields := strings.Fields(line); len(fields) > 2 {
			byName[fields[0]] = fields[1:]
		}
	}
	return byName
})

// KindOf returns the kind of a flag; "" if no version has it.
func KindOf(flag string) Kind {
	if row, ok := flags()[flag]; ok {
		return Kind(row[0])
	}
	return ""
}

// MinorsWith returns the versions that have a flag.
func MinorsWith(flag string) []string {
	if row, ok := flags()[flag]; ok {
		return row[1:]
	}
	return nil
}

// MinorsReading returns the versions that look at the value of a setting in the form that it has.
func MinorsReading(s Setting) []string {
	if s.Form == Variable && s.Name == "version" { // Later ones remove it from their environment.
		return Minors[:1]
	}
	return MinorsWith(s.Name)
}

// FlagsOf returns the flags of a minor version, or those of all for "".
func FlagsOf(minor string) []string {
	all := slices.Sorted(maps.Keys(flags()))
	return slices.DeleteFunc(all, func(flag string) bool { return minor != "" && !slices.Contains(MinorsWith(flag), minor) })
}

// Minor returns 3.6 for 3.6.4; "" if the version is unknown.
func (m *Member) Minor() string {
	parts := strings.SplitN(m.Version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

package promcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const nameLabel = "__name__"

// labels are those of a series, a target or an alert.
type labels map[string]string

// String returns the labels as in PromQL. It also serves as their key in maps.
func (l labels) String() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if l[name] != "" {
			pairs = append(pairs, fmt.Sprintf("%s=%q", name, l[name]))
		}
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

func (l labels) only(names ...string) labels {
	some := labels{}
	for _, name := range names {
		if l[name] != "" {
			some[name] = l[name]
		}
	}
	return some
}

func (l labels) without(names ...string) labels {
	return l.only(filter(slices.Collect(maps.Keys(l)), func(name string) bool { return !slices.Contains(names, name) })...)
}

// with returns the labels of both. Those of b override those of a.
func with(a, b labels) labels {
	both := make(labels, len(a)+len(b))
	maps.Copy(both, a)
	maps.Copy(both, b)
	return both
}

// address identifies a target within one site.
func (l labels) address() string { return l.only("job", "instance").String() }

// unique sorts a list and removes what it has twice. The result is never nil, which JSON would print as null.
func unique(list []string) []string {
	slices.Sort(list)
	return append([]string{}, slices.Compact(list)...)
}

// filter returns a new list of the items to keep, which is never nil.
func filter[T any](list []T, keep func(T) bool) []T {
	kept := []T{}
	for _, item := range list {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

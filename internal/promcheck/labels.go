package promcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const nameLabel = "__name__"

// labels is the label set of a series, a target or an alert.
type labels map[string]string

// String formats the labels in PromQL syntax. The result is also used as a map key.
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

// mergeLabels merges two label sets into a new one. Labels in b override those in a.
func mergeLabels(a, b labels) labels {
	both := make(labels, len(a)+len(b))
	maps.Copy(both, a)
	maps.Copy(both, b)
	return both
}

// address returns the job and instance labels, which identify a target within one site.
func (l labels) address() string { return l.only("job", "instance").String() }

// ofMember returns the labels that all of a member's series share.
func (l labels) ofMember() labels {
	return l.without(nameLabel, "server_id", "member_id", "cluster_id", "version", "storage_version")
}

// unique sorts a list and removes duplicates. It never returns nil, which would be encoded as null in JSON.
func unique(list []string) []string {
	slices.Sort(list)
	return append([]string{}, slices.Compact(list)...)
}

// filter returns the items for which keep is true. The result is a new slice and is never nil.
func filter[T any](list []T, keep func(T) bool) []T {
	return append([]T{}, lists.Filter(list, keep)...)
}

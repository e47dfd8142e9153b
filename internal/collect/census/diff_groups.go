package census

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// GroupDiff is the difference in a resource, a namespace or a prefix.
type GroupDiff struct {
	// Name is quoted and escaped if it is not valid UTF-8. In that case, Base64 holds the raw bytes.
	Name   string `json:"name"`
	Base64 string `json:"name_base64,omitempty"`
	Changes
}

// ControlPlaneDiff is the difference in one Kubernetes cluster, which is named by its prefix.
type ControlPlaneDiff struct {
	GroupDiff
	Resources  []GroupDiff `json:"resources"`
	Namespaces []GroupDiff `json:"namespaces"`
}

// changesByName maps a group's name to its total changes.
type changesByName map[string]Changes

func (m changesByName) add(name string, c Changes) {
	c.add(m[name])
	m[name] = c
}

// names returns the group names, sorted by the number of differing keys, highest first.
func (m changesByName) names() []string {
	return slices.SortedFunc(maps.Keys(m), func(a, b string) int {
		x, y := m[a], m[b]
		return cmp.Or(cmp.Compare(y.total().Keys, x.total().Keys), strings.Compare(a, b))
	})
}

func (m changesByName) group(name string) GroupDiff {
	g := GroupDiff{Changes: m[name]}
	g.Name, g.Base64 = jsonName(name)
	return g
}

func (m changesByName) groups() []GroupDiff {
	return lists.MapNonNil(m.names(), m.group)
}

// groupChanges aggregates the per-directory changes by control plane, resource, namespace and prefix, as a census
// does. changes is keyed by index in directories.
func (r *Diff) groupChanges(directories []directory, changes map[uint32]*Changes) {
	l := layoutOf(directories)
	objectGroups := l.objectGroups(directories)

	planes, others := changesByName{}, changesByName{}
	resources, namespaces := map[string]changesByName{}, map[string]changesByName{} // by control plane
	merged := false
	for at, c := range changes {
		merged = merged || directories[at].merged
		p := l.locate(directories[at].path)
		if p.prefix == "" {
			others.add(directories[at].path, *c)
			continue
		}

		if resources[p.controlPlane] == nil {
			resources[p.controlPlane], namespaces[p.controlPlane] = changesByName{}, changesByName{}
		}
		planes.add(p.controlPlane, *c)
		resources[p.controlPlane].add(p.resource(objectGroups[p.prefix]).String(), *c)
		if p.namespace != "" {
			namespaces[p.controlPlane].add(p.namespace, *c)
		}
	}

	r.ControlPlanes = lists.MapNonNil(planes.names(), func(name string) ControlPlaneDiff {
		return ControlPlaneDiff{GroupDiff: planes.group(name), Resources: resources[name].groups(), Namespaces: namespaces[name].groups()}
	})
	r.Prefixes = others.byPrefix().groups()
	if merged {
		r.warn("the keys span more than %d directories: "+
			"keys in the remaining directories are counted under a shorter prefix and may be missing from the resource and namespace totals", maxDirectories)
	}
}

// byPrefix aggregates directories into prefixes that account for at least 2 % of the differing keys or bytes.
// Using both measures means that neither many small keys nor a few large ones hide the rest. Each directory
// is counted under its longest matching prefix.
func (m changesByName) byPrefix() changesByName {
	listed := keyLayout{}
	for _, weight := range []func(Amount) int64{
		func(a Amount) int64 { return a.Keys },
		func(a Amount) int64 { return a.OldBytes + a.NewBytes },
	} {
		for _, g := range m.largePrefixes(weight) {
			listed[g.Name] = g.Name
		}
	}

	sums := changesByName{}
	for path, c := range m {
		sums.add(cmp.Or(listed.prefixOf(path), restGroupName), c)
	}
	return sums
}

// largePrefixes selects prefixes as [Census.LargePrefixes] does, but uses weight as each directory's size.
func (m changesByName) largePrefixes(weight func(Amount) int64) []Group {
	var all Census
	sorted := make([]directory, 0, len(m))
	for _, path := range slices.Sorted(maps.Keys(m)) {
		c := m[path]
		s := Size{Bytes: weight(c.total())}
		sorted = append(sorted, directory{path: path, Size: s})
		all.add(s)
	}

	collectPrefixes(sorted, "", all.minListedSize(), &all.Prefixes)
	return all.LargePrefixes()
}

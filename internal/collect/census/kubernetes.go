package census

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Kubernetes is what all control planes together have stored.
type Kubernetes struct {
	// Prefixes are those of its keys, such as /registry/. It is empty if no object shows them.
	Prefixes []string `json:"prefixes"`
	Objects
	// Groups are sorted by size, largest first. The group of pods is empty.
	Groups []Group `json:"api_groups"`
	// ControlPlanes are sorted by size, largest first.
	ControlPlanes []ControlPlane `json:"control_planes"`
}

// ControlPlane is one Kubernetes cluster.
type ControlPlane struct {
	// Name is the prefix of its API server. Prefixes also has those of aggregated API servers.
	Name     string   `json:"name"`
	Prefixes []string `json:"prefixes"`
	Objects
}

// Objects counts the objects of one control plane, or of all.
type Objects struct {
	Size
	// Resources and Namespaces are sorted by size, largest first. A resource is named as in pods
	// or deployments.apps.
	Resources  []Group `json:"resources"`
	Namespaces []Group `json:"namespaces"`
	Events     Events  `json:"events"`
	// OldReleases are Secrets with the earlier revisions of Helm releases.
	OldReleases Releases `json:"old_helm_releases"`
}

// totals returns the size of each control plane. k may be nil.
func (k *Kubernetes) totals() []Group {
	if k == nil {
		return nil
	}
	totals := make([]Group, len(k.ControlPlanes))
	for i, p := range k.ControlPlanes {
		totals[i] = Group{Name: p.Name, Size: p.Size}
	}
	return totals
}

// tally sums up the directories of one control plane, or of all.
type tally struct {
	Objects
	resources, namespaces map[string]*Group
}

func newTally() *tally {
	return &tally{resources: map[string]*Group{}, namespaces: map[string]*Group{}}
}

// count adds a directory to the resource with that key, and returns the resource.
func (t *tally) count(key, namespace string, s Size) *Group {
	t.add(s)
	g := addToGroup(t.resources, key, s)
	if namespace != "" {
		addToGroup(t.namespaces, namespace, s)
		if s.Stored() > g.NamespaceBytes {
			g.Namespace, g.NamespaceBytes = namespace, s.Stored()
		}
	}
	return g
}

func (t *tally) objects() Objects {
	t.Resources, t.Namespaces = largest(t.resources), largest(t.namespaces)
	return t.Objects
}

// kubernetes returns nil if Kubernetes has not written to the database.
func (c *counter) kubernetes() *Kubernetes {
	if !c.hasKubernetes {
		return nil
	}

	l := layoutOf(c.directories)
	objectGroups := map[string]string{} // by the prefix of a resource
	for i := range c.directories {
		if d := &c.directories[i]; d.group != "" {
			objectGroups[l.locate(d.path).prefix] = d.group
		}
	}

	all, planes, groups := newTally(), map[string]*tally{}, map[string]*Group{}
	events, secrets := map[uint32]*tally{}, map[uint32]*tally{} // by directory
	for i := range c.directories {
		d := &c.directories[i]
		p := l.locate(d.path)
		if p.prefix == "" {
			continue
		}
		if planes[p.controlPlane] == nil {
			planes[p.controlPlane] = newTally()
		}

		plane, resource := planes[p.controlPlane], p.resource(objectGroups[p.prefix])
		g := plane.count(p.prefix, p.namespace, d.Size)
		g.Name, g.Prefix = resource.String(), p.prefix
		all.count(g.Name, p.namespace, d.Size)
		addToGroup(groups, resource.Group, d.Size)
		switch resource {
		case kubernetes.Events:
			events[uint32(i)] = plane
		case kubernetes.Secrets:
			secrets[uint32(i)] = plane
		}
	}
	c.countEvents(events, all)
	c.countOldReleases(secrets, all)

	return &Kubernetes{
		Prefixes: append([]string{}, l.prefixes()...), Objects: all.objects(), Groups: largest(groups),
		ControlPlanes: controlPlanes(l, planes),
	}
}

func controlPlanes(l layout, planes map[string]*tally) []ControlPlane {
	prefixes := map[string][]string{}
	for _, prefix := range l.prefixes() {
		prefixes[l[prefix]] = append(prefixes[l[prefix]], prefix)
	}

	list := make([]ControlPlane, 0, len(planes))
	for name, t := range planes {
		list = append(list, ControlPlane{Name: name, Prefixes: prefixes[name], Objects: t.objects()})
	}
	slices.SortFunc(list, func(a, b ControlPlane) int {
		return cmp.Or(cmp.Compare(b.Stored(), a.Stored()), strings.Compare(a.Name, b.Name))
	})
	return list
}

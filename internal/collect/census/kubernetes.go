package census

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Kubernetes summarises the data stored by all Kubernetes control planes.
type Kubernetes struct {
	// Prefixes lists the API servers' key prefixes, such as /registry/. It is empty if none could be inferred.
	Prefixes []string `json:"prefixes"`
	Objects
	// Groups lists the API groups, largest first. The core group has an empty name.
	Groups []Group `json:"api_groups"`
	// ControlPlanes are sorted by size, largest first.
	ControlPlanes []ControlPlane `json:"control_planes"`
}

// ControlPlane is one Kubernetes cluster.
type ControlPlane struct {
	// Name is the main API server's key prefix. Prefixes also includes the prefixes of aggregated API servers.
	Name     string   `json:"name"`
	Prefixes []string `json:"prefixes"`
	Objects
}

// Objects counts the objects of one control plane, or of all.
type Objects struct {
	Size
	// Resources and Namespaces are sorted by size, largest first. Resource names look like "pods" or
	// "deployments.apps".
	Resources  []Group `json:"resources"`
	Namespaces []Group `json:"namespaces"`
	Events     Events  `json:"events"`
	// OldReleases counts the Secrets that hold superseded revisions of Helm releases.
	OldReleases Releases `json:"old_helm_releases"`
}

// totals returns the size of each control plane. k may be nil.
func (k *Kubernetes) totals() []Group {
	if k == nil {
		return nil
	}
	return lists.Map(k.ControlPlanes, func(p ControlPlane) Group { return Group{Name: p.Name, Size: p.Size} })
}

// planeTally sums up the directories of one control plane, or of all.
type planeTally struct {
	Objects
	resources, namespaces map[string]*Group
}

func newPlaneTally() *planeTally {
	return &planeTally{resources: map[string]*Group{}, namespaces: map[string]*Group{}}
}

// count adds a directory's size to the totals for its resource and namespace. It returns the resource's
// group, which key identifies.
func (t *planeTally) count(key, namespace string, s Size) *Group {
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

func (t *planeTally) objects() Objects {
	t.Resources, t.Namespaces = sortedBySize(t.resources), sortedBySize(t.namespaces)
	return t.Objects
}

// kubernetes groups the Kubernetes keys by control plane, resource and namespace. It returns nil if there are none.
func (c *counter) kubernetes() *Kubernetes {
	if !c.hasKubernetes {
		return nil
	}

	l := layoutOf(c.directories)
	objectGroups := l.objectGroups(c.directories)

	all, planes, groups := newPlaneTally(), map[string]*planeTally{}, map[string]*Group{}
	events, secrets := map[uint32]*planeTally{}, map[uint32]*planeTally{} // by directory
	for i := range c.directories {
		d := &c.directories[i]
		p := l.locate(d.path)
		if p.prefix == "" {
			continue
		}
		if planes[p.controlPlane] == nil {
			planes[p.controlPlane] = newPlaneTally()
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
		Prefixes: append([]string{}, l.prefixes()...), Objects: all.objects(), Groups: sortedBySize(groups),
		ControlPlanes: controlPlanes(l, planes),
	}
}

func controlPlanes(l keyLayout, planes map[string]*planeTally) []ControlPlane {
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

package census

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Kubernetes is what a Kubernetes cluster has stored.
type Kubernetes struct {
	// Prefixes are those of its keys, such as /registry/. It is empty if no object shows them.
	Prefixes []string `json:"prefixes"`
	Size
	// Resources, Namespaces and Groups are sorted by size, largest first. The resource is
	// named as in pods or deployments.apps, and the group of pods is empty.
	Resources  []Group `json:"resources"`
	Namespaces []Group `json:"namespaces"`
	Groups     []Group `json:"api_groups"`
	Events     Events  `json:"events"`
	// OldReleases are Secrets with the earlier revisions of Helm releases.
	OldReleases Releases `json:"old_helm_releases"`
}

// Events are those that should have expired.
type Events struct {
	// Endless events have no lease, so that they never expire.
	Endless int `json:"endless"`
	// Overdue events ended longer ago than twice their lease lasts. etcd renews all leases
	// when the leader changes.
	Overdue int `json:"overdue"`
}

// Releases are Secrets of Helm.
type Releases struct {
	Secrets int   `json:"secrets"`
	Bytes   int64 `json:"bytes"`
}

// kubernetes returns nil if Kubernetes has not written to the database.
func (c *counter) kubernetes() *Kubernetes {
	if !c.ofKubernetes {
		return nil
	}

	r := &Kubernetes{Prefixes: append([]string{}, c.kubernetesPrefixes()...)}
	resources, namespaces, groups := map[string]*Group{}, map[string]*Group{}, map[string]*Group{}
	groupOf := map[string]string{} // by resource, as far as an object shows it
	for i := range c.directories {
		if d := &c.directories[i]; d.kind != "" {
			if p := placeOf(d.path, r.Prefixes); p.group == "" {
				groupOf[p.resource] = d.group
			}
		}
	}
	for i := range c.directories {
		d := &c.directories[i]
		p := placeOf(d.path, r.Prefixes)
		if p.resource == "" {
			continue
		}
		group := cmp.Or(p.group, groupOf[p.resource])
		resource := p.resource
		if group != "" {
			resource += "." + group
		}
		r.add(d.Size)
		g := grouped(resources, resource, d.Size)
		if p.namespace != "" {
			grouped(namespaces, p.namespace, d.Size)
			if d.Stored() > g.NamespaceBytes {
				g.Namespace, g.NamespaceBytes = p.namespace, d.Stored()
			}
		}
		grouped(groups, group, d.Size)
	}
	r.Resources, r.Namespaces, r.Groups = largest(resources), largest(namespaces), largest(groups)
	r.Events, r.OldReleases = c.events(r.Prefixes), c.oldReleases()
	return r
}

func grouped(groups map[string]*Group, name string, s Size) *Group {
	g := groups[name]
	if g == nil {
		g = &Group{Name: name}
		groups[name] = g
	}
	g.add(s)
	return g
}

func largest(groups map[string]*Group) []Group {
	list := make([]Group, 0, len(groups))
	for _, g := range groups {
		list = append(list, *g)
	}
	sortLargest(list)
	return list
}

// sortLargest sorts groups by the size of all revisions, the largest first.
func sortLargest(groups []Group) {
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(b.Stored(), a.Stored()), strings.Compare(a.Name, b.Name))
	})
}

// place is what a directory of Kubernetes holds.
type place struct{ resource, group, namespace string }

// renamed are resources that have another name in keys.
var renamed = map[string]string{
	"controllers": "replicationcontrollers", "ingress": "ingresses", "minions": "nodes",
	"services/endpoints": "endpoints", "services/specs": "services",
	"oauth/accesstokens": "oauthaccesstokens", "oauth/authorizetokens": "oauthauthorizetokens", // of OpenShift
	"oauth/clients": "oauthclients", "oauth/clientauthorizations": "oauthclientauthorizations",
}

// placeOf returns an empty place for other directories. Keys are PREFIX/GROUP/RESOURCE/NAMESPACE/NAME.
// The resources of old groups have no group there, and some have no namespace.
func placeOf(path string, prefixes []string) place {
	for _, prefix := range prefixes {
		rest, ok := strings.CutPrefix(path, prefix)
		if !ok || rest == "" {
			continue
		}
		parts := strings.Split(strings.TrimSuffix(rest, "/"), "/")
		var p place
		if len(parts) > 1 && strings.Contains(parts[0], ".") {
			p.group, parts = parts[0], parts[1:]
		}
		if len(parts) > 1 && renamed[parts[0]+"/"+parts[1]] != "" {
			parts = append([]string{parts[0] + "/" + parts[1]}, parts[2:]...)
		}
		p.resource = cmp.Or(renamed[parts[0]], parts[0])
		if len(parts) > 1 {
			p.namespace = parts[1]
		}
		return p
	}
	return place{}
}

// kubernetesPrefixes returns the prefixes of all keys of Kubernetes. They can be configured,
// so they follow from the place of objects whose name, namespace and group are known.
func (c *counter) kubernetesPrefixes() []string {
	var found []string
	for i := range c.directories {
		d := &c.directories[i]
		if d.kind == "" {
			continue
		}
		parts := strings.SplitAfter(strings.TrimSuffix(d.path, "/"), "/")
		if d.namespaced {
			parts = parts[:len(parts)-1]
		}
		parts = parts[:max(0, len(parts)-1)]
		if n := len(parts); n > 0 && d.group != "" && parts[n-1] == d.group+"/" {
			parts = parts[:n-1]
		}
		found = append(found, strings.Join(parts, ""))
	}
	found = shortest(found)
	for i := range c.directories { // everything may be encrypted, also the namespaces
		d := &c.directories[i]
		if prefix, ok := strings.CutSuffix(d.path, "/namespaces/"); ok && d.Encrypted > 0 {
			found = append(found, prefix+"/")
		}
	}
	found = shortest(found)
	for i := range c.directories { // without them, the prefix is usually one word
		d := &c.directories[i]
		if parts := strings.SplitAfterN(d.path, "/", 3); d.Encrypted > 0 && len(parts) == 3 && placeOf(d.path, found) == (place{}) {
			found = append(found, parts[0]+parts[1])
		}
	}
	return shortest(found)
}

// shortest drops prefixes that begin with another one. They belong to resources with a slash,
// such as services/specs.
func shortest(prefixes []string) []string {
	slices.Sort(prefixes)
	var kept []string
	for _, prefix := range prefixes {
		if n := len(kept); len(prefix) > 1 && (n == 0 || !strings.HasPrefix(prefix, kept[n-1])) {
			kept = append(kept, prefix)
		}
	}
	return kept
}

// events compares events with the latest object, so that the result does not depend on when
// the database is counted. They are known by their place, because they may be encrypted.
func (c *counter) events(prefixes []string) Events {
	var found Events
	is := make([]bool, len(c.directories))
	for i := range c.directories {
		is[i] = placeOf(c.directories[i].path, prefixes).resource == "events"
	}
	for i := range c.all {
		k := &c.all[i]
		if k.size == 0 || !is[k.directory] {
			continue
		}
		if l, ok := c.leases[k.lease]; !ok {
			found.Endless++
		} else if k.last > 0 && int64(k.last)+2*l.ttl < c.created {
			found.Overdue++
		}
	}
	return found
}

// oldReleases finds the Secrets of Helm by their names: sh.helm.release.v1.NAME.v12.
func (c *counter) oldReleases() Releases {
	type release struct {
		directory uint32
		name      string
	}
	type secret struct {
		version int
		bytes   int64
	}
	var found Releases
	latest := map[release]secret{}
	for i := range c.all {
		k := &c.all[i]
		name, ok := bytes.CutPrefix(c.name(k), []byte("sh.helm.release.v1."))
		at := bytes.LastIndex(name, []byte(".v"))
		if !ok || at < 0 || k.size == 0 {
			continue
		}
		version, err := strconv.Atoi(string(name[at+2:]))
		if err != nil {
			continue
		}
		r := release{k.directory, string(name[:at])}
		other, known := latest[r]
		size := int64(k.size)
		if version > other.version {
			latest[r] = secret{version, size}
			size = other.bytes
		}
		if known {
			found.Secrets++
			found.Bytes += size
		}
	}
	return found
}

// prefixes returns all prefixes with at least that many bytes. It must come last, because it
// sorts the directories, and keys refer to them by their position.
func (c *counter) prefixes(least int64) []Group {
	slices.SortFunc(c.directories, func(a, b directory) int { return strings.Compare(a.path, b.path) })
	found := []Group{}
	split(c.directories, "", max(least, 1), &found)
	return found
}

// split appends the prefix that all these directories have, and those below.
func split(sorted []directory, prefix string, least int64, to *[]Group) {
	g := Group{Name: prefix}
	for i := range sorted {
		g.add(sorted[i].Size)
	}
	if g.Stored() < least {
		return
	}
	parts := 0
	at := len(*to)
	*to = append(*to, g)
	if sorted[0].path == prefix {
		if sorted[0].merged {
			return
		}
		parts++
		sorted = sorted[1:]
	}
	for len(sorted) > 0 {
		next := sorted[0].path[:len(prefix)+strings.IndexByte(sorted[0].path[len(prefix):], '/')+1]
		n := 1
		for n < len(sorted) && strings.HasPrefix(sorted[n].path, next) {
			n++
		}
		split(sorted[:n], next, least, to)
		sorted = sorted[n:]
		parts++
	}
	if prefix == "" || parts == 1 && len(*to) > at+1 { // it has nothing that the next one has not
		*to = slices.Delete(*to, at, at+1)
	}
}

// rest is the name of what no group has.
const rest = "*"

// Heavy returns the prefixes with at least a fiftieth of all bytes that are neither of
// Kubernetes nor below another prefix of the list, largest first. If as much is left over, it
// comes last, as *.
func (c *Census) Heavy() []Group {
	left := Group{Name: rest, Size: c.Size}
	var found []Group
	if c.Kubernetes != nil {
		left.subtract(c.Kubernetes.Size)
	}
	for _, g := range slices.Backward(c.Prefixes) { // those below come before
		if c.Kubernetes != nil && slices.ContainsFunc(c.Kubernetes.Prefixes, func(p string) bool {
			return strings.HasPrefix(g.Name, p) || strings.HasPrefix(p, g.Name)
		}) {
			continue
		}
		for _, below := range found {
			if strings.HasPrefix(below.Name, g.Name) {
				g.subtract(below.Size)
			}
		}
		if g.Stored()*50 >= c.Stored() {
			found = append(found, g)
			left.subtract(g.Size)
		}
	}
	sortLargest(found)
	if left.Stored()*50 >= c.Stored() {
		found = append(found, left)
	}
	return found
}

func (s *Size) subtract(o Size) {
	s.add(Size{-o.Keys, -o.Bytes, -o.OldRevisions, -o.OldBytes, -o.Managed, -o.Encrypted})
}

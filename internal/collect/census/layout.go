package census

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// keyLayout maps each API server's key prefix to the name of its control plane. Prefixes are configurable, so
// they are inferred from where objects are stored.
//
// Keys have the form PREFIX/GROUP/RESOURCE/NAMESPACE/NAME. Most built-in resources omit the group, and
// cluster-scoped resources omit the namespace.
type keyLayout map[string]string

// The prefixes of OpenShift's API servers, which together form one control plane.
const (
	openShiftCorePrefix = "/kubernetes.io/"
	openShiftAPIPrefix  = "/openshift.io/"
)

func layoutOf(directories []directory) keyLayout {
	l := keyLayout{}
	independent := map[string]bool{}
	for i := range directories {
		if d := &directories[i]; d.kind != "" {
			prefix, own := d.prefix()
			l.add(prefix)
			independent[prefix] = independent[prefix] || own
		}
	}

	// For encrypted objects, the prefix must be guessed from the keys. Try the most reliable heuristic first.
	for _, guess := range []func(path string) string{l.guessFromNamespaces, l.guessFromBuiltIn, l.guessFromFirstSegment} {
		var found []string
		for i := range directories {
			if d := &directories[i]; d.Encrypted > 0 {
				found = append(found, guess(d.path))
			}
		}
		slices.Sort(found)
		for _, prefix := range slices.Compact(found) {
			if guess(prefix+"namespaces/") != "" { // skip the prefix if a shorter one added by this loop covers it
				l.add(prefix)
				independent[prefix] = true
			}
		}
	}

	for _, prefix := range l.prefixes() { // parents are sorted before their children
		parent, isOpenShift := strings.CutSuffix(prefix, openShiftAPIPrefix)
		if outer := l.prefixOf(prefix[:len(prefix)-1]); outer != "" && !independent[prefix] {
			l[prefix] = l[outer]
		} else if core := l[parent+openShiftCorePrefix]; isOpenShift && core != "" {
			l[prefix] = core
		}
	}
	return l
}

// add registers a prefix. It ignores "/", which would make other programs' keys count as Kubernetes resources.
func (l keyLayout) add(prefix string) {
	if len(prefix) > 1 {
		l[prefix] = prefix
	}
}

func (l keyLayout) prefixes() []string { return slices.Sorted(maps.Keys(l)) }

// prefixOf returns the longest prefix that a path begins with, or "".
func (l keyLayout) prefixOf(path string) string {
	for {
		path = path[:strings.LastIndexByte(path, '/')+1]
		if path == "" || l[path] != "" {
			return path
		}
		path = path[:len(path)-1]
	}
}

// prefix returns the key prefix of the API server that wrote the directory's objects. own is false if that
// looks like an aggregated API server, which belongs to another server's control plane.
func (d *directory) prefix() (prefix string, own bool) {
	above := d.path
	if d.namespaced {
		above, _ = cutLastSegment(above)
	}
	above, resource := cutLastSegment(above)
	outer, parent := cutLastSegment(above)

	if parent == d.group && isAPIGroup(parent) {
		_, last := cutLastSegment(outer)
		return outer, last != d.group // an aggregated API server's prefix usually ends in its API group
	}
	if _, ok := kubernetes.BuiltIn(parent+"/"+resource, d.group); ok {
		return outer, true
	}
	_, own = kubernetes.BuiltIn(resource, d.group)
	return above, own
}

// cutLastSegment splits /a/b/ into /a/ and b.
func cutLastSegment(path string) (above, last string) {
	path = strings.TrimSuffix(path, "/")
	at := strings.LastIndexByte(path, '/') + 1
	return path[:at], path[at:]
}

// isAPIGroup reports whether a key segment is an API group. A custom resource's group must contain a dot, and a
// resource name cannot.
func isAPIGroup(part string) bool { return strings.Contains(part, ".") }

// guessFromNamespaces returns the API server prefix if path holds a control plane's Namespace objects, and
// otherwise "". It excludes custom resources and namespaces that happen to be named "namespaces".
func (l keyLayout) guessFromNamespaces(path string) string {
	prefix, last := cutLastSegment(path)
	if last != "namespaces" {
		return ""
	}
	if p := l.locate(path); p.prefix != "" {
		if _, builtIn := kubernetes.BuiltIn(p.directory, ""); builtIn || p.group != "" {
			return ""
		}
	}
	return prefix
}

// guessFromBuiltIn returns the part of path before the name of a built-in resource. It returns "" if there is no
// such name or path already has a known prefix.
func (l keyLayout) guessFromBuiltIn(path string) string {
	if l.prefixOf(path) != "" {
		return ""
	}
	for _, namespaced := range []bool{true, false} {
		prefix, builtIn := (&directory{path: path, namespaced: namespaced}).prefix()
		if _, last := cutLastSegment(prefix); builtIn && !isAPIGroup(last) {
			return prefix
		}
	}
	return ""
}

// guessFromFirstSegment returns the first segment of path, or "" if path already has a known prefix.
func (l keyLayout) guessFromFirstSegment(path string) string {
	if len(path) < 2 || l.prefixOf(path) != "" {
		return ""
	}
	return path[:strings.IndexByte(path[1:], '/')+2]
}

// keyLocation is the control plane, resource and namespace that a directory's path implies. It does not depend
// on any values, so two censuses with the same prefixes give a key the same location.
type keyLocation struct {
	controlPlane string
	prefix       string // the resource's key prefix; empty for non-Kubernetes keys
	group        string // the API group; empty if the path omits it
	directory    string // the resource's part of the path, such as pods or services/specs
	namespace    string
}

func (l keyLayout) locate(path string) keyLocation {
	prefix := l.prefixOf(path)
	if prefix == "" || prefix == path {
		return keyLocation{}
	}

	p := keyLocation{controlPlane: l[prefix]}
	first, rest, _ := strings.Cut(path[len(prefix):], "/")
	second, afterSecond, _ := strings.Cut(rest, "/")
	_, twoParts := kubernetes.BuiltIn(first+"/"+second, "")
	switch {
	case isAPIGroup(first) && rest != "":
		p.group, p.directory, rest = first, second, afterSecond
	case twoParts:
		p.directory, rest = first+"/"+second, afterSecond
	default:
		p.directory = first
	}
	p.prefix = path[:len(path)-len(rest)]
	p.namespace, _, _ = strings.Cut(rest, "/")
	return p
}

// resource returns the resource at this location. objectGroup is the API group found in its objects, or "" if
// none could be parsed.
func (p keyLocation) resource(objectGroup string) kubernetes.Resource {
	if r, ok := kubernetes.BuiltIn(p.directory, objectGroup); ok && p.group == "" {
		return r
	}
	return kubernetes.Resource{Name: p.directory, Group: cmp.Or(p.group, objectGroup)}
}

// objectGroups returns the API group that was found in the objects of each resource, by its key prefix.
func (l keyLayout) objectGroups(directories []directory) map[string]string {
	groups := map[string]string{}
	for i := range directories {
		if d := &directories[i]; d.group != "" {
			groups[l.locate(d.path).prefix] = d.group
		}
	}
	return groups
}

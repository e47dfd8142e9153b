package census

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// layout has the prefixes below which API servers keep their keys, each with the name of its
// control plane. Prefixes can be configured, so they follow from where objects are.
//
// Keys are PREFIX/GROUP/RESOURCE/NAMESPACE/NAME. Most built-in resources have no group there,
// and cluster-scoped ones have no namespace.
type layout map[string]string

// The prefixes of OpenShift's API servers, which are one control plane.
const (
	openShiftCore = "/kubernetes.io/"
	openShiftOwn  = "/openshift.io/"
)

func layoutOf(directories []directory) layout {
	l := layout{}
	independent := map[string]bool{}
	for i := range directories {
		if d := &directories[i]; d.kind != "" {
			prefix, own := d.prefix()
			l.add(prefix)
			independent[prefix] = independent[prefix] || own
		}
	}

	// Of encrypted objects only the keys are known. The more reliable signs come first.
	for _, guess := range []func(path string) string{l.beforeNamespaces, l.beforeBuiltIn, l.firstWord} {
		var found []string
		for i := range directories {
			if d := &directories[i]; d.Encrypted > 0 {
				found = append(found, guess(d.path))
			}
		}
		slices.Sort(found)
		for _, prefix := range slices.Compact(found) {
			if guess(prefix+"namespaces/") != "" { // a shorter one may have explained it meanwhile
				l.add(prefix)
				independent[prefix] = true
			}
		}
	}

	for _, prefix := range l.prefixes() { // an enclosing one comes first
		parent, isOpenShift := strings.CutSuffix(prefix, openShiftOwn)
		if outer := l.prefixOf(prefix[:len(prefix)-1]); outer != "" && !independent[prefix] {
			l[prefix] = l[outer]
		} else if core := l[parent+openShiftCore]; isOpenShift && core != "" {
			l[prefix] = core
		}
	}
	return l
}

// add ignores the prefix /, below which the keys of other programs would count as resources.
func (l layout) add(prefix string) {
	if len(prefix) > 1 {
		l[prefix] = prefix
	}
}

func (l layout) prefixes() []string { return slices.Sorted(maps.Keys(l)) }

// prefixOf returns the longest prefix that a path begins with, or "".
func (l layout) prefixOf(path string) string {
	for {
		path = path[:strings.LastIndexByte(path, '/')+1]
		if path == "" || l[path] != "" {
			return path
		}
		path = path[:len(path)-1]
	}
}

// prefix returns the prefix of the API server that has written the objects of a directory. own
// is false if it looks like an aggregated API server, which is part of a control plane.
func (d *directory) prefix() (prefix string, own bool) {
	above := d.path
	if d.namespaced {
		above, _ = cutLast(above)
	}
	above, resource := cutLast(above)
	outer, parent := cutLast(above)

	if parent == d.group && isGroup(parent) {
		_, last := cutLast(outer)
		return outer, last != d.group // aggregated servers tend to have their group in the prefix too
	}
	if _, ok := kubernetes.BuiltIn(parent+"/"+resource, d.group); ok {
		return outer, true
	}
	_, own = kubernetes.BuiltIn(resource, d.group)
	return above, own
}

// cutLast splits /a/b/ into /a/ and b.
func cutLast(path string) (above, last string) {
	path = strings.TrimSuffix(path, "/")
	at := strings.LastIndexByte(path, '/') + 1
	return path[:at], path[at:]
}

// isGroup reports whether a part of a key is a group. That of a custom resource must have a dot,
// and the name of a resource must not.
func isGroup(part string) bool { return strings.Contains(part, ".") }

// beforeNamespaces returns the prefix of a directory with the namespaces of a control plane, or
// "". A custom resource or a namespace can be called namespaces too.
func (l layout) beforeNamespaces(path string) string {
	prefix, last := cutLast(path)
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

// beforeBuiltIn returns what comes before a built-in resource in a directory that has no prefix
// yet, or "".
func (l layout) beforeBuiltIn(path string) string {
	if l.prefixOf(path) != "" {
		return ""
	}
	for _, namespaced := range []bool{true, false} {
		prefix, builtIn := (&directory{path: path, namespaced: namespaced}).prefix()
		if _, last := cutLast(prefix); builtIn && !isGroup(last) {
			return prefix
		}
	}
	return ""
}

// firstWord returns the first part of a directory that has no prefix yet, or "".
func (l layout) firstWord(path string) string {
	if len(path) < 2 || l.prefixOf(path) != "" {
		return ""
	}
	return path[:strings.IndexByte(path[1:], '/')+2]
}

// location is what the path of a directory says about it. It does not depend on any value, so that
// two censuses with the same prefixes put a key in the same location.
type location struct {
	controlPlane string
	prefix       string // of all keys of the resource; empty if they are not of Kubernetes
	group        string // empty if it is not in the path
	directory    string // of the resource, such as pods or services/specs
	namespace    string
}

func (l layout) locate(path string) location {
	prefix := l.prefixOf(path)
	if prefix == "" || prefix == path {
		return location{}
	}

	p := location{controlPlane: l[prefix]}
	first, rest, _ := strings.Cut(path[len(prefix):], "/")
	second, afterSecond, _ := strings.Cut(rest, "/")
	_, twoParts := kubernetes.BuiltIn(first+"/"+second, "")
	switch {
	case isGroup(first) && rest != "":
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

// resource returns the resource at this location. objectGroup is the group of its objects, or empty
// if none could be read.
func (p location) resource(objectGroup string) kubernetes.Resource {
	if r, ok := kubernetes.BuiltIn(p.directory, objectGroup); ok && p.group == "" {
		return r
	}
	return kubernetes.Resource{Name: p.directory, Group: cmp.Or(p.group, objectGroup)}
}

package kubernetes

import (
	"bytes"
	"maps"
	"slices"
	"strings"
)

// Name identifies an object in a control plane.
type Name struct {
	Resource  Resource
	Namespace string // empty if the object is cluster-scoped
	Name      string
}

// String formats the name as, for example, "deployments.apps shop/web".
func (n Name) String() string {
	return n.Resource.String() + " " + strings.TrimPrefix(n.Namespace+"/"+n.Name, "/")
}

// ControlPlane lists the key prefixes used by one Kubernetes cluster's API servers. Each prefix ends with a slash.
type ControlPlane []string

// Contains reports whether a key has one of the prefixes.
func (c ControlPlane) Contains(key string) bool {
	return slices.ContainsFunc(c, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// kubeSystemKeySuffix is the key suffix of the kube-system namespace. Every control plane has this key, because
// the API server refuses to delete that namespace.
const kubeSystemKeySuffix = "/namespaces/kube-system"

// MarksControlPlane reports whether key is a kube-system namespace key, which [ControlPlanes] uses to detect
// a control plane.
func MarksControlPlane(key []byte) bool { return bytes.HasSuffix(key, []byte(kubeSystemKeySuffix)) }

// ControlPlanes finds control planes by their keys alone, since all values may be encrypted.
func ControlPlanes(keys []string) []ControlPlane {
	var prefixes []string
	for _, key := range keys {
		if prefix, ok := strings.CutSuffix(key, kubeSystemKeySuffix); ok {
			prefixes = append(prefixes, prefix+"/")
		}
	}
	slices.Sort(prefixes) // a parent prefix sorts before its children

	var found []ControlPlane
	for _, prefix := range slices.Compact(prefixes) {
		// A key that ends in /namespaces/kube-system may just be an object in an enclosing control plane,
		// whose custom resource or namespace happens to be named "namespaces".
		isObject := func(outer ControlPlane) bool {
			name, ok := outer.Name(prefix + "namespaces/kube-system")
			isBuiltIn := slices.Contains(slices.Collect(maps.Values(builtInByDirectory())), name.Resource)
			return ok && (name.Resource.Group != "" || isBuiltIn)
		}
		if slices.ContainsFunc(found, isObject) {
			continue
		}

		plane := ControlPlane{prefix}
		if parent, isOpenShift := strings.CutSuffix(prefix, "/kubernetes.io/"); isOpenShift {
			plane = append(plane, parent+"/openshift.io/")
		}
		found = append(found, plane)
	}
	return found
}

// Name parses key into the name of the object stored under it. The group is empty if the key contains no
// group and the resource is not a known built-in one. ok is false if key is not an object key.
func (c ControlPlane) Name(key string) (n Name, ok bool) {
	at := slices.IndexFunc(c, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	if at < 0 {
		return Name{}, false
	}

	// Group names contain a dot and resource names do not. Aggregated API servers often repeat their group in
	// the key.
	parts := strings.Split(key[len(c[at]):], "/")
	for len(parts) > 2 && strings.Contains(parts[0], ".") {
		n.Resource.Group, parts = parts[0], parts[1:]
	}
	if len(parts) < 2 {
		return Name{}, false
	}

	n.Resource.Name = parts[0]
	if n.Resource.Group == "" {
		if r, twoParts := builtInByDirectory()[parts[0]+"/"+parts[1]]; twoParts {
			n.Resource, parts = r, parts[1:]
		} else if r, known := builtInByDirectory()[parts[0]]; known {
			n.Resource = r
		}
	}

	switch len(parts) {
	case 2:
		n.Name = parts[1]
	case 3:
		n.Namespace, n.Name = parts[1], parts[2]
	}
	return n, n.Name != ""
}

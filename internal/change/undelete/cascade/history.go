// Package cascade uses etcd's history to work out which objects were deleted along with a Kubernetes object,
// and in which order they can be written back. It makes no network calls and keeps no values in memory.
package cascade

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Version holds the metadata of one revision of a key.
type Version struct {
	Revision int64
	Created  int64 // the revision that created the key
	Deleted  bool  // true for a tombstone
	Leased   bool
	kubernetes.Metadata
	EncryptionKey string             // empty if the value is not encrypted
	Allocations   []string           // a Service's addresses and node ports
	Binding       kubernetes.Binding // a PersistentVolume's claim, or a Secret's ServiceAccount
}

// History holds the metadata of every version of the objects in one database.
type History struct {
	// Keys maps each key to its versions, oldest first.
	Keys map[string][]Version
	// Revision is the latest revision. Compacted is the oldest revision whose state is complete.
	Revision, Compacted int64

	gap compactedGap // set only in the combined history that Request.timeline returns
}

// Add records a revision of a key. A key's revisions must be added in ascending order.
func (h *History) Add(key string, value []byte, v Version) {
	if !v.Deleted {
		v.Metadata, v.EncryptionKey = kubernetes.ParseMetadata(value), kubernetes.EncryptionKey(value)
		switch {
		case strings.Contains(key, "/services/specs/"):
			v.Allocations = kubernetes.Allocations(value)
		case strings.Contains(key, "/persistentvolumes/"):
			v.Binding = kubernetes.ClaimOf(value)
		case strings.Contains(key, "/secrets/"):
			v.Binding = kubernetes.AccountOf(value)
		}
	}

	if h.Keys == nil {
		h.Keys = map[string][]Version{}
	}
	h.Keys[key] = append(h.Keys[key], v)
}

// At returns the version that a key had at a revision. ok is false if it did not exist.
func (h *History) At(key string, revision int64) (v Version, ok bool) {
	for _, v := range slices.Backward(h.Keys[key]) {
		if v.Revision <= revision {
			return v, !v.Deleted
		}
	}
	return Version{}, false
}

// Object is one version of a Kubernetes object, with its etcd key and its name.
type Object struct {
	Key string
	kubernetes.Name
	Version
}

// Resources that need special handling.
var (
	namespaces      = kubernetes.Resource{Name: "namespaces"}
	pods            = kubernetes.Resource{Name: "pods"}
	events          = kubernetes.Resource{Name: "events"}
	services        = kubernetes.Resource{Name: "services"}
	endpoints       = kubernetes.Resource{Name: "endpoints"}
	claims          = kubernetes.Resource{Name: "persistentvolumeclaims"}
	volumes         = kubernetes.Resource{Name: "persistentvolumes"}
	configMaps      = kubernetes.Resource{Name: "configmaps"}
	serviceAccounts = kubernetes.Resource{Name: "serviceaccounts"}
	crds            = kubernetes.Resource{Name: "customresourcedefinitions", Group: "apiextensions.k8s.io"}
)

// containers returns the namespace and the CRD whose deletion would also delete the named object. The
// returned CRD does not exist if the resource is built in or served by an aggregated API server.
func containers(n kubernetes.Name) []kubernetes.Name {
	var found []kubernetes.Name
	if n.Namespace != "" {
		found = append(found, kubernetes.Name{Resource: namespaces, Name: n.Namespace})
	}
	if strings.Contains(n.Resource.Group, ".") {
		found = append(found, kubernetes.Name{Resource: crds, Name: n.Resource.String()})
	}
	return found
}

func (o Object) isContainer() bool { return o.Resource == namespaces || o.Resource == crds }

// boundTo returns the object whose deletion makes Kubernetes delete o even without an owner reference: the
// Service of an Endpoints object, the claim of a PersistentVolume, or the ServiceAccount of a token Secret.
func (o Object) boundTo() (name kubernetes.Name, bound bool) {
	switch o.Resource {
	case endpoints:
		name = kubernetes.Name{Resource: services, Namespace: o.Namespace, Name: o.Name.Name}
	case volumes:
		name = kubernetes.Name{Resource: claims, Namespace: o.Binding.Namespace, Name: o.Binding.Name}
	case kubernetes.Secrets:
		name = kubernetes.Name{Resource: serviceAccounts, Namespace: o.Namespace, Name: o.Binding.Name}
	}
	return name, name.Name != ""
}

// boundToDifferentUID reports whether o is bound to an object that has the same name as other but a different UID.
func (o Object) boundToDifferentUID(other Object) bool {
	name, _ := o.boundTo()
	return name == other.Name && o.Binding.UID != "" && other.UID != "" && o.Binding.UID != other.UID
}

// parents returns the objects whose deletion also deletes o without an owner reference.
func (o Object) parents() []kubernetes.Name {
	if name, bound := o.boundTo(); bound {
		return append(containers(o.Name), name)
	}
	return containers(o.Name)
}

// identity is the key by which owner references are matched. It is normally the UID. If the UID cannot be
// read, because the object is encrypted or in an unknown format, it is the resource, namespace and name.
type identity struct{ uid, resource, namespace, name string }

func (o Object) identity() identity {
	if o.UID != "" {
		return identity{uid: o.UID}
	}
	return identity{resource: o.Resource.Name, namespace: o.Namespace, name: o.Name.Name}
}

// owners returns all identities that could match one of the object's owner references.
func (o Object) owners() []identity {
	var found []identity
	for _, owner := range o.Owners {
		found = append(found, identity{uid: owner.UID}, identity{resource: plural(owner.Kind), name: owner.Name})
		if o.Namespace != "" {
			found = append(found, identity{resource: plural(owner.Kind), namespace: o.Namespace, name: owner.Name})
		}
	}
	return found
}

// plural returns the conventional resource name for a kind, which is its lower-case plural.
func plural(kind string) string {
	kind = strings.ToLower(kind)
	switch {
	case strings.HasSuffix(kind, "s"):
		return kind + "es"
	case strings.HasSuffix(kind, "y") && !strings.HasSuffix(kind, "ay"):
		return kind[:len(kind)-1] + "ies"
	}
	return kind + "s"
}

// replaceable reports whether the object is a Pod that its controller will recreate.
func (o Object) replaceable() bool { return o.Resource == pods && o.controlled() }

func (o Object) controlled() bool {
	return slices.ContainsFunc(o.Owners, func(owner kubernetes.Owner) bool { return owner.Controller })
}

// objectSet is the set of objects that exist at one point in time.
type objectSet struct {
	byName     map[kubernetes.Name]Object
	byIdentity map[identity]Object
}

func newObjectSet() objectSet {
	return objectSet{byName: map[kubernetes.Name]Object{}, byIdentity: map[identity]Object{}}
}

func (h *History) stateAt(plane kubernetes.ControlPlane, revision int64) objectSet {
	s := newObjectSet()
	for key := range h.Keys {
		v, exists := h.At(key, revision)
		if name, isObject := plane.Name(key); exists && isObject {
			s.add(Object{Key: key, Name: name, Version: v})
		}
	}
	return s
}

func (s objectSet) add(o Object) { s.byName[o.Name], s.byIdentity[o.identity()] = o, o }

// ownersOf returns the owners of o that exist in this state.
func (s objectSet) ownersOf(o Object) []Object {
	var found []Object
	for _, id := range o.owners() {
		if owner, ok := s.byIdentity[id]; ok {
			found = append(found, owner)
		}
	}
	return found
}

// Package kubernetes recognises what the API servers of Kubernetes store in etcd.
//
// The prefix of their keys proves nothing: it can be set with --etcd-prefix, OpenShift has other
// ones, and other programs use /registry too. So the values decide.
package kubernetes

import (
	"bytes"
	"slices"
)

// FixedKeys are the keys with a known name, by which Kubernetes is recognised in a running
// cluster without reading values. API servers write the first one whenever they compact etcd,
// whatever their prefix is. The second is an object of every cluster that has the usual prefix.
var FixedKeys = []string{"compact_rev_key", "/registry/namespaces/kube-system"}

// calicoPrefix is where Calico, if it uses etcd directly, stores JSON that looks like custom
// resources.
var calicoPrefix = []byte("/calico/resources/")

// Wrote reports whether Kubernetes wrote a revision of a key, whose value is o. A database
// belongs to Kubernetes if it wrote any revision in it, also one that is no longer the latest.
func Wrote(key []byte, o Object) bool {
	switch {
	case o.Encrypted, slices.ContainsFunc(FixedKeys, func(fixed string) bool { return fixed == string(key) }):
		return true
	case !o.isJSON: // only Kubernetes uses its envelope of protobuf
		return len(o.Kind) > 0
	}

	// Other programs store manifests too, but not in a directory that is named after their kind.
	// Its last letter may change in the plural, as in policies.
	resource, ok := o.Resource(key)
	return ok && !bytes.HasPrefix(key, calicoPrefix) && bytes.HasPrefix(resource, bytes.ToLower(o.Kind[:len(o.Kind)-1]))
}

// Resource returns the resource in a key of the form .../RESOURCE/NAMESPACE/NAME, or
// .../RESOURCE/NAME if the object has no namespace. ok is false if the key is not that of this
// object.
func (o Object) Resource(key []byte) (resource []byte, ok bool) {
	if len(o.Kind) == 0 || len(o.Name) == 0 {
		return nil, false
	}

	for _, part := range [][]byte{o.Name, o.Namespace} {
		if len(part) == 0 {
			continue
		}
		slash := bytes.LastIndexByte(key, '/')
		if slash < 0 || !bytes.Equal(key[slash+1:], part) {
			return nil, false
		}
		key = key[:slash]
	}
	return key[bytes.LastIndexByte(key, '/')+1:], true
}

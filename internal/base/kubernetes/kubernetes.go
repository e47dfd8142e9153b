// Package kubernetes recognises and parses the data that Kubernetes API servers store in etcd.
//
// Detection relies on values because the key prefix is unreliable: it can be changed with
// --etcd-prefix, OpenShift uses different prefixes, and other programs use /registry too.
package kubernetes

import (
	"bytes"
	"slices"
)

// WellKnownKeys are well-known keys that identify Kubernetes in a running cluster without reading any values. API
// servers write the first key whenever they compact etcd, regardless of their prefix. The second key exists
// in every cluster that uses the default prefix.
var WellKnownKeys = []string{"compact_rev_key", "/registry/namespaces/kube-system"}

// calicoPrefix is where Calico, if it uses etcd directly, stores JSON that looks like custom
// resources.
var calicoPrefix = []byte("/calico/resources/")

// WroteValue reports whether a stored value was written by Kubernetes, given its key and the result of
// [Parse]. A database counts as a Kubernetes database if this is true for any of its revisions, including
// superseded ones.
func WroteValue(key []byte, o Object) bool {
	switch {
	case o.Encrypted, slices.ContainsFunc(WellKnownKeys, func(fixed string) bool { return fixed == string(key) }):
		return true
	case !o.isJSON: // only Kubernetes uses this protobuf envelope
		return len(o.Kind) > 0
	}

	// Other programs also store JSON manifests, so require the key's resource directory to match the object's
	// kind. Ignore the kind's last letter, which may change in the plural (policy, policies).
	resource, ok := o.Resource(key)
	return ok && !bytes.HasPrefix(key, calicoPrefix) && bytes.HasPrefix(resource, bytes.ToLower(o.Kind[:len(o.Kind)-1]))
}

// Resource extracts the resource from a key of the form .../RESOURCE/NAMESPACE/NAME, or .../RESOURCE/NAME for
// a cluster-scoped object. ok is false if the key does not match the object's namespace and name.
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

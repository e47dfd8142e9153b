// Package v1alpha1 has the types of the Kubernetes objects that etcd-monitor-operator reads
// and writes. `make manifests` makes the CustomResourceDefinitions from them, and their
// comments are what `kubectl explain` prints.
//
// +groupName=etcd.clay.io
// +kubebuilder:validation:Optional
package v1alpha1

import "k8s.io/apimachinery/pkg/runtime/schema"

// GroupVersion is the API that the types belong to.
var GroupVersion = schema.GroupVersion{Group: "etcd.clay.io", Version: "v1alpha1"}

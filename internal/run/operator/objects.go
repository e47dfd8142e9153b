package operator

import (
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

var (
	clusterResource    = v1alpha1.GroupVersion.WithResource("etcdclusters")
	inspectionResource = v1alpha1.GroupVersion.WithResource("etcdinspections")
	secretResource     = corev1.SchemeGroupVersion.WithResource("secrets")
)

// objectCache is an informer-backed cache of one resource in the watched namespaces.
type objectCache struct {
	informers []cache.SharedIndexInformer
	denied    []*atomic.Bool // per informer: the last error was Forbidden or NotFound
	startedAt time.Time
}

// watchAll starts the informers for EtcdClusters and EtcdInspections.
func (o *operator) watchAll(ctx context.Context) (err error) {
	reportSoon := func(key string) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.queueStatusUpdate(key)
	}

	o.clusters, err = o.watch(ctx, clusterResource, nil, func(cluster *unstructured.Unstructured) {
		o.toLoad.Add(keyOf(cluster))
		reportSoon(keyOf(cluster))
	})
	if err != nil {
		return err
	}

	index := cache.Indexers{byCluster: func(object any) ([]string, error) {
		return []string{inspectedKey(object.(*unstructured.Unstructured))}, nil
	}}
	o.inspections, err = o.watch(ctx, inspectionResource, index, func(i *unstructured.Unstructured) { reportSoon(inspectedKey(i)) })
	return err
}

// watch starts one informer per namespace for a resource. The informers run until ctx is cancelled, and call
// changed when an object is added or deleted, or its spec or annotations change. Status updates are ignored.
func (o *operator) watch(ctx context.Context, resource schema.GroupVersionResource, index cache.Indexers, changed func(*unstructured.Unstructured)) (*objectCache, error) {
	copied := &objectCache{startedAt: time.Now()}
	for _, namespace := range o.Namespaces {
		informer := dynamicinformer.NewFilteredDynamicInformer(o.reader, resource, namespace, 0, maps.Clone(index), nil).Informer()
		denied := new(atomic.Bool)
		noteError := func(ctx context.Context, r *cache.Reflector, err error) {
			denied.Store(apierrors.IsForbidden(err) || apierrors.IsNotFound(err))
			cache.DefaultWatchErrorHandler(ctx, r, err) // logs it
		}

		_, err := informer.AddEventHandler(onChange(changed))
		if err := errors.Join(err, informer.SetWatchErrorHandlerWithContext(noteError), informer.SetTransform(withoutManagedFields)); err != nil {
			return nil, err
		}

		copied.informers, copied.denied = append(copied.informers, informer), append(copied.denied, denied)
		o.running.Go(func() { informer.RunWithContext(ctx) })
	}
	return copied, nil
}

// withoutManagedFields drops managedFields, which is the largest part of an object and is not used here. An
// update that omits the field leaves it unchanged on the server.
func withoutManagedFields(object any) (any, error) {
	if o, ok := object.(*unstructured.Unstructured); ok {
		o.SetManagedFields(nil)
	}
	return object, nil
}

func onChange(changed func(*unstructured.Unstructured)) cache.ResourceEventHandler {
	appearedOrWent := func(object any) {
		if missed, ok := object.(cache.DeletedFinalStateUnknown); ok {
			object = missed.Obj
		}
		if o, ok := object.(*unstructured.Unstructured); ok {
			changed(o)
		}
	}

	return cache.ResourceEventHandlerFuncs{
		AddFunc:    appearedOrWent,
		DeleteFunc: appearedOrWent,
		UpdateFunc: func(before, after any) {
			if now := after.(*unstructured.Unstructured); !sameSettings(before.(metav1.Object), now) {
				changed(now)
			}
		},
	}
}

// sameSettings reports whether two versions of an object differ at most in their status. Annotations count,
// because they can specify the address and the Secret but do not increment the generation.
func sameSettings(a, b metav1.Object) bool {
	return a.GetUID() == b.GetUID() && a.GetGeneration() == b.GetGeneration() && maps.Equal(a.GetAnnotations(), b.GetAnnotations())
}

// startGrace is how long after startup a rejected list request is treated as a transient error from an API
// server that is still starting.
const startGrace = time.Minute

// synced reports whether all informers have synced. After startGrace, a namespace that the operator has
// never been allowed to list counts as synced and empty.
func (o *objectCache) synced() bool {
	for i, informer := range o.informers {
		if !informer.HasSynced() && (!o.denied[i].Load() || time.Since(o.startedAt) < startGrace) {
			return false
		}
	}
	return true
}

// keys returns the namespace/name of every object, in no particular order.
func (o *objectCache) keys() (all []string) {
	for _, informer := range o.informers {
		all = append(all, informer.GetStore().ListKeys()...)
	}
	return all
}

// get returns the object with the given namespace/name key, or nil if there is none.
func (o *objectCache) get(key string) *unstructured.Unstructured {
	for _, informer := range o.informers {
		if object, ok, err := informer.GetStore().GetByKey(key); ok && err == nil {
			return object.(*unstructured.Unstructured)
		}
	}
	return nil
}

// byCluster is the name of the informer index that looks up inspections by their cluster's key.
const byCluster = "cluster"

// forCluster returns the inspections that reference the cluster with the given key.
func (o *objectCache) forCluster(key string) []*unstructured.Unstructured {
	var list []*unstructured.Unstructured
	for _, informer := range o.informers {
		found, _ := informer.GetIndexer().ByIndex(byCluster, key) // It fails only if there is no such index.
		for _, object := range found {
			list = append(list, object.(*unstructured.Unstructured))
		}
	}
	return list
}

func keyOf(object *unstructured.Unstructured) string {
	return object.GetNamespace() + "/" + object.GetName()
}

// inspectedKey returns the key of the cluster that an inspection references.
func inspectedKey(inspection *unstructured.Unstructured) string {
	name, _, _ := unstructured.NestedString(inspection.Object, "spec", "clusterName")
	return inspection.GetNamespace() + "/" + name
}

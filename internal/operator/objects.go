package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
	"github.com/etcd-monitor/etcd-monitor/internal/background"
)

var (
	clusterResource    = v1alpha1.GroupVersion.WithResource("etcdclusters")
	inspectionResource = v1alpha1.GroupVersion.WithResource("etcdinspections")
	secretResource     = corev1.SchemeGroupVersion.WithResource("secrets")
)

// objects is a current copy of the objects of one resource, in some namespaces.
type objects struct {
	informers []cache.SharedIndexInformer
	denied    []*atomic.Bool // by informer: the API server refuses the list
	began     time.Time
}

// watchAll begins to copy the objects that the operator needs.
func (o *operator) watchAll(ctx context.Context) (err error) {
	if o.clusters, err = o.watch(ctx, clusterResource, func() { background.Wake(o.changed) }); err == nil {
		o.inspections, err = o.watch(ctx, inspectionResource, func() {})
	}
	return err
}

// watch begins to copy objects, until ctx ends. It calls changed when one appears, changes
// or goes, but not when only its status changes.
func (o *operator) watch(ctx context.Context, resource schema.GroupVersionResource, changed func()) (*objects, error) {
	copied := &objects{began: time.Now()}
	for _, namespace := range o.Namespaces {
		informer := dynamicinformer.NewFilteredDynamicInformer(o.api, resource, namespace, 0, cache.Indexers{}, nil).Informer()
		denied := new(atomic.Bool)
		if err := informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
			denied.Store(apierrors.IsForbidden(err) || apierrors.IsNotFound(err))
			cache.DefaultWatchErrorHandler(ctx, r, err) // logs it
		}); err != nil {
			return nil, err
		}
		if _, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
			AddFunc:    func(any) { changed() },
			DeleteFunc: func(any) { changed() },
			UpdateFunc: func(before, after any) {
				a, b := before.(*unstructured.Unstructured), after.(*unstructured.Unstructured)
				if a.GetGeneration() != b.GetGeneration() || !maps.Equal(a.GetAnnotations(), b.GetAnnotations()) {
					changed()
				}
			},
		}); err != nil {
			return nil, err
		}
		copied.informers, copied.denied = append(copied.informers, informer), append(copied.denied, denied)
		o.running.Go(func() { informer.RunWithContext(ctx) })
	}
	return copied, nil
}

// startGrace is how long a refused list may still be a mistake of an API server that is
// starting.
const startGrace = time.Minute

// complete reports whether the copy has all objects. Namespaces that we may not read count
// as empty, unless we could read them before.
func (o *objects) complete() bool {
	for i, informer := range o.informers {
		if !informer.HasSynced() && (!o.denied[i].Load() || time.Since(o.began) < startGrace) {
			return false
		}
	}
	return true
}

// each calls do for every object, in no order.
func (o *objects) each(do func(*unstructured.Unstructured)) {
	for _, informer := range o.informers {
		for _, object := range informer.GetStore().List() {
			do(object.(*unstructured.Unstructured))
		}
	}
}

// get returns an object by its namespace/name; nil if there is none.
func (o *objects) get(key string) *unstructured.Unstructured {
	for _, informer := range o.informers {
		if object, ok, err := informer.GetStore().GetByKey(key); ok && err == nil {
			return object.(*unstructured.Unstructured)
		}
	}
	return nil
}

// secrets reads the Secrets that objects name, one by one: it needs no right to list them. It
// keeps their content, for when the API server does not respond or a Secret is replaced.
type secrets struct {
	api  dynamic.Interface
	kept map[string]map[string][]byte // by namespace/name
}

// errUnreachable: the API server did not say whether there is such a Secret.
var errUnreachable = errors.New("the API server does not respond")

// read returns the content of a Secret.
func (s *secrets) read(ctx context.Context, namespace, name string) (map[string][]byte, error) {
	key := namespace + "/" + name
	object, err := s.api.Resource(secretResource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	switch content, ok := s.kept[key]; {
	case err == nil:
	case ok:
		return content, nil
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		return nil, err
	default:
		return nil, fmt.Errorf("%w: %w", errUnreachable, err)
	}
	var secret corev1.Secret
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &secret); err != nil {
		return nil, fmt.Errorf("the Secret %s: %w", name, err)
	}
	s.kept[key] = secret.Data
	return secret.Data, nil
}

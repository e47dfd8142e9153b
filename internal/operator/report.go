package operator

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

// reporter writes the status of the objects.
type reporter struct {
	*operator

	late map[string]int // rounds in a row in which the exporter did not know a cluster, by label
}

// enough is how many times in a row the exporter may fail to respond or to know a cluster
// before the status says so: it may be restarting, or loading its configuration.
const enough = 4

// report writes the status of all objects again and again, until ctx ends or the exporter no
// longer responds.
func (r *reporter) report(ctx context.Context) {
	for silent := 0; ctx.Err() == nil && silent < enough; {
		next := interval
		var version any
		err := r.exporter.get(ctx, "/api/v1/version", &version)
		if err != nil {
			silent++
			next = retry
		} else {
			silent = 0
		}
		if silent == 0 || silent == enough {
			r.round(ctx, err)
		}
		if len(r.late) > 0 {
			next = retry
		}
		pause(ctx, next, r.written)
	}
}

// parallel is how many clusters to ask for at a time.
const parallel = 8

// round writes the status of all objects once. If the exporter does not respond, silent is
// the error.
func (r *reporter) round(ctx context.Context, silent error) {
	r.mu.Lock()
	targets := r.targets
	r.mu.Unlock()
	answers, errs := make([]*answer, len(targets)), make([]error, len(targets))
	places := make(chan struct{}, parallel)
	var asking sync.WaitGroup
	for i, t := range targets {
		if errs[i] = silent; silent != nil || t.fault != nil {
			continue
		}
		places <- struct{}{}
		asking.Go(func() {
			answers[i], errs[i] = r.exporter.cluster(ctx, t.label())
			<-places
		})
	}
	asking.Wait()
	late, known := map[string]int{}, map[string]*answer{}
	for i, t := range targets {
		if errors.Is(errs[i], errNotLoaded) {
			if late[t.label()] = r.late[t.label()] + 1; late[t.label()] < enough {
				continue
			}
		}
		object := r.clusters.get(t.label())
		if object == nil || ctx.Err() != nil {
			continue
		}
		known[t.label()] = answers[i]
		now := *t
		now.Status = v1alpha1.EtcdClusterStatus{}
		if before, ok := object.Object["status"].(map[string]any); ok {
			// An error means that another program wrote it: then the new one replaces it.
			_ = runtime.DefaultUnstructuredConverter.FromUnstructured(before, &now.Status)
		}
		status := now.status(answers[i], errs[i])
		r.save(ctx, clusterResource, object, &status)
	}
	r.late = late
	r.inspect(ctx, targets, known)
}

// inspect creates the inspections that the annotations of the clusters turn on, deletes those
// that they no longer do, and writes the status of all others. known has the answers by label;
// it lacks the clusters whose status did not change either.
func (r *reporter) inspect(ctx context.Context, targets []*target, known map[string]*answer) {
	wanted, clusters := map[string]*unstructured.Unstructured{}, map[string]*target{}
	for _, t := range targets {
		clusters[t.label()] = t
		for feature := range features(&t.EtcdCluster) {
			wanted[t.label()+"-"+feature] = inspection(&t.EtcdCluster, feature)
		}
	}
	for name, object := range wanted {
		if ctx.Err() == nil && r.inspections.get(name) == nil {
			_, err := r.api.Resource(inspectionResource).Namespace(object.GetNamespace()).Create(ctx, object, metav1.CreateOptions{})
			if err != nil && !apierrors.IsAlreadyExists(err) {
				r.Logger.Error("cannot create an inspection", "name", name, "err", err)
			}
		}
	}
	r.inspections.each(func(object *unstructured.Unstructured) {
		var i v1alpha1.EtcdInspection
		if ctx.Err() != nil || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &i) != nil {
			return
		}
		cluster := clusters[i.Namespace+"/"+i.Spec.ClusterName]
		if cluster != nil && metav1.IsControlledBy(&i, cluster) && wanted[i.Namespace+"/"+i.Name] == nil {
			if err := r.api.Resource(inspectionResource).Namespace(i.Namespace).Delete(ctx, i.Name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
				r.Logger.Error("cannot delete an inspection", "name", i.Namespace+"/"+i.Name, "err", err)
			}
			return
		}
		if a, ok := known[i.Namespace+"/"+i.Spec.ClusterName]; ok || cluster == nil {
			status := inspect(&i, cluster, a)
			r.save(ctx, inspectionResource, object, &status)
		}
	})
}

// inspection returns a new EtcdInspection of a cluster, which is deleted with the cluster.
func inspection(c *v1alpha1.EtcdCluster, feature string) *unstructured.Unstructured {
	i := &unstructured.Unstructured{Object: map[string]any{
		"spec": map[string]any{"clusterName": c.Name, "inspectionType": feature, "inspectionProvider": "etcd-monitor"},
	}}
	i.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("EtcdInspection"))
	i.SetNamespace(c.Namespace)
	i.SetName(c.Name + "-" + feature)
	label := strings.TrimRight(c.Name[:min(len(c.Name), 63)], "-.") // no label is longer
	i.SetLabels(map[string]string{"cluster": label, "inspectionType": feature})
	owner := metav1.NewControllerRef(c, v1alpha1.GroupVersion.WithKind("EtcdCluster"))
	owner.BlockOwnerDeletion = nil // it needs more rights
	i.SetOwnerReferences([]metav1.OwnerReference{*owner})
	return i
}

// save writes the status of an object if it has changed. A conflict is no error: the next
// round has the newer object.
func (r *reporter) save(ctx context.Context, resource schema.GroupVersionResource, object *unstructured.Unstructured, status any) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(status)
	if err == nil {
		if reflect.DeepEqual(object.Object["status"], any(content)) {
			return
		}
		object = object.DeepCopy() // others read it, too
		object.Object["status"] = content
		_, err = r.api.Resource(resource).Namespace(object.GetNamespace()).UpdateStatus(ctx, object, metav1.UpdateOptions{})
	}
	if err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) && ctx.Err() == nil {
		r.Logger.Error("cannot write a status", "resource", resource.Resource, "name", object.GetNamespace()+"/"+object.GetName(), "err", err)
	}
}

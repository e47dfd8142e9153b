package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

// createInspections creates the EtcdInspections that a cluster's feature annotation enables. For each one
// that cannot be created, it returns a message for the cluster's status.
func (r *reporter) createInspections(ctx context.Context, t *target) (remarks []string) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	for _, feature := range slices.Sorted(maps.Keys(enabledInspections(&t.EtcdCluster))) {
		wanted := newInspection(&t.EtcdCluster, feature)
		if existing := r.inspections.get(keyOf(wanted)); existing != nil {
			if clusterAndType(existing) != clusterAndType(wanted) {
				remarks = append(remarks, fmt.Sprintf("Inspection %s was not created, "+
					"because one with that name already exists for a different cluster or inspection type.", wanted.GetName()))
			}
			continue
		}

		_, err := r.writer.Resource(inspectionResource).Namespace(t.Namespace).Create(ctx, wanted, metav1.CreateOptions{})
		if err != nil && !apierrors.IsAlreadyExists(err) {
			r.metrics.errors.WithLabelValues("create_inspection").Inc()
			remarks = append(remarks, fmt.Sprintf("Inspection %s cannot be created: %v.", wanted.GetName(), err))
		}
	}
	return remarks
}

// clusterAndType returns an inspection's cluster key and inspection type.
func clusterAndType(i *unstructured.Unstructured) [2]string {
	kind, _, _ := unstructured.NestedString(i.Object, "spec", "inspectionType")
	return [2]string{inspectedKey(i), kind}
}

// needsErrorRate reports whether the cluster has, or is about to get, an inspection of type request, which
// needs the error rate.
func (r *reporter) needsErrorRate(t *target) bool {
	ofRequests := func(i *unstructured.Unstructured) bool { return clusterAndType(i)[1] == v1alpha1.InspectRequest }
	return enabledInspections(&t.EtcdCluster)[v1alpha1.InspectRequest] || slices.ContainsFunc(r.inspections.forCluster(t.clusterName()), ofRequests)
}

// syncInspections deletes the generated inspections that the cluster's annotation does not enable any more, and
// updates the status of its other inspections. t is nil if the cluster does not exist, and a is nil if the
// exporter has no report on it.
func (r *reporter) syncInspections(ctx context.Context, key string, t *target, a *clusterReport) error {
	var errs []error
	for _, object := range r.inspections.forCluster(key) {
		var i v1alpha1.EtcdInspection
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &i); err != nil {
			errs = append(errs, fmt.Errorf("inspection %s: %w", object.GetName(), err))
			continue
		}

		feature, ours := strings.CutPrefix(i.Name, i.Spec.ClusterName+"-")
		if t != nil && metav1.IsControlledBy(&i, t) && (!ours || !enabledInspections(&t.EtcdCluster)[feature]) {
			errs = append(errs, r.deleteInspection(ctx, &i))
			continue
		}

		status := inspectionStatus(&i, t, a)
		errs = append(errs, r.saveStatus(ctx, inspectionResource, object, &status))
	}
	return errors.Join(errs...)
}

func (r *reporter) deleteInspection(ctx context.Context, i *v1alpha1.EtcdInspection) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	err := r.writer.Resource(inspectionResource).Namespace(i.Namespace).Delete(ctx, i.Name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete the inspection %s: %w", i.Name, err)
	}
	return nil
}

// newInspection returns a new EtcdInspection that is owned by the cluster, so that Kubernetes deletes both together.
func newInspection(c *v1alpha1.EtcdCluster, feature string) *unstructured.Unstructured {
	i := &unstructured.Unstructured{Object: map[string]any{
		"spec": map[string]any{"clusterName": c.Name, "inspectionType": feature, "inspectionProvider": "etcd-monitor"},
	}}
	i.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("EtcdInspection"))
	i.SetNamespace(c.Namespace)
	i.SetName(c.Name + "-" + feature)

	label := strings.TrimRight(c.Name[:min(len(c.Name), 63)], "-.") // Label values are limited to 63 characters.
	i.SetLabels(map[string]string{"cluster": label, "inspectionType": feature})
	owner := metav1.NewControllerRef(c, v1alpha1.GroupVersion.WithKind("EtcdCluster"))
	owner.BlockOwnerDeletion = nil // Setting it would require additional RBAC permissions.
	i.SetOwnerReferences([]metav1.OwnerReference{*owner})
	return i
}

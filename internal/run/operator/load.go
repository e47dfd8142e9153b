package operator

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// loadWorkers is the number of workers that read Secrets concurrently.
	loadWorkers = 8
	// secretTimeout is the timeout for reading one Secret.
	secretTimeout = 10 * time.Second
	// secretReadsPerSecond limits the rate at which Secrets are polled. They are polled because permission to watch
	// them would expose every Secret in their namespaces. The value leaves most of the Kubernetes client's
	// rate limit for reading the Secrets of changed objects.
	secretReadsPerSecond = 15
)

// load converts one EtcdCluster into a target. before is the copy of its Secret that a previous operator
// process left in the volume, or nil.
func (o *operator) load(ctx context.Context, key string, before *secret) {
	if ctx.Err() != nil {
		return
	}
	object := o.clusters.get(key)
	if object == nil {
		o.toLoad.Forget(key)
		o.storeTarget(key, nil)
		return
	}

	o.mu.Lock()
	last, count := o.loaded[key], len(o.loaded)
	if last != nil || o.published != nil {
		before = nil
	}
	o.mu.Unlock()

	var lastFailure readFailure
	if last != nil && last.UID == object.GetUID() {
		before = last.secret
	}
	if last != nil && sameSettings(last, object) {
		lastFailure = last.readFailure
	}

	t := decodeTarget(object)
	if t.invalidErr != nil || secretName(&t.EtcdCluster) == "" {
		o.storeTarget(key, t)
		return
	}

	err := o.addSecret(ctx, t, before, lastFailure)
	if ctx.Err() != nil {
		return
	}
	o.storeTarget(key, t)

	if err != nil && !isPermanent(err) {
		o.metrics.errors.WithLabelValues("read_secret").Inc()
		o.toLoad.AddRateLimited(key)
		return
	}
	o.toLoad.Forget(key)
	o.toLoad.AddAfter(key, jitteredPeriod(o.interval, count, secretReadsPerSecond))
}

// jitteredPeriod returns the polling period for each of count objects: least, or longer if that is needed to
// keep their combined rate at about perSecond. It subtracts up to 20% at random to spread out objects that
// started together.
func jitteredPeriod(least time.Duration, count, perSecond int) time.Duration {
	period := max(least, time.Duration(count)*time.Second/time.Duration(perSecond))
	return period - rand.N(period/5)
}

// decodeTarget returns the target for an object, without its Secret and its status.
func decodeTarget(object *unstructured.Unstructured) *target {
	t := &target{}
	spec, _ := object.Object["spec"].(map[string]any)
	t.invalidErr = runtime.DefaultUnstructuredConverter.FromUnstructured(spec, &t.Spec)
	t.ObjectMeta = metav1.ObjectMeta{
		Namespace: object.GetNamespace(), Name: object.GetName(), UID: object.GetUID(), Generation: object.GetGeneration(),
		CreationTimestamp: object.GetCreationTimestamp(), Annotations: object.GetAnnotations(),
	}

	name := secretName(&t.EtcdCluster)
	if problems := validation.IsDNS1123Subdomain(name); t.invalidErr == nil && name != "" && len(problems) > 0 {
		t.invalidErr = fmt.Errorf("%q is not a valid Secret name: %s", name, problems[0])
		if strings.Contains(name, "/") {
			t.invalidErr = fmt.Errorf("invalid Secret name %q: omit the namespace; the Secret must be in the same namespace as the EtcdCluster", name)
		}
	}
	return t
}

// addSecret reads a target's Secret. If the read fails, the target keeps the cached copy in before, so that
// the cluster stays monitored while its Secret is being replaced or the API server is down.
func (o *operator) addSecret(ctx context.Context, t *target, before *secret, lastFailure readFailure) (err error) {
	name := secretName(&t.EtcdCluster)
	t.secret, err = o.readSecret(ctx, t.Namespace, name)
	if err == nil {
		return nil
	}

	t.readFailure = readFailure{reason: "Unreadable", text: fmt.Sprintf("the Secret %s cannot be read: %v", name, err)}
	switch {
	case apierrors.IsNotFound(err):
		t.readFailure = readFailure{reason: "NotFound", text: fmt.Sprintf("the Secret %s does not exist in the namespace %s", name, t.Namespace)}
	case apierrors.IsForbidden(err):
		t.readFailure.reason = "Forbidden"
	}
	if t.readFailure.reason == lastFailure.reason {
		t.readFailure = lastFailure // Keep the old text, since any change would republish the target.
	}

	if before != nil && before.Name == name {
		t.secret = before
	} else {
		t.invalidErr = t.readFailure
	}
	return err
}

// isPermanent reports whether a Secret read error will persist until a user fixes it.
func isPermanent(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsForbidden(err) }

func (o *operator) readSecret(ctx context.Context, namespace, name string) (*secret, error) {
	ctx, cancel := context.WithTimeout(ctx, secretTimeout)
	defer cancel()
	object, err := o.reader.Resource(secretResource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}

	var content corev1.Secret
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &content); err != nil {
		return nil, err
	}
	return newSecret(name, string(content.UID), content.Data), nil
}

// storeTarget replaces an object's target, or removes it if t is nil. If that changes anything, it wakes the
// goroutine that publishes the configuration.
func (o *operator) storeTarget(key string, t *target) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if t != nil && !o.secretFits(t) {
		t.secret, t.invalidErr = nil, errSecretTooLarge
	}
	last := o.loaded[key]
	if reflect.DeepEqual(last, t) {
		return
	}

	if t == nil {
		delete(o.loaded, key)
	} else {
		o.loaded[key] = t
	}
	if t != nil && t.secret != nil && t.readFailure.reason != "" && (last == nil || last.readFailure.reason != t.readFailure.reason) {
		o.Logger.Warn("cannot read the Secret, using a cached copy", "cluster", key, "err", t.readFailure)
	}

	background.Wake(o.loadedChanged)
}

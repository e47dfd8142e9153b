package operator

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// reportWorkers is the number of workers per queue that query the exporter concurrently. A query about an
	// unresponsive cluster takes several seconds.
	reportWorkers = 16
	// reportsPerSecond limits the rate at which the status of unchanged objects is refreshed. Each refresh
	// makes the exporter observe the cluster.
	reportsPerSecond = 20
	// maxExporterFailures is the number of consecutive failed requests to the exporter after which the
	// statuses report it as down and another instance can take over. A few failures are tolerated because the
	// exporter may be restarting.
	maxExporterFailures = 8
	// writeTimeout is the timeout of a request that changes an object, including its wait for the
	// rate limit.
	writeTimeout = 30 * time.Second
)

// reporter writes the status of the objects, while this instance holds the lease.
type reporter struct {
	*operator

	// Changed objects have their own queue, so that they do not wait behind the periodic refreshes.
	changedQueue, periodicQueue queue

	// The operator's mu guards these.
	configHash  string // hash of the exporter's configuration
	exporterErr error  // set after maxExporterFailures consecutive failures
}

// queueStatusUpdate queues a status update for a cluster and its inspections. The caller must hold o.mu.
func (o *operator) queueStatusUpdate(key string) {
	if o.reporter != nil {
		o.reporter.changedQueue.Add(key)
	}
}

// runReporter keeps the status of all objects up to date until ctx is cancelled or the exporter stops responding.
func (o *operator) runReporter(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()

	r := &reporter{operator: o, changedQueue: o.newQueue(ctx), periodicQueue: o.newQueue(ctx)}
	o.setReporter(r)
	defer o.setReporter(nil)
	o.metrics.leader.Set(1)
	defer o.metrics.leader.Set(0)

	failures, started := 0, false
	for ctx.Err() == nil {
		hash, err := o.exporter.configurationHash(ctx)
		if err != nil {
			failures++
		} else {
			failures = 0
			r.setExporterState(hash, nil)
		}
		if failures == maxExporterFailures {
			// Mark the health of all clusters as unknown, in case no other instance takes over.
			r.setExporterState("", err)
			for _, key := range o.clusterKeys() {
				r.reconcile(ctx, key, r.periodicQueue)
			}
			return
		}

		if err == nil && !started {
			started = true
			for _, key := range o.clusterKeys() {
				r.periodicQueue.Add(key)
			}
			startWorkers(&workers, r.changedQueue, reportWorkers, func(key string) { r.reconcile(ctx, key, r.changedQueue) })
			startWorkers(&workers, r.periodicQueue, reportWorkers, func(key string) { r.reconcile(ctx, key, r.periodicQueue) })
		}

		background.Sleep(ctx, o.interval/10)
	}
}

func (o *operator) setReporter(r *reporter) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reporter = r
}

func (r *reporter) setExporterState(hash string, exporterErr error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.configHash, r.exporterErr = hash, exporterErr
}

// clusterKeys returns the keys of all clusters, including non-existent clusters that inspections reference.
func (o *operator) clusterKeys() []string {
	keys := o.clusters.keys()
	for _, informer := range o.inspections.informers {
		keys = append(keys, informer.GetIndexer().ListIndexFuncValues(byCluster)...)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// errStatusPending means that an object's status cannot be determined yet and should be retried shortly.
var errStatusPending = errors.New("the status is not available yet")

// reconcile updates the status of a cluster and its inspections, and schedules the next update. from is the
// queue that the key was taken from.
func (r *reporter) reconcile(ctx context.Context, key string, from queue) {
	if ctx.Err() != nil {
		return
	}

	err := r.writeStatuses(ctx, key)
	switch {
	case errors.Is(err, errStatusPending):
		from.AddAfter(key, r.interval/10)
	case apierrors.IsConflict(err): // The cached object was out of date.
		from.AddRateLimited(key)
	case err != nil && ctx.Err() == nil:
		if from.NumRequeues(key) == 0 {
			r.Logger.Error("cannot update object status", "cluster", key, "err", err)
		}
		r.metrics.errors.WithLabelValues("write_status").Inc()
		from.AddRateLimited(key)
	default:
		from.Forget(key)
		// Keep refreshing inspections even if their cluster is gone. A worker on the other queue may still
		// write a stale result from before the deletion, and only a later refresh would correct it.
		if r.clusters.get(key) != nil || len(r.inspections.forCluster(key)) > 0 {
			r.periodicQueue.AddAfter(key, jitteredPeriod(r.interval, r.loadedCount(), reportsPerSecond))
		}
	}
}

func (o *operator) loadedCount() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.loaded)
}

// writeStatuses writes the status of a cluster and of its inspections.
func (r *reporter) writeStatuses(ctx context.Context, key string) error {
	object := r.clusters.get(key)
	if object == nil && !r.clusters.synced() {
		return errStatusPending
	}
	if object == nil {
		return r.syncInspections(ctx, key, nil, nil)
	}

	t, a, err := r.fetchReport(ctx, object)
	if errors.Is(err, errStatusPending) {
		return err
	}

	if before, ok := object.Object["status"].(map[string]any); ok {
		// If the old status cannot be decoded, another program wrote it, and the new status replaces it.
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(before, &t.Status)
	}
	t.warnings = append(slices.Clone(t.warnings), r.createInspections(ctx, t)...)
	status := t.status(a, err)

	saveErr := r.saveStatus(ctx, clusterResource, object, &status)
	inspectErr := r.syncInspections(ctx, key, t, a)
	return errors.Join(saveErr, inspectErr)
}

// fetchReport returns a copy of an object's target and the exporter's report on it. It never returns a report that is
// based on the object's previous endpoints or credentials.
func (r *reporter) fetchReport(ctx context.Context, object *unstructured.Unstructured) (*target, *clusterReport, error) {
	r.mu.Lock()
	published, rejection, exporterErr := r.published[keyOf(object)], r.publishErr, r.exporterErr
	current := published != nil && sameSettings(published, object) && (rejection == nil || published.hasSameSecret(r.loaded[keyOf(object)]))
	loaded := current && r.versions.byHash[r.configHash] >= published.version
	r.mu.Unlock()

	switch {
	case !current && rejection != nil:
		return decodeTarget(object), nil, fmt.Errorf("%w (the operator cannot write the configuration; see the operator's log)", errNotLoaded)
	case !current:
		return nil, nil, errStatusPending
	}

	t := new(*published)
	if t.invalidErr != nil || exporterErr != nil {
		return t, nil, exporterErr
	}

	var a *clusterReport
	err := errNotLoaded
	if loaded {
		a, err = r.exporter.cluster(ctx, t.clusterName(), r.needsErrorRate(t))
	}

	// The exporter needs a moment to restart or load a new configuration, and longer for its first
	// observation. Wait instead of writing an interim status, which would double the number of API writes
	// when many objects change at once.
	_, down := errors.AsType[*net.OpError](err)
	age := time.Since(t.publishedAt)
	loading := errors.Is(err, errNotLoaded) && age < r.interval || errors.Is(err, errNotObserved) && age < 12*r.interval
	if down || loading || ctx.Err() != nil {
		return nil, nil, errStatusPending
	}
	return t, a, err
}

func (t *target) hasSameSecret(other *target) bool {
	return other != nil && t.readFailure == other.readFailure && reflect.DeepEqual(t.secret, other.secret)
}

// saveStatus writes the status of an object if it has changed.
func (r *reporter) saveStatus(ctx context.Context, resource schema.GroupVersionResource, object *unstructured.Unstructured, status any) error {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(status)
	if err != nil || reflect.DeepEqual(object.Object["status"], any(content)) {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	object = object.DeepCopy() // The cached object is shared with other goroutines.
	object.Object["status"] = content
	_, err = r.writer.Resource(resource).Namespace(object.GetNamespace()).UpdateStatus(ctx, object, metav1.UpdateOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// Package operator connects etcd-monitor with Kubernetes: it turns EtcdCluster objects into
// the configuration of the exporter in the same pod, and what the exporter's API says into
// the status of the objects.
//
// Each object takes its own way through three stages, so that none can hold up another:
//
//   - load.go reads an object with its Secret, and makes a target of it.
//   - publish.go writes the configuration with all targets to the exporter's volume.
//   - report.go writes the status of the object and of its inspections.
package operator

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
)

// Options of Run.
type Options struct {
	Logger     *slog.Logger
	API        *rest.Config // of Kubernetes
	Namespaces []string     // with the objects; "" is all
	Config     string       // file with the configuration that clusters are added to
	Volume     string       // directory that the exporter reads, see ConfigFile
	Exporter   Exporter
	Lease      Lease
	Listen     string // address for the health endpoints and the metrics; "" for none
}

// queue has keys of objects, as namespace/name.
type queue = workqueue.TypedRateLimitingInterface[string]

type operator struct {
	Options

	// Each client has a rate limit of its own, so that statuses and Secrets do not wait for each other.
	reader, writer dynamic.Interface

	exporter              *client
	clusters, inspections *objects
	volume                volume
	metrics               *metrics
	interval              time.Duration // see defaultInterval
	running               sync.WaitGroup
	toLoad                queue
	loadedMore            chan struct{} // receives a value when loaded has changed

	mu        sync.Mutex         // guards what follows; a target in a map is never changed
	loaded    map[string]*target // by label
	outdated  bool               // loaded has changed since it was last published
	published map[string]*target // as in the configuration, or with a fault; nil before the first one
	versions  versions           // of the configuration
	rejection error              // why the last configuration was not written
	reporter  *reporter          // nil unless this instance holds the lease
}

// defaultInterval is how often the configuration file is read. So are Secrets, and the status of
// clusters, unless there are too many for that.
const defaultInterval = 10 * time.Second

// retryInterval is the pause after something failed.
const retryInterval = 2 * time.Second

// Run keeps the configuration of the exporter up to date, until ctx ends. Among several
// instances, one also writes the status of the objects.
func Run(ctx context.Context, options Options) error {
	reader, err := dynamic.NewForConfig(options.API)
	if err != nil {
		return err
	}
	writer, err := dynamic.NewForConfig(options.API)
	if err != nil {
		return err
	}
	o, err := newOperator(options, reader, writer)
	if err != nil {
		return err
	}

	defer o.running.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()
	if err := o.serve(ctx); err != nil {
		return err
	}
	if err := o.start(ctx); err != nil {
		return err
	}
	o.lead(ctx)
	return nil
}

func newOperator(options Options, reader, writer dynamic.Interface) (*operator, error) {
	exporter, err := newClient(options.Exporter, options.Logger)
	if err != nil {
		return nil, err
	}

	o := &operator{
		Options: options, reader: reader, writer: writer, exporter: exporter, volume: volume{dir: options.Volume},
		interval: defaultInterval, loadedMore: make(chan struct{}, 1), loaded: map[string]*target{},
	}
	o.metrics = newMetrics(o)
	return o, nil
}

// start begins to turn the objects into the configuration, until ctx ends.
func (o *operator) start(ctx context.Context) error {
	o.toLoad = o.newQueue(ctx)
	if err := o.watchAll(ctx); err != nil {
		return err
	}

	before, err := o.volume.secrets()
	if err != nil {
		o.Logger.Warn("cannot restore cached Secrets from the previous configuration", "err", err)
	}
	startWorkers(&o.running, o.toLoad, loaders, func(key string) { o.load(ctx, key, before[key]) })
	o.running.Go(func() { o.keepPublishing(ctx) })
	return nil
}

// newQueue returns a queue that ends with ctx. What has failed is repeated after a second at first.
func (o *operator) newQueue(ctx context.Context) queue {
	q := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](o.interval/10, 6*o.interval))
	context.AfterFunc(ctx, q.ShutDown)
	return q
}

// startWorkers starts workers that handle the keys of a queue until it ends. No two get the same key at
// the same time.
func startWorkers(group *sync.WaitGroup, q queue, workers int, handle func(key string)) {
	for range workers {
		group.Go(func() {
			for {
				key, ended := q.Get()
				if ended {
					return
				}
				handle(key)
				q.Done(key)
			}
		})
	}
}

// pause waits for that long, unless it is woken or ctx ends.
func pause(ctx context.Context, d time.Duration, woken <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-woken:
	case <-time.After(d):
	}
}

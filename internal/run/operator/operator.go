// Package operator integrates etcd-monitor with Kubernetes. It turns EtcdCluster objects into
// the configuration of the exporter in the same pod, and writes the results from the exporter's
// API to the status of those objects.
//
// Each object passes through three stages independently, so that no object can delay another:
//
//   - load.go reads an object and its Secret, and builds a target from them.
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

// Options configures [Run].
type Options struct {
	Logger     *slog.Logger
	API        *rest.Config // connection to the Kubernetes API server
	Namespaces []string     // namespaces to watch; "" means all
	Config     string       // path of the base configuration, to which clusters are added
	Volume     string       // directory that the exporter reads, see ConfigFile
	Exporter   Exporter
	Lease      Lease
	Listen     string // address for the health endpoints and the metrics; "" for none
}

// queue is a work queue of object keys in the form namespace/name.
type queue = workqueue.TypedRateLimitingInterface[string]

type operator struct {
	Options

	// Each client has its own rate limit, so that status updates and Secret reads do not delay each other.
	reader, writer dynamic.Interface

	exporter              *client
	clusters, inspections *objectCache
	volume                volume
	metrics               *metrics
	interval              time.Duration // see defaultInterval
	running               sync.WaitGroup
	toLoad                queue
	loadedChanged         chan struct{} // signalled when loaded changes

	mu         sync.Mutex         // guards the fields below; targets in the maps are immutable
	loaded     map[string]*target // by namespace/name
	published  map[string]*target // as last published, including invalid targets; nil until then
	versions   configVersions     // the recently published configurations
	publishErr error              // why the last configuration was not written
	reporter   *reporter          // nil unless this instance holds the lease
}

// defaultInterval is how often the base configuration file is read. Secrets are read and cluster statuses are
// refreshed at the same interval, unless there are too many objects to stay within the rate limits.
const defaultInterval = 10 * time.Second

// retryInterval is the delay between attempts to reach the exporter, and to acquire or renew the lease.
const retryInterval = 2 * time.Second

// Run keeps the exporter's configuration up to date until ctx is cancelled. The instance that holds the lease
// also writes the status of the objects.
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

	return &operator{
		Options: options, reader: reader, writer: writer, exporter: exporter, volume: volume{dir: options.Volume},
		interval: defaultInterval, loadedChanged: make(chan struct{}, 1), loaded: map[string]*target{},
		metrics: newMetrics(), versions: configVersions{byHash: map[string]int{}},
	}, nil
}

// start launches the informers and workers that turn the objects into the configuration. They run until ctx
// is cancelled.
func (o *operator) start(ctx context.Context) error {
	o.toLoad = o.newQueue(ctx)
	if err := o.watchAll(ctx); err != nil {
		return err
	}

	before, err := o.volume.secrets()
	if err != nil {
		o.Logger.Warn("cannot restore cached Secrets from the previous configuration", "err", err)
	}
	startWorkers(&o.running, o.toLoad, loadWorkers, func(key string) { o.load(ctx, key, before[key]) })
	o.running.Go(func() { o.keepPublishing(ctx) })
	return nil
}

// newQueue returns a queue that shuts down when ctx is cancelled. Failed items are retried with exponential
// backoff, which starts at one second with the default interval.
func (o *operator) newQueue(ctx context.Context) queue {
	q := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](o.interval/10, 6*o.interval))
	context.AfterFunc(ctx, q.ShutDown)
	return q
}

// startWorkers starts workers that process keys from a queue until it shuts down. No two workers process the
// same key at the same time.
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

// Package operator connects etcd-monitor with Kubernetes: it turns EtcdCluster objects into
// the configuration of the exporter in the same pod, and what the exporter's API says into
// the status of the objects.
package operator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/etcd-monitor/etcd-monitor/internal/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/textfile"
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
}

type operator struct {
	Options

	api                   dynamic.Interface
	exporter              *client
	clusters, inspections *objects
	volume                volume
	secrets               secrets
	running               sync.WaitGroup
	changed               chan struct{} // an object appeared, changed or went
	written               chan struct{} // one appeared or went, and the configuration has it

	mu      sync.Mutex // guards what follows
	targets []*target  // those of the last configuration, by label; they never change
}

// interval is how often Secrets and the configuration file are read, and the status of all
// clusters is determined.
const interval = 10 * time.Second

// retry is the pause after something failed.
const retry = 2 * time.Second

// Run keeps the configuration of the exporter up to date, until ctx ends. Among several
// instances, one also writes the status of the objects.
func Run(ctx context.Context, options Options) error {
	api, err := dynamic.NewForConfig(options.API)
	if err != nil {
		return err
	}
	o := &operator{
		Options: options, api: api, exporter: newClient(options.Exporter), volume: volume{dir: options.Volume},
		secrets: secrets{api: api, kept: map[string]map[string][]byte{}}, changed: make(chan struct{}, 1), written: make(chan struct{}, 1),
	}
	defer o.running.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()
	if err := o.watchAll(ctx); err != nil {
		return err
	}
	o.running.Go(func() { o.lead(ctx) })
	o.configure(ctx)
	return nil
}

// pause waits for that long, unless it is woken or ctx ends.
func pause(ctx context.Context, d time.Duration, woken <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-woken:
	case <-time.After(d):
	}
}

// configure writes the configuration whenever something has changed, until ctx ends.
func (o *operator) configure(ctx context.Context) {
	for reported := ""; ctx.Err() == nil; {
		next, text := interval, ""
		if err := o.write(ctx); err != nil {
			next, text = retry, err.Error()
			if text != reported && !errors.Is(err, errIncomplete) { // which client-go logs
				o.Logger.Error("the configuration was not updated", "err", err)
			}
		}
		reported = text
		pause(ctx, next, o.changed)
	}
}

// errIncomplete: the API server has not listed all objects yet.
var errIncomplete = errors.New("the objects are not known yet")

// write writes the configuration with all objects. It changes nothing unless they are known.
func (o *operator) write(ctx context.Context) error {
	if !o.clusters.complete() {
		return errIncomplete
	}
	base, err := textfile.ReadRegular(o.Config, config.MaxFile)
	if err != nil {
		return err
	}
	targets, err := o.read(ctx)
	if err != nil {
		return err
	}
	if err := o.volume.write(base, targets); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(targets) != len(o.targets) {
		background.Wake(o.written)
	}
	o.targets = targets
	return nil
}

// read returns the objects, with their Secrets, by label.
func (o *operator) read(ctx context.Context) ([]*target, error) {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	var targets []*target
	o.clusters.each(func(object *unstructured.Unstructured) {
		t := &target{}
		t.fault = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &t.EtcdCluster)
		t.Namespace, t.Name = object.GetNamespace(), object.GetName()
		targets = append(targets, t)
	})
	slices.SortFunc(targets, func(a, b *target) int { return strings.Compare(a.label(), b.label()) })
	used := map[string]bool{}
	for _, t := range targets {
		name := secretName(&t.EtcdCluster)
		if name == "" || t.fault != nil {
			continue
		}
		used[t.Namespace+"/"+name] = true
		if t.secret, t.fault = o.secrets.read(ctx, t.Namespace, name); errors.Is(t.fault, errUnreachable) {
			return nil, fmt.Errorf("%s: %w", t.label(), t.fault)
		}
	}
	maps.DeleteFunc(o.secrets.kept, func(key string, _ map[string][]byte) bool { return !used[key] })
	return targets, nil
}

package operator

import (
	"bytes"
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// keepPublishing rewrites the configuration whenever a target or the base configuration changes, until ctx is
// cancelled.
func (o *operator) keepPublishing(ctx context.Context) {
	for !o.allLoaded() {
		if !background.Sleep(ctx, o.interval/50) {
			return
		}
	}

	var written []byte // the base configuration last published; nil if the targets must be published again
	for ctx.Err() == nil {
		began, next := time.Now(), o.interval
		base, err := textfile.ReadRegular(o.Config, config.MaxFile)
		if err == nil && (written == nil || !bytes.Equal(base, written)) {
			err = o.publish(base)
		}

		written = base
		if err != nil {
			written, next = nil, o.interval/5
		}
		o.recordPublishResult(err)

		// Sleep for as long as the update took, so that a burst of changes cannot saturate a CPU.
		background.Sleep(ctx, time.Since(began))
		select {
		case <-o.loadedChanged:
			written = nil
		case <-time.After(next):
		case <-ctx.Done():
		}
	}
}

// allLoaded reports whether every object has been loaded at least once. Publishing earlier would remove
// clusters from an exporter that kept running while the operator restarted.
func (o *operator) allLoaded() bool {
	if !o.clusters.synced() {
		return false
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	return !slices.ContainsFunc(o.clusters.keys(), func(key string) bool { return o.loaded[key] == nil })
}

// recordPublishResult records the result of the last attempt to write the configuration. err is nil if it succeeded.
func (o *operator) recordPublishResult(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	before := o.publishErr
	o.publishErr = err
	if err == nil {
		o.metrics.current.Set(1)
		return
	}

	o.metrics.current.Set(0)
	o.metrics.errors.WithLabelValues("write_configuration").Inc()
	if before == nil || stripVersionDir(before.Error()) != stripVersionDir(err.Error()) {
		o.Logger.Error("cannot update the exporter configuration", "err", err)
	}
}

// publish writes the configuration with all targets, and queues a status update for each target that changed.
func (o *operator) publish(base []byte) error {
	o.mu.Lock()
	var targets []*target
	for _, t := range o.loaded {
		targets = append(targets, new(*t)) // Copied, because volume.write may modify the target.
	}
	o.mu.Unlock()

	slices.SortFunc(targets, func(a, b *target) int { return strings.Compare(a.clusterName(), b.clusterName()) })
	if err := o.volume.write(base, targets); err != nil {
		return err
	}
	if err := o.volume.markComplete(); err != nil {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	version := o.versions.add(config.HashOf(o.volume.files[configFile]))
	published := map[string]*target{}
	for _, t := range targets {
		before := o.published[t.clusterName()]
		t.version, t.publishedAt = version, time.Now()
		if before != nil && sameEntry(before, t) {
			t.version, t.publishedAt = before.version, before.publishedAt
		}
		published[t.clusterName()] = t

		if t.invalidErr != nil && (before == nil || before.invalidErr == nil || before.invalidErr.Error() != t.invalidErr.Error()) {
			o.Logger.Warn("cluster is not monitored", "cluster", t.clusterName(), "err", t.invalidErr)
		}
		if !reflect.DeepEqual(before, t) {
			o.queueStatusUpdate(t.clusterName())
		}
	}
	o.published = published
	o.metrics.countClusters(targets)
	return nil
}

// sameEntry reports whether two targets are both valid and have the same endpoints and Secret.
func sameEntry(a, b *target) bool {
	return a.invalidErr == nil && b.invalidErr == nil && reflect.DeepEqual(a.secret, b.secret) && slices.Equal(endpoints(&a.EtcdCluster), endpoints(&b.EtcdCluster))
}

// configVersions numbers the published configurations, so that the hash reported by the exporter identifies the
// version that it is running.
type configVersions struct {
	latest int
	byHash map[string]int
}

// keptVersions is how many configuration versions are remembered. The exporter loads a new version within seconds.
const keptVersions = 100

// add registers a new configuration by its hash and returns its version number.
func (v *configVersions) add(hash string) int {
	v.latest++
	v.byHash[hash] = v.latest
	maps.DeleteFunc(v.byHash, func(_ string, number int) bool { return number <= v.latest-keptVersions })
	return v.latest
}

package fleet

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/discover"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// discovery looks up a cluster's endpoints in DNS or in a file. If a lookup fails, the previous
// endpoints stay in use. A cluster with static endpoints has a nil *discovery.
type discovery struct {
	cluster      string
	source       *discover.Source
	setEndpoints func(endpoints []string) error
	publish      func(...event)
	firstLookup  chan struct{} // closed after the first lookup
	firstOnce    sync.Once

	mu        sync.Mutex // guards the fields below
	endpoints []string   // from the last successful lookup
	lastErr   string     // error of the last lookup, or ""
}

func newDiscovery(c config.Cluster, setEndpoints func([]string) error, publish func(...event)) *discovery {
	source := discover.New(c)
	if source == nil {
		return nil
	}
	return &discovery{cluster: c.Name, source: source, setEndpoints: setEndpoints, publish: publish, firstLookup: make(chan struct{})}
}

// run looks up the endpoints repeatedly until ctx ends.
func (d *discovery) run(ctx context.Context) {
	if d != nil {
		d.source.Watch(ctx, d.handleLookup)
	}
}

// await blocks until the first endpoint lookup has finished or ctx ends.
func (d *discovery) await(ctx context.Context) {
	if d != nil {
		background.Await(ctx, d.firstLookup)
	}
}

// handleLookup processes the result of a lookup, and publishes an event if something
// changed.
func (d *discovery) handleLookup(r discover.Result) {
	defer d.firstOnce.Do(func() { close(d.firstLookup) })
	d.mu.Lock()
	defer d.mu.Unlock()

	lookupEvent := func(kind store.EventType, message string, attrs ...slog.Attr) event {
		attrs = append([]slog.Attr{slog.String("source", d.source.String())}, attrs...)
		return newEvent(kind, "", message, attrs...).at(time.Now(), d.cluster)
	}

	if r.Err == nil && !slices.Equal(r.Endpoints, d.endpoints) {
		r.Err = d.setEndpoints(r.Endpoints)
		if r.Err == nil {
			d.publish(lookupEvent(store.EndpointsFound, fmt.Sprintf("%s found, previously %d", display.Count(len(r.Endpoints), "endpoint"), len(d.endpoints)),
				slog.Int("before", len(d.endpoints)), slog.Int("endpoints", len(r.Endpoints))))
			d.endpoints, d.lastErr = r.Endpoints, ""
			return
		}
	}

	errText := ""
	if r.Err != nil {
		errText = r.Err.Error()
	}
	inUse := slog.Int("endpoints", len(d.endpoints))
	switch errText {
	case d.lastErr:
	case "":
		recovered := lookupEvent(store.EndpointsFound, "The endpoints were found again", inUse)
		recovered.logMessage = "endpoints found again"
		d.publish(recovered)
	default:
		consequence := "so the previous ones stay in use"
		if len(d.endpoints) == 0 {
			consequence = "so the cluster is not monitored yet"
		}
		d.publish(lookupEvent(store.EndpointsNotFound, "No endpoints were found, "+consequence+": "+errText, inUse, slog.String("err", errText)))
	}
	d.lastErr = errText
}

// report returns the result of the last endpoint lookup, or nil if no lookup has finished.
func (d *discovery) report() *Discovery {
	if d == nil {
		return nil
	}
	select {
	case <-d.firstLookup:
	default:
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return &Discovery{Source: d.source.Kind(), OK: d.lastErr == "", Endpoints: len(d.endpoints)}
}

// lastEndpoints returns the endpoints from the last successful lookup, or nil if there has been
// none.
func (d *discovery) lastEndpoints() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.endpoints
}

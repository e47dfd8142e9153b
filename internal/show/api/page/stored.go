package page

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// maxStorageWait is how long a new page waits for stored events. Its stream adds those that take longer.
	maxStorageWait = time.Second
	// storageInterval is how often an open page reads the stored events.
	storageInterval = 10 * time.Second
)

// storedEvents are events from the archive. They include old ones, and those of other replicas.
type storedEvents struct {
	list   []store.Event
	failed bool // the archive could not be read

	periods        []cluster.Period // the availability before what is in memory
	periodsPartial bool
}

// readEvents reads the newest events that the page lists for a window, and the window's availability.
func (p *pages) readEvents(ctx context.Context, name string, span window, limit int) *storedEvents {
	if p.Archive == nil {
		return &storedEvents{}
	}

	filter := store.RecordFilter{Kind: store.EventKind, Clusters: []string{name}, Limit: limit}
	if span.Query != "" {
		filter.Since = span.From
	}
	if span.Fixed {
		filter.Before = span.To.Add(time.Millisecond)
	}
	records, err := p.Archive.Records(ctx, filter)
	if err != nil {
		p.Logger.DebugContext(ctx, "cannot read events from the storage", "cluster", name, "err", err)
	}
	stored := &storedEvents{list: store.DecodeRecords[store.Event](records), failed: err != nil}

	recent, _ := p.Fleet.Periods(name) // none if the cluster has just been removed
	stored.periods, stored.periodsPartial, err = store.EarlierPeriods(ctx, p.Archive, store.Span{Cluster: name, From: span.From, To: span.To}, recent)
	if err != nil {
		p.Logger.DebugContext(ctx, "cannot read the availability from the storage", "cluster", name, "err", err)
		stored.periodsPartial = true
	}
	return stored
}

// readEventsPromptly is readEvents for an answer that must not wait long for a failing storage.
func (p *pages) readEventsPromptly(ctx context.Context, name string, span window, limit int) *storedEvents {
	ctx, cancel := context.WithTimeout(ctx, maxStorageWait)
	defer cancel()
	return p.readEvents(ctx, name, span, limit)
}

// eventsWithin merges a cluster's stored events with those in memory, oldest first.
func (p *pages) eventsWithin(name string, span window, stored *storedEvents) []store.Event {
	inMemory, _ := p.Events.List(store.EventFilter{})
	missing := slices.DeleteFunc(slices.Clone(stored.list), func(e store.Event) bool { return store.HasCopy(inMemory, &e) })

	events := slices.DeleteFunc(append(inMemory, missing...), func(e store.Event) bool {
		return !span.listsEvent(e.Time) || e.Cluster != name
	})
	slices.SortStableFunc(events, store.CompareEvents)
	return events
}

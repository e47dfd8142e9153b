package store

import (
	"maps"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// lruMap is a map of limited size. If it is full, a new key replaces the one that
// has not been seen for the longest time.
type lruMap[K comparable, V any] struct {
	max     int
	entries map[K]*lruEntry[V]
}

type lruEntry[V any] struct {
	seen  time.Time
	value V
}

// touch marks k as seen at the time now and returns its value, creating a zero value if necessary. It returns
// nil if the map is full and nothing can be evicted, because every key was last seen at that time or later.
func (r *lruMap[K, V]) touch(k K, now time.Time) *V {
	if h := r.entries[k]; h != nil {
		if h.seen.Before(now) {
			h.seen = now
		}
		return &h.value
	}
	if r.entries == nil {
		r.entries = map[K]*lruEntry[V]{}
	}
	if len(r.entries) >= r.max {
		if evicted := r.evictOldest(now); !evicted {
			return nil
		}
	}
	h := &lruEntry[V]{seen: now}
	r.entries[k] = h
	return &h.value
}

// evictOldest removes the least recently seen key if it was last seen before now, and reports whether it did.
func (r *lruMap[K, V]) evictOldest(now time.Time) bool {
	var oldest K
	at := now
	for k, h := range r.entries {
		if h.seen.Before(at) {
			oldest, at = k, h.seen
		}
	}
	if !at.Before(now) {
		return false
	}
	delete(r.entries, oldest)
	return true
}

// get returns the value of k, or nil if there is none.
func (r *lruMap[K, V]) get(k K) *V {
	if h := r.entries[k]; h != nil {
		return &h.value
	}
	return nil
}

// retain drops all keys that are not in named.
func (r *lruMap[K, V]) retain(named map[K]bool) {
	maps.DeleteFunc(r.entries, func(k K, _ *lruEntry[V]) bool { return !named[k] })
}

// safeName returns a shortened and escaped copy of a name. Copying lets the response that the name came from
// be garbage collected.
func safeName(name string) string { return strings.Clone(cluster.SafeLabel(name)) }

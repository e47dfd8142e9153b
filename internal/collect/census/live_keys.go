package census

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// maxHotKeys is the maximum number of keys that a live census tracks.
const maxHotKeys = 1 << 15

// hotKeys finds the keys with the most changes and the most bytes, in bounded memory. It uses the
// Space-Saving algorithm with batched evictions. A key that enters the table may have been evicted earlier,
// so its counts can be too low by up to the highest count of any evicted key.
type hotKeys struct {
	byName     map[string]*HotKey
	maxEvicted struct{ changes, bytes int64 } // upper bounds on the counts of any evicted key
}

func (k *HotKey) maxChanges() int64 { return k.changes() + k.MissedChanges }
func (k *HotKey) maxBytes() int64   { return k.Bytes + k.MissedBytes }

func (h *hotKeys) count(name string, change Traffic, writer string) {
	k := h.byName[name]
	if k == nil {
		if len(h.byName) >= maxHotKeys {
			h.evict()
		}
		k = &HotKey{Key: name, MissedChanges: h.maxEvicted.changes, MissedBytes: h.maxEvicted.bytes}
		h.byName[name] = k
	}

	k.add(change)
	if change.Writes > 0 {
		k.Writer = writer
	}
}

// evict removes every key that is not in the top quarter by changes or by bytes.
func (h *hotKeys) evict() {
	changes, bytes := h.upperQuartile((*HotKey).maxChanges), h.upperQuartile((*HotKey).maxBytes)
	for name, k := range h.byName {
		if k.maxChanges() <= changes && k.maxBytes() <= bytes {
			h.maxEvicted.changes = max(h.maxEvicted.changes, k.maxChanges())
			h.maxEvicted.bytes = max(h.maxEvicted.bytes, k.maxBytes())
			delete(h.byName, name)
		}
	}
}

func (h *hotKeys) upperQuartile(measure func(*HotKey) int64) int64 {
	values := make([]int64, 0, len(h.byName))
	for _, k := range h.byName {
		values = append(values, measure(k))
	}
	slices.Sort(values)
	return values[len(values)*3/4]
}

// top returns the keys for which measure returns the highest values, in descending order.
func (h *hotKeys) top(measure func(Traffic) int64, seconds float64) []HotKey {
	sorted := slices.SortedFunc(maps.Values(h.byName), func(a, b *HotKey) int {
		return cmp.Or(cmp.Compare(measure(b.Traffic), measure(a.Traffic)), cmp.Compare(b.Bytes, a.Bytes), strings.Compare(a.Key, b.Key))
	})

	keys := make([]HotKey, min(len(sorted), maxTopKeys))
	for i := range keys {
		keys[i] = *sorted[i]
		keys[i].Traffic = keys[i].withRates(seconds)
	}
	return keys
}

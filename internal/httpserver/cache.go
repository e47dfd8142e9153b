package httpserver

import (
	"sync"
	"time"
)

// Cache is a map of limited size whose entries expire. If it is full, a new entry replaces the one that expires
// first. It is safe for concurrent use, and ready once Limit is set.
type Cache[K comparable, V any] struct {
	Limit int

	mu      sync.RWMutex // guards the fields below
	entries map[K]cacheEntry[V]
}

type cacheEntry[V any] struct {
	value   V
	expires time.Time
}

// Get returns the value of a key, or false if there is none or it has expired.
func (c *Cache[K, V]) Get(key K, now time.Time) (value V, ok bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if e := c.entries[key]; now.Before(e.expires) {
		return e.value, true
	}
	return value, false
}

// Put sets the value of a key.
func (c *Cache[K, V]) Put(key K, value V, expires time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[K]cacheEntry[V]{}
	}
	c.entries[key] = cacheEntry[V]{value, expires}
	if len(c.entries) <= c.Limit {
		return
	}

	victim := key
	for other, e := range c.entries {
		if other != key && (victim == key || e.expires.Before(expires)) {
			victim, expires = other, e.expires
		}
	}
	delete(c.entries, victim)
}

// Delete removes a key.
func (c *Cache[K, V]) Delete(key K) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
}

// Clear removes all keys.
func (c *Cache[K, V]) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = nil
}

package objectstore

import (
	"maps"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// recordCache caches backup records by name, so that scanning a backend every minute only needs to download
// the records of new backups.
type recordCache struct {
	mu     sync.Mutex
	etags  map[string]string // ETags from the last listing, by object name
	byName map[string]cachedRecord
}

// A cachedRecord is the text of a record and its ETag at the time it was read.
type cachedRecord struct{ tag, text string }

// updateETags stores the ETags from a new listing and evicts the records that have changed or disappeared.
func (r *recordCache) updateETags(tags map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.etags = tags
	maps.DeleteFunc(r.byName, func(name string, k cachedRecord) bool { return tags[name] != k.tag })
}

// get returns the text of a record, or "" if it is unknown or has changed.
func (r *recordCache) get(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k := r.byName[name]; k.tag == r.etags[name] {
		return k.text
	}
	return ""
}

func (r *recordCache) put(name string, k cachedRecord) {
	if k.tag == "" || !strings.HasSuffix(name, backup.RecordSuffix) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byName == nil {
		r.byName = map[string]cachedRecord{}
	}
	r.byName[name] = k
}

// invalidate evicts a record that is about to be written or removed.
func (r *recordCache) invalidate(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byName, name)
}

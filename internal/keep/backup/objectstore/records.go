package objectstore

import (
	"maps"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// recordCache remembers the records of backups by name, so that a backend that is listed each
// minute costs a request for each new backup only.
type recordCache struct {
	mu     sync.Mutex
	tags   map[string]string // of the objects in the last list, which change with the content
	byName map[string]cachedRecord
}

// A cachedRecord is the text of a record, with the ETag that it had.
type cachedRecord struct{ tag, text string }

// listed notes the tags of all records, and forgets the others.
func (r *recordCache) listed(tags map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tags = tags
	maps.DeleteFunc(r.byName, func(name string, k cachedRecord) bool { return tags[name] != k.tag })
}

// get returns the text of a record, or "" if it is unknown or has changed.
func (r *recordCache) get(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k := r.byName[name]; k.tag == r.tags[name] {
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

// invalidate forgets a record that is written or removed.
func (r *recordCache) invalidate(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byName, name)
}

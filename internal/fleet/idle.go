package fleet

import (
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// maxIdlePeriods is how many idle periods are kept. Each check of the backups remembers those that matter to it.
const maxIdlePeriods = 64

// idleTracker remembers when the cluster's revision stood still. Backups from such a time have equal content, and
// nothing else tells them from copies of a stale file once writes have resumed.
type idleTracker struct {
	mu      sync.Mutex
	periods []backup.IdlePeriod // oldest first; the last one has the current revision
}

// record notes the revision that a round has seen.
func (t *idleTracker) record(now backup.Owner) {
	if now.Revision == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()

	if n := len(t.periods); n > 0 {
		last := &t.periods[n-1]
		switch {
		case last.Revision == now.Revision:
			last.Until = now.Seen
			return
		case last.Until.Equal(last.From): // Each round of a busy cluster would otherwise displace an idle period.
			t.periods = t.periods[:n-1]
		case now.Seen.Sub(last.Until) <= backupInterval:
			last.Until = now.Seen // A backup between the two rounds may have preceded the write, and is as good as new.
		}
	}

	current := backup.IdlePeriod{Revision: now.Revision, From: now.Seen, Until: now.Seen}
	t.periods = append(t.periods[max(len(t.periods)+1-maxIdlePeriods, 0):], current)
}

func (t *idleTracker) all() []backup.IdlePeriod {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.periods)
}

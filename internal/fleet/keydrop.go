package fleet

import (
	"log/slog"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// keyCountTracker makes a cluster.KeyHistory safe for concurrent use.
type keyCountTracker struct {
	mu      sync.Mutex // guards history
	history cluster.KeyHistory
}

func (k *keyCountTracker) record(readings []cluster.KeyReading, members map[cluster.ID]string, limits cluster.KeyDropLimits) (cluster.KeyDrop, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.history.Retain(members)
	return k.history.Record(readings, limits)
}

func (k *keyCountTracker) lost(now time.Time, maxAge time.Duration) cluster.Opt[int64] {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.history.Lost(now, maxAge)
}

// checkKeyCount publishes an event if the members' metrics show a sharp drop in the number of keys.
// It sends no requests.
func (m *monitor) checkKeyCount() {
	latest, _ := m.store.Latest()
	digests := m.metrics.Digests()
	var readings []cluster.KeyReading
	for i := range latest.Members {
		member := &latest.Members[i]
		if r, ok := cluster.KeyReadingOf(member, digests[member.ID]); ok && member.Listed {
			readings = append(readings, r)
		}
	}
	cluster.ConfirmByMajority(&latest, readings)

	cfg, _ := m.settings()
	drop, found := m.keyCounts.record(readings, m.labels.all(), cluster.KeyDropLimits{
		Fraction: cfg.Thresholds.Value(config.ThresholdKeysFallRatio), Keys: cfg.Thresholds.Value(config.ThresholdKeysFallMin),
	})
	if found {
		m.invalidateView()
		m.publish(keyDropEvent(drop).at(time.Now(), m.name))
	}
}

func keyDropEvent(f cluster.KeyDrop) event {
	return newEvent(store.KeysFell, "", f.Describe(),
		slog.Int64("keys_before", f.Before.Keys), slog.Int64("keys_after", f.After.Keys),
		slog.Int64("revision_before", f.Before.Revision), slog.Int64("revision_after", f.After.Revision),
		slog.Bool("continued", f.Continued))
}

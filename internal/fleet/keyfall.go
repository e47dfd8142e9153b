package fleet

import (
	"log/slog"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// keyCounts is the history of the number of keys, for concurrent use.
type keyCounts struct {
	mu      sync.Mutex // guards history
	history cluster.KeyHistory
}

func (k *keyCounts) record(readings []cluster.KeyReading, members map[cluster.ID]string, limits cluster.KeyFallLimits) (cluster.KeyFall, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.history.Retain(members)
	return k.history.Record(readings, limits)
}

func (k *keyCounts) lost(now time.Time, maxAge time.Duration) cluster.Opt[int64] {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.history.Lost(now, maxAge)
}

// countKeys looks for a sharp fall of the number of keys in the members' metrics, and publishes it.
// It makes no request.
func (m *monitor) countKeys() {
	latest, _ := m.store.Latest()
	digests := m.metrics.Digests()
	var readings []cluster.KeyReading
	for i := range latest.Members {
		member := &latest.Members[i]
		if r, ok := cluster.KeyReadingOf(member, digests[member.ID]); ok && member.Listed {
			readings = append(readings, r)
		}
	}

	cfg, _ := m.settings()
	fall, found := m.keyCounts.record(readings, m.labels.all(), cluster.KeyFallLimits{
		Fraction: cfg.Thresholds.Value(config.ThresholdKeysFallRatio), Keys: cfg.Thresholds.Value(config.ThresholdKeysFallMin),
	})
	if found {
		m.forgetView()
		m.publish(keyFallEvent(fall).at(time.Now(), m.name))
	}
}

func keyFallEvent(f cluster.KeyFall) event {
	return newEvent(store.KeysFell, "", f.Describe(),
		slog.Int64("keys_before", f.Before.Keys), slog.Int64("keys_after", f.After.Keys),
		slog.Int64("revision_before", f.Before.Revision), slog.Int64("revision_after", f.After.Revision),
		slog.Bool("continued", f.Continued))
}

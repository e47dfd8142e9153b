package fleet

import (
	"log/slog"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// checkKeyCount publishes an event if the members' metrics show a sharp drop in the number of keys.
// It sends no requests.
func (m *monitor) checkKeyCount() {
	latest, _ := m.store.Latest()
	digests := m.metrics.Digests()
	var readings []cluster.KeyReading
	for member := range latest.EachMember {
		if r, ok := cluster.KeyReadingOf(member, digests[member.ID]); ok && member.Listed {
			readings = append(readings, r)
		}
	}
	cluster.ConfirmByMajority(&latest, readings)

	members := m.labels.all()
	m.mu.Lock()
	m.keyCounts.Retain(members)
	drop, found := m.keyCounts.Record(readings, cluster.KeyDropLimits{
		Fraction: m.cfg.Thresholds.Value(config.ThresholdKeysFallRatio), Keys: m.cfg.Thresholds.Value(config.ThresholdKeysFallMin),
	})
	m.mu.Unlock()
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

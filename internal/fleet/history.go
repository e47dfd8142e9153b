package fleet

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// History returns the cluster's data points that are newer than the given time, oldest first. There
// is one point per MetricsInterval. Points identify members by ID, and Labels maps the IDs to
// names. The only possible error is ErrUnknownCluster.
func (f *Fleet) History(name string, since time.Time) ([]store.Point, error) {
	return withMonitor(f, name, func(m *monitor) []store.Point { return m.store.Points(since) })
}

// archiveRetry is the delay before retrying a failed archive request.
const archiveRetry = 2 * time.Second

// loadHistory loads the history points stored by previous runs into memory. It retries until the
// archive responds or ctx ends.
func (m *monitor) loadHistory(ctx context.Context, interval time.Duration) {
	if m.opts.Archive == nil || m.historyLoaded {
		return
	}

	for {
		if !background.Acquire(ctx, m.historyLoadSlots) {
			return
		}

		now := time.Now()
		past, err := m.opts.Archive.Past(ctx, store.Span{
			Cluster: m.name, From: now.Add(-time.Duration(m.store.MaxPoints()) * interval), To: now, Step: interval, Aggregate: store.Worst,
		})
		<-m.historyLoadSlots
		if err == nil {
			// Do not cache a partial result. Queries would be served from memory, so the gaps would never
			// be filled.
			if !past.Partial {
				m.store.Refill(store.PointsOf(past.Rows))
			}
			m.historyLoaded = true
			return
		}

		m.log.Debug("stored history is not available yet", "err", err)
		if !background.Sleep(ctx, archiveRetry) {
			return
		}
	}
}

// Changes returns the last changes of leader and membership, oldest first. The
// only error is ErrUnknownCluster.
func (f *Fleet) Changes(name string) ([]cluster.Change, error) {
	return withMonitor(f, name, func(m *monitor) []cluster.Change { return m.store.Changes() })
}

// Labels returns the labels of the current members of a cluster. The map must not
// be changed. The only error is ErrUnknownCluster.
func (f *Fleet) Labels(name string) (map[cluster.ID]string, error) {
	return withMonitor(f, name, func(m *monitor) map[cluster.ID]string { return m.labels.all() })
}

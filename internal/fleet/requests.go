package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// RequestLatencies returns the latency of a member's recent client requests, by kind of request. It is
// empty if etcd does not measure them, and until the member's metrics have been read twice.
func RequestLatencies(u Usage) []cluster.RequestLatency { return u.latencies }

// WithRequestLatencies returns u with the given result of RequestLatencies.
func WithRequestLatencies(u Usage, latencies []cluster.RequestLatency) Usage {
	u.latencies = latencies
	return u
}

// noteSlowRequests records which kinds of request were slow between the last reading and the current one.
func (w *metricWindow) noteSlowRequests(current *metricReading) {
	for _, h := range current.requestDurations {
		l := cluster.RequestLatencyBetween(w.last.requestDurations, h)
		if l.Slow() == 0 {
			continue
		}

		if w.lastSlow == nil {
			w.lastSlow = map[string]time.Time{}
		}
		w.lastSlow[l.Op] = current.at
	}
}

// requestLatencies returns the requests within the window.
func (w *metricWindow) requestLatencies() []cluster.RequestLatency {
	period := w.last.at.Sub(w.base.at)
	if period <= 0 {
		return nil
	}

	var latencies []cluster.RequestLatency
	for _, h := range w.last.requestDurations {
		l := cluster.RequestLatencyBetween(w.base.requestDurations, h)
		l.Period = period
		l.SinceSlow = w.last.at.Sub(w.lastSlow[l.Op])
		latencies = append(latencies, l)
	}
	return latencies
}

package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// proposalTimeout is how long etcd lets a write wait by default. A write that was lost in an outage is counted
// up to this long after the outage.
const proposalTimeout = 7 * time.Second

// slowReading is a reading that showed a new slow request.
type slowReading struct {
	at            time.Time
	awaitedQuorum bool
}

// recordQuorum notes which members cannot serve requests for lack of a quorum.
func (r *metricWindows) recordQuorum(v *cluster.Verdict) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for m := range v.EachMember {
		w, measured := r.byMember[m.ID]
		if !measured {
			continue
		}

		// Requests also wait during an election, which is often over before a round can see it.
		term := v.Term.Or(w.term)
		elected := w.term != 0 && term > w.term
		w.term = term

		hasLeader := m.HasLeader.Or(cluster.IsTrue(m.Up) && cluster.IsTrue(v.HasQuorum)) // Not every member tells us.
		switch {
		case cluster.IsFalse(v.HasQuorum), cluster.IsFalse(m.HasLeader), cluster.IsTrue(m.Partition):
			w.lacksQuorum = true
		case w.lacksQuorum && hasLeader:
			w.lacksQuorum, w.rejoinedAt = false, v.Start
		case elected:
			w.rejoinedAt = v.Start
		}
		r.byMember[m.ID] = w
	}
}

// noteSlowRequests records which kinds of request were slow between the last reading and the current one.
func (w *metricWindow) noteSlowRequests(current *metricReading) {
	awaitedQuorum := w.lacksQuorum || w.last.at.Before(w.rejoinedAt.Add(proposalTimeout))
	for _, h := range current.requestDurations {
		l := cluster.RequestLatencyBetween(w.last.requestDurations, h)
		if l.Slow() == 0 {
			continue
		}

		if w.lastSlow == nil {
			w.lastSlow = map[string]slowReading{}
		}
		w.lastSlow[l.Op] = slowReading{at: current.at, awaitedQuorum: awaitedQuorum}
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
		l.SinceSlow = w.last.at.Sub(w.lastSlow[l.Op].at)
		l.AwaitedQuorum = w.lastSlow[l.Op].awaitedQuorum
		latencies = append(latencies, l)
	}
	return latencies
}

package fleet

import (
	"maps"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxLabels bounds the members that are remembered while there is no confirmed
// member list. A hostile server may return another member ID each time.
const maxLabels = 256

// labels maps the members of one cluster to their last known labels, for samples
// that have only a member's ID. The zero value is empty.
type labels struct {
	mu   sync.Mutex // guards the fields below
	byID map[cluster.ID]string
	asOf time.Time // start of the newest round
}

func (l *labels) of(id cluster.ID) (string, bool) {
	label, ok := l.all()[id]
	return label, ok
}

// all returns the current labels. The map is never modified afterwards.
func (l *labels) all() map[cluster.ID]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byID
}

// update takes the members from a round, and returns the labels of members that
// were removed or renamed.
func (l *labels) update(v cluster.Verdict) (gone []string) {
	present := make(map[cluster.ID]string, len(v.Members))
	for i := range v.Members {
		present[v.Members[i].ID] = v.Members[i].Label
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if v.Start.Before(l.asOf) { // A round that ends late would bring back a member that has left.
		return nil
	}
	l.asOf = v.Start

	old, now := l.byID, present
	if confirmed := cluster.IsFalse(v.MembershipStale); !confirmed && old != nil {
		// Without a confirmed member list, no member counts as removed.
		now = maps.Clone(present)
		maps.Copy(now, old)
		if len(now) > maxLabels {
			now = present
		}
	}
	l.byID = now
	for id, label := range old {
		if now[id] != label {
			gone = append(gone, label)
		}
	}
	return gone
}

// relabel takes the members from a round, and ends the probe series of those that are gone.
func (m *monitor) relabel(v cluster.Verdict) {
	m.sampling.Lock()
	defer m.sampling.Unlock()
	for _, label := range m.labels.update(v) {
		m.opts.Sink.Forget(m.name, label)
	}
}

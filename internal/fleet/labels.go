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

// memberLabels maps the members of one cluster to their last known labels, for samples
// that have only a member's ID. The zero value is empty.
type memberLabels struct {
	mu   sync.Mutex // guards the fields below
	byID map[cluster.ID]string
	asOf time.Time // start of the newest round
}

func (l *memberLabels) get(id cluster.ID) (string, bool) {
	label, ok := l.all()[id]
	return label, ok
}

// all returns the current labels. The map is never modified afterwards.
func (l *memberLabels) all() map[cluster.ID]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byID
}

// update takes the members from a round, and returns the labels of members that
// were removed or renamed.
func (l *memberLabels) update(v cluster.Verdict) (gone []string) {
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

	old, current := l.byID, present
	if confirmed := cluster.IsFalse(v.MembershipStale); !confirmed && old != nil {
		// Without a confirmed member list, no member counts as removed.
		current = maps.Clone(present)
		maps.Copy(current, old)
		if len(current) > maxLabels {
			current = present
		}
	}
	l.byID = current
	for id, label := range old {
		if current[id] != label {
			gone = append(gone, label)
		}
	}
	return gone
}

// relabel updates the member labels from a round and deletes the probe series of removed or renamed
// members.
func (m *monitor) relabel(v cluster.Verdict) {
	m.sampleMu.Lock()
	defer m.sampleMu.Unlock()
	for _, label := range m.labels.update(v) {
		m.opts.Sink.Forget(m.name, label)
	}
}

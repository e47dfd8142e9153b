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

// memberLabels maps a cluster's member IDs to their last known labels. It is needed because latency
// samples carry only the ID. The zero value is ready to use.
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
func (l *memberLabels) update(v cluster.Verdict) (staleLabels []string) {
	roundLabels := make(map[cluster.ID]string, len(v.Members))
	for m := range v.EachMember {
		roundLabels[m.ID] = m.Label
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	// Ignore an outdated round, which could bring back a member that has since been removed.
	if v.Start.Before(l.asOf) {
		return nil
	}
	l.asOf = v.Start

	old, current := l.byID, roundLabels
	if confirmed := cluster.IsFalse(v.MembershipStale); !confirmed && old != nil {
		// The member list may be outdated, so keep the members that are missing from it.
		current = maps.Clone(roundLabels)
		maps.Copy(current, old)
		if len(current) > maxLabels {
			current = roundLabels
		}
	}
	l.byID = current
	for id, label := range old {
		if current[id] != label {
			staleLabels = append(staleLabels, label)
		}
	}
	return staleLabels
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

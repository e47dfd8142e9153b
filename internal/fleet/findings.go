package fleet

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// findingExpiry is how long a finding may be absent before its start time is reset. This grace
// period is needed because findings can flicker in the Views of unfinished rounds.
const findingExpiry = time.Minute

// findingTracker records when each of a cluster's findings was first seen. The zero value is ready
// to use.
type findingTracker struct {
	mu   sync.Mutex // guards the field below
	seen map[findingKey]findingPeriod
}

type findingKey struct {
	id     check.ID
	member string
}

type findingPeriod struct{ first, last time.Time }

// setSince marks the findings as seen, and sets each empty Since field to the time when the finding
// first appeared. It also removes expired entries, allowing for the interval between two scheduled Views.
func (p *findingTracker) setSince(findings []check.Finding, now time.Time, interval time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.seen, func(_ findingKey, s findingPeriod) bool { return now.Sub(s.last) > interval+findingExpiry })
	for i := range findings {
		f := &findings[i]
		id := findingKey{f.ID, f.Member}
		s, ok := p.seen[id]
		if !ok {
			s.first = now
		}
		s.last = now
		if p.seen == nil {
			p.seen = map[findingKey]findingPeriod{}
		}
		p.seen[id] = s
		if f.Since.IsZero() {
			f.Since = s.first
		}
	}
}

// forgetResolved forgets the findings that a round no longer reports, except those first seen after the round
// began. It does nothing if any finding has unknown severity, because the round may then have missed
// problems.
func (p *findingTracker) forgetResolved(findings []check.Finding, began time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.seen, func(id findingKey, s findingPeriod) bool {
		return s.first.Before(began) && !slices.ContainsFunc(findings, func(f check.Finding) bool {
			return id == findingKey{f.ID, f.Member} || f.Severity == cluster.SeverityUnknown
		})
	})
}

package fleet

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// problemExpiry is how long a problem may be out of sight without beginning anew. Views of
// rounds in progress show some problems that are gone a moment later, and miss others.
const problemExpiry = time.Minute

// problems remembers since when each problem of a cluster has been seen. The zero
// value is ready to use.
type problems struct {
	mu   sync.Mutex // guards the field below
	seen map[problem]problemPeriod
}

type problem struct {
	id     check.ID
	member string
}

type problemPeriod struct{ first, last time.Time }

// date sets Since of each finding that lacks it, as seen at now, and forgets what is over.
func (p *problems) date(findings []check.Finding, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.seen, func(_ problem, s problemPeriod) bool { return now.Sub(s.last) > problemExpiry })
	for i := range findings {
		r := &findings[i]
		id := problem{r.ID, r.Member}
		s, ok := p.seen[id]
		if !ok {
			s.first = now
		}
		s.last = now
		if p.seen == nil {
			p.seen = map[problem]problemPeriod{}
		}
		p.seen[id] = s
		if r.Since.IsZero() {
			r.Since = s.first
		}
	}
}

// end forgets the problems that were seen before a finished round began, and are not among its
// findings. If the round left something unknown, it may have missed them.
func (p *problems) end(findings []check.Finding, began time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.seen, func(id problem, s problemPeriod) bool {
		return s.first.Before(began) && !slices.ContainsFunc(findings, func(r check.Finding) bool {
			return id == problem{r.ID, r.Member} || r.Severity == cluster.SeverityUnknown
		})
	})
}

package etcd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// applyPause is how long a learner may need to hear of a login at a voting member.
const applyPause = 100 * time.Millisecond

var errNoVoter = errors.New("cannot log in to a learner directly, and no voting member could issue a token")

// logins are the logins of all connections of a Dialer. They all belong to one user, and may
// all be sent wherever the password may.
type logins struct {
	mu  sync.Mutex // guards all
	all []*login
}

func (s *logins) add(l *login) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, l)
}

func (s *logins) remove(l *login) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other *login) bool { return other == l })
}

// fromVoter returns a token for a learner, other than stale. A learner accepts no logins, but
// knows the tokens of the others: JWTs by their signature, and simple tokens because logins are
// replicated. It keeps those in memory, so after a restart of the learner a new login is needed.
func (s *logins) fromVoter(ctx context.Context, stale string) (string, error) {
	s.mu.Lock()
	all := slices.Clone(s.all)
	s.mu.Unlock()
	for _, l := range all {
		if l.isLearner() {
			continue
		}
		token := l.current()
		if token == "" || token == stale {
			l.ensure(ctx, token)
			background.Sleep(ctx, applyPause)
			token = l.current()
		}
		if token != "" && token != stale {
			return token, nil
		}
	}
	return "", errNoVoter
}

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
// If it does not know the newest token, it knows no older one either.
func (s *logins) fromVoter(ctx context.Context, stale string) (string, error) {
	voters := s.voters()
	for {
		if token := newestToken(s.voters()); token != "" && token != stale {
			return token, nil
		}
		if len(voters) == 0 || ctx.Err() != nil {
			return "", errNoVoter
		}

		next := voters[0]
		voters = voters[1:]
		if !next.login.isLearner() { // Its own login may have shown that by now.
			next.login.ensure(ctx, next.token)
			background.Sleep(ctx, applyPause)
		}
	}
}

// voterLogin is the state of a login at one moment.
type voterLogin struct {
	login         *login
	token         string
	issued, tried time.Time
}

// voters returns the logins at voting members in the order in which to try them. Those with a connection come
// first, and take turns, so that one whose tokens are of no use cannot keep the others from being asked.
func (s *logins) voters() []voterLogin {
	s.mu.Lock()
	all := slices.Clone(s.all)
	s.mu.Unlock()

	var connected, others []voterLogin
	for _, l := range all {
		l.mu.Lock()
		voter := voterLogin{login: l, token: l.token, issued: l.issued, tried: l.tried}
		l.mu.Unlock()

		switch {
		case l.isLearner():
		case l.conn.Connected():
			connected = append(connected, voter)
		default:
			others = append(others, voter)
		}
	}

	slices.SortStableFunc(connected, func(a, b voterLogin) int { return a.tried.Compare(b.tried) })
	return append(connected, others...)
}

func newestToken(voters []voterLogin) string {
	var newest voterLogin
	for _, voter := range voters {
		if voter.token != "" && !voter.issued.Before(newest.issued) {
			newest = voter
		}
	}
	return newest.token
}

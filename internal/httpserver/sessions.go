package httpserver

import (
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"
)

// maxSessions is the maximum number of sessions. Beyond it, the oldest one ends.
const maxSessions = 10_000

// sessions are the sessions of logged-in users. They end with the process.
type sessions struct {
	mu   sync.Mutex // guards what follows
	open map[sessionKey]session
}

// sessionKey is the hash of a session ID, so that a memory dump reveals no sessions.
type sessionKey [sha256.Size]byte

type session struct {
	caller       Caller
	began, until time.Time
}

func newSessions() *sessions { return &sessions{open: map[sessionKey]session{}} }

// begin returns the ID of a new session.
func (s *sessions) begin(caller Caller, now time.Time, lifetime time.Duration) string {
	id := rand.Text() + rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.open) >= maxSessions {
		s.evict(now)
	}
	s.open[sha256.Sum256([]byte(id))] = session{caller: caller, began: now, until: now.Add(lifetime)}
	return id
}

// evict removes expired sessions, or the oldest session if none has expired. The
// caller holds mu.
func (s *sessions) evict(now time.Time) {
	var oldest sessionKey
	var began time.Time
	for key, open := range s.open {
		if !now.Before(open.until) {
			delete(s.open, key)
		} else if began.IsZero() || open.began.Before(began) {
			oldest, began = key, open.began
		}
	}
	if len(s.open) >= maxSessions {
		delete(s.open, oldest)
	}
}

// find returns the user of a session; the zero Caller if there is no such session.
func (s *sessions) find(id string, now time.Time) Caller {
	s.mu.Lock()
	defer s.mu.Unlock()
	open, ok := s.open[sha256.Sum256([]byte(id))]
	if !ok || !now.Before(open.until) {
		return Caller{}
	}
	return open.caller
}

func (s *sessions) end(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, sha256.Sum256([]byte(id)))
}

package httpserver

import (
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"
)

// maxSessions is the maximum number of sessions. When it is reached, a new login evicts the oldest session.
const maxSessions = 10_000

// sessionStore stores the sessions of logged-in users in memory, so they are lost on restart.
type sessionStore struct {
	mu    sync.Mutex // guards the fields below
	byKey map[sessionKey]session
}

// sessionKey is the hash of a session ID, so that a memory dump reveals no sessions.
type sessionKey [sha256.Size]byte

type session struct {
	caller         Caller
	began, expires time.Time
}

func newSessions() *sessionStore { return &sessionStore{byKey: map[sessionKey]session{}} }

// create creates a session and returns its ID.
func (s *sessionStore) create(caller Caller, now time.Time, lifetime time.Duration) string {
	id := rand.Text() + rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byKey) >= maxSessions {
		s.evict(now)
	}
	s.byKey[sha256.Sum256([]byte(id))] = session{caller: caller, began: now, expires: now.Add(lifetime)}
	return id
}

// evict removes expired sessions, or the oldest session if none has expired. The
// caller holds mu.
func (s *sessionStore) evict(now time.Time) {
	var oldest sessionKey
	var began time.Time
	for key, open := range s.byKey {
		if !now.Before(open.expires) {
			delete(s.byKey, key)
		} else if began.IsZero() || open.began.Before(began) {
			oldest, began = key, open.began
		}
	}
	if len(s.byKey) >= maxSessions {
		delete(s.byKey, oldest)
	}
}

// find returns the user of a session, or the zero Caller if the session is unknown or has expired.
func (s *sessionStore) find(id string, now time.Time) Caller {
	s.mu.Lock()
	defer s.mu.Unlock()
	open, ok := s.byKey[sha256.Sum256([]byte(id))]
	if !ok || !now.Before(open.expires) {
		return Caller{}
	}
	return open.caller
}

func (s *sessionStore) end(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byKey, sha256.Sum256([]byte(id)))
}

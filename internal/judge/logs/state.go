package logs

import (
	"cmp"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// processState is the state of a member's process after the lines that have been read.
type processState struct {
	version  string // empty until it appears in the log
	peerURLs string // those that it advertised at its last start, separated by commas

	lastAt          time.Time // the time of its last line
	startedAt       logPosition
	readyAt         logPosition // when it last began to serve clients
	serving         bool        // its process has served clients, and has not ended since
	fatalAt         logPosition
	shutdown        *shutdown   // nil unless its latest process has begun to shut down
	defragStartedAt logPosition // the start of a defragmentation that has not finished
}

// followedBy returns the state after two parts of a log. s supplies what the second part does not show.
func (s processState) followedBy(next processState) processState {
	sameProcess := next.startedAt.sequence == 0 && next.fatalAt.sequence == 0 && next.shutdown == nil
	if sameProcess {
		next.serving = next.serving || s.serving
	}
	if next.startedAt.sequence == 0 && next.lastAt.Sub(s.lastAt) <= maxShutdownDuration {
		next.shutdown = cmp.Or(next.shutdown, s.shutdown)
	}

	next.version = cmp.Or(next.version, s.version)
	next.peerURLs = cmp.Or(next.peerURLs, s.peerURLs)
	next.startedAt = cmp.Or(next.startedAt, s.startedAt)
	next.readyAt = cmp.Or(next.readyAt, s.readyAt)
	next.fatalAt = cmp.Or(next.fatalAt, s.fatalAt)
	return next
}

// states returns a copy of the members' states, for keepLatest.
func (ms *memberTracker) states() []processState {
	return lists.MapNonNil(ms.all, func(m *member) processState { return m.processState })
}

// keepLatest restores the states that an older file has overwritten. A shell lists etcd.log before etcd.log.1.
func (ms *memberTracker) keepLatest(before []processState) {
	for i, state := range before {
		if m := ms.all[i]; !m.lastAt.IsZero() && m.lastAt.Before(state.lastAt) {
			m.processState = state.withOlderFile(m.processState)
		}
	}
}

// withOlderFile returns s, completed by a file that ends earlier. That file may still have the latest start,
// because s may have taken its own from an even older one.
func (s processState) withOlderFile(file processState) processState {
	merged := file.followedBy(s)
	if file.startedAt.after(merged.startedAt) {
		merged.startedAt, merged.version, merged.peerURLs = file.startedAt, file.version, file.peerURLs
	}
	if file.readyAt.after(merged.readyAt) {
		merged.readyAt = file.readyAt
	}
	if file.fatalAt.after(merged.fatalAt) {
		merged.fatalAt = file.fatalAt
	}
	return merged
}

// becomeReady records that the member began to serve clients. Some exports have the newest line first, so an
// earlier time counts only if it follows a start, as it does after the clock was set back.
func (s *processState) becomeReady(now logPosition) {
	if now.after(s.readyAt) || now.after(s.startedAt) {
		s.readyAt = now
	}
}

package logs

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// maxShutdownDuration is the maximum duration of a shutdown. It exceeds the 90 seconds after which systemd kills
// a process that has not stopped.
const maxShutdownDuration = 2 * time.Minute

// shutdown tracks a process that is stopping because it received a signal or its member was removed.
type shutdown struct {
	began  logPosition
	noZone bool   // the timestamp has no time zone
	signal string // empty if the member was removed
	closed bool   // the server has closed, so the process is about to exit
	failed bool   // etcd logged a fatal error while shutting down
}

// signalNames translates Go's names of the two signals that etcd handles.
var signalNames = map[string]string{"terminated": "SIGTERM", "interrupt": "SIGINT"}

// shutdownSideEffects are the problems that a shutdown itself can cause, either by closing the listeners and
// the database while they are in use or by taking too long.
var shutdownSideEffects = []check.ID{check.ListenerFailed, check.WriteFailed, check.TransactionFailed, check.Crashed, check.Killed}

// trackShutdown tracks whether the member's process is shutting down.
func (a *Analysis) trackShutdown(m *member, e *etcdlog.Entry) {
	now := logPosition{e.Time, a.entryCount}
	switch {
	case hasPrefix(e.Message, "received signal"):
		signal := cmp.Or(signalNames[string(e.Text("signal"))], "a signal")
		m.shutdown = &shutdown{began: now, noZone: e.NoZone, signal: signal}
	case m.shutdown == nil:
	case beginsProcess(e), !e.Time.IsZero() && e.Time.Sub(m.shutdown.began.at).Abs() > maxShutdownDuration:
		m.shutdown = nil
	case hasPrefix(e.Message, "closed etcd server"):
		m.shutdown.closed = true
	}
}

// causedByShutdown reports whether a logged problem is only a side effect of a shutdown. It also updates the
// member's shutdown state.
func (a *Analysis) causedByShutdown(t *problemType, m *member, e *etcdlog.Entry) bool {
	if t != nil && t.id == check.MemberRemoved {
		m.shutdown = &shutdown{began: logPosition{e.Time, a.entryCount}}
		return false
	}
	if t == nil || m.shutdown == nil || e.Level != etcdlog.Fatal {
		return false
	}

	// systemd logs no exit status after a clean shutdown, so such a line must belong to the next start.
	ofNextStart := containsAny(e.Message, "code=exited") && !m.shutdown.failed
	panicsAfterwards := m.shutdown.closed && hasPrefix(e.Message, "panic: ", "fatal error: ")
	if ofNextStart || panicsAfterwards || !slices.Contains(shutdownSideEffects, t.id) {
		m.shutdown = nil
		return false
	}

	m.shutdown.failed = true
	return true
}

// lastSignal returns the signal that stopped the member at the end of its log, or "" if there was none. The
// time is zero if it is unknown.
func (a *Analysis) lastSignal(m *member) (signal string, at time.Time) {
	s := m.shutdown
	if s == nil {
		return "", time.Time{}
	}

	// Rotated logs may be given in any order.
	startedSince := slices.ContainsFunc(a.members.all, func(part *member) bool { return part.canonical() == m && part.startedAt.after(s.began) })
	switch {
	case startedSince, m.hasMixedLines, a.Process != nil && !a.isRecent(s.began.at):
		return "", time.Time{}
	case s.noZone:
		return s.signal, time.Time{}
	}
	return s.signal, s.began.at
}

// describeSignals returns one sentence, with a leading space, for each member whose log ends with a signal.
func (a *Analysis) describeSignals() (text string) {
	for _, m := range a.members.distinct() {
		if signal, _ := a.lastSignal(m); signal != "" {
			text += " " + m.sentence("was told to stop by "+signal+".")
		}
	}
	return text
}

package logs

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// longestShutdown is above the 90 seconds after which systemd kills a process that has not stopped.
const longestShutdown = 2 * time.Minute

// shutdown is the end of a process that has received a signal, or has learnt that its member was removed.
type shutdown struct {
	began  moment
	noZone bool   // the time is that of an unknown zone
	signal string // empty for a removal
	closed bool   // the server has closed, so the process is about to exit
	failed bool   // etcd has logged a fatal line on its way out
}

// signalNames translates Go's names of the two signals that etcd handles.
var signalNames = map[string]string{"terminated": "SIGTERM", "interrupt": "SIGINT"}

// resultsOfShutdown are the problems that come from closing the listeners and the database while they are in use,
// or from taking too long for that.
var resultsOfShutdown = []check.ID{check.ListenerFailed, check.WriteFailed, check.TransactionFailed, check.Crashed, check.Killed}

// followShutdown notes whether the process of a member is shutting down.
func (a *Analysis) followShutdown(m *member, e *etcdlog.Entry) {
	now := moment{e.Time, a.sequence}
	switch {
	case hasPrefix(e.Message, "received signal"):
		signal := cmp.Or(signalNames[string(e.Text("signal"))], "a signal")
		m.shutdown = &shutdown{began: now, noZone: e.NoZone, signal: signal}
	case m.shutdown == nil:
	case beginsProcess(e), !e.Time.IsZero() && e.Time.Sub(m.shutdown.began.at).Abs() > longestShutdown:
		m.shutdown = nil
	case hasPrefix(e.Message, "closed etcd server"):
		m.shutdown.closed = true
	}
}

// noteInShutdown takes a line that names a problem, and reports whether that is only a result of a shutdown.
func (a *Analysis) noteInShutdown(t *problemType, m *member, e *etcdlog.Entry) bool {
	if t != nil && t.id == check.MemberRemoved {
		m.shutdown = &shutdown{began: moment{e.Time, a.sequence}}
		return false
	}
	if t == nil || m.shutdown == nil || e.Level != etcdlog.Fatal {
		return false
	}

	// A clean shutdown has no exit status for systemd to log, so that line is about the next start.
	ofNextStart := containsAny(e.Message, "code=exited") && !m.shutdown.failed
	panicsAfterwards := m.shutdown.closed && hasPrefix(e.Message, "panic: ", "fatal error: ")
	if ofNextStart || panicsAfterwards || !slices.Contains(resultsOfShutdown, t.id) {
		m.shutdown = nil
		return false
	}

	m.shutdown.failed = true
	return true
}

// lastSignal returns the signal with which the log of a member ends; "" if there is none. Its time is zero if unknown.
func (a *Analysis) lastSignal(m *member) (signal string, at time.Time) {
	s := m.shutdown
	if s == nil {
		return "", time.Time{}
	}

	// Rotated logs may be given in any order.
	startedSince := slices.ContainsFunc(a.members.all, func(part *member) bool { return part.resolved() == m && part.startedAt.after(s.began) })
	switch {
	case startedSince, m.mixed, a.Process != nil && !a.isPresent(s.began.at):
		return "", time.Time{}
	case s.noZone:
		return s.signal, time.Time{}
	}
	return s.signal, s.began.at
}

// describeSignals returns a sentence, after a space, for each member whose log ends with a signal.
func (a *Analysis) describeSignals() (text string) {
	for _, m := range a.members.distinct() {
		if signal, _ := a.lastSignal(m); signal != "" {
			text += " " + m.sentence("was told to stop by "+signal+".")
		}
	}
	return text
}

package logs

import (
	"bytes"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

const (
	maxRecentErrors = 3
	// recentErrorWindow is how long before a process exits an error is still considered relevant to the exit.
	recentErrorWindow = 30 * time.Second
)

// recentErrors holds the latest warnings and errors of a process, oldest first. They serve as evidence if the
// process exits without logging a reason.
type recentErrors []recentError

type recentError struct {
	at                     time.Time
	level                  etcdlog.Level
	noLevel, errorComplete bool
	text                   []byte // the line with secrets not yet masked, because masking every line is too slow
	messageLen             int    // the length of the message at the start of text
}

// mayBeRoutine reports whether the line has no log level and may therefore be merely informational.
func (w recentError) mayBeRoutine() bool { return w.noLevel && w.level != etcdlog.Fatal }

func (w *recentErrors) add(e *etcdlog.Entry, text []byte) {
	// Lines without a level are mostly routine, so only the last one is kept.
	*w = slices.DeleteFunc(*w, recentError.mayBeRoutine)
	if len(*w) == maxRecentErrors {
		*w = slices.Delete(*w, 0, 1)
	}

	text = bytes.Clone(text[:min(len(text), 4*maxTextBytes)])
	*w = append(*w, recentError{at: e.Time, level: e.Level, noLevel: e.NoLevel, errorComplete: !e.IsFieldCutOff("error"), text: text, messageLen: min(len(e.Message), len(text))})
}

// repeatedBy reports whether e is the Go runtime's copy of a panic that etcd has just logged. The copy omits
// the error, so it would be attributed to a different cause.
func (w recentErrors) repeatedBy(e *etcdlog.Entry) bool {
	message, isPanic := bytes.CutPrefix(e.Message, []byte("panic: "))
	return isPanic && slices.ContainsFunc(w, func(old recentError) bool {
		return old.level == etcdlog.Fatal && !old.noLevel && old.messageLen > 0 && bytes.HasPrefix(message, old.text[:old.messageLen])
	})
}

// addJoinAttempts attaches the failed requests for the member list to p, because they contain the peer addresses.
func (p *problem) addJoinAttempts(w recentErrors) {
	var attempts []string
	for _, word := range w {
		if containsAny(word.text, "get cluster response") {
			attempts = append(attempts, masked(word.text))
		}
	}
	if attempts != nil {
		p.precedingErrors = attempts
	}
}

// addCrash records a fatal line that gives no known reason, and searches the preceding lines for the cause.
func (a *Analysis) addCrash(crashed *problemType, m *member, e *etcdlog.Entry, text []byte) {
	// In the journal, etcd 3.4's fatal line has no level, and only systemd's exit message shows that it was
	// fatal. Without that message, a line with no level is treated as routine.
	exited := containsAny(e.Message, "process exited")
	recent := slices.DeleteFunc(slices.Clone(m.recentErrors), func(w recentError) bool {
		known := matchRule(w.text, true)
		return e.Time.Sub(w.at).Abs() > recentErrorWindow || w.mayBeRoutine() && !exited || known != nil && known.harmless
	})

	if n := len(recent); n > 0 && (recent[n-1].mayBeRoutine() || recent[n-1].level == etcdlog.Error) {
		last := recent[n-1]
		if t := matchProblemType(last.text, etcdlog.Fatal, !last.errorComplete); t.effect != effectDegrades && !t.mayMatchHarmless {
			a.recordProblem(t, m, e, last.text)
			return
		}
	}

	if p := a.recordProblem(crashed, m, e, text); p.quotedEntry == a.entryCount {
		for _, w := range recent {
			p.precedingErrors = append(p.precedingErrors, masked(w.text))
		}
	}
}

package logs

import (
	"bytes"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

const (
	maxLastWords = 3
	// lastWordsWithin is how long before a process exits an error is still considered relevant to the exit.
	lastWordsWithin = 30 * time.Second
)

// lastWords holds the latest warnings and errors of a process, oldest first. They serve as evidence if the
// process exits without logging a reason.
type lastWords []lastWord

type lastWord struct {
	at          time.Time
	level       etcdlog.Level
	bare, whole bool
	text        []byte // unmasked, because masking every line would be too slow
	message     int    // the length of the message at the start of text
}

// routine reports whether the line has no log level and may therefore be merely informational.
func (w lastWord) routine() bool { return w.bare && w.level != etcdlog.Fatal }

func (w *lastWords) add(e *etcdlog.Entry, text []byte) {
	// Lines without a level are mostly routine, so only the last one is kept.
	*w = slices.DeleteFunc(*w, lastWord.routine)
	if len(*w) == maxLastWords {
		*w = slices.Delete(*w, 0, 1)
	}

	text = bytes.Clone(text[:min(len(text), 4*maxText)])
	*w = append(*w, lastWord{at: e.Time, level: e.Level, bare: e.Bare, whole: !e.Lacks("error"), text: text, message: min(len(e.Message), len(text))})
}

// repeatedBy reports whether e is the Go runtime's copy of a panic that etcd has just logged. The copy omits
// the error, so it would be attributed to a different cause.
func (w lastWords) repeatedBy(e *etcdlog.Entry) bool {
	message, isPanic := bytes.CutPrefix(e.Message, []byte("panic: "))
	return isPanic && slices.ContainsFunc(w, func(old lastWord) bool {
		return old.level == etcdlog.Fatal && !old.bare && old.message > 0 && bytes.HasPrefix(message, old.text[:old.message])
	})
}

// addAttempts attaches the failed requests for the member list to p, because they contain the peer addresses.
func (p *problem) addAttempts(w lastWords) {
	var attempts []string
	for _, word := range w {
		if containsAny(word.text, "get cluster response") {
			attempts = append(attempts, masked(word.text))
		}
	}
	if attempts != nil {
		p.before = attempts
	}
}

// addCrash records a fatal line that gives no known reason, and searches the preceding lines for the cause.
func (a *Analysis) addCrash(crashed *problemType, m *member, e *etcdlog.Entry, text []byte) {
	// In the journal, etcd 3.4's fatal line has no level, and only systemd's exit message shows that it was
	// fatal. Without that message, a line with no level is treated as routine.
	exited := containsAny(e.Message, "process exited")
	recent := slices.DeleteFunc(slices.Clone(m.lastWords), func(w lastWord) bool {
		known := meaningOf(w.text, true)
		return e.Time.Sub(w.at).Abs() > lastWordsWithin || w.routine() && !exited || known != nil && known.harmless
	})

	if n := len(recent); n > 0 && (recent[n-1].routine() || recent[n-1].level == etcdlog.Error) {
		last := recent[n-1]
		if t := typeOf(last.text, etcdlog.Fatal, !last.whole); t.effect != disturbs && !t.broad {
			a.record(t, m, e, last.text)
			return
		}
	}

	if p := a.record(crashed, m, e, text); p.count == 1 {
		for _, w := range recent {
			p.before = append(p.before, masked(w.text))
		}
	}
}

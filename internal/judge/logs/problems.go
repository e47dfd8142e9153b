package logs

import (
	"bytes"
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// effect is the impact of a problem on its member. It determines the order of the findings.
type effect int

const (
	effectStops    effect = iota // the member cannot run
	effectDisables               // the member runs but cannot do its work
	effectDegrades               // a minor problem, listed after the causes of slowness
)

// verbPhrase is the phrase between the member's name and the text of a problem. It is empty if the text includes a verb.
type verbPhrase struct{ present, past string }

var (
	doesNotStart = verbPhrase{present: "fails to start: ", past: "failed to start: "}
	cannotRun    = verbPhrase{present: "cannot run: ", past: "could not run: "}
	hasStopped   = verbPhrase{present: "has stopped: ", past: "had stopped: "}
)

// problemType maps a problem that etcd logs explicitly to its entry in the check catalogue.
type problemType struct {
	id     check.ID
	detail string
	effect effect
	verb   verbPhrase
	text   string // the description, such as "it cannot load its certificate or key"

	level   etcdlog.Level      // the minimum log level for a match
	phrases []string           // matches if the message or its error contains any of these
	pattern *lazyregexp.Regexp // optional, for messages that no fixed phrase can match

	namesNoCause     bool // names no cause, so it is listed after problems that do
	mayMatchHarmless bool // its phrases also occur in harmless lines
	fallback         bool // applies only if no other cause matches, so it needs the untruncated error
	exits            bool // the process ends although the line is not fatal
	handshake        bool // concerns TLS connections

	peersOnly bool // treated as a mere warning unless the connection is between peers
}

func (t *problemType) matches(text []byte) bool {
	return containsAny(text, t.phrases...) || t.pattern != nil && t.pattern.Match(text)
}

// matchProblemType returns the first problem type that matches the text at the given log level, or nil.
func matchProblemType(text []byte, level etcdlog.Level, cutOff bool) *problemType {
	for i := range problemTypes {
		if t := &problemTypes[i]; level >= t.level && (!cutOff || !t.fallback) && t.matches(text) {
			return t
		}
	}
	return nil
}

// logPosition is a position in the logs. Lines without a timestamp are ordered as they were read.
type logPosition struct {
	at       time.Time
	sequence int64
}

func (m logPosition) after(other logPosition) bool {
	return cmp.Or(m.at.Compare(other.at), cmp.Compare(m.sequence, other.sequence)) > 0
}

type problemKey struct {
	typ    *problemType
	member *member
	peers  bool // true for the peer handshakes of a running member, which are counted separately
}

type problem struct {
	problemKey

	count           int64
	peerLines       int64 // the number of lines about TLS failures between members
	fatal           bool
	survived        bool // the process served clients when it logged the last line, or later
	from            time.Time
	last            logPosition
	disarmed        bool     // the last line says that the alarm was disarmed
	quote           string   // the first matching log line; for a problem that stops etcd, that of the latest process
	quotedEntry     int64    // the sequence number of that line
	truncated       bool     // the error in the quoted line is truncated
	precedingErrors []string // the preceding errors, if the quoted line gives no reason
	holders         []holder // whose certificates have expired

	// These fields are used only for the log of a running Process.
	recurrence recurrence
	caller     netip.Addr    // the source of the last connection, if it was incoming
	uptime     time.Duration // the process's uptime when it logged the last line
	recovered  bool
}

type problems map[problemKey]*problem

// endsProcess reports whether etcd exits after a line, although it does not log it as fatal.
func endsProcess(e *etcdlog.Entry) bool {
	if e.Level == etcdlog.Info && !e.NoLevel && !hasPrefix(e.Message, "error verifying flags") {
		return false
	}
	return string(e.Message) == "failed to start" || hasPrefix(e.Message,
		"failed to verify flags", "error verifying flags", "conflicting environment variable", "failed to bootstrap; discovery token",
		"member has been registered with discovery", "Refusing to run etcd", "etcd on unsupported platform",
	) || e.Level == etcdlog.Error && hasPrefix(e.Message, "running etcd on unsupported architecture")
}

// addProblem records an entry as a problem if it matches a problem type, and otherwise as a warning.
func (a *Analysis) addProblem(m *member, e *etcdlog.Entry) {
	// A line without a level may be an error. etcd 3.4 writes its lines to the journal that way.
	level := e.Level
	if e.NoLevel {
		level = max(level, etcdlog.Error)
	}
	if level == etcdlog.Info && hasPrefix(e.Message,
		"db file is flocked", "rejected connection", "loaded server configuration", "Loading server configuration", "alarm disarmed") {
		level = etcdlog.Warn
	}
	if level == etcdlog.Info || m.recentErrors.repeatedBy(e) {
		return
	}

	text := slices.Concat(e.Message, []byte(": "), e.Text("error"), e.Text("alarm"), e.Text("clock-drift"))
	text = bytes.TrimSuffix(text, []byte(": "))
	if e.Level != etcdlog.Fatal && isFalseMatch(text) {
		a.addWarning(e, text)
		return
	}

	t := matchProblemType(text, level, e.IsFieldCutOff("error"))
	followsFromShutdown := a.causedByShutdown(t, m, e)

	switch {
	case t == nil, followsFromShutdown, t.peersOnly && !betweenPeers(m, e, text), t.peersOnly && t.namesNoCause && m.tooRareForAPeer(e.Time):
		a.addWarning(e, text)
	case a.isOurHandshake(t, m, e, text):
	case t.id == check.JoinPeersUnreachable:
		a.recordProblem(t, m, e, text).addJoinAttempts(m.recentErrors)
	case t.id == check.Crashed:
		a.addCrash(t, m, e, text)
	default:
		a.recordProblem(t, m, e, text)
	}
	m.recentErrors.add(e, text)
}

// tooRareForAPeer records a non-TLS connection and reports whether the last three were spread over more than
// a second. A peer retries ten times a second (DialRetryFrequency in rafthttp), while a health check or a
// scanner connects much less often.
func (m *member) tooRareForAPeer(at time.Time) bool {
	before := m.plaintextConnTimes[0]
	m.plaintextConnTimes = [2]time.Time{m.plaintextConnTimes[1], at}
	return !before.IsZero() && at.Sub(before) > time.Second
}

// isFalseMatch reports whether a line uses the wording of a problem without being one.
func isFalseMatch(text []byte) bool {
	return hasPrefix(text, "failed to lock file", "failed to update storage version") ||
		hasPrefix(text, "recognized and used environment variable", "unrecognized environment variable") ||
		containsAny(text, "auth: permission denied", "etcdserver: permission denied", "connect: permission denied", "connect: operation not permitted")
}

// trackProcess tracks whether a member is serving clients, and which problems its process has survived.
func (a *Analysis) trackProcess(m *member, e *etcdlog.Entry) {
	switch {
	case e.Level == etcdlog.Fatal:
		m.serving, m.fatalAt = false, logPosition{e.Time, a.entryCount}
	case beginsProcess(e), hasPrefix(e.Message, "received signal"):
		m.serving, m.recentErrors = false, recentErrors{}
	case !m.serving && hasPrefix(e.Message, "ready to serve client requests", "request stats", "finished scheduled compaction"):
		m.serving = true
		for key, p := range a.problems {
			switch {
			case p.member.canonical() != m || p.fatal || p.typ.effect != effectStops || m.startedAt.after(p.last):
			case p.typ.id == check.DataDirLocked: // The member is serving, so its database was slow to open rather than locked.
				delete(a.problems, key)
			default:
				p.survived = true
			}
		}
	}
}

func beginsProcess(e *etcdlog.Entry) bool {
	return hasPrefix(e.Message, "Running: ", "starting an etcd server")
}

// addRequestError checks a request's error for problems such as alarms, which may not appear anywhere else
// in the log.
func (a *Analysis) addRequestError(m *member, e *etcdlog.Entry) {
	text := e.Text("error")
	if response := e.Text("response"); bytes.HasPrefix(response, []byte("error:")) {
		text = response
	}
	for i := 0; len(text) > 0 && i < len(problemTypes); i++ {
		if t := &problemTypes[i]; t.effect == effectDisables && t.matches(text) {
			a.recordProblem(t, m, e, text)
			return
		}
	}
}

// recursInLaterProcess reports whether another process has run into a problem that stops etcd. Its line may name a
// different file, flag or error, because the first one has been corrected.
func (p *problem) recursInLaterProcess(e *etcdlog.Entry, now logPosition) bool {
	if p.typ.effect != effectStops || !now.after(p.last) {
		return false
	}

	// etcd rejects its settings before it logs its start, and an unknown flag even without a timestamp.
	failsAgain := p.fatal && e.Level == etcdlog.Fatal && !containsAny(e.Message, "process exited")
	isSeparate := now.at.Sub(p.last.at) > time.Second || p.typ.id == check.FlagUnknown
	startedBetween := p.member.startedAt.after(p.last) && now.after(p.member.startedAt)
	return startedBetween || (failsAgain && isSeparate)
}

func (a *Analysis) recordProblem(t *problemType, m *member, e *etcdlog.Entry, text []byte) *problem {
	ofPeers := t.handshake && betweenPeers(m, e, text)
	key := problemKey{typ: t, member: m, peers: ofPeers && a.Process != nil}
	now := logPosition{e.Time, a.entryCount}

	p := a.problems[key]
	if p == nil || (a.Process != nil && a.isRecent(e.Time) && !a.isRecent(p.last.at)) {
		p = &problem{problemKey: key}
		a.problems[key] = p
	}
	if p.count == 0 || p.recursInLaterProcess(e, now) {
		p.quote, p.quotedEntry = quote(e, text), now.sequence
		p.truncated, p.precedingErrors = e.IsFieldCutOff("error"), nil
		p.fatal = p.fatal && !p.startedSince()
	}
	if a.Process != nil {
		if e.Time.Sub(p.recurrence.last) > time.Second || p.count%100 == 0 { // Refresh the quote, as its address may have changed.
			p.quote = quote(e, text)
		}
		p.recurrence.observe(e.Time)
		p.caller, p.uptime = callerOf(e), min(e.Time.Sub(m.startedAt.at), time.Hour)
	}

	if t.id == check.CertificateExpired {
		p.addHolder(e, text, ofPeers)
	}

	p.count++
	if ofPeers {
		p.peerLines++
	}
	p.fatal = p.fatal || e.Level == etcdlog.Fatal
	p.survived = m.serving && !e.NoLevel && !t.exits
	p.from = earlierTime(p.from, e.Time)
	if now.after(p.last) {
		p.last, p.disarmed = now, hasPrefix(e.Message, "alarm disarmed")
	}

	name := strings.ReplaceAll(cmp.Or(t.detail, string(t.id)), "_", " ")
	a.timeline.add(event{eventKey: eventKey{problemEvent, m, name}, from: e.Time, to: e.Time, took: tally{n: 1}})
	return p
}

package explain

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// runbooks is rules.RunbookBaseURL, which this layer cannot import.
const runbooks = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

// severity says how a problem ranks among the findings.
type severity int

const (
	stops    severity = iota // the member cannot run
	disables                 // it runs, but does not do its work
	disturbs                 // it comes after the causes of slowness
)

// problemType is a problem that etcd names itself.
type problemType struct {
	kind     string // appears in JSON
	severity severity
	level    etcdlog.Level // the lowest at which a phrase counts
	phrases  []string      // one of them is in the message or its error
	text     string        // follows the name of the member
	next     string
	command  string
	runbook  string
	vague    bool // it gives no reason, so it follows the problems that do
}

// moment is a place in the logs. Lines without a time are ordered as they were read.
type moment struct {
	at       time.Time
	sequence int64
}

func (m moment) after(other moment) bool {
	return cmp.Or(m.at.Compare(other.at), cmp.Compare(m.sequence, other.sequence)) > 0
}

type problemKey struct {
	typ    *problemType
	member *member
}

type problem struct {
	problemKey

	count    int64
	ofPeers  int64 // the lines about certificates between members
	fatal    bool
	survived bool // the process served clients when it logged the last line, or later
	from     time.Time
	last     moment
	quote    string // the first line
}

type problems map[problemKey]*problem

// addProblem takes a line that may name a problem.
func (a *Analysis) addProblem(m *member, e *etcdlog.Entry) {
	// A line without a level may be of any; etcd 3.4 sends them to the journal like that.
	level := e.Level
	if e.Bare {
		level = max(level, etcdlog.Error)
	}
	if level == etcdlog.Info && hasPrefix(e.Message, "db file is flocked", "rejected connection", "loaded server configuration", "Loading server configuration") {
		level = etcdlog.Warn
	}
	if level == etcdlog.Info {
		return
	}

	text := slices.Concat(e.Message, []byte(": "), e.Text("error"), e.Text("alarm"), e.Text("clock-drift"))
	text = bytes.TrimSuffix(text, []byte(": "))
	if containsAny(text, "auth: permission denied", "etcdserver: permission denied") ||
		e.Level != etcdlog.Fatal && hasPrefix(text, "failed to lock file", "failed to update storage version") {
		a.addWarning(e, text) // These only sound like problems with files or versions.
		return
	}

	for i := range problemTypes {
		if t := &problemTypes[i]; level >= t.level && t.matches(text) {
			a.record(t, m, e, text)
			return
		}
	}
	a.addWarning(e, text)
}

// followProcess notes whether a member serves clients, and which problems its process has outlived.
func (a *Analysis) followProcess(m *member, e *etcdlog.Entry) {
	switch {
	case e.Level == etcdlog.Fatal:
		m.serving, m.fatalAt = false, moment{e.Time, a.sequence}
	case hasPrefix(e.Message, "Running: ", "starting an etcd server", "received signal"):
		m.serving = false
	case !m.serving && hasPrefix(e.Message, "ready to serve client requests", "request stats", "finished scheduled compaction"):
		m.serving = true
		for key, p := range a.problems {
			switch {
			case p.member.resolved() != m || p.fatal || p.typ.severity != stops || m.startedAt.after(p.last):
			case p.typ.kind == "locked": // The database was only slow to open.
				delete(a.problems, key)
			default:
				p.survived = true
			}
		}
	}
}

// addErrorOfRequest finds the alarms, which a log may show only as the errors of requests.
func (a *Analysis) addErrorOfRequest(m *member, e *etcdlog.Entry) {
	text := e.Text("error")
	if response := e.Text("response"); bytes.HasPrefix(response, []byte("error:")) {
		text = response
	}
	for i := 0; len(text) > 0 && i < len(problemTypes); i++ {
		if t := &problemTypes[i]; t.severity == disables && t.matches(text) {
			a.record(t, m, e, text)
			return
		}
	}
}

func (t *problemType) matches(text []byte) bool {
	return slices.ContainsFunc(t.phrases, func(phrase string) bool { return bytes.Contains(text, []byte(phrase)) })
}

func (a *Analysis) record(t *problemType, m *member, e *etcdlog.Entry, text []byte) {
	key := problemKey{t, m}
	p := a.problems[key]
	if p == nil {
		p = &problem{problemKey: key, quote: quote(e, text)}
		a.problems[key] = p
	}

	p.count++
	if (t.kind == certificateRejected || t.kind == "certificate_expired") && betweenPeers(m, e, text) {
		p.ofPeers++
	}
	p.fatal = p.fatal || e.Level == etcdlog.Fatal
	// A removed member exits after a mere warning, and so does a new process with wrong settings.
	p.survived = m.serving && !e.Bare && t.kind != "removed" && t.kind != "configuration"
	p.from = earliest(p.from, e.Time)
	if now := (moment{e.Time, a.sequence}); now.after(p.last) {
		p.last = now
	}

	a.timeline.add(event{eventKey: eventKey{problemEvent, m, strings.ReplaceAll(t.kind, "_", " ")}, from: e.Time, to: e.Time, took: tally{n: 1}})
}

// reportProblems returns the problems that come before the causes of slowness, and those after them.
func (a *Analysis) reportProblems() (urgent, minor []Finding) {
	all := slices.SortedFunc(maps.Values(a.problems), func(p, q *problem) int {
		return cmp.Or(cmp.Compare(p.rank(), q.rank()), q.last.at.Compare(p.last.at), cmp.Compare(p.last.sequence, q.last.sequence))
	})

	seen := map[problemKey]bool{}
	for _, p := range all {
		m, t := p.member.resolved(), p.typ
		if seen[problemKey{t, m}] || slices.ContainsFunc(all, p.followsFrom) {
			continue
		}
		seen[problemKey{t, m}] = true

		f := Finding{
			Kind: t.kind, Member: m.label, Text: sentence(m.label, t.text+"."+p.certificateDetails(all)), From: p.from, To: p.last.at,
			Figures: []string{fmt.Sprintf("%s: %s like: %s", m.label, count(p.count, "line"), printable(p.quote))},
			Next:    Step{Text: t.next, Commands: slices.DeleteFunc([]string{t.command}, func(c string) bool { return c == "" })},
			Runbook: runbookURL(t.runbook),
		}

		switch {
		case t.severity == stops && p.ranOn():
			f.Text = sentence(m.label, "ran on after an error that can stop etcd: "+printable(p.quote)+".")
			f.Next = Step{Text: "Correct what that line names before the member restarts.", Commands: []string{}}
			minor = append(minor, f)
		case t.severity == stops && (m.readyAt.after(p.last) || p.member.readyAt.after(p.last)):
			f.Text = strings.NewReplacer("does not start", "did not start", "cannot run", "could not run").Replace(f.Text) + " It has started since."
			f.Next = Step{Text: "If nobody has removed the cause, it may come back: see the runbook.", Commands: []string{}}
			minor = append(minor, f)
		case t.severity == disturbs && !p.separates() && !slices.ContainsFunc(all, p.keepsFromJoining):
			minor = append(minor, f)
		default:
			urgent = append(urgent, f)
		}
	}
	return urgent, minor
}

// rank orders problems by severity, and then puts the vague ones last.
func (p *problem) rank() int {
	if p.typ.vague {
		return 2*int(p.typ.severity) + 1
	}
	return 2 * int(p.typ.severity)
}

// ranOn reports whether the same process served clients in spite of the problem, or was still
// logging well after it began.
func (p *problem) ranOn() bool {
	m := p.member.resolved()
	if p.fatal || m.fatalAt.after(p.last) && m.fatalAt.at.Sub(p.last.at) < time.Minute {
		return false
	}

	since := p.last.at
	if m.startedAt.sequence == 0 && p.typ.kind != "configuration" && p.typ.kind != "removed" {
		since = p.from
	}
	return p.survived || !since.IsZero() && m.lastAt.Sub(since) > 30*time.Second && !m.startedAt.after(p.last) && !m.readyAt.after(p.last)
}

// followsFrom reports whether p is only a consequence of a known problem, such as the crash that ends it.
func (p *problem) followsFrom(other *problem) bool {
	if other.keepsFromJoining(p) || other.givesReasonFor(p) {
		return true
	}
	return p.typ.kind == crashed && other.typ.kind != crashed && other.typ.severity <= disables &&
		other.member.resolved() == p.member.resolved() && p.last.at.Sub(other.last.at).Abs() < time.Minute
}

// runbookURL returns the address of "Name" or "Name#section". The names "tasks" and "platforms" are those pages of the manual.
func runbookURL(runbook string) string {
	name, section, found := strings.Cut(runbook, "#")
	if found {
		section = "#" + section
	}
	if name == "tasks" || name == "platforms" {
		return strings.TrimSuffix(runbooks, "runbooks/") + name + ".md" + section
	}
	return runbooks + name + ".md" + section
}

// called returns how a sentence refers to a member.
func called(label string) string {
	if label == unnamed {
		return label
	}
	return "member " + label
}

// sentence begins a sentence with a member.
func sentence(label, rest string) string {
	subject := called(label)
	return strings.ToUpper(subject[:1]) + subject[1:] + " " + rest
}

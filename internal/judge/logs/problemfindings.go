package logs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// reportProblems returns the findings for the logged problems. Urgent ones are listed before the causes of
// slowness, and minor ones after them.
func (a *Analysis) reportProblems() (urgent, minor []check.Finding) {
	all := slices.SortedFunc(maps.Values(a.problems), func(p, q *problem) int {
		return cmp.Or(cmp.Compare(p.rank(), q.rank()), q.last.at.Compare(p.last.at), cmp.Compare(p.last.sequence, q.last.sequence))
	})

	for _, p := range all {
		p.recovered = a.Process != nil && a.hasRecoveredFrom(p)
	}

	// Several problem types can produce the same text, which is reported only once.
	type statement struct {
		text   string
		member *member
		peers  bool
	}
	seen := map[statement]bool{}
	for _, p := range all {
		key := statement{text: string(p.typ.id) + p.typ.text, member: p.member.canonical(), peers: p.peers}
		if seen[key] || slices.ContainsFunc(all, p.isConsequenceOf) {
			continue
		}
		seen[key] = true

		f, shown := p.finding(all), true
		if a.Process != nil {
			f, shown = a.liveProblemFinding(p, all)
		}

		f.Text += p.describeHolders(&a.members)
		if shown && f.Severity == cluster.Critical {
			urgent = append(urgent, f)
		} else if shown {
			minor = append(minor, f)
		}
	}
	return urgent, minor
}

func (p *problem) finding(all []*problem) check.Finding {
	m, t := p.member.canonical(), p.typ
	f := newFinding(t.id, cluster.Critical, p.from, p.last.at)
	f.Member, f.Detail = m.identity(), t.detail
	f.Text = m.sentence(t.verb.present + p.text() + "." + p.certificateDetails(all))

	f.Figures = []string{fmt.Sprintf("%s: %s like: %s", m.displayLabel(), display.Count(p.count, "line"), printable(p.quote))}
	for _, line := range slices.Backward(p.precedingErrors) {
		f.Figures = append(f.Figures, "Before that: "+printable(line))
	}

	switch {
	case t.effect == effectStops && p.keptRunning():
		f.ID, f.Severity = check.ErrorSurvived, cluster.Warning
		f.Text = m.sentence("kept running after an error that can stop etcd: " + printable(p.quote) + ".")
	case t.effect == effectStops && p.startedSince():
		f.Severity, f.Ended = cluster.Info, p.last.at
		f.Text = m.sentence(t.verb.past + p.text() + ". It has since started.")
	case p.disarmed && t.detail == cluster.NoSpace: // Disarming a CORRUPT alarm repairs nothing.
		f.Severity, f.Ended = cluster.Info, p.last.at
		f.Text += " The alarm has since been disarmed."
	case t.effect == effectDegrades && p.peersConnectedSince():
		f.Severity, f.Ended = cluster.Info, p.last.at
		f.Text += " A peer has since connected."
	case t.effect == effectDegrades && !p.stillBlocksPeers() && !slices.ContainsFunc(all, p.preventsJoin):
		f.Severity = cluster.Warning
	}
	return f
}

// text returns the description that follows the member and the verb. If the cause is unknown, it quotes the
// log instead.
func (p *problem) text() string {
	if n := len(p.precedingErrors); n > 0 && p.typ.id == check.JoinPeersUnreachable {
		_, attempt, _ := strings.Cut(p.precedingErrors[n-1], "cluster response")
		return p.typ.text + ". Its last attempt" + printable(attempt)
	}
	if p.typ.text != "" {
		return p.typ.text
	}

	text := "stopped with this error: " + strings.TrimSuffix(printable(p.quote), ".")
	if p.truncated {
		text += ". The rest of that line is cut off"
	}
	if n := len(p.precedingErrors); n > 0 {
		text += ". Just before, it logged: " + strings.TrimSuffix(printable(p.precedingErrors[n-1]), ".")
	}
	return text
}

// rank returns a sort key that orders problems by effect, with the vague ones last within each effect.
func (p *problem) rank() int {
	if p.typ.namesNoCause {
		return 2*int(p.typ.effect) + 1
	}
	return 2 * int(p.typ.effect)
}

func (p *problem) startedSince() bool {
	return p.recovered || p.member.canonical().readyAt.after(p.last) || p.member.readyAt.after(p.last)
}

// keptRunning reports whether the process survived the problem: it either served clients or was still logging long
// afterwards.
func (p *problem) keptRunning() bool {
	m := p.member.canonical()
	if p.fatal || m.fatalAt.after(p.last) && m.fatalAt.at.Sub(p.last.at) < time.Minute {
		return false
	}

	since := p.last.at
	if m.startedAt.sequence == 0 && !p.typ.exits {
		since = p.from
	}
	return p.survived || !since.IsZero() && m.lastAt.Sub(since) > 30*time.Second && !m.startedAt.after(p.last) && !m.readyAt.after(p.last)
}

// isConsequenceOf reports whether p is only a consequence of other, such as the crash that follows a known error.
func (p *problem) isConsequenceOf(other *problem) bool {
	if other.typ.effect == effectStops && other.startedSince() && !p.startedSince() {
		return false // The member served clients between the two.
	}
	if other.preventsJoin(p) || other.explains(p) {
		return true
	}

	if p.typ.id == check.MissingSnapshot && !p.fatal && other.typ.id == check.SnapshotNotApplied && p.coincidesWith(other) {
		return true // The missing file is the leader's snapshot, so the member's own database may be intact.
	}

	// A full database or an expired certificate does not end the process, unless its line is fatal.
	ends := other.typ.effect == effectStops || other.fatal
	return p.typ.effect == effectStops && p.typ.namesNoCause && !other.typ.namesNoCause && ends && p.coincidesWith(other)
}

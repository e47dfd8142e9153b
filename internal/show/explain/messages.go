package explain

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

const (
	maxWarnings   = 256
	shownWarnings = 10
)

// Warning is a warning or error of etcd that belongs to no finding.
type Warning struct {
	Text     string `json:"text"` // of the first such line
	Count    int64  `json:"count"`
	Meaning  string `json:"meaning,omitempty"` // empty if it is unknown
	Harmless bool   `json:"harmless"`
}

// repeats counts the lines with one meaning.
type repeats struct {
	meaning *meaning
	quote   string
	count   int64

	variants map[string]*repeats // the different lines, if the meaning says little about them
}

// figures quotes the first line, or the most frequent variants.
func (r *repeats) figures() (all []string) {
	if len(r.variants) == 0 {
		return []string{fmt.Sprintf("%s like: %s", count(r.count, "line"), printable(r.quote))}
	}

	rest, variants := r.count, mostFirst(r.variants)
	for _, v := range variants[:min(len(variants), shownWarnings)] {
		all, rest = append(all, v.figures()...), rest-v.count
	}
	if rest > 0 {
		all = append(all, count(rest, "other line"))
	}
	return all
}

func containsAny(text []byte, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return bytes.Contains(text, []byte(phrase)) })
}

// lowerPhrases has the phrases of each meaning in lower case.
var lowerPhrases = func() [][]string {
	all := make([][]string, len(meanings))
	for i, m := range meanings {
		for _, phrase := range m.phrases {
			all[i] = append(all[i], strings.ToLower(phrase))
		}
	}
	return all
}()

func meaningOf(text []byte, aboutEtcd bool) *meaning {
	if bytes.HasPrefix(text, []byte("rejected connection")) && containsAny(text, ": EOF", "connection reset by peer") {
		return &portCheck
	}
	if aboutEtcd && containsAny(text, "http://") && containsAny(text, "/metrics") && containsAny(text, "EOF", "connection reset by peer", "malformed HTTP response") {
		return &plainScrape
	}

	text = bytes.ToLower(text)
	for i := range meanings {
		if m := &meanings[i]; (aboutEtcd || !m.general) && containsAny(text, lowerPhrases[i]...) {
			return m
		}
	}
	return nil
}

// tellingFields are the ends of the names of the fields that are quoted. Others may hold tokens or values.
var tellingFields = []string{"version", "addr", "address", "addresses", "server-name", "dns-names", "url", "urls", "path", "dir", "cluster-id", "peer-id"}

// quote returns the message and the error of a line, and the fields by which a reader can judge it.
func quote(e *etcdlog.Entry, text []byte) string {
	const maxQuoted = 6
	masked := func(text []byte) string { return clip([]byte(logging.MaskedQuote(string(text)))) }

	var fields []string
	for name := range e.Names() {
		telling := slices.ContainsFunc(tellingFields, func(end string) bool { return strings.HasSuffix(name, end) })
		if value := e.Text(name); telling && len(fields) < maxQuoted && !slices.Contains([]string{"", "[]", "null"}, string(value)) {
			fields = append(fields, clip([]byte(name))+"="+masked(value))
		}
	}
	if len(fields) == 0 {
		return masked(text)
	}
	return masked(text) + " (" + strings.Join(fields, ", ") + ")"
}

func hasPrefix(line []byte, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return bytes.HasPrefix(line, []byte(prefix)) })
}

// pastedProblem recognises a message without time and level, if no other program has such words.
func pastedProblem(line []byte) *meaning {
	for i := range problemTypes {
		switch t := &problemTypes[i]; t.kind {
		case "already_bootstrapped", "cannot_join", "missing_snapshot":
			if t.matches(line) {
				return &meaning{text: "The member " + t.text + ".", next: strings.TrimSpace(t.next + " " + t.command), runbook: t.runbook}
			}
		}
	}
	return nil
}

func mostFirst(all map[string]*repeats) []*repeats {
	rank := func(r *repeats) int {
		switch {
		case r.meaning != nil && r.meaning.harmless:
			return 2
		case r.meaning == &noRule:
			return 1
		}
		return 0
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *repeats) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.count, a.count), cmp.Compare(a.quote, b.quote))
	})
}

func (m *meaning) sentences() string {
	if m.harmless {
		return m.text + " This is harmless."
	}
	return m.text
}

func (a *Analysis) reportClientErrors() (all []Finding) {
	hasLog := slices.ContainsFunc(a.inputs, func(in Input) bool { return in.Lines.Etcd > 0 })
	for _, r := range mostFirst(a.clientErrors) {
		if hasLog && r.meaning.withoutLog {
			continue
		}

		f := Finding{Kind: "client_error", Text: r.meaning.sentences(), Next: Step{Text: r.meaning.next, Commands: []string{}}, Figures: r.figures()}
		f.harmless = r.meaning.harmless
		if f.Next.Text == "" {
			f.Next = Step{Text: "Ask the members, from the client's host and with its certificates:", Commands: []string{diagnose}}
			if !hasLog {
				f.Next.Text = "Give explain the log of etcd itself, or ask the members, from the client's host and with its certificates:"
			}
		}
		if r.meaning.runbook != "" {
			f.Runbook = runbookURL(r.meaning.runbook)
		}
		all = append(all, f)
	}
	return all
}

var numbers = regexp.MustCompile(`[0-9a-f]*[0-9][0-9a-f]*`)

// addWarning keeps a line that names no problem, unless the timeline and the causes account for it.
func (a *Analysis) addWarning(e *etcdlog.Entry, text []byte) {
	if containsAny(e.Message, "slow fdatasync", "heartbeat on time", "ReadIndex response", "read index response", "likely overloaded",
		"peer became inactive", "lost TCP streaming connection", "dropped internal Raft message") {
		return
	}
	m := meaningOf(text, true)
	if m == &portCheck && len(e.Text("server-name")) > 0 {
		m = &endedHandshake
	}
	if m == nil && e.Level == etcdlog.Info {
		return
	}

	key := numbers.ReplaceAllString(clip(e.Message), "0")
	if m != nil {
		key = m.text
	} else if len(a.warnings) >= maxWarnings && a.warnings[key] == nil {
		key = others
	}
	if a.warnings[key] == nil {
		a.warnings[key] = &repeats{meaning: m, quote: others}
		if key != others {
			a.warnings[key].quote = quote(e, text)
		}
	}
	a.warnings[key].count++
}

// reportWarnings returns the most frequent warnings, and how many lines are not known to be harmless.
func (a *Analysis) reportWarnings() (shown []Warning, open int64) {
	shown = []Warning{}
	rest := Warning{Text: others}
	for i, r := range mostFirst(a.warnings) {
		w := Warning{Text: printable(r.quote), Count: r.count}
		if m := r.meaning; m != nil {
			w.Meaning, w.Harmless = m.sentences(), m.harmless
			if m.next != "" {
				w.Meaning += " Next: " + m.next
			}
		}
		if !w.Harmless {
			open += w.Count
		}

		if i < shownWarnings && r.quote != others {
			shown = append(shown, w)
		} else {
			rest.Count += w.Count
		}
	}

	if rest.Count > 0 {
		shown = append(shown, rest)
	}
	return shown, open
}

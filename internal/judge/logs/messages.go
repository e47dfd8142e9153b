package logs

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

const (
	maxWarnings      = 256
	maxShownWarnings = 10
)

// Warning is an etcd warning or error that belongs to no finding.
type Warning struct {
	ID       check.ID `json:"id,omitempty"` // the matching check, or empty if the warning is not recognised
	Text     string   `json:"text"`         // the text of the first matching line
	Count    int64    `json:"count"`
	Meaning  string   `json:"meaning,omitempty"` // an explanation, or empty if the warning is not recognised
	Harmless bool     `json:"harmless"`
}

// repeatedLine counts the lines that match one rule or share one message.
type repeatedLine struct {
	rule       *messageRule
	quote      string
	count      int64
	recurrence            // when the line recurs; zero for lines from programs other than etcd
	caller     netip.Addr // the remote address in the last line, if any

	variants map[string]*repeatedLine // the distinct lines, if the rule is a generic one
}

// figures quotes the first line, or the most frequent variants.
func (r *repeatedLine) figures() (all []string) {
	if len(r.variants) == 0 {
		return []string{fmt.Sprintf("%s like: %s", display.Count(r.count, "line"), printable(r.quote))}
	}

	rest, variants := r.count, sortByImportance(r.variants)
	for _, v := range variants[:min(len(variants), maxShownWarnings)] {
		all, rest = append(all, v.figures()...), rest-v.count
	}
	if rest > 0 {
		all = append(all, display.Count(rest, "other line"))
	}
	return all
}

func containsAny(text []byte, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return bytes.Contains(text, []byte(phrase)) })
}

// containsPhrase is like containsAny for text in lower case, but a phrase of several words must not begin inside a
// word, as "lease not found" does in "release not found".
func containsPhrase(text []byte, phrases []string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool {
		return occursWhere(text, phrase, func(start int) bool {
			followsEscape := start > 1 && text[start-2] == '\\' // such as \n in a quoted error
			insideWord := start > 0 && isLetter(text[start-1]) && isLetter(phrase[0]) && !followsEscape
			return !insideWord || !strings.Contains(phrase, " ")
		})
	})
}

// occursWhere reports whether text contains part at an offset that fits.
func occursWhere(text []byte, part string, fits func(start int) bool) bool {
	for start := 0; ; start++ {
		i := bytes.Index(text[start:], []byte(part))
		if i < 0 {
			return false
		}
		if start += i; fits(start) {
			return true
		}
	}
}

func isLetter(lower byte) bool { return 'a' <= lower && lower <= 'z' }

func matchRule(text []byte, aboutEtcd bool) *messageRule {
	if bytes.HasPrefix(text, []byte("rejected connection")) && containsAny(text, ": EOF", "connection reset by peer") {
		return &portCheck
	}
	scrape := aboutEtcd && containsAny(text, "http://") && containsAny(text, "/metrics")
	if scrape && containsAny(text, "EOF", "connection reset by peer", "malformed HTTP response") {
		return &plaintextScrape
	}

	text = bytes.ToLower(text)
	for i := range messageRules {
		if m := &messageRules[i]; (aboutEtcd || !m.generic) && containsPhrase(text, m.phrases) {
			return m
		}
	}
	return nil
}

// quotedFieldSuffixes are the name suffixes of the log fields that may be quoted. Other fields may contain tokens
// or stored values.
var quotedFieldSuffixes = []string{"version", "addr", "address", "addresses", "server-name", "dns-names", "url", "urls", "path", "dir", "cluster-id", "peer-id"}

// quote returns the message and error of an entry, followed by the fields that help a reader to interpret it.
func quote(e *etcdlog.Entry, text []byte) string {
	const maxQuoted = 6

	var fields []string
	for _, name := range e.Names() {
		telling := slices.ContainsFunc(quotedFieldSuffixes, func(end string) bool { return strings.HasSuffix(name, end) })
		if value := e.Text(name); telling && len(fields) < maxQuoted && !slices.Contains([]string{"", "[]", "null"}, string(value)) {
			fields = append(fields, truncateText([]byte(name))+"="+masked(value))
		}
	}
	if len(fields) == 0 {
		return masked(text)
	}
	return masked(text) + " (" + strings.Join(fields, ", ") + ")"
}

// masked returns log text with recognisable secrets masked, truncated to maxTextBytes bytes.
func masked(text []byte) string { return truncateText([]byte(logging.MaskExternal(string(text)))) }

func hasPrefix(line []byte, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return bytes.HasPrefix(line, []byte(prefix)) })
}

// pastedProblem recognises a startup error that was pasted without its timestamp and level. It matches only
// messages that are unique to etcd.
func pastedProblem(line []byte) *messageRule {
	for i := range problemTypes {
		switch t := &problemTypes[i]; t.id {
		case check.AlreadyBootstrapped, check.JoinPeersUnreachable, check.JoinListDiffers, check.MissingSnapshot, check.ForcedStartRefused:
			if t.matches(line) {
				return &messageRule{id: t.id, text: "The member " + t.verb.present + t.text + "."}
			}
		}
	}
	return nil
}

func sortByImportance(all map[string]*repeatedLine) []*repeatedLine {
	rank := func(r *repeatedLine) int {
		switch {
		case r.rule != nil && r.rule.harmless:
			return 2
		case r.rule == &genericFailure:
			return 1
		}
		return 0
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *repeatedLine) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.count, a.count), cmp.Compare(a.quote, b.quote))
	})
}

func (m *messageRule) explanation() string {
	text := cmp.Or(m.text, m.id.Check().Meaning)
	if m.harmless && !m.mayHideData {
		return text + " This is harmless."
	}
	return text
}

// finding returns the finding for the counted lines, which must match a rule.
func (r *repeatedLine) finding() check.Finding {
	m := r.rule
	f := newFinding(m.id, cluster.Warning, time.Time{}, r.last)
	f.Text, f.Detail, f.Figures = m.explanation(), m.detail, r.figures()
	if m.harmless {
		f.Severity = cluster.Info
	}
	return f
}

func (a *Analysis) reportClientErrors() (all []check.Finding) {
	hasLog := slices.ContainsFunc(a.inputs, func(in Input) bool { return in.Lines.Etcd > 0 })
	for _, r := range sortByImportance(a.clientErrors) {
		if !hasLog || !r.rule.onlyWithoutEtcdLog {
			all = append(all, r.finding())
		}
	}
	return all
}

var numberPattern = lazyregexp.New(`[0-9a-f]*[0-9][0-9a-f]*`)

// addWarning records a line that matches no problem type, unless the timeline and the cause analysis already
// cover it.
func (a *Analysis) addWarning(e *etcdlog.Entry, text []byte) {
	if containsAny(e.Message, "slow fdatasync", "heartbeat on time", "ReadIndex response", "read index response", "likely overloaded",
		"peer became inactive", "lost TCP streaming connection", "dropped internal Raft message") {
		return
	}
	m := matchRule(text, true)
	if m == &portCheck && len(e.Text("server-name")) > 0 {
		m = &abortedHandshake
	}
	if (m == nil && e.Level == etcdlog.Info) || a.isOurWarning(m, e) {
		return
	}

	key := numberPattern.ReplaceAllString(truncateText(e.Message), "0")
	if m != nil {
		key = m.explanation()
	} else if len(a.warnings) >= maxWarnings && a.warnings[key] == nil {
		key = othersLabel
	}
	r := a.warnings[key]
	if r == nil {
		r = &repeatedLine{rule: m, quote: othersLabel}
		a.warnings[key] = r
	}
	if key != othersLabel && (r.count == 0 || (a.Process != nil && e.Time.Sub(r.last) > time.Second)) {
		r.quote = quote(e, text)
	}
	r.count++
	r.observe(e.Time)
	r.caller = callerOf(e)
}

// knownWarnings returns findings for the warnings that have a catalogue entry. They match no problem type, so
// they are normally only informational.
func (a *Analysis) knownWarnings() (all []check.Finding) {
	for _, r := range sortByImportance(a.warnings) {
		if r.rule == nil {
			continue
		}

		// For a running Process, report only a client that is still being rejected repeatedly.
		f := r.finding()
		if a.Process == nil {
			f.Severity = cluster.Info
			all = append(all, f)
		} else if r.caller.IsValid() && !r.rule.harmless && r.count > maxStrayRejections && a.isOngoing(r.recurrence) {
			f.Text = "Member " + a.Process.Name + " keeps rejecting connections from a client at " + r.caller.String() + "."
			f.Detail = check.OfClients
			all = append(all, f)
		}
	}
	return all
}

// reportWarnings returns the most frequent warnings, and how many lines are not known to be harmless.
func (a *Analysis) reportWarnings(l check.Logs) (shown []Warning, open int64) {
	shown = []Warning{}
	rest := Warning{Text: othersLabel}
	for i, r := range sortByImportance(a.warnings) {
		w := Warning{Text: printable(r.quote), Count: r.count}
		if m := r.rule; m != nil {
			advised := check.Advise([]check.Finding{r.finding()}, check.Situation{Logs: l, LogAlone: true})
			next := check.NextStep(advised[0], advised)
			w.ID, w.Meaning, w.Harmless = m.id, m.explanation()+" Next: "+next.String(), m.harmless && !m.mayHideData
		}
		if r.rule == nil || !r.rule.harmless {
			open += w.Count
		}

		if i < maxShownWarnings && r.quote != othersLabel {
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

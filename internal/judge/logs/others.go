package logs

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// These are the fallback rules for a failure that mentions etcd but matches no known phrase.
var (
	someTimeout = meaning{id: check.OtherTimeout}
	someRefusal = meaning{id: check.OtherRefusal}
	someTLS     = meaning{id: check.OtherTLSFailure}
	noRule      = meaning{id: check.OtherFailure}
)

// addOtherLine records an etcd-related failure in a line from another program, and reports whether it found one.
func (a *Analysis) addOtherLine(line, message []byte) bool {
	if fatalLevel.Match(message) {
		a.fatalLine = quoteLine(message)
	}

	aboutEtcd := mentionsEtcd(line) || hasPrefix(line, "Error: ", "rpc error: ", "grpc: ", "transport: ", "context ", "x509: ", "remote error: ", "tls: ")
	elsewhere := failsElsewhere(line)
	ofRestore := a.followRestore(message)
	m := cmp.Or(meaningOf(line, aboutEtcd && !elsewhere), pastedProblem(line), ofRestore)
	if m != nil && m.alone && (a.sequence > 0 || containsAny(line, `":`, `",`)) {
		return false
	}

	// Check only the message. Otherwise, every error on a host with "etcd" in its name would match.
	general := m == nil && aboutEtcd && mentionsEtcd(message) && !isPieceOfJSON(message)
	if general {
		m = generalMeaning(message)
	}
	if m == nil {
		return false
	}
	if general && elsewhere {
		m = &noRule
	}

	r := a.countClientError(m, line)
	if general {
		r.addVariant(line, message)
	}
	return true
}

func (a *Analysis) countClientError(m *meaning, line []byte) *repeats {
	r := a.clientErrors[m.sentences()]
	if r == nil {
		r = &repeats{meaning: m, quote: quoteLine(line), variants: map[string]*repeats{}}
		a.clientErrors[m.sentences()] = r
	}
	r.count++
	return r
}

// addVariant counts a line, grouping it with lines that differ only in their numbers.
func (r *repeats) addVariant(line, message []byte) {
	key := make([]byte, 0, maxText)
	for _, c := range message[:min(len(message), 2*maxText)] {
		if c > '9' && (c < 'a' || c > 'f') { // IDs are hexadecimal.
			key = append(key, c)
		}
	}

	if v := r.variants[string(key)]; v != nil {
		v.count++
	} else if len(r.variants) < maxWarnings {
		r.variants[string(key)] = &repeats{quote: quoteLine(line), count: 1}
	}
}

// quoteLine masks secrets in a line. It shortens a long line by cutting out the middle, because the error is
// at the end.
func quoteLine(line []byte) string {
	text := strings.TrimSpace(logging.MaskedQuote(string(line)))
	if len(text) > 2*maxText {
		text = text[:maxText] + " ... " + text[len(text)-maxText:]
	}
	return strings.ToValidUTF8(text, "")
}

func mentionsEtcd(text []byte) bool {
	return containsAny(text, "etcd", "Etcd", "ETCD", ":2379", ":2380", "retrying of unary invoker")
}

// failsElsewhere reports whether a line concerns the API server, an image registry or a download, and
// mentions etcd only as the name of a pod, an image or a file.
func failsElsewhere(line []byte) bool {
	return containsAny(line, ":6443", "pull image", "pulling image", "ImagePull", "/releases/download/") && !containsAny(line, ":2379", ":2380")
}

// isPieceOfJSON reports whether text is a fragment of a wrapped or indented JSON entry. Such a line must be
// counted as not understood.
func isPieceOfJSON(text []byte) bool {
	before, _, _ := bytes.Cut(text, []byte("{"))
	return containsAny(before, `":"`) || hasPrefix(bytes.TrimSpace(before), `"`) && containsAny(before, `": `)
}

var klogLevel = regexp.MustCompile(`\b([IWEF])\d{4} \d\d:`)

// generalMeaning classifies a message by generic keywords such as "timeout". It returns nil if the message
// reports no failure.
func generalMeaning(message []byte) *meaning {
	head, level := message[:min(len(message), 64)], ""
	if match := klogLevel.FindSubmatch(head); match != nil {
		level = string(match[1])
	}
	text := bytes.ToLower(message)
	timeout := hasWord(text, "timeout", "timed out", "deadline", "etimedout")
	refused := hasWord(text, "refused", "econnrefused")

	// Info lines often mention timeouts and errors in the names of settings, but k3s also logs real failures
	// at info level.
	informs := level == "I" || hasWord(text[:min(len(text), 64)], "info", "debug")
	failed := level == "E" || level == "F" || refused ||
		hasWord(text, "failed", "failure", "unable", "cannot", "can't", "could not", "couldn't", "unhealthy", "not healthy", "timed out") ||
		!informs && (timeout || containsAny(message, "Error", "Exception", "ERRO[", "FATA[", "/FAILURE") ||
			hasWord(text, "error", "err", "fatal", "panic", "crit", "critical", "emerg"))

	switch {
	case !failed:
		return nil
	case timeout:
		return &someTimeout
	case refused:
		return &someRefusal
	case hasWord(text, "tls", "ssl", "certificate", "handshake"):
		return &someTLS
	}
	return &noRule
}

// hasWord reports whether the lower-case text contains one of the words, other than as part of a flag,
// setting or file name.
func hasWord(text []byte, words ...string) bool {
	joins := func(i int, marks string) bool {
		return i >= 0 && i < len(text) && ('a' <= text[i] && text[i] <= 'z' || strings.IndexByte(marks, text[i]) >= 0)
	}
	for _, word := range words {
		for from := 0; ; {
			i := bytes.Index(text[from:], []byte(word))
			if i < 0 {
				break
			}
			before := from + i - 1
			from += i + len(word)
			if !joins(before, "-_./") && !joins(from, "-_=/") {
				return true
			}
		}
	}
	return false
}

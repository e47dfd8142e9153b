package logs

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// The meanings of a failure that mentions etcd and has none of the known phrases.
var (
	someTimeout = meaning{id: check.OtherTimeout}
	someRefusal = meaning{id: check.OtherRefusal}
	someTLS     = meaning{id: check.OtherTLSFailure}
	noRule      = meaning{id: check.OtherFailure}
)

// addOtherLine looks for a failure about etcd in a line of another program, and reports whether it has one.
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

	// Only the message counts here, or every error on a host with etcd in its name would.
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

// addVariant counts the lines together that differ only in their numbers.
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

// quoteLine shortens a long line in its middle, because the error is at the end.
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

// failsElsewhere reports whether the connection in a line is to the API server, a registry or a download, and etcd
// is only the name of a pod, an image or a file.
func failsElsewhere(line []byte) bool {
	return containsAny(line, ":6443", "pull image", "pulling image", "ImagePull", "/releases/download/") && !containsAny(line, ":2379", ":2380")
}

// isPieceOfJSON recognises a part of a wrapped or indented entry, which must count as not understood.
func isPieceOfJSON(text []byte) bool {
	before, _, _ := bytes.Cut(text, []byte("{"))
	return containsAny(before, `":"`) || hasPrefix(bytes.TrimSpace(before), `"`) && containsAny(before, `": `)
}

var klogLevel = regexp.MustCompile(`\b([IWEF])\d{4} \d\d:`)

// generalMeaning returns what the words of a line mean, or nil if it reports no failure.
func generalMeaning(message []byte) *meaning {
	head, level := message[:min(len(message), 64)], ""
	if match := klogLevel.FindSubmatch(head); match != nil {
		level = string(match[1])
	}
	text := bytes.ToLower(message)
	timeout := hasWord(text, "timeout", "timed out", "deadline", "etimedout")
	refused := hasWord(text, "refused", "econnrefused")

	// Lines of information name timeouts and errors among their settings, but k3s also logs failures as such.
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

// hasWord reports whether text, in lower case, has one of the words outside the names of flags, settings and files.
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

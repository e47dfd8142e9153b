package logs

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// These are the fallback rules for a failure that mentions etcd but matches no known phrase.
var (
	genericTimeout    = messageRule{id: check.OtherTimeout}
	genericRefusal    = messageRule{id: check.OtherRefusal}
	genericTLSFailure = messageRule{id: check.OtherTLSFailure}
	genericFailure    = messageRule{id: check.OtherFailure}
)

// addOtherLine records an etcd-related failure in a line from another program, and reports whether it found one.
func (a *Analysis) addOtherLine(line, message []byte) bool {
	if fatalLevel.Match(message) {
		a.fatalLine = quoteLine(message)
	}

	for _, address := range hostAndPort.FindAllString(string(namedAsEtcd.Find(message)), maxWarnings-len(a.etcdAddresses)) {
		a.etcdAddresses[address] = true
	}

	aboutEtcd := mentionsEtcd(line) || hasPrefix(line, "Error: ", "rpc error: ", "grpc: ", "transport: ", "context ", "x509: ", "remote error: ", "tls: ")
	elsewhere := concernsOtherService(line)
	ofRestore := a.trackRestore(message)
	m := cmp.Or(matchRule(line, aboutEtcd && !elsewhere), pastedProblem(line), ofRestore)
	if m != nil && m.standaloneOnly && (a.entryCount > 0 || containsAny(line, `":`, `",`)) {
		return false
	}

	// Check only the message. Otherwise, every error on a host with "etcd" in its name would match.
	general := m == nil && aboutEtcd && mentionsEtcd(message) && !isJSONFragment(message)
	if general {
		m = matchGenericRule(message)
	}
	if m == nil {
		if len(message) <= maxUnclaimedBytes && hostAndPort.Match(message) && !elsewhere {
			a.unclaimed = append(a.unclaimed[max(0, len(a.unclaimed)+1-maxUnclaimedLines):], bytes.Clone(message))
		}
		return false
	}
	if general && elsewhere {
		m = &genericFailure
	}

	r := a.countClientError(m, line)
	if general {
		r.addVariant(line, message)
	}
	return true
}

const maxUnclaimedLines, maxUnclaimedBytes = 4096, 2048

var hostAndPort = lazyregexp.New(`(?:[\d.]{7,}|[A-Za-z][\w.-]*|\[[\da-f:]+\]):\d+\b`)

// namedAsEtcd matches addresses that directly follow etcd's name. One elsewhere in the line may be that of a
// name server or a kubelet.
var namedAsEtcd = lazyregexp.New(`(?i)\betcd(?:v?3|[-_ ](?:servers?|endpoints?|cluster|at))*[ =:"]+[^\s"]+`)

// claimLinesByAddress records the failures at addresses that any line, earlier or later, has shown to be etcd's.
func (a *Analysis) claimLinesByAddress() {
	isEtcd := func(address string) bool { return a.etcdAddresses[address] }
	for _, line := range a.unclaimed {
		if m := cmp.Or(matchRule(line, true), matchGenericRule(line)); m != nil && slices.ContainsFunc(hostAndPort.FindAllString(string(line), -1), isEtcd) {
			a.countClientError(m, line)
		}
	}
}

func (a *Analysis) countClientError(m *messageRule, line []byte) *repeatedLine {
	r := a.clientErrors[m.explanation()]
	if r == nil {
		r = &repeatedLine{rule: m, quote: quoteLine(line), variants: map[string]*repeatedLine{}}
		a.clientErrors[m.explanation()] = r
	}
	r.count++
	return r
}

// addVariant counts a line, grouping it with lines that differ only in their numbers.
func (r *repeatedLine) addVariant(line, message []byte) {
	key := make([]byte, 0, maxTextBytes)
	for _, c := range message[:min(len(message), 2*maxTextBytes)] {
		if c > '9' && (c < 'a' || c > 'f') { // Omit digits, including the hexadecimal ones in IDs.
			key = append(key, c)
		}
	}

	if v := r.variants[string(key)]; v != nil {
		v.count++
	} else if len(r.variants) < maxWarnings {
		r.variants[string(key)] = &repeatedLine{quote: quoteLine(line), count: 1}
	}
}

// quoteLine masks secrets in a line. It shortens a long line by cutting out the middle, because the error is
// at the end.
func quoteLine(line []byte) string {
	text := strings.TrimSpace(logging.MaskExternal(string(line)))
	if len(text) > 2*maxTextBytes {
		text = text[:maxTextBytes] + " ... " + text[len(text)-maxTextBytes:]
	}
	return strings.ToValidUTF8(text, "")
}

func mentionsEtcd(text []byte) bool {
	return containsAny(text, "etcd", "Etcd", "ETCD", ":2379", ":2380", "retrying of unary invoker")
}

// concernsOtherService reports whether a line concerns the API server, an image registry or a download, and
// mentions etcd only as the name of a pod, an image or a file.
func concernsOtherService(line []byte) bool {
	return containsAny(line, ":6443", "pull image", "pulling image", "ImagePull", "/releases/download/") && !containsAny(line, ":2379", ":2380")
}

// isJSONFragment reports whether text is a fragment of a wrapped or indented JSON entry. Such a line must be
// counted as not understood.
func isJSONFragment(text []byte) bool {
	before, _, _ := bytes.Cut(text, []byte("{"))
	return containsAny(before, `":"`) || hasPrefix(bytes.TrimSpace(before), `"`) && containsAny(before, `": `)
}

var klogLevel = lazyregexp.New(`\b([IWEF])\d{4} \d\d:`)

// matchGenericRule classifies a message by generic keywords such as "timeout". It returns nil if the message
// reports no failure.
func matchGenericRule(message []byte) *messageRule {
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
		return &genericTimeout
	case refused:
		return &genericRefusal
	case hasWord(text, "tls", "ssl", "certificate", "handshake"):
		return &genericTLSFailure
	}
	return &genericFailure
}

// hasWord reports whether the lower-case text contains one of the words, other than as part of a flag,
// setting or file name.
func hasWord(text []byte, words ...string) bool {
	joins := func(i int, marks string) bool {
		return i >= 0 && i < len(text) && (isLetter(text[i]) || strings.IndexByte(marks, text[i]) >= 0)
	}
	return slices.ContainsFunc(words, func(word string) bool {
		return occursWhere(text, word, func(start int) bool { return !joins(start-1, "-_./") && !joins(start+len(word), "-_=/") })
	})
}

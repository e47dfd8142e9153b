package etcdlog

import (
	"bytes"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// wrapper holds the metadata that log collectors have added to a line. Its timestamps are parsed only when needed.
type wrapper struct {
	source, program []byte
	pid             []byte
	isoTime         []byte
	syslogTime      []byte
	unixMicros      []byte // Unix time in microseconds
	zonelessTime    []byte // a date and time without a time zone

	message          []byte // the text after the host and program prefix
	hasShipperLabels bool   // the line came with a log shipper's labels, which may name the member in an unknown field
	prefixStripped   bool   // an unknown prefix has been removed
}

func (w *wrapper) hasTimeZone() bool { return w.isoTime != nil || w.unixMicros != nil }

func (w *wrapper) time(now time.Time) (at time.Time, zoned bool) {
	if n, err := strconv.ParseInt(string(w.unixMicros), 10, 64); err == nil {
		return validUTC(time.UnixMicro(n)), true
	}
	if w.isoTime != nil {
		return parseTime(w.isoTime), true
	}

	if at, err := time.Parse(time.DateTime, string(w.zonelessTime)); err == nil && w.syslogTime == nil {
		return validUTC(at), false
	}

	_, afterWeekday := cutWord(w.syslogTime) // This is the format of journalctl -o short-full.
	if at, err := time.Parse(time.DateTime, string(afterWeekday)); err == nil {
		return validUTC(at), false
	}

	at, err := time.Parse(time.Stamp, string(w.syslogTime))
	if err != nil {
		return time.Time{}, false
	}
	at = at.AddDate(now.Year(), 0, 0)
	if at.After(now.AddDate(0, 0, 1)) {
		at = at.AddDate(-1, 0, 0)
	}
	return at, false
}

// lokiLabels matches the label set that Loki's logcli prints before a line. It starts with a brace but is not JSON.
var lokiLabels = lazyregexp.New(`^\{(\w+=|\} )`)

// maxWrapperDepth limits how deeply lines can be wrapped.
const maxWrapperDepth = 6

// unwrap recursively strips the collectors' wrappers from a line and parses the remainder.
func (r *reader) unwrap(raw []byte, depth int) lineKind {
	if bytes.IndexByte(raw, 0x1b) >= 0 {
		raw = ansiEscapes.ReplaceAll(raw, nil)
	}
	line := raw
	for len(line) > 0 && (line[0] <= ' ' || line[0] == '>') { // Skip NUL bytes left by a crash, and the > of a quoted email.
		line = line[1:]
	}

	if r.wrapper.message == nil && r.wrapper.program != nil {
		r.wrapper.message = line
	}

	switch {
	case len(line) == 0:
		return noEntry
	case depth > maxWrapperDepth:
		return notUnderstood
	case bytes.IndexByte(bytes.TrimRight(line, "\n"), '\n') >= 0:
		return r.parseMultiline(line, depth)
	case line[0] == '{' && !lokiLabels.Match(line[:min(len(line), 64)]):
		return r.parseJSONLine(line, depth)
	}

	word, rest := cutWord(line)
	if isISOTime(word) {
		return r.parseAfterTime(word, rest, depth)
	}
	if rest, ok := r.cutSource(word, rest); ok {
		return r.unwrap(rest, depth+1)
	}
	if rest, ok := r.cutSyslog(line); ok {
		return r.unwrap(rest, depth+1)
	}
	return r.parseTextLine(line, depth)
}

// parseAfterTime parses the rest of a line that starts with an RFC 3339 timestamp. Such lines come from zap's
// console format, the CRI, journalctl -o short-iso, rsyslog and kubectl logs --timestamps.
func (r *reader) parseAfterTime(at, rest []byte, depth int) lineKind {
	if bytes.HasPrefix(rest, []byte("fatal error: ")) { // The Go runtime prints this prefix; "fatal" is not a log level or a host here.
		r.wrapper.isoTime = at
		return r.unwrap(rest, depth+1)
	}

	word, after := cutWord(rest)
	if level, ok := parseLevel(word); ok && len(word) > 1 {
		if !beginsEntry(after) && r.parseConsoleLine(parseTime(at), level, after) == fromEtcd {
			return fromEtcd
		}
		return r.parseAfterLevel(at, after, depth)
	}
	r.wrapper.isoTime = at

	if string(word) == "stderr" || string(word) == "stdout" {
		tag, text, _ := bytes.Cut(after, []byte(" "))
		return r.parseContainerRecord(text, string(tag) == "P", depth)
	}

	if text, ok := r.cutHostAndProgram(rest); ok {
		rest = text
	}
	return r.unwrap(rest, depth+1)
}

// parseAfterLevel parses the text after a timestamp and level that etcd did not write. A collector may have added them.
func (r *reader) parseAfterLevel(at, rest []byte, depth int) lineKind {
	if !beginsEntry(rest) && bytes.Contains(rest, []byte(".go:")) { // This is the console format of another program.
		return fromOther
	}

	r.wrapper.isoTime = at
	if o := r.unwrap(rest, depth+1); o != notUnderstood && o != noEntry {
		return o
	}
	return fromOther
}

// cutSource removes the name that kubectl logs --prefix, Compose or talosctl put before a line.
func (r *reader) cutSource(word, rest []byte) (text []byte, ok bool) {
	if pod, ok := bytes.CutPrefix(word, []byte("[pod/")); ok {
		r.wrapper.source, _, _ = bytes.Cut(pod, []byte("/"))
		return rest, true
	}
	if len(rest) > 0 && rest[0] == '|' && len(word) > 1 {
		r.wrapper.source = word
		return bytes.TrimPrefix(rest[1:], []byte(" ")), true
	}

	node, ok := bytes.CutSuffix(word, []byte(":"))
	if ok && r.wrapper.source == nil && (bytes.HasPrefix(rest, []byte(`{"`)) || isAddress(node)) {
		r.wrapper.source = node
		return rest, true
	}
	return nil, false
}

// cutSyslog removes "Mar 04 11:12:13 host program[1]:", in any language, or the header of RFC 5424.
func (r *reader) cutSyslog(line []byte) (text []byte, ok bool) {
	if end := bytes.IndexByte(line[:min(len(line), 5)], '>'); line[0] == '<' && end > 0 {
		line = line[end+1:]
		if header := bytes.SplitN(line, []byte(" "), 8); len(header) == 8 && string(header[0]) == "1" {
			r.wrapper.isoTime, r.wrapper.source, r.wrapper.program = header[1], header[2], header[3]
			return header[7], true
		}
	}

	_, rest := cutWord(line)
	day, rest := cutWord(rest)
	clock, rest := cutWord(rest)
	if len(day) == 0 || !hasShape(clock, "00:00:00") {
		return nil, false
	}
	stamp := bytes.TrimSpace(line[:len(line)-len(rest)])
	if hasShape(day, "0000-00-00") { // journalctl -o short-full adds the name of the zone.
		_, rest = cutWord(rest)
	}

	text, ok = r.cutHostAndProgram(rest)
	if ok {
		r.wrapper.syslogTime = stamp
	}
	return text, ok
}

// cutHostAndProgram removes "host program[1]:". journalctl --no-hostname leaves out the host.
func (r *reader) cutHostAndProgram(line []byte) (text []byte, ok bool) {
	host, rest := cutWord(line)
	program, text := cutWord(rest)
	if bytes.HasSuffix(host, []byte("]:")) {
		host, program, text = nil, host, rest
	}
	if !bytes.HasSuffix(program, []byte(":")) || bytes.ContainsAny(host, `{"/|`) || bytes.HasSuffix(host, []byte(":")) {
		return nil, false
	}

	r.wrapper.source = host
	r.wrapper.program, r.wrapper.pid, _ = bytes.Cut(bytes.TrimRight(program, "]:"), []byte("["))
	return text, true
}

// parseCollectorObject parses the log line inside a JSON object from Docker, journalctl -o json or a log shipper.
func (r *reader) parseCollectorObject(object []byte, depth int) lineKind {
	e := &r.entry
	const fieldsOfDocker = 3 // log, stream and time
	var found shipperRecord
	if e.Raw("MESSAGE") == nil && (e.Raw("log") == nil || e.Raw("stream") == nil || len(e.fields) > fieldsOfDocker) {
		found.findLineAndSource(object, "")
		r.wrapper.hasShipperLabels = len(e.fields) > 1 || found.nested
	}
	if found.source != nil {
		r.wrapper.source = found.source
	}

	if text := e.Text("log"); text != nil && e.Raw("log")[0] == '"' {
		r.wrapper.isoTime = e.Text("time")
		return r.parseContainerRecord(text, isDockerFragment(text), depth)
	}

	if text := e.Text("MESSAGE"); e.Raw("MESSAGE") != nil {
		r.wrapper.source, r.wrapper.program = e.Text("_HOSTNAME"), e.Text("SYSLOG_IDENTIFIER")
		r.wrapper.pid = e.Text("_PID")
		r.wrapper.unixMicros = e.Text("__REALTIME_TIMESTAMP")
		if text == nil { // Without --all, journalctl leaves out messages of more than 4096 bytes.
			return tooLong
		}
		if bytes.HasPrefix(e.Raw("MESSAGE"), []byte("[")) {
			text = fromByteArray(text)
		}
		return r.unwrap(text, depth+1)
	}

	if len(found.line) > 0 {
		return r.unwrap(found.line, depth+1)
	}
	return notUnderstood
}

// fromByteArray decodes an array such as [104,105], which journalctl writes for messages that contain control
// characters.
func fromByteArray(array []byte) []byte {
	var text []byte
	for number := range bytes.SplitSeq(array[1:], []byte(",")) {
		text = append(text, byte(LeadingNumber(bytes.TrimSpace(number))&0xff))
	}
	return text
}

// dockerSplitSize is the size in bytes at which Docker splits long lines.
const dockerSplitSize = 16 << 10

// isDockerFragment reports whether text continues in the next record. Log shippers strip the line break from
// complete lines too. Characters are counted because Docker replaces each invalid byte with a longer character.
func isDockerFragment(text []byte) bool {
	return len(text) >= dockerSplitSize && utf8.RuneCount(text) <= dockerSplitSize && text[len(text)-1] != '\n'
}

// parseContainerRecord parses what a container runtime has logged: a line, or a fragment of one.
func (r *reader) parseContainerRecord(text []byte, continues bool, depth int) lineKind {
	switch {
	case continues:
		return r.bufferFragment(text)
	case len(r.fragments) > 0 || r.fragmentsTooLong:
		return r.joinFragments(text)
	}
	return r.unwrap(bytes.TrimRight(text, "\r\n"), depth+1)
}

// bufferFragment buffers a fragment of a line that the container runtime has split.
func (r *reader) bufferFragment(part []byte) lineKind {
	r.fragmentsTooLong = r.fragmentsTooLong || len(r.fragments)+len(part) > MaxLineBytes
	if !r.fragmentsTooLong {
		r.fragments = append(r.fragments, part...)
	}
	return noEntry
}

// joinFragments appends the last fragment of a split line and parses the complete line.
func (r *reader) joinFragments(last []byte) lineKind {
	r.bufferFragment(last)
	line, lost := r.fragments, r.fragmentsTooLong
	r.fragments, r.fragmentsTooLong = nil, false
	if lost {
		return tooLong
	}
	return r.unwrap(bytes.TrimRight(line, "\r\n"), maxWrapperDepth)
}

// cutWord returns the first word, and what follows the spaces after it.
func cutWord(text []byte) (word, rest []byte) {
	end := 0
	for end < len(text) && text[end] != ' ' && text[end] != '\t' {
		end++
	}
	next := end
	for next < len(text) && (text[next] == ' ' || text[next] == '\t') {
		next++
	}
	return text[:end], text[next:]
}

// hasShape reports whether text starts with the pattern shape, in which 0 matches any digit.
func hasShape(text []byte, shape string) bool {
	if len(text) < len(shape) {
		return false
	}
	for i := range len(shape) {
		if text[i] != shape[i] && (shape[i] != '0' || !isDigit(text[i])) {
			return false
		}
	}
	return true
}

func isISOTime(word []byte) bool { return hasShape(word, "0000-00-00T00:00:00") }

// isAddress reports whether a word looks like an IP address.
func isAddress(word []byte) bool {
	other := func(c rune) bool { return !strings.ContainsRune("0123456789abcdef.:", c) }
	return (bytes.Count(word, []byte(".")) == 3 || bytes.Contains(word, []byte("::"))) && !bytes.ContainsFunc(word, other)
}

// parseTime parses an RFC 3339 timestamp, with or without the colon in its offset, or a Unix time in seconds.
// It returns the zero time for anything else.
func parseTime(text []byte) time.Time {
	var at time.Time
	if !isISOTime(text) {
		seconds, err := strconv.ParseFloat(string(text), 64)
		if err != nil || !(seconds > 0 && seconds < 1e10) {
			return at
		}
		return validUTC(time.UnixMicro(int64(seconds * 1e6)))
	}

	if sign := text[len(text)-5]; sign == '+' || sign == '-' {
		at, _ = time.Parse("2006-01-02T15:04:05Z0700", string(text)) // It is zero after an error.
	} else if err := at.UnmarshalText(text); err != nil {
		return time.Time{}
	}
	return validUTC(at)
}

// validUTC converts a time to UTC. It returns the zero time for a value so extreme that subtracting times
// could overflow.
func validUTC(at time.Time) time.Time {
	if seconds := at.Unix(); seconds < 0 || seconds > 1<<32 {
		return time.Time{}
	}
	return at.UTC()
}

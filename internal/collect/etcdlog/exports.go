package etcdlog

import (
	"bytes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// The start of a zap entry: unescaped, and inside a JSON string.
var (
	entryStart       = []byte(`{"level":`)
	entryStartInJSON = []byte(`"{\"level\":`)
)

// parseInputLine parses one input line. It can contain many entries if it comes from a log export or if the
// line breaks were lost.
func (r *reader) parseInputLine(line []byte) {
	if bytes.Count(line, entryStartInJSON) > 1 {
		r.extractFields(line)
		return
	}

	for part := range bytes.SplitSeq(line, []byte("\r")) {
		endOfFirst := endOfFirstTextEntry
		if bytes.Contains(part, entryStart) {
			endOfFirst = endOfFirstEntry
		}

		for len(part) > 0 {
			end := endOfFirst(part)
			r.parseSegment(part[:end])
			part = part[end:]
		}
	}
}

func (r *reader) parseSegment(text []byte) {
	if o := r.parseLine(text); o != notUnderstood || !r.extractFields(text) {
		r.classifyAndCount(o, text)
	}
}

// parseExportedLine parses a log line that was embedded in a JSON or CSV export. The export's labels, such as
// the pod name, are not available for it.
func (r *reader) parseExportedLine(text []byte) {
	r.counts.Exported++
	r.classifyAndCount(r.parseLine(text), text)
}

// classifyAndCount adds a line of kind o to the counts. A line that etcd did not write is first offered to
// the handleOther callback, because it may still be about etcd.
func (r *reader) classifyAndCount(o lineKind, text []byte) {
	message := r.wrapper.message
	if message == nil {
		message = text
	}
	if (o == notUnderstood || o == fromOther) && r.handleOther(text, message) {
		o = fromOther
	}

	if o == notUnderstood && warningPattern.Match(text) {
		r.counts.Missed++
	}
	r.count(o)
}

// parseMultiline parses a multi-line field of an export, such as a whole log or an entry with its stack trace.
func (r *reader) parseMultiline(text []byte, depth int) lineKind {
	common := r.wrapper
	for line := range bytes.Lines(text) {
		line = bytes.TrimRight(line, "\r\n")
		r.wrapper, r.entry.NoLevel, r.entry.CutOff = common, false, false
		r.classifyAndCount(r.unwrap(line, depth), line)
	}
	return noEntry
}

// warningPattern matches warning and error levels and the wording of etcd's warnings, regardless of how an
// export has quoted them.
var warningPattern = lazyregexp.New(`took too long|slow fdatasync|sync duration of|heartbeat on time|\b[WEC] \| |` +
	`level.{1,16}(warn|error|fatal|panic)|(warn|error|fatal|panic)(\s|\\+t)+\w+/\w+\.go:\d`)

// endOfFirstTextEntry is like endOfFirstEntry, for the text format of etcd 3.4. It skips quoted text, because a
// logged key can look like an entry.
func endOfFirstTextEntry(text []byte) int {
	begun := false
	for i, quoted := range entryOffsets(text) {
		if quoted || !isTextEntry(text[i:]) {
			continue
		}
		if begun {
			return i
		}
		begun = true
	}
	return len(text)
}

// endOfFirstEntry returns the offset at which the first JSON entry ends if another entry follows it, and
// otherwise len(text).
func endOfFirstEntry(text []byte) int {
	first := bytes.Index(text, entryStart)
	if first < 0 {
		return len(text)
	}
	next := bytes.Index(text[first+1:], entryStart)
	if next < 0 {
		return len(text)
	}

	next += first + 1
	if brace := bytes.LastIndexByte(text[:next], '}'); brace > first {
		return brace + 1
	}
	return next
}

// extractFields parses the entries in the quoted fields of an exported line, and reports whether it found any.
func (r *reader) extractFields(line []byte) (found bool) {
	for field := range quotedFields(bytes.TrimRight(line, "\r\n")) {
		if containsEntry(field) {
			r.parseExportedLine(field)
			found = true
		}
	}
	return found
}

func containsEntry(field []byte) bool {
	for range entryOffsets(field) {
		return true
	}
	return bytes.Contains(field, entryStart) || bytes.Contains(field, slowRequestMarker)
}

var podLabel = lazyregexp.New(`\b(?:pod|pod_name)"?[=:] ?"([^"]+)"`)

// podFromLabels returns the pod name from Loki or Fluent Bit labels, or nil if there is none.
func podFromLabels(labels []byte) []byte {
	if match := podLabel.FindSubmatch(labels); match != nil {
		return match[1]
	}
	return nil
}

// setSourceFromPrefix sets the entry's source to the pod, host or file named in a prefix that a tool such as stern or
// grep has added. It takes the last word that is not a number, a time or the program name.
func (r *reader) setSourceFromPrefix(prefix []byte) {
	if r.wrapper.source != nil {
		return
	}
	if r.wrapper.source = podFromLabels(prefix); r.wrapper.source != nil {
		return
	}

	for word := range bytes.FieldsSeq(prefix) {
		word, _, _ = bytes.Cut(word, []byte(":"))
		if sourceName.Match(word) && string(word) != "etcd" {
			r.wrapper.source = word
		}
	}
}

var sourceName = lazyregexp.New(`^[a-z./][\w./-]+$`)

package etcdlog

import (
	"bytes"
	"regexp"

	"github.com/go-json-experiment/json/jsontext"
)

// The beginning of an entry of zap: as it is, in a string of JSON, and in a field of CSV.
var (
	entryStart  = []byte(`{"level":`)
	startInJSON = []byte(`"{\"level\":`)
	startInCSV  = []byte(`"{""level"":`)
)

// physicalLine reads a line of the input, which holds many entries if it is an export or if the line
// breaks were lost.
func (r *reader) physicalLine(line []byte) {
	if bytes.Count(line, startInJSON) > 1 {
		r.extract(line)
		return
	}

	for part := range bytes.SplitSeq(line, []byte("\r")) {
		endOfFirst := endOfFirstText
		if bytes.Contains(part, entryStart) {
			endOfFirst = endOfFirstEntry
		}

		for len(part) > 0 {
			end := endOfFirst(part)
			r.part(part[:end])
			part = part[end:]
		}
	}
}

func (r *reader) part(text []byte) {
	if o := r.line(text); o != notUnderstood || (!r.extract(text) && !r.extractFields(text)) {
		r.settle(o, text)
	}
}

// exported reads a line that was taken out of an export, without its labels.
func (r *reader) exported(text []byte) {
	r.counts.Exported++
	r.settle(r.line(text), text)
}

// settle counts a line. If it is not of etcd, it may still be about etcd.
func (r *reader) settle(o origin, text []byte) {
	message := r.wrapper.message
	if message == nil {
		message = text
	}
	if (o == notUnderstood || o == fromOther) && r.other(text, message) {
		o = fromOther
	}

	if o == notUnderstood && signOfTrouble.Match(text) {
		r.counts.Missed++
	}
	r.count(o)
}

// severalLines reads a field of an export that holds a whole log, or an entry with its stack trace.
func (r *reader) severalLines(text []byte, depth int) origin {
	common := r.wrapper
	for line := range bytes.Lines(text) {
		line = bytes.TrimRight(line, "\r\n")
		r.wrapper, r.entry.Bare, r.entry.CutOff = common, false, false
		r.settle(r.unwrap(line, depth), line)
	}
	return nothing
}

// signOfTrouble matches the levels and the words of etcd's warnings, however an export has quoted what is around them.
var signOfTrouble = regexp.MustCompile(`took too long|slow fdatasync|sync duration of|heartbeat on time|\b[WEC] \| |` +
	`level.{1,16}(warn|error|fatal|panic)|(warn|error|fatal|panic)(\s|\\+t)+\w+/\w+\.go:\d`)

// endOfFirstText is endOfFirstEntry for the text of etcd 3.4. A key may look like an entry, but is in quotes.
func endOfFirstText(text []byte) int {
	begun := false
	for i, quoted := range starts(text) {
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

// endOfFirstEntry returns the length of text, unless a second entry follows the first.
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

// extract reads the entries that are quoted in an export of any layout, and reports whether it has any.
func (r *reader) extract(line []byte) (found bool) {
	if _, field, ok := bytes.Cut(line, startInCSV); ok {
		entry, _ := cutField(field)
		r.exported(append(bytes.Clone(entryStart), entry...))
		return true
	}

	for {
		start := bytes.Index(line, startInJSON)
		if start < 0 {
			return found
		}
		end := start + endOfString(line[start:])

		text, _ := jsontext.AppendUnquote(nil, line[start:end]) // What is cut off is counted as such.
		r.exported(text)
		line, found = line[end:], true
	}
}

// extractFields is extract for entries that can only be recognised once their quotes are removed.
func (r *reader) extractFields(line []byte) (found bool) {
	for field := range quotedFields(line) {
		if holdsEntry(field) {
			r.exported(field)
			found = true
		}
	}
	return found
}

func holdsEntry(field []byte) bool {
	for range starts(field) {
		return true
	}
	return bytes.Contains(field, entryStart) || bytes.Contains(field, slowRequest)
}

var podLabel = regexp.MustCompile(`\b(?:pod|pod_name)"?[=:] ?"([^"]+)"`)

// podIn returns the pod among the labels of Loki or Fluent Bit, or nil.
func podIn(labels []byte) []byte {
	if match := podLabel.FindSubmatch(labels); match != nil {
		return match[1]
	}
	return nil
}

// nameSource finds the pod, host or file in the prefix of a tool such as stern or grep: the last word
// that is neither a number, a time nor the name of the program.
func (r *reader) nameSource(prefix []byte) {
	if r.wrapper.source != nil {
		return
	}
	if r.wrapper.source = podIn(prefix); r.wrapper.source != nil {
		return
	}

	for word := range bytes.FieldsSeq(prefix) {
		word, _, _ = bytes.Cut(word, []byte(":"))
		if sourceName.Match(word) && string(word) != "etcd" {
			r.wrapper.source = word
		}
	}
}

var sourceName = regexp.MustCompile(`^[a-z./][\w./-]+$`)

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
func (r *reader) physicalLine(line []byte, number int64) {
	if bytes.Count(line, startInJSON) > 1 {
		r.extract(line, number)
		return
	}

	for part := range bytes.SplitSeq(line, []byte("\r")) {
		for len(part) > 0 {
			end := endOfFirstEntry(part)
			r.part(part[:end], number)
			part = part[end:]
		}
	}
}

func (r *reader) part(text []byte, number int64) {
	o := r.line(text)
	if o == notUnderstood && r.extract(text, number) {
		return
	}

	message := r.wrapper.message
	if message == nil {
		message = text
	}
	if (o == notUnderstood || o == fromOther) && r.other(text, message) {
		o = fromOther
	}
	r.count(o, number)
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
func (r *reader) extract(line []byte, number int64) (found bool) {
	if _, field, ok := bytes.Cut(line, startInCSV); ok {
		r.counts.Exported++
		r.count(r.line(append(bytes.Clone(entryStart), bytes.ReplaceAll(field, []byte(`""`), []byte(`"`))...)), number)
		return true
	}

	for {
		start := bytes.Index(line, startInJSON)
		if start < 0 {
			return found
		}
		end := start + 1
		for ; end < len(line) && line[end] != '"'; end++ {
			if line[end] == '\\' {
				end++
			}
		}
		end = min(end+1, len(line))

		text, _ := jsontext.AppendUnquote(nil, line[start:end]) // What is cut off is counted as such.
		r.counts.Exported++
		r.count(r.line(text), number)
		line, found = line[end:], true
	}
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

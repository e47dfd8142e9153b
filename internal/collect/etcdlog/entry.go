// Package etcdlog parses the logs of etcd 3.4 to 3.7, in the formats in which users typically obtain them. It
// removes compression and log collector prefixes, and returns each etcd line as an Entry. The text format of
// etcd 3.4 is translated into the messages and fields of later releases.
package etcdlog

import (
	"bytes"
	"encoding/json/jsontext"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Level is the severity of an entry.
type Level int

// The log levels. Info also covers debug lines and lines without a level. Fatal also covers panics.
const (
	Info Level = iota
	Warn
	Error
	Fatal
)

// Entry is one line of etcd's log. Its byte slices hold untrusted text and are valid only until the next line
// is read.
type Entry struct {
	Source  []byte    // the host, pod or service in the prefix of the line; empty if it has none
	Time    time.Time // the line's timestamp, or else the previous entry's, or else zero
	NoZone  bool      // the timestamp had no time zone and was interpreted as UTC
	Level   Level
	NoLevel bool // the line states no level; Level is inferred from the message, or Info
	CutOff  bool // the end of the line is missing
	Message []byte

	fields    []field
	unescaped []byte // buffer for field values that had to be unescaped
}

// field is a member of a JSON object, or a part of a message in the text format.
type field struct {
	name, value []byte
	isJSON      bool
}

// Raw returns a field's value exactly as it appears in the line, or nil if the field is missing.
func (e *Entry) Raw(name string) []byte { return e.field(name).value }

// IsFieldCutOff reports whether the line was truncated before the end of the named field, so that its value is unknown.
func (e *Entry) IsFieldCutOff(name string) bool { return e.CutOff && !e.field(name).isJSON }

// Names returns the names of the fields, in the order of the line.
func (e *Entry) Names() []string {
	return lists.Map(e.fields, func(f field) string { return string(f.name) })
}

func (e *Entry) field(name string) field {
	for i := range e.fields {
		if string(e.fields[i].name) == name {
			return e.fields[i]
		}
	}
	return field{}
}

// Text returns a field without the quotes and escapes of JSON, or nil if it is missing or null.
func (e *Entry) Text(name string) []byte {
	f := e.field(name)
	if f.isJSON && string(f.value) == "null" {
		return nil
	}
	if !f.isJSON || f.value[0] != '"' {
		return f.value
	}
	if bytes.IndexByte(f.value, '\\') < 0 {
		return f.value[1 : len(f.value)-1]
	}

	start := len(e.unescaped)
	e.unescaped, _ = jsontext.AppendUnquote(e.unescaped, f.value) // The only possible error is invalid UTF-8, which is replaced.
	return e.unescaped[start:len(e.unescaped):len(e.unescaped)]
}

// Number returns the value of an integer field, or 0 if it is missing or not a number.
func (e *Entry) Number(name string) int64 { return LeadingNumber(e.Text(name)) }

// Duration returns the value of a duration field, or 0 if it is missing or invalid.
func (e *Entry) Duration(name string) time.Duration { return ParseDuration(e.Text(name)) }

// LeadingNumber returns the integer at the start of text, or 0 if there is none. It reads at most 15 digits,
// so that results can be summed without overflow.
func LeadingNumber(text []byte) int64 {
	var n int64
	for _, c := range text[:min(len(text), 15)] {
		if !isDigit(c) {
			break
		}
		n = n*10 + int64(c-'0')
	}
	return n
}

// ParseDuration parses a Go duration such as 1.5s, or a plain number of seconds, which programs that embed
// etcd may log. It returns 0 for invalid input and for durations longer than a month.
func ParseDuration(text []byte) time.Duration {
	const limit = 31 * 24 * time.Hour
	if len(text) == 0 {
		return 0
	}

	if isDigit(text[len(text)-1]) {
		seconds, err := strconv.ParseFloat(string(text), 64)
		if err != nil || seconds < 0 || seconds > limit.Seconds() {
			return 0
		}
		return time.Duration(seconds * float64(time.Second))
	}

	d, err := time.ParseDuration(string(text))
	if err != nil || d < 0 || d > limit {
		return 0
	}
	return d
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// parseLevel parses a zap or capnslog level name.
func parseLevel(word []byte) (level Level, ok bool) {
	switch string(word) {
	case "info", "debug", "INFO", "DEBUG", "I", "D", "N", "T":
		return Info, true
	case "warn", "WARN", "W":
		return Warn, true
	case "error", "ERROR", "E":
		return Error, true
	case "fatal", "panic", "dpanic", "FATAL", "PANIC", "C":
		return Fatal, true
	}
	return Info, false
}

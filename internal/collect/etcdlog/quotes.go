package etcdlog

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"iter"
)

// entryOffsets yields each offset at which an entry begins with a timestamp or escaped JSON, and whether that
// offset is inside quotes.
func entryOffsets(line []byte) iter.Seq2[int, bool] {
	return func(yield func(int, bool) bool) {
		quoted := false
		for i := 0; i < len(line); i++ {
			switch c := line[i]; {
			case c == '\\':
				i++
			case c == '"':
				quoted = !quoted
			case (c == '2' && beginsEntry(line[i:])) || (c == 'r' && hasShape(line[i:], raftStampShape)),
				c == '{' && hasAnyPrefix(line[i:], `{""level"":`, `{\"level\":`):
				if !yield(i, quoted) {
					return
				}
			}
		}
	}
}

// beginsInQuotes reports whether the first entry in a line is inside a quoted field of an export, where the
// entry's own quotes are escaped.
func beginsInQuotes(line []byte) bool {
	for _, quoted := range entryOffsets(line) {
		return quoted
	}
	return false
}

// quotedFields yields the unescaped contents of each quoted string in a JSON, logfmt or CSV line. It
// recognises CSV by its doubled quotes.
func quotedFields(line []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		inCSV := false
		for start := bytes.IndexByte(line, '"'); start >= 0; start = bytes.IndexByte(line, '"') {
			line = line[start:]

			var field []byte
			if !inCSV {
				end := endOfString(line)
				inCSV = bytes.HasPrefix(line[end:], []byte(`"`))
				if !inCSV {
					field, line = unquoted(line[:end]), line[end:]
				}
			}
			if inCSV {
				field, line = cutCSVField(line[1:])
			}

			if !yield(field) {
				return
			}
		}
	}
}

// endOfString returns the length of the JSON string at the start of text, or len(text) if the string is not
// terminated.
func endOfString(text []byte) int {
	end := 1
	for ; end < len(text) && text[end] != '"'; end++ {
		if text[end] == '\\' {
			end++
		}
	}
	return min(end+1, len(text))
}

// unquoted decodes a JSON string. If text is not valid JSON, such as a CSV field that contains tabs, it only
// strips the quotes. A string that is cut off is decoded as far as it goes.
func unquoted(text []byte) []byte {
	decoded, err := jsontext.AppendUnquote(nil, text)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return bytes.TrimSuffix(text[1:], []byte(`"`))
	}
	return decoded
}

// cutCSVField parses a quoted CSV field and returns it with the rest of the line. text starts just after the
// opening quote.
func cutCSVField(text []byte) (field, rest []byte) {
	for {
		before, after, _ := bytes.Cut(text, []byte(`"`))
		field = append(field, before...)
		if !bytes.HasPrefix(after, []byte(`"`)) {
			return field, after
		}
		field, text = append(field, '"'), after[1:]
	}
}

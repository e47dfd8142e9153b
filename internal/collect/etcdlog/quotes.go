package etcdlog

import (
	"bytes"
	"iter"

	"github.com/go-json-experiment/json/jsontext"
)

// starts yields the places at which an entry begins with its time or with escaped JSON, and whether a quote is open there.
func starts(line []byte) iter.Seq2[int, bool] {
	return func(yield func(int, bool) bool) {
		quoted := false
		for i := 0; i < len(line); i++ {
			switch c := line[i]; {
			case c == '\\':
				i++
			case c == '"':
				quoted = !quoted
			case (c == '2' && beginsEntry(line[i:])) || (c == 'r' && hasShape(line[i:], raftStamp)),
				c == '{' && hasAnyPrefix(line[i:], `{""level"":`, `{\"level\":`):
				if !yield(i, quoted) {
					return
				}
			}
		}
	}
}

// beginsInQuotes reports whether the first entry of a line is a field of an export, in which its own quotes are escaped.
func beginsInQuotes(line []byte) bool {
	for _, quoted := range starts(line) {
		return quoted
	}
	return false
}

// quotedFields yields what is between the quotes of a line of JSON, logfmt or CSV. Only CSV doubles its quotes.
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
				field, line = cutField(line[1:])
			}

			if !yield(field) {
				return
			}
		}
	}
}

// endOfString returns the length of the string of JSON with which text begins, or that of text if it is cut off.
func endOfString(text []byte) int {
	end := 1
	for ; end < len(text) && text[end] != '"'; end++ {
		if text[end] == '\\' {
			end++
		}
	}
	return min(end+1, len(text))
}

// unquoted decodes a string of JSON. Anything else, such as a field of CSV with tabs, only loses its quotes.
func unquoted(text []byte) []byte {
	decoded, err := jsontext.AppendUnquote(nil, text)
	if err != nil {
		return bytes.TrimSuffix(text[1:], []byte(`"`))
	}
	return decoded
}

// cutField returns the field of CSV whose opening quote precedes text, and what follows it.
func cutField(text []byte) (field, rest []byte) {
	for {
		before, after, _ := bytes.Cut(text, []byte(`"`))
		field = append(field, before...)
		if !bytes.HasPrefix(after, []byte(`"`)) {
			return field, after
		}
		field, text = append(field, '"'), after[1:]
	}
}

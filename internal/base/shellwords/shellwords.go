// Package shellwords reads a command line as a shell would, but runs and expands nothing.
package shellwords

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// These limits bound the memory for one command, which takes many times its length.
const (
	maxCommandBytes = 8 << 20
	maxCommandWords = 100_000
)

// wordSplitter splits a command into words.
type wordSplitter struct {
	rest   string // input that has not been consumed yet
	words  []string
	word   strings.Builder
	inWord bool // true inside a word, even an empty one such as ''
}

// Split returns the words of the first command in text, and the command's length in bytes including its
// line break. As in a shell, words can be quoted with '...', "...", $'...' or a backslash, and a quoted line
// break is part of the word. Nothing is expanded, and words need not be valid UTF-8. On error, length is the
// offset of the invalid construct.
func Split(text string) (words []string, length int, err error) {
	isCut := len(text) > maxCommandBytes
	text = text[:min(len(text), maxCommandBytes)]

	s := wordSplitter{rest: text}
	for s.rest != "" && !s.skip("\n", "\r\n") {
		start := len(text) - len(s.rest)
		switch {
		case len(s.words) > maxCommandWords:
			err = fmt.Errorf("the command has more than %d words", maxCommandWords)
		case s.skip(" ", "\t"):
			s.endWord()
		case !s.inWord && s.skip("#"):
			comment, _, _ := strings.Cut(s.rest, "\n")
			s.skip(comment)
		case s.rest == `\`:
			err = errors.New("unexpected backslash at the end of the input")
		case s.skip("\\\n", "\\\r\n"): // the line continues
		case s.skip("'"):
			err = s.readQuoted("'")
		case s.skip(`"`):
			err = s.readQuoted(`"`)
		case s.skip("$'"):
			err = s.readANSIQuoted()
		default:
			s.skip(`\`) // a backslash escapes the next byte
			s.takeByte()
		}
		if isCut && s.rest == "" {
			err = fmt.Errorf("the command is longer than %d MiB, or a quote is unterminated", maxCommandBytes>>20)
		}
		if err != nil {
			return nil, start, err
		}
	}

	s.endWord()
	return s.words, len(text) - len(s.rest), nil
}

// skip consumes the first of the prefixes that matches the remaining input, and reports whether any matched.
func (s *wordSplitter) skip(prefixes ...string) bool {
	for _, p := range prefixes {
		if rest, found := strings.CutPrefix(s.rest, p); found {
			s.rest = rest
			return true
		}
	}
	return false
}

// takeByte moves the next input byte into the current word.
func (s *wordSplitter) takeByte() {
	s.word.WriteByte(s.rest[0])
	s.rest, s.inWord = s.rest[1:], true
}

// endWord finishes the current word, if there is one.
func (s *wordSplitter) endWord() {
	if s.inWord {
		s.words = append(s.words, s.word.String())
	}
	s.word.Reset()
	s.inWord = false
}

// readQuoted reads the rest of a '...' or "..." string. A backslash is literal in single quotes, and escapes only
// a few characters in double quotes.
func (s *wordSplitter) readQuoted(quote string) error {
	s.inWord = true
	for s.rest != "" {
		switch {
		case s.skip(quote):
			return nil
		case quote == "'":
			s.takeByte()
		case s.skip("\\\n"): // the line continues
		default:
			if len(s.rest) > 1 && strings.Contains("\"\\$`", s.rest[1:2]) {
				s.skip(`\`)
			}
			s.takeByte()
		}
	}
	return fmt.Errorf("unterminated %s quote", quote)
}

// readANSIQuoted reads the rest of a $'...' string, decoding escape sequences such as \n. `printf %q` produces this
// form of quoting.
func (s *wordSplitter) readANSIQuoted() error {
	s.inWord = true
	for s.rest != "" {
		switch {
		case s.skip("'"):
			return nil
		case s.rest[0] != '\\':
			s.takeByte()
		case s.skip(`\"`):
			s.word.WriteByte('"')
		case s.skip(`\?`):
			s.word.WriteByte('?')
		case s.skip(`\E`, `\e`):
			s.word.WriteByte(0x1b)
		default:
			c, wide, tail, err := strconv.UnquoteChar(s.rest, '\'')
			if err != nil {
				return fmt.Errorf("%.4q is not an escape sequence", s.rest)
			}
			if wide {
				s.word.WriteRune(c)
			} else {
				s.word.WriteByte(byte(c))
			}
			s.rest = tail
		}
	}
	return errors.New("unterminated $' quote")
}

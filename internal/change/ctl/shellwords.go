package ctl

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// splitter splits a command into words.
type splitter struct {
	rest  string // of the text
	words []string
	word  strings.Builder
	begun bool // inside a word, possibly an empty one: ''
}

// SplitWords returns the words of the first command in a text, and the length of the command
// with its line break. Like in a shell, words are quoted with '...', "...", $'...' or a
// backslash, and quoted line breaks belong to the word. There are no expansions. Words keep
// their bytes, which need not be UTF-8. With an error, the length is that of the text before
// the mistake.
func SplitWords(text string) (words []string, length int, err error) {
	s := splitter{rest: text}
	for s.rest != "" && !s.skip("\n", "\r\n") {
		start := len(text) - len(s.rest)
		switch {
		case s.skip(" ", "\t"):
			s.end()
		case !s.begun && s.skip("#"):
			comment, _, _ := strings.Cut(s.rest, "\n")
			s.skip(comment)
		case s.rest == `\`:
			err = errors.New("unexpected backslash at the end of the input")
		case s.skip("\\\n", "\\\r\n"): // the line continues
		case s.skip("'"):
			err = s.quoted("'")
		case s.skip(`"`):
			err = s.quoted(`"`)
		case s.skip("$'"):
			err = s.ansi()
		default:
			s.skip(`\`) // it quotes the next byte
			s.take()
		}
		if err != nil {
			return nil, start, err
		}
	}

	s.end()
	return s.words, len(text) - len(s.rest), nil
}

// skip reports whether the rest begins with one of the prefixes, and removes that.
func (s *splitter) skip(prefixes ...string) bool {
	for _, p := range prefixes {
		if rest, found := strings.CutPrefix(s.rest, p); found {
			s.rest = rest
			return true
		}
	}
	return false
}

// take adds the next byte to the word.
func (s *splitter) take() {
	s.word.WriteByte(s.rest[0])
	s.rest, s.begun = s.rest[1:], true
}

// end ends the current word, if there is one.
func (s *splitter) end() {
	if s.begun {
		s.words = append(s.words, s.word.String())
	}
	s.word.Reset()
	s.begun = false
}

// quoted handles '...' and "...", in which a backslash quotes only a few characters.
func (s *splitter) quoted(quote string) error {
	s.begun = true
	for s.rest != "" {
		switch {
		case s.skip(quote):
			return nil
		case quote == "'":
			s.take()
		case s.skip("\\\n"): // the line continues
		default:
			if len(s.rest) > 1 && strings.Contains("\"\\$`", s.rest[1:2]) {
				s.skip(`\`)
			}
			s.take()
		}
	}
	return fmt.Errorf("unterminated %s quote", quote)
}

// ansi handles $'...', in which \n is a line break. `printf %q` writes values like this.
func (s *splitter) ansi() error {
	s.begun = true
	for s.rest != "" {
		switch {
		case s.skip("'"):
			return nil
		case s.rest[0] != '\\':
			s.take()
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

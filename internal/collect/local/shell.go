package local

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file is no shell. It finds the words of simple commands, and leaves unknown whatever would have to be run.

var (
	// keywords may stand before a command.
	keywords = []string{"if", "then", "elif", "else", "while", "until", "do", "{", "!"}
	// changers change variables in ways that the script does not show.
	changers = []string{".", "source", "eval", "unset", "read", "for", "alias", "command", "builtin"}
	// declarers take assignments as their arguments.
	declarers = []string{"export", "declare", "typeset", "readonly", "local"}
)

// etcdInScript finds the command that runs etcd. If there are several, as in the branches of an if, the last is
// presumed.
func etcdInScript(text host.Word, env *environment) (found launch, ok bool) {
	const maxLaunches = 8
	s, launches, scripted := newScript(text, env), 0, false
	for s.rest != "" && launches < maxLaunches {
		command := s.command()
		for len(command) > 0 && slices.Contains(keywords, command[0].Text) {
			command, scripted = command[1:], true
		}

		if its, runs := etcdInCommand(command, env); runs {
			its.scripted = scripted
			found, ok, launches = its, true, launches+1
			env.presumed = true // for any further one
		} else if len(command) > 0 && !s.assign(command, scripted) {
			scripted = true
		}
	}
	return found, ok
}

// assign follows what a command does to variables, and returns false if it does more. After such a command, we no
// longer know which of the others are run.
func (s *script) assign(command []host.Word, conditional bool) bool {
	first := slices.IndexFunc(command, func(w host.Word) bool { return !isAssignment(w) })
	switch {
	case first < 0:
	case command[first].Text == "set":
		return true
	case !slices.Contains(declarers, command[first].Text):
		s.env.presumed = s.env.presumed || command[first].Unresolved || slices.Contains(changers, command[first].Text)
		return false
	}

	exported := command[0].Text == "export"
	for _, w := range command {
		switch name, _, _ := strings.Cut(w.Text, "="); {
		case !isAssignment(w):
			s.env.presumed = s.env.presumed || w.Unresolved || strings.HasPrefix(w.Text, "-")
		case conditional, !exported && (strings.HasPrefix(name, "ETCD_") || strings.HasSuffix(strings.ToUpper(name), "_PROXY")):
			s.env.setUnknown(w.Origin, name)
		default:
			s.env.set(w)
		}
	}
	return true
}

// script is the part of a text for a shell that is still to be read.
type script struct {
	wordBuilder

	rest       string
	env        *environment
	quoted     bool // within double quotes
	redirected bool // the next word is a file, not an argument
}

func newScript(text host.Word, env *environment) *script {
	return &script{wordBuilder: wordBuilder{at: text.Origin}, rest: text.Text, env: env}
}

// take returns the next bytes.
func (s *script) take(n int) string {
	taken := s.rest[:min(n, len(s.rest))]
	s.rest, s.at.Line = s.rest[len(taken):], s.at.Line+strings.Count(taken, "\n")
	return taken
}

// takeUntil returns the text before the next end, and passes over both.
func (s *script) takeUntil(end string) string {
	before, _, _ := strings.Cut(s.rest, end)
	s.take(len(before) + len(end))
	return before
}

// takeWhile returns the next bytes that are among these.
func (s *script) takeWhile(among string) string {
	return s.take(len(s.rest) - len(strings.TrimLeft(s.rest, among)))
}

// command returns the words up to the next operator, without redirections.
func (s *script) command() []host.Word {
	s.words = nil
	for s.rest != "" {
		switch c := s.take(1); {
		case c == `\`:
			s.escape()
		case c == "$":
			s.substitute()
		case c == "`":
			s.add(unresolved)
			s.takeUntil("`")
		case c == `"`:
			s.quoted = !s.quoted
			s.add("")
		case s.quoted:
			s.add(c)
		case c == "'":
			s.add("")
			s.add(s.takeUntil("'"))
		case c == " ", c == "\t":
			s.endWord()
		case c == "#" && !s.begun:
			s.takeUntil("\n")
			return s.words
		case c == "<", c == ">", c == "&" && strings.HasPrefix(s.rest, ">"):
			s.redirect(c)
		case strings.Contains("\n;&|()", c):
			s.endWord()
			s.env.presumed = s.env.presumed || (c == "(" && len(s.words) > 0) // It is a function, or an array.
			return s.words
		case strings.Contains("*?~", c), c == "{" && !strings.HasPrefix(s.rest, " "):
			s.add(unresolved)
		default:
			s.add(c)
		}
	}
	s.endWord()
	return s.words
}

func (s *script) endWord() {
	if s.begun && s.redirected {
		s.redirected = false
		s.drop()
	}
	s.end()
}

func (s *script) escape() {
	switch next := s.take(1); {
	case next == "\n":
	case s.quoted && !strings.Contains("$`\"\\", next):
		s.add(`\` + next)
	default:
		s.add(next)
	}
}

const digits = "0123456789"

func (s *script) redirect(first string) {
	if strings.Trim(s.text.String(), digits) == "" && !s.redirected { // It is the number of a descriptor.
		s.drop()
	}
	s.endWord()

	// The lines of a here-document would pass for commands.
	operator := first + s.takeWhile("<>&|")
	s.redirected, s.env.presumed = true, s.env.presumed || strings.HasPrefix(operator, "<<")
}

// substitute reads what follows a dollar sign. Only the value of a variable that we have is known.
func (s *script) substitute() {
	s.add("")
	name := s.takeWhile("ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz" + digits)
	switch {
	case name != "":
	case strings.HasPrefix(s.rest, "{"):
		name = s.takeUntil("}")[1:]
		s.env.presumed = s.env.presumed || strings.ContainsAny(name, "={") // It assigns, or has others in it.
	case strings.HasPrefix(s.rest, "("):
		for depth := 0; s.rest != ""; {
			c := s.take(1)
			if depth += strings.Count(c, "(") - strings.Count(c, ")"); depth == 0 {
				break
			}
		}
	}

	value, alone := s.env.reference(name, false), s.text.Len() == 0
	if (alone || strings.HasSuffix(s.text.String(), "=")) && value.Origin.Line > 0 {
		s.origin = value.Origin
	}
	switch {
	case s.quoted, value.Text != "" && !strings.ContainsAny(value.Text, " \t\n*?"):
		s.add(value.Text)
	case !alone && value.Text == "":
	case !alone, strings.ContainsAny(value.Text, "*?"):
		s.add(unresolved)
	default:
		s.addFields(value)
	}
}

// addFields adds the words of a variable without quotes, the last of which may go on.
func (s *script) addFields(value host.Word) {
	s.drop()
	for field := range strings.FieldsSeq(value.Text) {
		s.endWord()
		s.add(field)
		if value.Origin.Line > 0 {
			s.origin = value.Origin
		}
	}
}

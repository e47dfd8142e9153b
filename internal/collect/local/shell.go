package local

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file is no shell. It follows the little syntax that it lists, and anything else before etcd makes all settings
// unknown. It then reads on, because the likely settings still lead to the member.

var (
	// keywords may stand before a command. Loops can change a variable after its use, so they are not understood.
	keywords = []string{"if", "then", "elif", "else", "fi", "{", "}", "!"}
	loops    = []string{"while", "until", "do"}
	// separators end a command that runs in the shell itself, and not in a copy of it.
	separators = []string{"", "\n", ";", "&&", "||"}
	// inertCommands change no variable. Any other name may be a builtin that does.
	inertCommands = slices.Concat(plainPrograms, strings.Fields(": [ cat cd cp etcdctl etcdutl exit false install ln mv touch ulimit umask"))

	// plainOption matches the options of a shell that change neither words nor variables.
	plainOption  = regexp.MustCompile(`^([-+][ceuvx]*o?|errexit|nounset|pipefail|xtrace)$`)
	scriptOption = regexp.MustCompile(`^-\w*c\w*$`)
	// shellVariable matches those to which the shell itself gives a meaning or a value.
	shellVariable = regexp.MustCompile(`^(_|IFS|PS4|(OLD)?PWD|S?RANDOM|SECONDS|LINENO|E?UID|PPID|BASH\w*)$`)

	// These match the substitutions that assign nothing, and whose end is certain.
	plainParameter = regexp.MustCompile(`^\w+((:?[-+?]|[#%])[\w.,:/*#%-]*)?$`)
	plainCommand   = regexp.MustCompile(`^\(([^()'"\\#]|'[^'()]*'|"[^"()\\]*")*\)$`)
)

// etcdInScript finds the command that runs etcd. If there are several, as in the branches of an if, the last is
// presumed.
func etcdInScript(text host.Word, env *environment) (found launch, ok bool) {
	const maxLaunches = 8
	s, launches, scripted := newScript(text, env), 0, false
	for s.rest != "" && launches < maxLaunches {
		command, operator := s.command()
		env.presumeUnless(operator != "(" && !s.quoted)
		for len(command) > 0 && slices.Contains(slices.Concat(keywords, loops), command[0].Text) {
			env.presumeUnless(slices.Contains(keywords, command[0].Text))
			command, scripted = command[1:], true
		}

		if its, runs := etcdInCommand(command, env); runs {
			its.scripted = scripted
			found, ok = its, true
			launches++
			env.presumed = true // for any further one
			continue
		}

		if len(command) > 0 && !s.follow(command, scripted || s.conditional) {
			scripted = true
		}
		s.separate(command, operator)
	}
	return found, ok
}

// separate notes what the operator after a command means for the later ones.
func (s *script) separate(command []host.Word, operator string) {
	s.env.presumeUnless(slices.Contains(separators, operator))

	mayFail := slices.ContainsFunc(command, func(w host.Word) bool { return w.Unresolved })
	if operator == "||" || (operator == "&&" && mayFail) {
		s.conditional = true
	}
}

// follow notes what a command does to variables, and returns false if it does more. After such a command, we no
// longer know which of the others are run.
func (s *script) follow(command []host.Word, conditional bool) bool {
	first := slices.IndexFunc(command, func(w host.Word) bool { return !isAssignment(w) })
	switch name := command[0].Text; {
	case first < 0:
		s.assign(command, false, conditional)
	case name == "export":
		s.assign(command[1:], true, conditional)
	case name == "set":
		for _, option := range command[1:] {
			s.env.presumeUnless(plainOption.MatchString(option.Text))
		}
	default:
		// A program has its own variables, but an assignment before a builtin may last.
		isProgram := strings.HasPrefix(command[first].Text, "/")
		s.env.presumeUnless(isProgram || slices.Contains(inertCommands, name))
		return false
	}
	return true
}

func (s *script) assign(assignments []host.Word, exported, conditional bool) {
	for _, w := range assignments {
		name, _, hasValue := strings.Cut(w.Text, "=")
		readByEtcd := strings.HasPrefix(name, "ETCD_") || strings.HasSuffix(strings.ToUpper(name), "_PROXY")
		switch {
		case !variableName.MatchString(name), shellVariable.MatchString(name):
			s.env.presumed = true
		case !hasValue:
		case conditional, readByEtcd && !exported:
			s.env.setUnknown(w.Origin, name)
		default:
			s.env.set(w)
		}
	}
}

// script is the part of a text for a shell that is still to be read.
type script struct {
	wordBuilder

	rest        string
	env         *environment
	assigned    map[string]bool // by earlier words of the command
	quoted      bool            // within double quotes
	redirected  bool            // the next word is a file, not an argument
	conditional bool            // later commands may be skipped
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
	before, _, found := strings.Cut(s.rest, end)
	s.env.presumeUnless(found || end == "\n")
	s.take(len(before) + len(end))
	return before
}

// takeWhile returns the next bytes that are among these.
func (s *script) takeWhile(among string) string {
	return s.take(len(s.rest) - len(strings.TrimLeft(s.rest, among)))
}

// command returns the words up to the next operator, without redirections.
func (s *script) command() (_ []host.Word, operator string) {
	s.words, s.assigned = nil, map[string]bool{}
	for s.rest != "" {
		switch c := s.take(1); {
		case c == `\`:
			s.escape()
		case c == "$":
			s.substitute()
		case c == "`":
			s.add(unresolved)
			s.env.presumeUnless(!strings.Contains(s.takeUntil("`"), `\`))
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
			return s.words, "\n"
		case c == "<", c == ">", c == "&" && strings.HasPrefix(s.rest, ">"):
			s.redirect(c)
		case strings.Contains("\n;&|()", c):
			s.endWord()
			return s.words, c + s.takeWhile("&|")
		default:
			s.addUnquoted(c)
		}
	}
	s.endWord()
	return s.words, ""
}

// addUnquoted adds a character that may begin a pattern, or a list in braces.
func (s *script) addUnquoted(c string) {
	spaceFollows := s.rest != "" && strings.Contains(" \t\n", s.rest[:1])
	wholeWord := !s.begun && spaceFollows
	switch {
	case wholeWord && (c == "{" || c == "["):
		s.add(c)
	case c == "{":
		s.env.presumed = true
		s.add(unresolved)
	case c == "[" && strings.HasSuffix(s.text.String(), "://"): // No file matches an IPv6 URL.
		s.add(c)
	case strings.Contains("*?[~", c):
		s.add(unresolved)
	default:
		s.add(c)
	}
}

func (s *script) endWord() {
	if s.begun && s.redirected {
		s.redirected = false
		s.drop()
	}
	if name, _, ok := strings.Cut(s.text.String(), "="); ok {
		s.assigned[name] = true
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

// parameter reads what follows a dollar sign, and returns the name of the variable if it is no more than that.
func (s *script) parameter() string {
	name := s.takeWhile("ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz" + digits)
	switch {
	case name != "":
	case strings.HasPrefix(s.rest, "{"):
		name = s.takeUntil("}")[1:]
		s.env.presumeUnless(plainParameter.MatchString(name))
	case strings.HasPrefix(s.rest, "("):
		from := s.rest
		for depth := 0; s.rest != ""; {
			c := s.take(1)
			if depth += strings.Count(c, "(") - strings.Count(c, ")"); depth == 0 {
				break
			}
		}
		s.env.presumeUnless(plainCommand.MatchString(from[:len(from)-len(s.rest)]))
	default:
		s.env.presumed = true
	}
	return name
}

// substitute adds what a dollar sign stands for. Only the value of a variable that we have is known.
func (s *script) substitute() {
	alone := !s.begun
	s.add("")
	name, before := s.parameter(), s.text.String()
	value := s.env.reference(name, false)
	if (before == "" || strings.HasSuffix(before, "=")) && value.Origin.Line > 0 {
		s.origin = value.Origin
	}

	isPattern := strings.ContainsAny(strings.ReplaceAll(value.Text, "://[", ""), "*?[")
	switch {
	case s.assigned[name]: // Whether the new value counts already depends on the command and on the shell.
		s.add(unresolved)
	case s.quoted:
		s.add(value.Text)
	case !alone && strings.ContainsAny(value.Text, " \t\n"): // It is split, except in some assignments.
		s.env.presumed = true
		s.add(unresolved)
	case isPattern:
		s.env.presumeUnless(!strings.ContainsAny(value.Text, " \t\n"))
		s.add(unresolved)
	case alone:
		s.addFields(value)
	default:
		s.add(value.Text)
	}
}

// addFields adds the words of a variable without quotes, the last of which may go on.
func (s *script) addFields(value host.Word) {
	isBlank := func(r rune) bool { return strings.ContainsRune(" \t\n", r) }
	s.drop()
	for field := range strings.FieldsFuncSeq(value.Text, isBlank) {
		s.endWord()
		s.add(field)
		if value.Origin.Line > 0 {
			s.origin = value.Origin
		}
	}

	if strings.TrimRightFunc(value.Text, isBlank) != value.Text {
		s.endWord()
	}
}

package local

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This is not a full shell parser. It supports only the small subset of syntax listed below, and any other
// syntax before the etcd command marks all settings as uncertain. Parsing continues even then, because the
// likely settings still help to find the member. A full parser would still need such a list. The tests compare
// this one with bash.

var (
	// shellKeywords can precede a command. Loops are unsupported, because they can change a variable after it is used.
	shellKeywords = []string{"if", "then", "elif", "else", "fi", "{", "}", "!"}
	loopKeywords  = []string{"while", "until", "do"}
	// commandSeparators end a command that runs in the current shell rather than in a subshell.
	commandSeparators = []string{"", "\n", ";", "&&", "||"}
	// inertCommands change no variable. Any other name may be a builtin that does.
	inertCommands = slices.Concat(simplePrograms, strings.Fields(": [ cat cd cp etcdctl etcdutl exit false install ln mv touch ulimit umask"))

	// harmlessShellOption matches the shell options that affect neither word expansion nor variables.
	harmlessShellOption = lazyregexp.New(`^([-+][ceuvx]*o?|errexit|nounset|pipefail|xtrace)$`)
	scriptOption        = lazyregexp.New(`^-\w*c\w*$`)
	// shellVariable matches the variables that the shell itself sets or interprets.
	shellVariable = lazyregexp.New(`^(_|IFS|PS4|(OLD)?PWD|S?RANDOM|SECONDS|LINENO|E?UID|PPID|BASH\w*)$`)

	// These match substitutions that assign no variable and whose end can be found reliably.
	plainParameter = lazyregexp.New(`^\w+((:?[-+?]|[#%])[\w.,:/*#%-]*)?$`)
	plainCommand   = lazyregexp.New(`^\(([^()'"\\#]|'[^'()]*'|"[^"()\\]*")*\)$`)
)

// etcdInScript finds the command that runs etcd in a shell script. If there are several, as in the branches
// of an if, it returns the last one and marks its settings as uncertain.
func etcdInScript(text host.Word, env *environment) (found etcdInvocation, ok bool) {
	const maxLaunches = 8
	s, launches, scripted := newScriptParser(text, env), 0, false
	for s.rest != "" && launches < maxLaunches {
		command, operator := s.nextCommand()
		env.markUncertainUnless(operator != "(" && !s.quoted)
		for len(command) > 0 && slices.Contains(slices.Concat(shellKeywords, loopKeywords), command[0].Text) {
			env.markUncertainUnless(slices.Contains(shellKeywords, command[0].Text))
			command, scripted = command[1:], true
		}

		if its, runs := etcdInCommand(command, env); runs {
			its.scripted = scripted
			found, ok = its, true
			launches++
			env.presumed = true // The settings of any later etcd command are uncertain.
			continue
		}

		if len(command) > 0 && !s.applyAssignments(command, scripted || s.conditional) {
			scripted = true
		}
		s.applyOperator(command, operator)
	}
	return found, ok
}

// applyOperator records how the operator after a command affects the commands that follow.
func (s *scriptParser) applyOperator(command []host.Word, operator string) {
	s.env.markUncertainUnless(slices.Contains(commandSeparators, operator))

	mayFail := slices.ContainsFunc(command, func(w host.Word) bool { return w.Unresolved })
	if operator == "||" || (operator == "&&" && mayFail) {
		s.conditional = true
	}
}

// applyAssignments applies a command's effect on variables. It returns false if the command does anything else, in
// which case it is unknown which of the later commands run.
func (s *scriptParser) applyAssignments(command []host.Word, conditional bool) bool {
	first := slices.IndexFunc(command, func(w host.Word) bool { return !isAssignment(w) })
	switch name := command[0].Text; {
	case first < 0:
		s.assign(command, false, conditional)
	case name == "export":
		s.assign(command[1:], true, conditional)
	case name == "set":
		for _, option := range command[1:] {
			s.env.markUncertainUnless(harmlessShellOption.MatchString(option.Text))
		}
	default:
		// An external program cannot change the shell's variables, but an assignment before a builtin may persist.
		isProgram := strings.HasPrefix(command[first].Text, "/")
		s.env.markUncertainUnless(isProgram || slices.Contains(inertCommands, name))
		return false
	}
	return true
}

func (s *scriptParser) assign(assignments []host.Word, exported, conditional bool) {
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

// scriptParser is a tokenizer for a shell script. Its rest field holds the unread text.
type scriptParser struct {
	wordBuilder

	rest        string
	env         *environment
	assigned    map[string]bool // variables assigned earlier in the current command
	quoted      bool            // within double quotes
	redirected  bool            // the next word is a file, not an argument
	conditional bool            // later commands may be skipped
}

func newScriptParser(text host.Word, env *environment) *scriptParser {
	return &scriptParser{position: text.Origin, rest: text.Text, env: env}
}

// take consumes and returns up to n bytes.
func (s *scriptParser) take(n int) string {
	taken := s.rest[:min(n, len(s.rest))]
	s.rest, s.position.Line = s.rest[len(taken):], s.position.Line+strings.Count(taken, "\n")
	return taken
}

// takeUntil consumes the text up to and including the delimiter end, and returns it without the delimiter.
func (s *scriptParser) takeUntil(end string) string {
	before, _, found := strings.Cut(s.rest, end)
	s.env.markUncertainUnless(found || end == "\n")
	s.take(len(before) + len(end))
	return before
}

// takeWhile consumes and returns the leading bytes that belong to the given set.
func (s *scriptParser) takeWhile(among string) string {
	return s.take(len(s.rest) - len(strings.TrimLeft(s.rest, among)))
}

// nextCommand returns the words up to the next operator, without redirections.
func (s *scriptParser) nextCommand() (_ []host.Word, operator string) {
	s.words, s.assigned = nil, map[string]bool{}
	for s.rest != "" {
		switch c := s.take(1); {
		case c == `\`:
			s.parseEscape()
		case c == "$":
			s.substitute()
		case c == "`":
			s.add(unresolved)
			s.env.markUncertainUnless(!strings.Contains(s.takeUntil("`"), `\`))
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
		case c == "#" && !s.inWord:
			s.takeUntil("\n")
			return s.words, "\n"
		case c == "<", c == ">", c == "&" && strings.HasPrefix(s.rest, ">"):
			s.parseRedirect(c)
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

// addUnquoted adds an unquoted character, which may start a glob pattern or a brace expansion.
func (s *scriptParser) addUnquoted(c string) {
	spaceFollows := s.rest != "" && strings.Contains(" \t\n", s.rest[:1])
	wholeWord := !s.inWord && spaceFollows
	switch {
	case wholeWord && (c == "{" || c == "["):
		s.add(c)
	case c == "{":
		s.env.presumed = true
		s.add(unresolved)
	case c == "[" && strings.HasSuffix(s.text.String(), "://"): // An IPv6 URL never matches a file as a glob.
		s.add(c)
	case strings.Contains("*?[~", c):
		s.add(unresolved)
	default:
		s.add(c)
	}
}

func (s *scriptParser) endWord() {
	if s.inWord && s.redirected {
		s.redirected = false
		s.drop()
	}
	if name, _, ok := strings.Cut(s.text.String(), "="); ok {
		s.assigned[name] = true
	}
	s.end()
}

func (s *scriptParser) parseEscape() {
	switch next := s.take(1); {
	case next == "\n":
	case s.quoted && !strings.Contains("$`\"\\", next):
		s.add(`\` + next)
	default:
		s.add(next)
	}
}

const digits = "0123456789"

func (s *scriptParser) parseRedirect(first string) {
	if strings.Trim(s.text.String(), digits) == "" && !s.redirected { // The digits are a file descriptor number.
		s.drop()
	}
	s.endWord()

	// The lines of a here-document would be mistaken for commands.
	operator := first + s.takeWhile("<>&|")
	s.redirected, s.env.presumed = true, s.env.presumed || strings.HasPrefix(operator, "<<")
}

// parseParameter consumes the expression after a dollar sign. For a simple variable reference, it returns the
// variable's name.
func (s *scriptParser) parseParameter() string {
	name := s.takeWhile("ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz" + digits)
	switch {
	case name != "":
	case strings.HasPrefix(s.rest, "{"):
		name = s.takeUntil("}")[1:]
		s.env.markUncertainUnless(plainParameter.MatchString(name))
	case strings.HasPrefix(s.rest, "("):
		from := s.rest
		for depth := 0; s.rest != ""; {
			c := s.take(1)
			if depth += strings.Count(c, "(") - strings.Count(c, ")"); depth == 0 {
				break
			}
		}
		s.env.markUncertainUnless(plainCommand.MatchString(from[:len(from)-len(s.rest)]))
	default:
		s.env.presumed = true
	}
	return name
}

// substitute expands the expression after a dollar sign. Anything but a variable with a known value becomes
// unresolved.
func (s *scriptParser) substitute() {
	alone := !s.inWord
	s.add("")
	name, before := s.parseParameter(), s.text.String()
	value := s.env.resolveVariable(name, false)
	if (before == "" || strings.HasSuffix(before, "=")) && value.Origin.Line > 0 {
		s.origin = value.Origin
	}

	isPattern := strings.ContainsAny(strings.ReplaceAll(value.Text, "://[", ""), "*?[")
	switch {
	case s.assigned[name]: // Assigned earlier in this command; shells differ on whether the new value applies yet.
		s.add(unresolved)
	case s.quoted:
		s.add(value.Text)
	case !alone && strings.ContainsAny(value.Text, " \t\n"): // The shell splits the value, except in some assignments.
		s.env.presumed = true
		s.add(unresolved)
	case isPattern:
		s.env.markUncertainUnless(!strings.ContainsAny(value.Text, " \t\n"))
		s.add(unresolved)
	case alone:
		s.addFields(value)
	default:
		s.add(value.Text)
	}
}

// addFields splits the value of an unquoted variable into words. The text that follows may continue the last word.
func (s *scriptParser) addFields(value host.Word) {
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

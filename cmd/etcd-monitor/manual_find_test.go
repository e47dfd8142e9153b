package main

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"github.com/spf13/cobra"

	"github.com/etcd-monitor/etcd-monitor/internal/base/shellwords"
)

// lineFinder finds command lines in texts.
type lineFinder struct {
	// commands has all commands with their programs, and whether a subcommand must follow.
	commands map[string]bool
}

func newLineFinder() *lineFinder {
	f := &lineFinder{commands: map[string]bool{}}
	var addOwn func([]*kingpin.CmdModel)
	addOwn = func(commands []*kingpin.CmdModel) {
		for _, c := range commands {
			f.commands["etcd-monitor "+c.FullCommand] = len(c.Commands) > 0
			addOwn(c.Commands)
		}
	}
	app, _ := newApp(io.Discard, io.Discard)
	addOwn(app.Model().Commands)

	var add func(prefix string, parent *cobra.Command)
	add = func(prefix string, parent *cobra.Command) {
		f.commands[prefix] = parent.HasSubCommands()
		for _, c := range parent.Commands() {
			add(prefix+" "+c.Name(), c)
		}
	}
	add("etcdutl", etcdutlTree())
	for _, program := range []string{"etcdctl", "etcd-monitor ctl", "etcd-monitor ctl raw"} {
		add(program, etcdctlTree())
		f.commands[program+" compact"] = false // the usual abbreviation
	}
	for _, name := range ownCommandsOfCtl() {
		group, _, sub := strings.Cut(name, " ")
		f.commands["etcd-monitor ctl "+group], f.commands["etcd-monitor ctl "+name] = sub, false
	}
	return f
}

func (f *lineFinder) known(words ...string) bool {
	_, ok := f.commands[strings.Join(words, " ")]
	return ok
}

var (
	// programName matches a program, also with its path, and our image.
	programName = regexp.MustCompile(`(?m)(?:^|[\s(='"])(?:[\w./-]*/)?(etcd-monitor|etcdctl|etcdutl)(:[\w.]+)?[ \t]+`)
	// beforeCommand matches the text up to a word that a shell runs.
	beforeCommand = regexp.MustCompile(`(^|[\n|;&(]|Exec\w+=|\s--\s)\s*((\$|sudo|do|then|exec|\w+=\S*)\s+)*$`)
	// unitFlags matches the variable from which our units take their flags.
	unitFlags    = regexp.MustCompile(`ARGS="([^"]*)"`)
	substitution = regexp.MustCompile(`\$\([^()]*\)`)
	// simpleCommand matches the rest of a command, up to a pipe, a redirection or the like.
	simpleCommand = regexp.MustCompile(`^(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^|;&<>)'"\n\\])*`)
	shellComment  = regexp.MustCompile(`(?m)(^|\s)# .*`)
	redirected    = regexp.MustCompile(` [12]$`)
)

// inScript returns the command lines in text for a shell.
func (f *lineFinder) inScript(b block) []shownLine {
	var lines []shownLine
	for _, comment := range shellComment.FindAllString(b.text, -1) {
		lines = append(lines, f.inProse(block{where: b.where, text: comment})...)
	}
	text := strings.ReplaceAll(shellComment.ReplaceAllString(b.text, ""), "\\\n", " ")

	for _, m := range programName.FindAllStringSubmatchIndex(text, -1) {
		program, image := text[m[2]:m[3]], m[4] >= 0
		words := append([]string{program}, argumentsIn(text[m[1]:])...)

		// Our name is also that of a user, a release and a unit.
		before := strings.TrimRight(text[:m[2]], "abcdefghijklmnopqrstuvwxyz./-")
		if beforeCommand.MatchString(before) || image || len(words) > 1 && f.known(words[:2]...) {
			piped := strings.Contains(before[strings.LastIndexAny(before, "|\n")+1:], "xargs ") // which adds the arguments
			lines = append(lines, shownLine{b.where, words, !piped})
		}
	}

	for _, m := range unitFlags.FindAllStringSubmatch(text, -1) {
		words := append([]string{"etcd-monitor"}, argumentsIn(m[1])...)
		if strings.Contains(b.where+text, "etcd-backup") || strings.Contains(b.where, "etcd-monitor-defrag") {
			words = slices.Concat(words[:1], []string{"ctl"}, words[1:], []string{"snapshot", "save", "DIR"})
		}
		lines = append(lines, shownLine{b.where, words, true})
	}
	return lines
}

// argumentsIn returns the words of a command, with $VALUE for the output of other commands.
func argumentsIn(text string) []string {
	for substitution.MatchString(text) {
		text = substitution.ReplaceAllString(text, "$$VALUE")
	}
	own := simpleCommand.FindString(text)
	if strings.HasPrefix(text[len(own):], ">") {
		own = redirected.ReplaceAllString(own, "")
	}
	words, _, _ := shellwords.Split(own) // cannot fail: the pattern matches only closed quotes
	return words
}

// inSpan returns the command lines in inline code, which often leaves out the program.
func (f *lineFinder) inSpan(b block) []shownLine {
	words := strings.Fields(b.text)
	for _, program := range []string{"etcd-monitor", "etcd-monitor ctl"} {
		if len(words) < 2 || !f.known(program, words[0]) {
			continue
		}
		if words[0] == "ctl" || strings.HasPrefix(words[1], "--") || f.known(program, words[0], words[1]) {
			b.text = program + " " + b.text
			break
		}
	}

	lines := f.inScript(b)
	for i := range lines {
		lines[i].whole = false
	}
	return lines
}

var nameInProse = regexp.MustCompile(`(?:^|[\s("'>])(etcd-monitor|etcdctl|etcdutl|ctl) `)

// inProse returns the commands in a sentence. Without backquotes, a command ends with the
// last word that is its name or a flag.
func (f *lineFinder) inProse(b block) []shownLine {
	var lines []shownLine
	for _, m := range codeSpan.FindAllStringSubmatch(b.text, -1) {
		lines = append(lines, f.inSpan(block{where: b.where, text: m[1]})...)
	}

	text := strings.ReplaceAll(codeSpan.ReplaceAllString(b.text, "``"), "--name etcd-monitor", "") // a container
	for _, m := range nameInProse.FindAllStringSubmatchIndex(text, -1) {
		words := []string{text[m[2]:m[3]]}
		if words[0] == "ctl" {
			words = []string{"etcd-monitor", "ctl"}
		}
		if command := f.extend(words, text[m[1]:]); len(command) > len(words) {
			lines = append(lines, shownLine{where: b.where, words: command})
		}
	}
	return lines
}

// endOfClause matches where a command in a sentence ends at the latest.
var endOfClause = regexp.MustCompile("[.,:;](\\s|$)|[\\[)\"'`<>|\n\\\\]")

// extend adds those words of a text to a program that belong to its command line.
func (f *lineFinder) extend(program []string, text string) []string {
	words, name := slices.Clone(program), slices.Clone(program)
	rest := strings.Fields(endOfClause.Split(text, 2)[0])
	for i := 0; i < len(rest); i++ {
		word := rest[i]
		needsMore := len(name) > len(program) && f.commands[strings.Join(name, " ")]
		switch {
		case f.known(append(name, word)...), needsMore && word[0] != '-':
			name = append(name, word)
		case word[0] != '-' && !placeholder.MatchString(word), len(words) == len(program) && word[0] != '-':
			return words
		case (word == "-w" || word == "--out") && i+1 < len(rest):
			i++
			words, word = append(words, word), rest[i]
		}
		words = append(words, word)
	}
	return words
}

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestManualCommandLinesAreValid: etcd-monitor, etcdctl and etcdutl accept each of their command lines
// that we show: in the documents, in the files for deployment, in alerts, on the page, and in
// the help and the messages of the program.
func TestManualCommandLinesAreValid(t *testing.T) {
	f, p := newLineFinder(), newLineParser(t)
	for _, source := range []struct {
		name  string
		lines []shownLine
		least int
	}{
		{"documents", f.inManual(t), 200},
		{"other files", f.inFiles(t), 20},
		{"Go", f.inGo(t), 80},
	} {
		t.Logf("%s: %d command lines", source.name, len(source.lines))
		if len(source.lines) < source.least {
			t.Errorf("%s: only %d command lines were found", source.name, len(source.lines))
		}
		for _, line := range source.lines {
			text := strings.Join(line.words, " ")
			if slices.Contains(etcd35Commands, text) {
				continue
			}
			if err := line.check(p); err != nil && (line.whole || !slices.Contains(proseLookalikes, text)) {
				t.Errorf("%s: %s: %v", line.where, text, err)
			}
		}
	}
}

// etcd35Commands are commands that the tools linked into this test no longer have. The drill of v2 data
// runs each with the tools of 3.5.
var etcd35Commands = []string{
	"etcdctl ls --recursive /",
	"etcdctl rm --recursive /coreos.com",
	"etcdutl check v2store --data-dir=/var/lib/etcd",
}

// proseLookalikes are words in sentences that look like a command line, but are not meant to be run.
var proseLookalikes = []string{
	"etcdctl snapshot restore",           // of etcdctl 3.5, which the manual compares with ours
	"etcd-monitor ctl defrag --data-dir", // a mistake for which we have a hint
}

// TestManualCommandLineCheckerDetectsErrors plants a mistake in each way of showing a command.
func TestManualCommandLineCheckerDetectsErrors(t *testing.T) {
	f, p := newLineFinder(), newLineParser(t)
	for _, c := range []struct {
		find func(block) []shownLine
		text string
	}{
		{f.inScript, "etcd-monitor diagnos"},
		{f.inScript, "bin/etcd-monitor --endpoints=a:1 \\\n  --log.level=loud"},
		{f.inScript, "sudo etcd-monitor ctl member promote"},
		{f.inScript, "kubectl exec pod -- etcd-monitor ctl defrag --dryrun | less"},
		{f.inScript, "docker run ghcr.io/etcd-monitor/etcd-monitor:1 --ca=x"},
		{f.inScript, `echo 'ARGS="--endpoint=a:1"' > /etc/default/etcd-monitor`},
		{f.inScript, "rev=$(ETCDCTL_USER=root etcdctl endpoint status -w jason)"},
		{f.inScript, "etcdctl compact $(cat revision) --fysical"},
		{f.inScript, "etcdctl member remove"},
		{f.inScript, "etcdctl alarm disarm NOSPACE"},
		{f.inScript, "etcdctl snapshot restore FILE"},
		{f.inScript, "etcdutl snapshot restore FILE --datadir=DIR"},
		{f.inSpan, "ctl member delete NAME"},
		{f.inSpan, "check config --dump"},
		{f.inSpan, "snapshot save --retain=7"},
		{f.inProse, "release the lock with `ctl unlok`"},
		{f.inProse, "check it with ctl snapshot verify, or remove it"},
		{f.inProse, "start etcd-monitor --no-digest to store less"},
		{f.inProse, "keys are left (etcdctl del --all $VALUE)"},
	} {
		wrong := func(line shownLine) bool { return line.check(p) != nil }
		if lines := c.find(block{text: c.text}); !slices.ContainsFunc(lines, wrong) {
			t.Errorf("no mistake found in %q: %v", c.text, lines)
		}
	}
}

// shownLine is a command line that a user sees.
type shownLine struct {
	where string
	words []string // the first one is the program
	whole bool     // meant to be run as it is; otherwise it may only name a command
}

func (l shownLine) check(p *lineParser) error {
	if err := p.accept(l.words); l.whole || !errors.Is(err, errIncomplete) {
		return err
	}
	return nil
}

func (f *lineFinder) inManual(t *testing.T) []shownLine {
	var lines []shownLine
	for _, p := range readManual(t) {
		for _, b := range p.blocks {
			if slices.Contains([]string{"sh", "text", "console"}, b.language) {
				lines = append(lines, f.inScript(b)...)
			}
		}
		for _, span := range p.spans() {
			lines = append(lines, f.inSpan(span)...)
		}
	}
	return lines
}

// startsProgram matches a line of a file that starts a program: in a unit, a recipe of make,
// the notes of the chart, or an example in a comment.
var startsProgram = regexp.MustCompile(`Exec\w+=|ARGS="|^\tbin/|^# {2,}(etcd-monitor|etcd[cu]tl) |^ +kubectl `)

// inFiles returns the command lines in the files that are neither Go nor Markdown.
func (f *lineFinder) inFiles(t *testing.T) []shownLine {
	var lines []shownLine
	action := regexp.MustCompile(`\{\{.*?\}\}`)
	shown := regexp.MustCompile(`^(deploy|rules|dashboards|internal/show/api|config\.example).*\.(ya?ml|service|timer|mk|txt|tpl|tmpl|html|json)$`)
	for _, file := range productFiles(t, shown) {
		if filepath.Base(file) == "runbooks.html" { // inManual reads its source, in which the code blocks are marked.
			continue
		}

		text := strings.Split(action.ReplaceAllString(fileText(t, filepath.Join(repo, file)), "$$VALUE"), "\n")
		for i, line := range text {
			if start, continued := strings.CutSuffix(line, `\`); continued && i+1 < len(text) {
				text[i+1] = start + text[i+1]
				continue
			}

			if strings.Contains(line, "command: '$VALUE") { // TestCommandsOfAlertsAreCompleteAndValid reads each of its branches.
				continue
			}

			b := block{where: fmt.Sprintf("%s:%d", file, i+1), text: line}
			if startsProgram.MatchString(line) {
				b.text = strings.TrimLeft(line, "# ")
				lines = append(lines, f.inScript(b)...)
			} else {
				lines = append(lines, f.inProse(b)...)
			}
		}
	}

	compose := shownLine{where: "deploy/compose.yaml", words: []string{"etcd-monitor"}, whole: true}
	for _, arg := range below(readObject(t, filepath.Join(repo, compose.where)), "services", "etcd-monitor")["command"].([]any) {
		compose.words = append(compose.words, arg.(string))
	}
	return append(lines, compose)
}

// productFiles returns the files of the repository that match, without those of tests.
func productFiles(t *testing.T, pattern *regexp.Regexp) []string {
	ofTests := regexp.MustCompile(`^(\.\w+|bin|tools|internal/testsupport)$|(^|/)(testdata|tests)$`)
	var files []string
	etcdtest.OK(t, filepath.WalkDir(repo, func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(filepath.ToSlash(path), repo+"/")
		switch {
		case err != nil:
			return err
		case d.IsDir() && ofTests.MatchString(name):
			return fs.SkipDir
		case !d.IsDir() && pattern.MatchString(name) && !strings.HasSuffix(name, "_test.go"):
			files = append(files, name)
		}
		return nil
	}))
	return files
}

// inGo returns the command lines in string literals, which include all help texts.
func (f *lineFinder) inGo(t *testing.T) []shownLine {
	var lines []shownLine
	for _, b := range goTexts(t) {
		// A literal that begins with a command is nothing else.
		if words := strings.Fields(b.text); len(words) > 1 && f.known(words[:2]...) && !strings.Contains(b.text, ". ") {
			lines = append(lines, f.inSpan(b)...)
		} else {
			lines = append(lines, f.inProse(b)...)
		}
	}
	return lines
}

// goTexts returns the strings of the product, with $VALUE for what is inserted at run time.
func goTexts(t *testing.T) []block {
	var texts []block
	positions := token.NewFileSet()
	for _, name := range productFiles(t, regexp.MustCompile(`\.go$`)) {
		file, err := parser.ParseFile(positions, name, fileText(t, filepath.Join(repo, name)), parser.SkipObjectResolution)
		etcdtest.OK(t, err)

		joined := map[ast.Node]bool{}
		ast.Inspect(file, func(n ast.Node) bool {
			if e, ok := n.(ast.Expr); ok && !joined[n] {
				if text := textOf(e, joined); strings.Contains(text, " ") {
					texts = append(texts, block{where: positions.Position(n.Pos()).String(), text: text})
				}
			}
			return true
		})
	}
	return texts
}

var formatVerb = regexp.MustCompile(`%(\[\d\])?[a-z]`)

// textOf returns the text of a literal or a sum, and notes which nodes are part of it.
func textOf(e ast.Expr, joined map[ast.Node]bool) string {
	if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		joined[e] = true
		return textOf(sum.X, joined) + textOf(sum.Y, joined)
	}
	if literal, ok := e.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		joined[e] = true
		text, _ := strconv.Unquote(literal.Value) // cannot fail: it has been parsed
		return formatVerb.ReplaceAllString(text, "$$VALUE")
	}
	return "$VALUE"
}

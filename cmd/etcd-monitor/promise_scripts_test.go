package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// inDocument matches a command in a document, up to a pipe, a redirection or a
// comment.
var inDocument = regexp.MustCompile(`(?m)(?:^|[ /(])etcd-monitor ((?:'[^']*'|"[^"]*"|[^|;&<>#)'"\n])+)`)

// TestPromiseDocumentedCommandLinesStayValid: the command lines in the documents of released versions are
// still valid.
func TestPromiseDocumentedCommandLinesStayValid(t *testing.T) {
	scripts := promise.Offer{}
	for _, b := range documentBlocks(t) {
		if !slices.Contains([]string{"sh", "text", "console", "bash"}, b.language) {
			continue
		}
		for _, m := range inDocument.FindAllStringSubmatch(strings.ReplaceAll(b.text, "\\\n", " "), -1) {
			if strings.Contains(m[1], "--completion-script") {
				continue // would print the script
			}
			if parse(wordsIn(m[1])) == nil { // others contain placeholders, or output
				scripts.Add("etcd-monitor "+m[1], "")
			}
		}
	}
	promise.CheckFunc(t, "scripts", scripts, func(p promise.Promise) string {
		if err := parse(wordsIn(p.Name)[1:]); err != nil {
			return "fails: " + err.Error()
		}
		return ""
	})
}

// TestPromiseReleasedRuleFilesStayValid: "check rules" accepts the rules of released versions, which are
// still in use somewhere: the metrics that they need exist.
func TestPromiseReleasedRuleFilesStayValid(t *testing.T) {
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		for _, sample := range promise.Samples(t, name+".gz", func() []byte {
			text, err := os.ReadFile(filepath.Join(repo, "rules", name))
			if err != nil {
				t.Fatal(err)
			}
			return promise.Zip(t, text)
		}) {
			if code, _, errs := commandLine(t.Context(), "check rules", promise.Unzip(t, sample)); code != cli.ExitOK {
				t.Errorf("%s: a released version had these rules: %s", sample, errs)
			}
		}
	}
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)

// wordsIn splits a command line as a shell does.
func wordsIn(line string) []string {
	words := shellWord.FindAllString(line, -1)
	for i := range words {
		words[i] = strings.NewReplacer("'", "", `"`, "").Replace(words[i])
	}
	return words
}

// parse parses a command line, and runs nothing.
func parse(args []string) error {
	if len(args) == 0 || args[0] != "ctl" {
		app, _ := newApp(io.Discard, io.Discard)
		_, err := app.Terminate(nil).Parse(args)
		return err
	}
	_, _, err := ctl.Parse(args[1:]) // etcdctl parses its own commands
	return err
}

package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// releasedNamesFile has the heading of the last release in the changelog, and then the names that its manual, or an earlier one, shows.
const releasedNamesFile = "testdata/released-names.txt"

var recordRelease = flag.String("record-release", "", "replace "+releasedNamesFile+" with the names of this version")

func TestReleasedNamesStayOrHaveUpgradeStep(t *testing.T) {
	current := currentNames(t)
	released := strings.Split(strings.TrimSpace(fileText(t, releasedNamesFile)), "\n")
	if *recordRelease != "" {
		// Programs still use a name after the manual has ceased to show it.
		shown := shownInManual(t, current)
		isPromised := func(name string) bool { return slices.Contains(shown, name) || slices.Contains(released, name) }
		released = append([]string{"## " + *recordRelease}, lists.Filter(current, isPromised)...)
		etcdtest.OK(t, os.WriteFile(releasedNamesFile, []byte(strings.Join(released, "\n")+"\n"), 0o644))
	}

	steps := upgradeStepsSince(t, released[0], fileText(t, repo+"/CHANGELOG.md"))
	for _, name := range lostNames(released[1:], current, steps) {
		t.Errorf("%s is gone: bring it back, or add \"Replace `%s` with …\" or \"Remove …\" to the Upgrade steps in CHANGELOG.md", name, lastWord(name))
	}
}

func TestOnlyAnUpgradeStepExcusesLostName(t *testing.T) {
	const changelog = "## Unreleased\n\n* [CHANGE] Remove `--yes`.\n\n### Upgrade steps\n\n* Pass `--yes`. Replace the flags `--keep=N` and `--force` with `--yes`.\n" +
		"\n## 1.0.0\n\n### Upgrade steps\n\n* Remove `old.key`.\n"
	released := []string{"flag ctl --yes", "flag ctl --keep", "flag ctl --force", "key old.key", "key kept"}

	lost := lostNames(released, []string{"key kept"}, upgradeStepsSince(t, "## 1.0.0", changelog))
	if want := []string{"flag ctl --yes", "key old.key"}; !slices.Equal(lost, want) {
		t.Errorf("lost %q, want %q", lost, want)
	}
}

// removal matches what a step tells users to give up, and not the replacement that it recommends.
var removal = regexp.MustCompile("(?i)\\b(?:remove|replace|rename|drop|instead of) [^`.\n]*(?:`[^`\n]+`(?:, | and | or )?)+")

func lostNames(released, current []string, steps string) []string {
	excused := wordsInCode(strings.Join(removal.FindAllString(steps, -1), "\n"))
	return slices.DeleteFunc(slices.Clone(released), func(name string) bool {
		return slices.Contains(current, name) || excused[lastWord(name)]
	})
}

// upgradeStepsSince returns the upgrade steps of all versions above a heading.
func upgradeStepsSince(t *testing.T, heading, changelog string) string {
	t.Helper()
	newer, _, found := strings.Cut(changelog, "\n"+heading+"\n")
	if !found {
		t.Fatalf("CHANGELOG.md has no heading %q", heading)
	}

	var all []string
	for version := range strings.SplitSeq(newer, "\n## ") {
		_, steps, _ := strings.Cut(version, "\n### Upgrade steps\n")
		all = append(all, steps)
	}
	return strings.Join(all, "\n")
}

// shownInManual leaves out the recording rules, pushed metrics and fields of commands that no page mentions.
// The other kinds of names come from the help and the reference pages.
func shownInManual(t *testing.T, names []string) []string {
	pages, err := filepath.Glob(repo + "/docs/*.md")
	etcdtest.OK(t, err)
	runbooks, err := filepath.Glob(repo + "/docs/runbooks/*.md")
	etcdtest.OK(t, err)
	var manual strings.Builder
	for _, page := range slices.Concat(pages, runbooks, []string{repo + "/README.md", repo + "/rules/README.md"}) {
		manual.WriteString(fileText(t, page))
	}

	shown := wordsInCode(strings.NewReplacer(".", " ", "[]", "").Replace(manual.String())) // Fields are shown as paths.
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		kind, _, _ := strings.Cut(name, " ")
		return slices.Contains([]string{"record", "pushed", "output"}, kind) && !shown[lastWord(name)]
	})
}

var (
	codeInMarkdown = regexp.MustCompile("(?s)```.*?```|`[^`\n]+`")
	wordInCode     = regexp.MustCompile(`(?:[\w./:-]|\[\]|\{\w+\})+`)
)

// wordsInCode returns the words in the code spans and blocks of Markdown.
func wordsInCode(markdown string) map[string]bool {
	words := map[string]bool{}
	for _, code := range codeInMarkdown.FindAllString(markdown, -1) {
		for _, word := range wordInCode.FindAllString(code, -1) {
			words[strings.TrimSuffix(word, ":")] = true
		}
	}
	return words
}

func lastWord(name string) string { return name[strings.LastIndex(name, " ")+1:] }

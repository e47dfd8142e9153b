package repotest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The form of a release in CHANGELOG.md, as CONTRIBUTING.md describes it.
const (
	lastFreeFormRelease = "1.4.0"
	maxHighlights       = 5
	maxWordsPerChange   = 25
	maxWordsPerRelease  = 650

	upgradeStepsHeading = "\n### Upgrade steps\n"
)

var (
	changeTags = []string{"SECURITY", "CHANGE", "FEATURE", "ENHANCEMENT", "BUGFIX"}
	changeLine = regexp.MustCompile(`^\* \[([A-Z]+)\] [a-z]+: \S.*\.$`)
)

func TestChangelogHasHighlightsThenTaggedChanges(t *testing.T) {
	recent, _, found := strings.Cut(read(t, "CHANGELOG.md"), "\n## "+lastFreeFormRelease+"\n")
	releases := strings.Split(recent, "\n## ")[1:]
	if !found || len(releases) == 0 {
		t.Fatalf("CHANGELOG.md has no releases above %s", lastFreeFormRelease)
	}

	for _, release := range releases {
		version, text, _ := strings.Cut(release, "\n")
		text, _, _ = strings.Cut(text, upgradeStepsHeading) // A step that users need is never too many words.
		t.Run(version, func(t *testing.T) {
			if words := len(strings.Fields(text)); words > maxWordsPerRelease {
				t.Errorf("%d words, want at most %d: merge minor changes", words, maxWordsPerRelease)
			}

			// The changes begin at the first tag, and run to the end of the release.
			introduction, _, _ := strings.Cut(text, "\n* [")
			highlights := strings.Count(introduction, "\n* ")
			if highlights > maxHighlights {
				t.Errorf("%d highlights, want at most %d", highlights, maxHighlights)
			}
			checkChanges(t, strings.TrimSpace(text[len(introduction):]))
		})
	}
}

func checkChanges(t *testing.T, changes string) {
	t.Helper()
	previousRank := 0
	for line := range strings.SplitSeq(changes, "\n") {
		match := changeLine.FindStringSubmatch(line)
		if match == nil {
			t.Errorf("%q does not have the form \"* [TAG] component: Sentence.\"", line)
			continue
		}

		rank := slices.Index(changeTags, match[1])
		if rank < previousRank {
			t.Errorf("%q: want the tags %v, in this order", line, changeTags)
		}
		previousRank = max(rank, 0)

		if words := len(strings.Fields(line)); words > maxWordsPerChange {
			t.Errorf("%q has %d words, want one change in at most %d", line, words, maxWordsPerChange)
		}
	}
}

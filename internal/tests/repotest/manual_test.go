package repotest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pagesByPurpose returns the pages that docs/README.md lists in its tables, by the heading above them.
func pagesByPurpose(t *testing.T) map[string][]string {
	t.Helper()
	pages, purpose := map[string][]string{}, ""
	for line := range strings.Lines(read(t, "docs/README.md")) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			purpose = strings.TrimSpace(title)
		}
		if strings.HasPrefix(line, "| [") {
			pages[purpose] = append(pages[purpose], "docs/"+link.FindStringSubmatch(line)[1])
		}
	}
	return pages
}

// TestDocsIndexListsEveryPageOnce: docs/README.md lists each page once, as a guide, a reference, an explanation or a development page.
func TestDocsIndexListsEveryPageOnce(t *testing.T) {
	by := pagesByPurpose(t)
	listed := slices.Concat(by["Guides"], by["Reference"], by["Explanation"], by["Development"])
	files, err := filepath.Glob("docs/*.md")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d pages, %v", len(files), err)
	}

	for _, file := range files {
		file = filepath.ToSlash(file)
		others := slices.DeleteFunc(slices.Clone(listed), func(page string) bool { return page == file })
		if times := len(listed) - len(others); times != 1 && file != "docs/README.md" {
			t.Errorf("docs/README.md lists %s %d times, want once", file, times)
		}
	}
}

// TestGuidesShowACommandWithin100Words: a reader finds something to run, or a setting to copy, within the first lines.
func TestGuidesShowACommandWithin100Words(t *testing.T) {
	const introduction = 100 // words
	guides := pagesByPurpose(t)["Guides"]
	if len(guides) == 0 {
		t.Fatal("docs/README.md lists no guides")
	}

	for _, guide := range guides {
		before, _, _ := strings.Cut(read(t, guide), "```")
		if words := len(strings.Fields(before)); words > introduction {
			t.Errorf("%s has %d words before its first command, want at most %d", guide, words, introduction)
		}
	}
}

var artifact = regexp.MustCompile(`etcd-monitor(?:[_:-]|", version: )(\d+\.\d+\.\d+)`)

// TestManualUsesCurrentVersion: packages, images and charts in commands are those that this checkout builds.
func TestManualUsesCurrentVersion(t *testing.T) {
	version := strings.TrimSpace(read(t, "VERSION"))
	for name, text := range documents(t) {
		for _, m := range artifact.FindAllStringSubmatch(text, -1) {
			if m[1] != version {
				t.Errorf("%s has %s, but the version is %s", name, m[0], version)
			}
		}
	}
}

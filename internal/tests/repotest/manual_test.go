package repotest

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestREADMELinksToEveryPage(t *testing.T) {
	pages, err := filepath.Glob("docs/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}

	_, index, _ := strings.Cut(read(t, "README.md"), "\n## Documentation\n")
	for _, page := range pages {
		if !strings.Contains(index, "("+filepath.ToSlash(page)+")") {
			t.Errorf("the table in README.md lacks %s", page)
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

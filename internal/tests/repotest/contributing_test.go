package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestContributorDocsMentionOnlyExistingPaths checks the documents that lead a contributor through the code.
func TestContributorDocsMentionOnlyExistingPaths(t *testing.T) {
	texts := documents(t)
	for _, name := range []string{"CONTRIBUTING.md", "docs/development.md", pictureFile, "tools/README.md", "docs/how-it-works.md"} {
		if texts[name] == "" {
			t.Errorf("%s does not exist", name)
		}
		for _, path := range missingPaths(t, texts[name]) {
			t.Errorf("%s names %s, which does not exist", name, path)
		}
	}
}

func TestDocPathCheckFindsNonexistentFiles(t *testing.T) {
	for text, want := range map[string]string{
		"`internal/change/ctl`, `internal/change/ctl/<name>.go`, `internal/config/keys_*.go`, `/metrics`": "",
		"`internal/change/ctl/cas.go`, then `batch.go`":                                                   "",
		"`internal/change/ctl/cas.go`\n## Next section\n`batch.go`":                                       "batch.go",
		"`internal/none`, `none/cas.go`, `internal/change/ctl/none_*.go`":                                 "internal/none none/cas.go internal/change/ctl/none_*.go",
		"```text\ngo test ./internal/change/ctl ./none -update\n```":                                      "./none",
	} {
		if got := strings.Join(missingPaths(t, text), " "); got != want {
			t.Errorf("%s: %q are missing, want %q", text, got, want)
		}
	}
}

var (
	// namedPath matches a path or a file name in backquotes, and a package in a command line.
	namedPath = regexp.MustCompile("`([\\w.<>*-]+(?:/[\\w.<>*-]+)+/?|[\\w.<>*-]+\\.(?:go|md|ya?ml|sh))`| (\\./[\\w/-]+)")
	// placeholder matches the part of a path that the reader chooses.
	placeholder = regexp.MustCompile(`<\w+>`)
)

// missingPaths returns the paths in a document that do not exist. A file name without a directory
// must be in the root, or in a directory that its section has named before.
func missingPaths(t *testing.T, document string) []string {
	t.Helper()
	var missing []string
	for section := range strings.SplitSeq(document, "\n#") {
		directories := []string{"."}
		for _, m := range namedPath.FindAllStringSubmatch(section, -1) {
			path := m[1] + m[2]
			candidates := directories
			if strings.Contains(path, "/") {
				candidates = directories[:1]
			}

			var found []string
			for _, directory := range candidates {
				matches, err := filepath.Glob(filepath.Join(directory, placeholder.ReplaceAllString(path, "*")))
				if err != nil {
					t.Fatal(err)
				}
				found = append(found, matches...)
			}
			if len(found) == 0 {
				missing = append(missing, path)
				continue
			}

			directory := filepath.Dir(found[0])
			if info, err := os.Stat(found[0]); err == nil && info.IsDir() {
				directory = found[0]
			}
			directories = append(directories, directory)
		}
	}
	return missing
}

package main

import (
	"fmt"
	"os"
	"path"
	"strings"
)

const module = "github.com/etcd-monitor/etcd-monitor"

// readTable reads a file such as .ci/skips.txt and calls parse with the whitespace-separated fields of each
// line, ignoring blank lines and comments.
func readTable[Row any](file string, parse func(words []string) (Row, error)) ([]Row, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	var rows []Row
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}

		row, err := parse(words)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// selector matches tests by directory and name, as written in .ci/skips.txt and .ci/parts.txt.
type selector struct {
	directory string // a package, a tree such as internal/..., or * for all
	tests     string // a path.Match pattern for top-level test names
}

func newSelector(directory, tests string) (selector, error) {
	if _, err := path.Match(tests, ""); err != nil || strings.Contains(tests, "/") {
		return selector{}, fmt.Errorf("%s is not a pattern for the names of whole tests", tests)
	}
	return selector{directory: directory, tests: tests}, nil
}

// matches reports whether the selector matches t. A subtest matches if its top-level test does.
func (s selector) matches(t test) bool {
	named, _ := path.Match(s.tests, t.topLevel().name) // newSelector has checked the pattern.
	return named && s.includes(t.pkg)
}

func (s selector) includes(importPath string) bool {
	directory := strings.TrimPrefix(importPath, module+"/")
	if root, isTree := strings.CutSuffix(s.directory, "..."); isTree {
		return strings.HasPrefix(directory+"/", root)
	}
	return s.directory == "*" || s.directory == directory
}

package main

import (
	"fmt"
	"os"
	"path"
	"strings"
)

const module = "github.com/etcd-monitor/etcd-monitor"

// readTable reads a file such as .ci/skips.txt, and parses the words of each line that is neither
// blank nor a comment.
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

// selector is how a table names tests.
type selector struct {
	directory string // a package, a tree such as internal/..., or * for all
	tests     string // a pattern of path.Match
}

func newSelector(directory, tests string) (selector, error) {
	if _, err := path.Match(tests, ""); err != nil || strings.Contains(tests, "/") {
		return selector{}, fmt.Errorf("%s is not a pattern for the names of whole tests", tests)
	}
	return selector{directory: directory, tests: tests}, nil
}

// matches reports whether the selector names the test or, for a subtest, its parent.
func (s selector) matches(t test) bool {
	named, _ := path.Match(s.tests, t.top().name) // newSelector has checked the pattern.
	return named && s.includes(t.pkg)
}

func (s selector) includes(importPath string) bool {
	directory := strings.TrimPrefix(importPath, module+"/")
	if root, isTree := strings.CutSuffix(s.directory, "..."); isTree {
		return strings.HasPrefix(directory+"/", root)
	}
	return s.directory == "*" || s.directory == directory
}

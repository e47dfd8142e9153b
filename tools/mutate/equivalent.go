package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
)

// equivalents lists the mutants that behave the same as the original, so that no test can kill them. In the
// file, each entry is preceded by a comment with the reason:
//
//	# why the meaning is the same
//	file.rules.yml Rule: line before => line after
type equivalents struct {
	path     string
	survived map[string]bool // for each entry, whether its mutant has survived
}

// readEquivalents reads the entries for the rule file named base. If path does not exist, the list is empty.
func readEquivalents(path, base string) (*equivalents, error) {
	e := &equivalents{path: path, survived: map[string]bool{}}
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return e, nil
	}
	if err != nil {
		return nil, err
	}
	reason := ""
	for i, line := range strings.Split(string(raw), "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			reason = ""
			continue
		}
		if text, ok := strings.CutPrefix(line, "#"); ok {
			reason += text
			continue
		}
		file, key, ok := strings.Cut(line, " ")
		if !ok || reason == "" {
			return nil, fmt.Errorf("%s:%d: want a comment with the reason, then: FILE RULE: BEFORE => AFTER", path, i+1)
		}
		if file == base {
			e.survived[key] = false
		}
	}
	return e, nil
}

// markSurvived records that no test killed m, and reports whether m is listed as equivalent.
func (e *equivalents) markSurvived(m *mutant) bool {
	_, ok := e.survived[m.key()]
	if ok {
		e.survived[m.key()] = true
	}
	return ok
}

// stale returns the entries that matched no surviving mutant.
func (e *equivalents) stale() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e.survived)), func(key string) bool { return e.survived[key] })
}

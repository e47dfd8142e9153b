package main

import (
	"path/filepath"
	"regexp"
	"testing"
)

// TestCommandsOfAlertsAreCompleteAndValid: the command in an alert is complete, and its program accepts it.
func TestCommandsOfAlertsAreCompleteAndValid(t *testing.T) {
	f, p := newLineFinder(), newLineParser(t)

	var lines []shownLine
	for _, file := range productFiles(t, regexp.MustCompile(`^rules/.*\.rules\.yml$`)) {
		for _, line := range alertCommands(t, fileText(t, filepath.Join(repo, file)), "prod") {
			lines = append(lines, f.inScript(block{where: file, text: line})...)
		}
	}

	if len(lines) < 90 {
		t.Errorf("only %d command lines were found", len(lines))
	}
	for _, line := range lines {
		if err := p.accept(line.words); err != nil {
			t.Errorf("%s: %v: %v", line.where, line.words, err)
		}
	}
}

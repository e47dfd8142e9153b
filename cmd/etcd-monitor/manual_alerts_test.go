package main

import (
	"path/filepath"
	"regexp"
	"testing"
)

// TestCommandsOfAlerts: the command in an alert is complete, and its program accepts it.
func TestCommandsOfAlerts(t *testing.T) {
	f, p := newLineFinder(), newLineParser(t)
	annotation, branch := regexp.MustCompile(`(?m)^ +command: (?:'(.*)'|(.*))$`), regexp.MustCompile(`\{\{.*?\}\}`)

	var lines []shownLine
	for _, file := range productFiles(t, regexp.MustCompile(`^rules/.*\.rules\.yml$`)) {
		for _, m := range annotation.FindAllStringSubmatch(fileText(t, filepath.Join(repo, file)), -1) {
			lines = append(lines, f.inScript(block{where: file, text: branch.ReplaceAllString(m[1]+m[2], "\n")})...)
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

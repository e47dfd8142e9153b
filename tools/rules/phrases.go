package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// phrases are the texts that several alerts share, by name.
type phrases map[string]string

var (
	reference = regexp.MustCompile(`\$\{(\w+)\}`)
	alertLine = regexp.MustCompile(`^ +- alert: (\w+)`)
	kindLabel = regexp.MustCompile(`^ +labels: \{.*\bkind: (\w+)`)
)

// maxDepth ends the expansion of a phrase that refers to itself.
const maxDepth = 5

func readPhrases(path string) (phrases, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	var p phrases
	if err := yaml.Unmarshal(text, &p); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

// expandFile replaces the references in a source file. It works on lines instead of YAML nodes, so that the generated
// file keeps the comments and the layout. An alert's labels must therefore come before its annotations.
func (p phrases) expandFile(path, text string) (string, error) {
	var expanded strings.Builder
	for i, line := range strings.SplitAfter(text, "\n") {
		if found := alertLine.FindStringSubmatch(line); found != nil {
			p["runbook"], p["kind"] = docs.RunbookName(found[1]), ""
		}
		if found := kindLabel.FindStringSubmatch(line); found != nil {
			p["kind"] = found[1]
		}

		line, err := p.expandLine(line)
		if err != nil {
			return "", fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		expanded.WriteString(line)
	}
	return expanded.String(), nil
}

// expandLine gives each line of a phrase the indentation of the line that refers to it.
func (p phrases) expandLine(line string) (string, error) {
	indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
	for range maxDepth {
		for _, found := range reference.FindAllStringSubmatch(line, -1) {
			text := p[found[1]]
			if text == "" {
				return "", fmt.Errorf("%s has no text for this alert: see %s", found[0], phrasesFile)
			}
			line = strings.ReplaceAll(line, found[0], strings.ReplaceAll(text, "\n", "\n"+indent))
		}
	}

	if left := reference.FindString(line); left != "" {
		return "", fmt.Errorf("%s refers to itself in %s", left, phrasesFile)
	}
	return line, nil
}

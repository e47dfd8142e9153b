package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// manualPage is a Markdown document, as the tests TestManual* see it.
type manualPage struct {
	name    string // of the file, without the directory
	runbook bool
	blocks  []block
	prose   []block // the lines outside of blocks
}

// block is a fenced block of a document, or another piece of text with its place.
type block struct {
	where, language, text string
}

// blockLanguages are the languages that a block may have. Blocks in sh are run.
var blockLanguages = strings.Fields("sh text console yaml json promql mermaid go ini alloy nginx sql")

// readManual returns all documents but the changelog, which may name what is gone.
func readManual(t *testing.T) []manualPage {
	t.Helper()
	var pages []manualPage
	for _, pattern := range []string{"docs/*.md", "README.md", "CONTRIBUTING.md", "docs/runbooks/*.md"} {
		files, err := filepath.Glob(filepath.Join(repo, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d documents, %v", pattern, len(files), err)
		}
		for _, file := range files {
			pages = append(pages, readManualPage(t, file))
		}
	}
	return pages
}

// listMarker matches the start of an item, which a block may follow on the same line.
var listMarker = regexp.MustCompile(`^ *(\d+\.|\*) `)

func readManualPage(t *testing.T, file string) manualPage {
	t.Helper()
	p := manualPage{name: filepath.Base(file), runbook: filepath.Base(filepath.Dir(file)) == "runbooks"}
	var open *block
	var indent string // of the open block, in a list
	for i, line := range slices.Collect(strings.Lines(fileText(t, file))) {
		where := fmt.Sprintf("%s:%d", p.name, i+1)
		language, fence := strings.CutPrefix(strings.TrimSpace(listMarker.ReplaceAllString(line, "")), "```")
		switch {
		case fence && open == nil:
			open = &block{where: where, language: language}
			indent = strings.Repeat(" ", strings.Index(line, "`"))
			if !slices.Contains(blockLanguages, language) {
				t.Errorf("%s: unknown block language %q: use sh for commands to run, text or console for others", where, language)
			}
		case fence:
			p.blocks = append(p.blocks, *open)
			open = nil
		case open != nil:
			open.text += strings.TrimPrefix(line, indent)
		case !p.runbook && strings.HasPrefix(line, "    ") && !strings.HasPrefix(strings.TrimSpace(line), "*"):
			t.Errorf("%s: indented code is not run: use a fenced block with a language", where)
		default:
			p.prose = append(p.prose, block{where: where, text: strings.TrimSpace(line)})
		}
	}
	if open != nil {
		t.Errorf("%s: the block is not closed", open.where)
	}
	return p
}

func fileText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	return string(text)
}

var codeSpan = regexp.MustCompile("`([^`\n]+)`")

// spans returns the inline code of a page, also that in tables.
func (p manualPage) spans() []block {
	var found []block
	for _, line := range p.prose {
		for _, m := range codeSpan.FindAllStringSubmatch(line.text, -1) {
			found = append(found, block{where: line.where, text: strings.ReplaceAll(m[1], `\|`, "|")})
		}
	}
	return found
}

// manualTable returns the cells of the table in a document whose head begins with these
// words, without the head.
func manualTable(t *testing.T, document, head string) [][]string {
	t.Helper()
	_, rest, found := strings.Cut(fileText(t, filepath.Join(repo, "docs", document)), "\n| "+head)
	if !found {
		t.Fatalf("%s has no table that begins with %q", document, head)
	}

	table, _, _ := strings.Cut(rest, "\n\n")
	var rows [][]string
	for _, line := range strings.Split(strings.TrimSpace(table), "\n")[2:] {
		cells := strings.Split(strings.Trim(line, "|"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		rows = append(rows, cells)
	}
	return rows
}

// manualBlock returns the first block of a document that contains the words.
func manualBlock(t *testing.T, document, words string) block {
	t.Helper()
	blocks := readManualPage(t, filepath.Join(repo, "docs", document)).blocks
	i := slices.IndexFunc(blocks, func(b block) bool { return strings.Contains(b.text, words) })
	if i < 0 {
		t.Fatalf("%s has no block with %q", document, words)
	}
	return blocks[i]
}

// manualSays fails if a document no longer has the words that a test verifies.
func manualSays(t *testing.T, document, words string) {
	t.Helper()
	if !strings.Contains(fileText(t, filepath.Join(repo, "docs", document)), words) {
		t.Errorf("%s no longer says %q: let this test verify what it says now", document, words)
	}
}

// documentBlocks returns the fenced blocks of the documentation, except for the
// runbooks, whose commands are for broken clusters.
func documentBlocks(t *testing.T) []block {
	t.Helper()
	var blocks []block
	for _, p := range readManual(t) {
		if !p.runbook && p.name != "tasks.md" { // drills run the commands of these
			blocks = append(blocks, p.blocks...)
		}
	}
	return blocks
}

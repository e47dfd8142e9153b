package display

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Report is a human-readable document. All of its text may be untrusted, except for section titles, item
// labels (Item.Word) and runbook URLs.
type Report struct {
	Title    string
	Sections []Section // empty sections are omitted
}

// Section is a part of a report: a table, then a list.
type Section struct {
	Title string
	Table [][]string // the first row is the header, which is omitted if there is no other
	Items []Item
}

// Add appends an item for each text that is not empty.
func (s *Section) Add(texts ...string) {
	for _, text := range texts {
		if text != "" {
			s.Items = append(s.Items, Item{Text: text})
		}
	}
}

// TextSection returns a section that lists the texts that are not empty.
func TextSection(title string, texts ...string) Section {
	s := Section{Title: title}
	s.Add(texts...)
	return s
}

// Item is an entry of a list.
type Item struct {
	Word     string // optional label before the text, such as a severity
	Text     string
	Details  []string // lines below the text
	Commands []string
	Runbook  string // a URL; may be empty
}

// Steps returns an item for each step.
func Steps(steps []Step) []Item {
	return lists.Map(steps, func(s Step) Item { return Item{Text: s.Text, Commands: s.Commands} })
}

// Text renders the report for a terminal. If colours is true, states and severities are highlighted.
func (r Report) Text(colours bool) string {
	paint := func(line string) string { return line }
	if colours {
		paint = colourise
	}

	var b strings.Builder
	fmt.Fprintln(&b, paint(textfile.Visible(r.Title)))
	for _, s := range r.sanitisedSections() {
		if s.Title != "" {
			fmt.Fprintf(&b, "\n%s\n", strings.ToUpper(s.Title))
		}
		for _, line := range Table(s.Table) {
			fmt.Fprintf(&b, "  %s\n", paint(line))
		}
		for _, it := range s.Items {
			it.writeText(&b, paint)
		}
	}
	return b.String()
}

// labelWidth is the width of the column for an item's label (Item.Word).
const labelWidth = 10

func (it Item) writeText(b *strings.Builder, paint func(string) string) {
	word, indent := "", "    "
	if it.Word != "" {
		word = paint(it.Word) + strings.Repeat(" ", max(labelWidth-len(it.Word), 1))
		indent += strings.Repeat(" ", labelWidth)
	}

	fmt.Fprintf(b, "  %s%s\n", word, it.Text)
	for _, line := range slices.Concat(it.Details, it.Commands) {
		fmt.Fprintln(b, indent+line)
	}
	if it.Runbook != "" {
		fmt.Fprintf(b, "%sRunbook: %s\n", indent, it.Runbook)
	}
}

// sanitisedSections returns copies of the non-empty sections, with terminal control characters escaped.
func (r Report) sanitisedSections() []Section {
	var all []Section
	for _, s := range r.Sections {
		safe := Section{Title: s.Title}
		if len(s.Table) > 1 {
			safe.Table = lists.Map(s.Table, sanitiseAll)
		}
		for _, it := range s.Items {
			it.Text, it.Details, it.Commands = textfile.Visible(it.Text), sanitiseAll(it.Details), sanitiseAll(it.Commands)
			safe.Items = append(safe.Items, it)
		}

		if len(safe.Table)+len(safe.Items) > 0 {
			all = append(all, safe)
		}
	}
	return all
}

func sanitiseAll(texts []string) []string {
	return lists.Map(texts, textfile.Visible)
}

var (
	// colourCodes maps each state or severity to its ANSI SGR colour code.
	colourCodes = map[string]string{
		"healthy": "32", "degraded": "33", "warning": "33", "unhealthy": "1;31", "critical": "1;31", "unknown": "35",
	}
	wordPattern = lazyregexp.New(`[^ .]+`)
)

// colourise colours the states and severities in a line.
func colourise(line string) string {
	return wordPattern.ReplaceAllStringFunc(line, func(found string) string {
		if code, ok := colourCodes[found]; ok {
			return "\x1b[" + code + "m" + found + "\x1b[0m"
		}
		return found
	})
}

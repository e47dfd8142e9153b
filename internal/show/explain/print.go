package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/markdown"
)

// Formats are those that Write knows.
var Formats = []string{"text", "markdown", "json"}

// Write prints a report in one of the Formats.
func Write(w io.Writer, format string, r Report) error {
	var b strings.Builder
	switch format {
	case "json":
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(r)
	case "markdown":
		writeMarkdown(&b, r)
	default:
		writeText(&b, r)
	}

	_, err := io.WriteString(w, b.String())
	return err
}

// section is a part of the report after the verdict: a table, or a list.
type section struct {
	title string
	table [][]string // begins with the header
	items []string
}

func writeText(b *strings.Builder, r Report) {
	if r.Unread != "" && len(r.Findings) > 0 {
		fmt.Fprintf(b, "%s\n\n", r.Unread)
	}
	if len(r.Findings) == 0 || r.Summary != r.Findings[0].Text {
		fmt.Fprintln(b, r.Summary)
	}
	for i, f := range r.Findings {
		if i > 0 {
			b.WriteString("\nAlso: ")
		}
		fmt.Fprintln(b, f.Text)
		for _, detail := range f.details() {
			fmt.Fprintf(b, "  %s\n", detail)
		}
		for _, command := range f.Next.Commands {
			fmt.Fprintf(b, "      %s\n", command)
		}
		if f.Runbook != "" {
			fmt.Fprintf(b, "  Runbook: %s\n", f.Runbook)
		}
	}

	for _, s := range sections(r) {
		fmt.Fprintf(b, "\n%s\n", s.title)
		table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
		for _, row := range s.table {
			fmt.Fprintf(table, "  %s\n", strings.Join(row, "\t"))
		}
		_ = table.Flush() // A strings.Builder does not fail.
		for _, item := range s.items {
			fmt.Fprintf(b, "  %s\n", item)
		}
	}
}

func writeMarkdown(b *strings.Builder, r Report) {
	b.WriteString("# What etcd's log shows\n\n")
	if r.Unread != "" && len(r.Findings) > 0 {
		fmt.Fprintf(b, "%s\n\n", markdown.Escape(r.Unread))
	}
	if len(r.Findings) == 0 || r.Summary != r.Findings[0].Text {
		fmt.Fprintln(b, markdown.Escape(r.Summary))
	}
	for _, f := range r.Findings {
		fmt.Fprintf(b, "* %s\n", markdown.ListItem(f.Text))
		for _, detail := range f.details() {
			fmt.Fprintf(b, "  * %s\n", markdown.ListItem(detail))
		}
		if len(f.Next.Commands) > 0 {
			b.WriteString(markdown.Fenced(strings.Join(f.Next.Commands, "\n")))
		}
		if f.Runbook != "" {
			fmt.Fprintf(b, "  * [Runbook](%s)\n", f.Runbook)
		}
	}

	for _, s := range sections(r) {
		fmt.Fprintf(b, "\n## %s\n\n%s", s.title, markdown.Table(s.table))
		for _, item := range s.items {
			fmt.Fprintf(b, "* %s\n", markdown.ListItem(item))
		}
	}
}

func (f Finding) details() []string {
	var details []string
	if !f.From.IsZero() {
		details = append(details, "When: "+span(f.From, f.To)+" UTC")
	}
	return append(append(details, f.Figures...), "Next: "+f.Next.Text)
}

func sections(r Report) []section {
	var all []section
	if len(r.Timeline) > 0 {
		all = append(all, section{title: "Timeline", table: timelineTable(r.Timeline)})
	}
	if len(r.Expensive) > 0 {
		all = append(all, section{title: "Expensive requests", table: requestTable(r.Expensive)})
	}
	if len(r.Victims) > 0 {
		all = append(all, section{title: "Requests that only waited", table: requestTable(r.Victims)})
	}
	if len(r.Warnings) > 0 {
		warnings := section{title: "Other warnings and errors"}
		for _, w := range r.Warnings {
			warnings.items = append(warnings.items, fmt.Sprintf("%s like: %s. %s", count(w.Count, "line"), strings.TrimSuffix(w.Text, "."), cmp.Or(w.Meaning, "There is no rule for this.")))
		}
		all = append(all, warnings)
	}
	if len(r.Notes) > 0 {
		all = append(all, section{title: "Notes", items: r.Notes})
	}

	read := section{title: "Read"}
	for _, in := range r.Inputs {
		read.items = append(read.items, in.Name+", "+describeLines(in.Lines))
	}
	if !r.From.IsZero() {
		read.items = append(read.items, "Period: "+span(r.From, r.To)+" UTC")
	}
	return append(all, read)
}

func timelineTable(events []Event) [][]string {
	table := [][]string{{"time (UTC)", "member", "event"}}
	for _, e := range events {
		text := e.Text
		switch {
		case e.Count > 1 && e.LongestSeconds > 0:
			text += fmt.Sprintf(": %s, up to %s", count(e.Count, "time"), seconds(e.LongestSeconds))
		case e.Count > 1:
			text += ": " + count(e.Count, "time")
		case e.LongestSeconds > 0:
			text += ": " + seconds(e.LongestSeconds)
		}
		table = append(table, []string{span(e.From, e.To), e.Member, text})
	}
	return table
}

func requestTable(groups []Requests) [][]string {
	table := [][]string{{"prefix or resource", "request", "count", "total", "longest", "largest", "keys", "callers"}}
	for _, g := range groups {
		largest, keys := "-", "-"
		if g.LargestBytes > 0 {
			largest = size(g.LargestBytes)
		}
		if g.MostKeys > 0 {
			keys = humanize.Comma(g.MostKeys)
		}

		table = append(table, []string{
			g.Group, g.Operation, humanize.Comma(g.Count), seconds(g.TotalSeconds), seconds(g.LongestSeconds),
			largest, keys, cmp.Or(describeCallers(g.Callers), "not logged"),
		})
	}
	return table
}

func describeCallers(callers []Caller) string {
	const shown = 3
	var words []string
	for _, c := range callers[:min(len(callers), shown)] {
		words = append(words, fmt.Sprintf("%s (%s)", c.Address, humanize.Comma(c.Count)))
	}
	if len(callers) > shown {
		words = append(words, "more")
	}
	return strings.Join(words, ", ")
}

// span returns a time, or two without what they have in common.
func span(from, to time.Time) string {
	first, last := from.Format(time.DateTime), to.Format(time.DateTime)
	switch {
	case from.IsZero():
		return "not logged"
	case first == last:
		return first
	case from.Format(time.DateOnly) == to.Format(time.DateOnly):
		return first + " to " + to.Format(time.TimeOnly)
	}
	return first + " to " + last
}

package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Formats are those that Write knows.
var Formats = []string{"text", "markdown", "json"}

// Write prints a report in one of the Formats.
func Write(w io.Writer, format string, r Report) error {
	if format == "json" {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(r)
	}

	report := display.Report{Title: r.Summary, Sections: sections(r)}
	text := report.Text(false)
	if format == "markdown" {
		text = report.Markdown()
	}
	_, err := io.WriteString(w, text)
	return err
}

func (f Finding) details() []string {
	var details []string
	if !f.From.IsZero() {
		details = append(details, "When: "+span(f.From, f.To)+" UTC")
	}
	return append(append(details, f.Figures...), "Next: "+f.Next.Text)
}

func sections(r Report) []display.Section {
	all := []display.Section{{Title: "Why"}}
	for _, f := range r.Findings {
		all[0].Items = append(all[0].Items, display.Item{Text: f.Text, Details: f.details(), Commands: f.Next.Commands, Runbook: f.Runbook})
	}
	if len(r.Timeline) > 0 {
		all = append(all, display.Section{Title: "Timeline", Table: timelineTable(r.Timeline)})
	}
	if len(r.Expensive) > 0 {
		all = append(all, display.Section{Title: "Expensive requests", Table: requestTable(r.Expensive)})
	}
	if len(r.Victims) > 0 {
		all = append(all, display.Section{Title: "Requests that only waited", Table: requestTable(r.Victims)})
	}
	if len(r.Warnings) > 0 {
		warnings := display.Section{Title: "Other warnings and errors"}
		for _, w := range r.Warnings {
			warnings.Items = append(warnings.Items, display.Item{Text: fmt.Sprintf("%s like: %s. %s", count(w.Count, "line"), strings.TrimSuffix(w.Text, "."), cmp.Or(w.Meaning, "There is no rule for this."))})
		}
		all = append(all, warnings)
	}
	if len(r.Notes) > 0 {
		all = append(all, display.Section{Title: "Notes", Items: lines(r.Notes)})
	}

	read := display.Section{Title: "Read"}
	for _, in := range r.Inputs {
		read.Items = append(read.Items, display.Item{Text: in.Name + ", " + describeLines(in.Lines)})
	}
	if !r.From.IsZero() {
		read.Items = append(read.Items, display.Item{Text: "Period: " + span(r.From, r.To) + " UTC"})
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

func lines(texts []string) (items []display.Item) {
	for _, text := range texts {
		items = append(items, display.Item{Text: text})
	}
	return items
}

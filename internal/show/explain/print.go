// Package explain prints the analysis of etcd member logs, and the progress of reading them. It only formats:
// package logs detects the problems, and package check provides the advice.
package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

// Formats lists the output formats that Write supports.
var Formats = []string{"text", "markdown", "json"}

// Write prints a report in one of the Formats.
func Write(w io.Writer, format string, r logs.Report) error {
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

// sections returns the sections of the report. The causes and next steps come first, followed by the
// supporting details.
func sections(r logs.Report) []display.Section {
	faults, remarks := check.SplitFaultsAndRemarks(withTimeRanges(r.Findings))
	why, details := faultSections(check.FoldByMember(faults))
	if r.Unread != r.Summary {
		why.Add(r.Unread)
	}

	return []display.Section{
		why,
		{Title: "Next steps", Items: display.Steps(r.Steps)},
		details,
		remarkSection(remarks),
		{Title: "Timeline", Table: timelineTable(r.Timeline)},
		{Title: "Expensive requests", Table: requestTable(r.Expensive)},
		{Title: "Requests that only waited", Table: requestTable(r.Victims)},
		warningSection(r.Warnings),
		versionSection(r.Versions),
		display.TextSection("Notes", r.Notes...),
		inputSection(r),
	}
}

// withTimeRanges converts log findings to check findings, appending each finding's time range to its Figures.
func withTimeRanges(found []logs.Finding) (all []check.Finding) {
	for _, f := range found {
		if !f.From.IsZero() {
			f.Figures = slices.Concat(f.Figures, []string{"When: " + formatTimeRange(f.From, f.To) + " UTC"})
		}
		f.Ended = time.Time{} // Hide the finding's age, because a log has no current time to measure it from.
		all = append(all, f.Finding)
	}
	return all
}

func itemOf(f check.Finding) display.Item {
	return display.Item{Word: string(f.Severity), Text: f.Sentence(time.Time{}) + formatID(f.ID)}
}

// formatID formats the ID under which a finding is documented, or returns "" if there is no ID.
func formatID(id check.ID) string {
	if id == "" {
		return ""
	}
	return " [" + string(id) + "]"
}

// maxFindingLines is the maximum number of lines for the findings and their evidence. It keeps the first
// recommended step visible on a 24-line screen, even though quoted log lines are long.
const maxFindingLines = 7

// faultSections returns two sections: the findings with as much evidence as fits on the first screen, and the
// remaining evidence.
func faultSections(faults []check.Finding) (why, details display.Section) {
	why.Title, details.Title = "Why", "Details"
	room := maxFindingLines - len(faults)
	for _, f := range faults {
		item, shown := itemOf(f), min(len(f.Figures), max(room, 0))
		item.Details, room = f.Figures[:shown], room-shown
		why.Items = append(why.Items, item)

		if shown < len(f.Figures) || f.Runbook != "" {
			details.Items = append(details.Items, display.Item{Text: strings.TrimSpace(f.Member + formatID(f.ID)), Details: f.Figures[shown:], Runbook: f.Runbook})
		}
	}
	return why, details
}

func remarkSection(remarks []check.Finding) display.Section {
	s := display.Section{Title: "Remarks"}
	for _, f := range remarks {
		item := itemOf(f)
		item.Details, item.Runbook = slices.Clone(f.Figures), f.Runbook
		for _, step := range f.Steps {
			item.Details = append(item.Details, "Next: "+step.String())
		}
		s.Items = append(s.Items, item)
	}
	return s
}

func warningSection(warnings []logs.Warning) display.Section {
	s := display.Section{Title: "Other warnings and errors"}
	for _, w := range warnings {
		quoted := display.Count(w.Count, "line") + " like: " + strings.TrimSuffix(w.Text, ".") + ". "
		s.Add(quoted + cmp.Or(w.Meaning, "etcd-monitor does not recognise this message.") + formatID(w.ID))
	}
	return s
}

// versionSection lists the findings about etcd versions. Known bugs that are not critical are summarised in
// one line, because an old release has about twenty. A bug that matches another finding is shown as evidence
// for that finding.
func versionSection(versions []check.Finding) display.Section {
	s := display.Section{Title: "Versions"}
	var bugs int
	var steps []string
	for _, f := range versions {
		if f.ID == check.KnownDefect && f.Severity != cluster.Critical {
			bugs++
		} else {
			s.Items = append(s.Items, itemOf(f))
		}
		steps = lists.AppendNew(steps, "Next: "+check.NextStep(f, versions).String())
	}

	if bugs > 0 {
		text := "Later releases fix " + display.Count(bugs, "known bug") + " that can lose or leak data, or stall clients; --format=json lists them."
		s.Items = append(s.Items, display.Item{Word: string(cluster.Warning), Text: text + formatID(check.KnownDefect)})
	}
	s.Add(steps...)
	return s
}

func inputSection(r logs.Report) display.Section {
	s := display.TextSection("Input", lists.Map(r.Inputs, func(in logs.Input) string { return in.Name + ", " + in.Describe() })...)
	if !r.From.IsZero() {
		s.Add("Period: " + formatTimeRange(r.From, r.To) + " UTC")
	}
	return s
}

func timelineTable(events []logs.Event) [][]string {
	table := [][]string{{"time (UTC)", "member", "event"}}
	for _, e := range events {
		text := e.Text
		switch {
		case e.Count > 1 && e.LongestSeconds > 0:
			text += fmt.Sprintf(": %s, up to %s", display.Count(e.Count, "time"), display.Seconds(e.LongestSeconds))
		case e.Count > 1:
			text += ": " + display.Count(e.Count, "time")
		case e.LongestSeconds > 0:
			text += ": " + display.Seconds(e.LongestSeconds)
		}
		table = append(table, []string{formatTimeRange(e.From, e.To), e.Member, text})
	}
	return table
}

func requestTable(groups []logs.Requests) [][]string {
	table := [][]string{{"prefix or resource", "request", "count", "total", "longest", "largest", "keys", "callers"}}
	for _, g := range groups {
		largest, keys := "-", "-"
		if g.LargestBytes > 0 {
			largest = display.Bytes(float64(g.LargestBytes))
		}
		if g.MostKeys > 0 {
			keys = humanize.Comma(g.MostKeys)
		}

		table = append(table, []string{
			g.Group, g.Operation, humanize.Comma(g.Count), display.Seconds(g.TotalSeconds), display.Seconds(g.LongestSeconds),
			largest, keys, cmp.Or(describeCallers(g.Callers), "not logged"),
		})
	}
	return table
}

func describeCallers(callers []logs.Caller) string {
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

// formatTimeRange formats a time range. It omits the end if it equals the start, and the second date if both times are
// on the same day.
func formatTimeRange(from, to time.Time) string {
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

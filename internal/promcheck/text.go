package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// maxItems is the number of list items shown in the text report. The JSON report contains all items.
	maxItems = 5
	// maxServerMessageLen is the maximum length of a server's message, in characters.
	maxServerMessageLen = 400
	// A healthy report must fit in this many rows and columns, which leaves room for the shell prompt.
	screenRows, screenColumns = 23, 80
)

var anyURL = lazyregexp.New(`https?://[^\s"]+`)

// sanitize shortens text received from a server to a single line, and masks any secrets in its URLs.
func sanitize(text string) string {
	text = strings.Join(strings.Fields(anyURL.ReplaceAllStringFunc(text, config.Masked)), " ")
	if r := []rune(text); len(r) > maxServerMessageLen {
		// Cut out the middle, because the root cause of a wrapped error is at the end.
		return string(r[:maxServerMessageLen/2]) + "..." + string(r[len(r)-maxServerMessageLen/2:])
	}
	return text
}

// truncateList shortens a long list to its first maxItems items, followed by "and N more".
func truncateList(items []string) []string {
	if len(items) <= maxItems+1 {
		return items
	}
	return append(items[:maxItems:maxItems], fmt.Sprintf("and %d more", len(items)-maxItems))
}

func joinTruncated(items []string) string { return strings.Join(truncateList(items), ", ") }

func describeReceivers(receivers []Receiver) string {
	var all []string
	for _, r := range receivers {
		how := cmp.Or(strings.Join(r.Channels, ", "), "no channel")
		if len(r.TimeIntervals) > 0 {
			how += "; depends on the time: " + strings.Join(r.TimeIntervals, ", ")
		}
		all = append(all, fmt.Sprintf("%q (%s)", r.Name, how))
	}
	return cmp.Or(strings.Join(all, ", "), "no receiver, because `alert_relabel_configs` drops them")
}

// Text returns the human-readable report: first the result and the advice, then the details.
func (r *Report) Text() string {
	text := r.fullText()
	if r.Health != cluster.Healthy || terminalRows(text) <= screenRows {
		return text
	}

	// Try tighter limits on the rows per line until the report fits on the screen. Notes are shortened before
	// the lines that list receivers.
	for _, lines := range []struct{ checked, note int }{{checked: 2, note: 2}, {checked: 2, note: 1}, {checked: 1, note: 1}} {
		text = r.briefText(lines.checked*screenColumns, lines.note*screenColumns)
		if terminalRows(text) <= screenRows {
			break
		}
	}
	return text
}

// terminalRows returns the number of terminal rows that text occupies when long lines wrap.
func terminalRows(text string) (n int) {
	for line := range strings.Lines(text) {
		n += 1 + max(0, len([]rune(line))-2)/screenColumns
	}
	return n
}

// briefText formats a healthy report with one line per subject. Notes are truncated to noteWidth characters,
// and other lines to width.
func (r *Report) briefText(width, noteWidth int) string {
	p := reportWriter{width: width}
	p.line(r.headline())

	lines := r.checkedLines()
	for _, severity := range severities {
		lines = append(lines, r.routeSummary(severity)...)
	}
	p.section("Checked", lines)

	var notes, optional, needs []string
	for _, f := range r.Findings {
		sentence, _, _ := strings.Cut(f.Text, ". ")
		notes = append(notes, sentence)
	}
	notes = truncateList(append(slices.Compact(notes), r.uncheckedLines("not checked: ")...))

	for _, c := range r.Clusters {
		for _, d := range c.CannotFire {
			optional = append(optional, d.Alert)
			needs = append(needs, d.Needs...)
		}
	}
	if len(optional) > 0 {
		count := display.Count(len(unique(optional)), "optional alert")
		notes = append(notes, fmt.Sprintf("%s can fire only with: %s.", count, strings.Join(unique(needs), "; ")))
	}

	p.width = noteWidth
	p.section("Notes", notes)

	p.line("")
	p.line("Use --format=json for details.")
	return p.String()
}

// routeSummary summarises the routes of one severity in a single line. It returns nil if there are none.
func (r *Report) routeSummary(severity cluster.Severity) []string {
	all := Route{Severity: severity}
	var receivers []string
	for _, route := range slices.Concat(r.Routes, r.OtherRoutes) {
		if route.Severity == severity {
			all.Alerts = append(all.Alerts, route.Alerts...)
			all.Clusters = append(all.Clusters, route.Clusters...)
			receivers = append(receivers, describeReceivers(route.Receivers))
		}
	}
	if len(receivers) == 0 {
		return nil
	}

	all.Alerts, all.Clusters = unique(all.Alerts), unique(all.Clusters)
	return []string{all.summary(strings.Join(unique(receivers), " or "))}
}

func (r Route) summary(receivers string) string {
	return fmt.Sprintf("%s for %s would reach %s",
		display.Count(len(r.Alerts), string(r.Severity)+" alert"), display.Count(len(r.Clusters), "cluster"), receivers)
}

func (r *Report) headline() string { return strings.ToUpper(string(r.Health)) + ": " + r.Summary }

func (r *Report) uncheckedLines(prefix string) []string {
	return lists.Map(r.NotChecked, func(u Unchecked) string { return prefix + u.Subject + ": " + u.Reason })
}

func (r *Report) fullText() string {
	var p reportWriter
	p.line(r.headline())
	p.findings(filter(r.Findings, func(f Finding) bool { return f.Severity != Info }))
	p.perCluster("Alerts with missing series", r.Clusters, Cluster.problemLines)
	p.section("Not checked", r.uncheckedLines(""))

	checked := r.checkedLines()
	for _, route := range r.Routes {
		checked = append(checked, route.summary(describeReceivers(route.Receivers)), "  such as "+labels(route.Example).String())
	}
	p.section("Checked", slices.Concat(checked, r.routeSummary(cluster.Warning), r.routeSummary(Info)))

	p.findings(r.findings(Info))
	p.perCluster("Optional", r.Clusters, Cluster.optionalLines)
	return p.String()
}

func (r *Report) checkedLines() (lines []string) {
	if len(r.Targets) > 0 {
		up := filter(r.Targets, func(t Target) bool { return t.Up })
		lines = append(lines, fmt.Sprintf("targets: %d of %d are up", len(up), len(r.Targets)))
	}
	for _, count := range r.Rules {
		lines = append(lines, fmt.Sprintf("rules %s: %d of %d are current", count.Set, count.Current, count.Expected))
	}

	names := lists.Map(r.Clusters, func(c Cluster) string { return labels(c.Labels).String() })
	if len(names) > 0 {
		lines = append(lines, "clusters: "+joinTruncated(unique(names)))
	}
	lines = append(lines, r.volumeLines()...)
	if len(r.Alertmanagers) > 0 {
		lines = append(lines, "Prometheus sends alerts to "+joinTruncated(r.Alertmanagers))
	}
	return lines
}

// volumeLines returns a line for each cluster that has volumes, up to the usual limit.
func (r *Report) volumeLines() (lines []string) {
	byCluster := map[string][]string{}
	for _, v := range r.Volumes {
		byCluster[v.Cluster] = append(byCluster[v.Cluster], v.String())
	}
	for name, volumes := range byCluster {
		lines = append(lines, fmt.Sprintf("%s of %s: %s", display.Count(len(volumes), "data volume"), name, joinTruncated(volumes)))
	}
	return truncateList(unique(lines))
}

func (c Cluster) problemLines() (lines []string) {
	for _, d := range filter(c.CannotFire, func(d InoperativeAlert) bool { return !d.Optional }) {
		lines = append(lines, fmt.Sprintf("%s (%s) cannot fire without %s", d.Alert, d.Severity, joinTruncated(d.Lacks)))
	}
	if len(c.Impaired) > 0 {
		lines = append(lines, "can fire, but may miss faults or raise false alarms: "+joinTruncated(c.Impaired))
	}
	return lines
}

func (c Cluster) optionalLines() (lines []string) {
	alerts, series := map[string][]string{}, map[string][]string{}
	for _, d := range filter(c.CannotFire, func(d InoperativeAlert) bool { return d.Optional }) {
		needs := strings.Join(d.Needs, " and ")
		alerts[needs], series[needs] = append(alerts[needs], d.Alert), append(series[needs], d.Lacks...)
	}
	for _, needs := range slices.Sorted(maps.Keys(alerts)) {
		lacks := unique(series[needs])
		if len(lacks) > 1 {
			lacks = []string{lacks[0], "..."}
		}
		lines = append(lines, fmt.Sprintf("only with %s: %s (%s)", needs, joinTruncated(unique(alerts[needs])), joinTruncated(lacks)))
	}

	if len(c.OnlyDuringFault) > 0 {
		lines = append(lines, "exported only during a fault, so filtering cannot be checked: "+joinTruncated(c.OnlyDuringFault))
	}
	if len(c.DisplayOnly) > 0 {
		lines = append(lines, "absent, but used only in dashboards and alert text: "+joinTruncated(c.DisplayOnly))
	}
	return lines
}

// reportWriter builds the report text. It sanitises each line, so that text from a server cannot inject line breaks
// or terminal control sequences.
type reportWriter struct {
	strings.Builder

	width int // maximum line length in characters; 0 means unlimited
}

func (p *reportWriter) line(text string) {
	text = textfile.Visible(strings.NewReplacer("\n", " ", "\r", " ").Replace(text))
	if r := []rune(text); p.width > 0 && len(r) > p.width {
		text = string(r[:p.width-3]) + "..."
	}
	p.WriteString(text + "\n")
}

func (p *reportWriter) section(title string, lines []string) {
	if len(lines) == 0 {
		return
	}
	p.line("")
	p.line(title)
	for _, line := range lines {
		p.line("  " + line)
	}
}

func (p *reportWriter) findings(all []Finding) {
	for _, f := range all {
		p.section(fmt.Sprintf("%s: %s", f.Severity, f.Text), slices.Concat(truncateList(f.Items), []string{"-> " + f.Advice}))
	}
}

// perCluster writes a section for each cluster. Clusters with identical lines share a section.
func (p *reportWriter) perCluster(title string, clusters []Cluster, linesOf func(Cluster) []string) {
	var firsts []Cluster
	key := func(c Cluster) string { return fmt.Sprint(c.Set, linesOf(c)) }
	names := map[string][]string{}
	for _, c := range clusters {
		if names[key(c)] == nil {
			firsts = append(firsts, c)
		}
		names[key(c)] = append(names[key(c)], labels(c.Labels).String())
	}

	for _, c := range firsts {
		p.section(fmt.Sprintf("%s, rule set %s: %s", title, c.Set, joinTruncated(names[key(c)])), linesOf(c))
	}
}

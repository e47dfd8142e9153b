// Package top shows a live view of reports in a terminal: all clusters, one cluster, or one
// member.
package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// Model is the state of the screen. It is a value: key presses and new reports return a new
// Model.
type Model struct {
	Reports  []diagnose.Report // worst first
	Cluster  string            // the open cluster; "" for the list of clusters
	Member   string            // the open member; "" for the whole cluster
	Selected string            // the selected cluster or member in the list
	Now      time.Time
}

// Key is the action that a key press triggers.
type Key int

// These are the actions. Other stands for any key that has no binding.
const (
	Other Key = iota
	Up
	Down
	Open
	Back
	Quit
)

// Line is a line of the screen.
type Line struct {
	Text     string
	Selected bool
	Health   cluster.HealthState // selects the colour; "" for the default
}

// With returns the model with newer reports. The open cluster or member stays open if it still
// exists.
func (m Model) With(reports []diagnose.Report, now time.Time) Model {
	m.Reports, m.Now = slices.Clone(reports), now
	slices.SortStableFunc(m.Reports, func(a, b diagnose.Report) int { return a.Health.Compare(b.Health) })
	for i, r := range m.Reports {
		m.Reports[i].Members = slices.SortedStableFunc(slices.Values(r.Members), func(a, b diagnose.Member) int { return a.Health.Compare(b.Health) })
	}
	if len(m.Reports) == 1 {
		m.Cluster = m.Reports[0].Cluster
	}
	if m.report() == nil {
		m.Cluster, m.Member = "", ""
	}
	if m.member() == nil {
		m.Member = ""
	}
	if names := m.choices(); !slices.Contains(names, m.Selected) {
		m.Selected = cmp.Or(names...)
	}
	return m
}

// Press returns the model after a key press, and false if the user wants to quit.
func (m Model) Press(k Key) (Model, bool) {
	names := m.choices()
	at := slices.Index(names, m.Selected)

	switch {
	case k == Quit:
		return m, false
	case k == Up && at > 0:
		m.Selected = names[at-1]
	case k == Down && at+1 < len(names):
		m.Selected = names[at+1]
	case k == Open && at >= 0 && m.Cluster == "":
		m.Cluster = m.Selected
		m.Selected = cmp.Or(m.choices()...)
	case k == Open && at >= 0:
		m.Member = m.Selected
	case k == Back && m.Member != "":
		m.Selected, m.Member = m.Member, ""
	case k == Back && len(m.Reports) > 1:
		m.Selected, m.Cluster = cmp.Or(m.Cluster, m.Selected), ""
	}
	return m, true
}

// choices returns the names of the selectable clusters or members in the current list.
func (m Model) choices() []string {
	switch r := m.report(); {
	case m.Member != "":
		return nil
	case r != nil:
		return lists.Map(r.Members, memberName)
	}
	return lists.Map(m.Reports, func(r diagnose.Report) string { return r.Cluster })
}

func memberName(m diagnose.Member) string { return m.Name }

func (m Model) report() *diagnose.Report {
	return lists.FirstInPlace(m.Reports, func(r *diagnose.Report) bool { return r.Cluster == m.Cluster })
}

func (m Model) member() *diagnose.Member {
	r := m.report()
	if r == nil {
		return nil
	}
	return lists.FirstInPlace(r.Members, func(member *diagnose.Member) bool { return member.Name == m.Member })
}

// Screen renders the model as at most height lines of at most width characters.
func (m Model) Screen(width, height int) []Line {
	var head, list []Line
	keys := "up, down: select   enter: open   esc: back   q: quit"
	switch member := m.member(); {
	case m.Reports == nil:
		head = []Line{{Text: "Waiting for the first results ..."}}
	case member != nil:
		head, keys = renderMember(m.report(), member, width), "esc: back   q: quit"
	case m.Cluster != "":
		head, list = m.renderCluster(m.report(), width)
		if len(m.Reports) == 1 {
			keys = "up, down: select   enter: open   q: quit"
		}
	default:
		head, list = m.renderFleet()
	}

	room := max(height-2, 0) // excludes the footer and the blank line above it
	// Reserve up to half of the screen for the list, so that many findings above it cannot push it off the screen.
	if rest := room - min(len(list), room/2); len(head) > rest {
		head = head[:rest]
	}
	lines := append(head, visibleRows(list, room-len(head))...)

	for len(lines) < height-1 {
		lines = append(lines, Line{})
	}
	lines = append(lines, Line{Text: keys + m.Now.Format("   15:04:05")})

	for i := range lines {
		lines[i].Text = fmt.Sprintf("%.*s", max(width, 0), textfile.Visible(lines[i].Text))
	}
	return lines[max(len(lines)-max(height, 0), 0):]
}

// visibleRows returns the header of a list and as many rows as fit, including the selected one.
func visibleRows(list []Line, room int) []Line {
	if len(list) <= room {
		return list
	}
	if room < 2 {
		return list[:max(room, 0)]
	}
	at := max(slices.IndexFunc(list, func(l Line) bool { return l.Selected }), 1)
	rowsAbove := min(room/2, room-2) // The header and the selected row take two lines.
	from := max(min(at-rowsAbove, len(list)-room+1), 1)
	return append([]Line{list[0]}, list[from:from+room-1]...)
}

func (m Model) renderFleet() (head, list []Line) {
	table := [][]string{{"cluster", "health", "members", "leader", "why"}}
	for _, r := range m.Reports {
		healthy := lists.Count(r.Members, func(m diagnose.Member) bool { return m.Health == cluster.Healthy })
		leaders := lists.Filter(r.Members, func(m diagnose.Member) bool { return m.Role == "leader" })
		leader := cmp.Or(strings.Join(lists.Map(leaders, memberName), ", "), "-")
		table = append(table, []string{r.Cluster, string(r.Health), fmt.Sprintf("%d of %d", healthy, len(r.Members)), leader, r.Summary})
	}

	healthy := lists.Count(m.Reports, func(r diagnose.Report) bool { return r.Health == cluster.Healthy })
	head = []Line{{Text: fmt.Sprintf("%d of %d clusters are healthy.", healthy, len(m.Reports))}, {}}
	return head, m.renderTable(table)
}

// renderTable renders a table whose second column is the health.
func (m Model) renderTable(table [][]string) []Line {
	var lines []Line
	for i, text := range display.Table(table) {
		l := Line{Text: text}
		if i > 0 {
			l.Selected, l.Health = table[i][0] == m.Selected, cluster.HealthState(table[i][1])
		}
		lines = append(lines, l)
	}
	return lines
}

func (m Model) renderCluster(r *diagnose.Report, width int) (head, list []Line) {
	head = []Line{{Text: fmt.Sprintf("%s is %s.", r.Cluster, r.Health), Health: r.Health}}
	if r.Caution != "" {
		head = append(head, wrap("Caution: "+r.Caution, width)...)
	}
	if len(r.Reasons) == 0 {
		head = append(head, wrap(r.Summary, width)...)
	}
	head = append(head, findingLines(r, r.Findings, width)...)
	if r.NextFailure != "" && !check.StatesTolerance(r.Findings) {
		head = append(head, wrap(r.NextFailure, width)...)
	}
	head = append(head, Line{})
	if len(r.Members) == 0 {
		return append(head, unreachableLines(r, "", width)...), nil
	}
	return head, m.renderTable(diagnose.MemberTable(*r))
}

// findingLines renders the faults, with the first recommended step under the first fault, followed by the IDs
// of the remaining findings.
func findingLines(r *diagnose.Report, all []check.Finding, width int) (lines []Line) {
	faults, remarks := check.SplitFaultsAndRemarks(check.Condense(all))
	for i, f := range faults {
		lines = append(lines, wrap(fmt.Sprintf("%s: %s %s", f.Severity, f.Sentence(r.Time), check.Tags(f)), width)...)
		if i == 0 {
			lines = append(lines, wrap("next: "+check.NextStep(all[0], r.Findings).String(), width)...)
		}
	}

	var ids []string
	for _, f := range remarks {
		ids = lists.AppendNew(ids, string(f.ID))
	}
	if len(ids) > 0 {
		lines = append(lines, wrap("diagnose has remarks on: "+strings.Join(ids, ", "), width)...)
	}
	return lines
}

// unreachableLines lists a member's unreachable endpoints, with the reasons. An empty member name selects the
// endpoints that have never answered, whose member is unknown.
func unreachableLines(r *diagnose.Report, member string, width int) []Line {
	var lines []Line
	for _, u := range r.Unreachable {
		if u.Member == member {
			lines = append(lines, wrap(fmt.Sprintf("%s: %s (%s)", u.Endpoint, u.Help, u.Text), width)...)
		}
	}
	return lines
}

func renderMember(r *diagnose.Report, m *diagnose.Member, width int) []Line {
	lines := []Line{{Text: fmt.Sprintf("Member %s of %s is %s.", m.Name, r.Cluster, m.Health), Health: m.Health}}
	its := slices.DeleteFunc(slices.Clone(r.Findings), func(f check.Finding) bool { return !f.About(m.Name) })
	lines = append(lines, findingLines(r, its, width)...)
	lines = append(append(lines, unreachableLines(r, m.Name, width)...), Line{})
	for _, text := range display.Table(diagnose.MemberDetails(*m)) {
		lines = append(lines, Line{Text: text})
	}
	return lines
}

func wrap(text string, width int) []Line {
	var lines []Line
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > width {
			lines, line = append(lines, Line{Text: line}), "  "+word
			continue
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, Line{Text: line})
}

package diagnose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Formats are the output formats of a report.
var Formats = []string{"text", "markdown", "json"}

// Write writes reports in one of the Formats. Colours only apply to text, and are meant for
// terminals.
func Write(w io.Writer, format string, colours bool, reports ...Report) error {
	if format == "json" {
		e := json.NewEncoder(w)
		e.SetEscapeHTML(false)
		e.SetIndent("", "  ")
		return e.Encode(struct {
			Clusters []Report `json:"clusters"`
		}{reports})
	}
	var b strings.Builder
	for i, r := range reports {
		if i > 0 {
			b.WriteString("\n")
		}
		if format == "markdown" {
			writeMarkdown(&b, r)
		} else {
			text(&b, r, colours)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// section is a part of a report in readable form.
type section struct {
	title string
	table [][]string // including a header row
	items []item
}

type item struct {
	word     string // the severity, or ""
	text     string
	details  []string // lines below the text
	commands []string
}

func sections(r Report) []section {
	all := []section{{title: "Why", items: reasons(r)}, mismatchSection(r), causeSection(r), blindSection(r)}
	if r.NextFailure != "" {
		all = append(all, section{title: "Failure tolerance", items: []item{{text: r.NextFailure}}})
	}

	members := section{title: "Members"}
	if len(r.Members) > 0 {
		members.table = MemberTable(r)
		members.items = []item{{text: "read: median latency of linearizable reads; fsync, commit: 99th percentile disk latency, or - with fewer than 100 syncs"}}
	}
	if slices.ContainsFunc(r.Members, func(m Member) bool {
		return m.WALFsync != nil && m.WALFsync.SinceStart || m.Commit != nil && m.Commit.SinceStart
	}) {
		members.items = append(members.items, item{text: "* since the member started, because there was too little activity during the diagnosis"})
	}
	all = append(all, members, clientSection(r))

	silent := section{title: "Failing endpoints"}
	for _, u := range r.Unreachable {
		silent.items = append(silent.items, item{text: fmt.Sprintf("%s: %s: %s (%s)", u.Endpoint, u.Reason, u.Help, u.Text)})
	}

	data := section{title: "Data"}
	if r.Data != nil {
		data.items = comparison(r.Data)
	}

	certificates := section{title: "Certificates"}
	if len(r.Certificates) > 0 {
		certificates.table = [][]string{{"source", "kind", "subject", "expires", "days left"}}
		for _, c := range r.Certificates {
			certificates.table = append(certificates.table, []string{
				c.Where, c.Kind, c.Subject, c.NotAfter.Format(time.DateOnly), strconv.Itoa(int(c.NotAfter.Sub(r.Time).Hours() / 24)),
			})
		}
	}

	lacking, following := section{title: "Missing permissions"}, section{title: "Next steps"}
	for _, s := range r.Access {
		lacking.items = append(lacking.items, item{text: s.Text, commands: s.Commands})
	}
	if len(r.Next)+len(r.Access) > 0 {
		following.items = []item{{text: "Set these variables first:", commands: r.Environment}}
	}
	for _, s := range r.Next {
		following.items = append(following.items, item{text: s.Text, commands: s.Commands})
	}

	all = append(all, silent, data, certificates, backupSection(r), defectSection(r), upgradeSection(r), adviceSection(r), lacking, following)
	all = slices.DeleteFunc(all, func(s section) bool { return len(s.table)+len(s.items) == 0 })
	for _, s := range all {
		for _, row := range s.table {
			makeVisible(row)
		}
		for i := range s.items {
			s.items[i].text = textfile.Visible(s.items[i].text)
			s.items[i].commands = slices.Clone(s.items[i].commands)
			makeVisible(s.items[i].commands)
			makeVisible(s.items[i].details)
		}
	}
	return all
}

func clientSection(r Report) section {
	s := section{title: "Clients, apart from etcd-monitor"}
	for _, c := range r.Clients {
		if s.table == nil {
			s.table = [][]string{{"member", "requests/s by client version", "requests/s by method", "watchers", "behind"}}
		}
		s.table = append(s.table, []string{c.Member, Frequencies(c.Versions), Frequencies(c.Methods), whole(c.Watchers), whole(c.SlowWatchers)})
	}
	if slices.ContainsFunc(r.Clients, Clients.mayBeOurs) {
		s.items = append(s.items, item{text: "In so short a time, up to 10 requests a second of the version unknown, or of KV/Range, can be our own probes."})
	}
	if text := Explain(r.APIServers); text != "" {
		s.items = append(s.items, item{text: text})
	}
	return s
}

// maxListedRequests is how many kinds of requests are listed.
const maxListedRequests = 4

// Frequencies lists the most frequent requests, with how many there are per second.
func Frequencies(all []Request) string {
	switch {
	case all == nil:
		return unknown
	case len(all) == 0:
		return "none"
	}
	var parts []string
	for _, r := range all[:min(len(all), maxListedRequests)] {
		part := r.Name + ": " + Frequency(r.PerSecond)
		if r.Failed > 0 {
			part += " (" + Frequency(r.Failed) + " failed)"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

// Frequency formats a number of requests per second.
func Frequency(perSecond float64) string {
	switch {
	case perSecond < 0.1:
		return "< 0.1"
	case perSecond < 10:
		return fmt.Sprintf("%.1f", perSecond)
	}
	return fmt.Sprintf("%.0f", perSecond)
}

func defectSection(r Report) section {
	s := section{title: "Known issues of these versions (as of " + r.VersionsAsOf + ")"}
	for _, f := range r.Versions {
		if f.Severity == cluster.Critical || !r.outage() {
			s.items = append(s.items, item{word: string(f.Severity), text: fmt.Sprintf("%s: %s %s", strings.Join(f.Members, ", "), f.Text, f.Link)})
		}
	}

	if left := len(r.Versions) - len(s.items); left > 0 {
		s.items = append(s.items, item{text: fmt.Sprintf("%s can wait until all members answer. --format=json lists all.", cluster.Count(left, "more finding"))})
	}
	return s
}

var missingCodes = []string{"quorum_lost", "quorum_unknown", "member_down", "member_unknown", "member_unstarted"}

// outage reports whether members are missing, which the reader has to deal with first.
func (r Report) outage() bool {
	return slices.ContainsFunc(r.Reasons, func(why Reason) bool { return slices.Contains(missingCodes, why.Code) })
}

func upgradeSection(r Report) section {
	s := section{title: "Upgrades (as of " + r.VersionsAsOf + ")"}
	if r.outage() {
		return s
	}

	for i, u := range r.Upgrades {
		word := "next"
		if i > 0 {
			word = "then"
		}
		s.items = append(s.items, item{word: word, text: strings.Join(strings.Fields("all members to "+u.To+" or later. "+u.Text+" "+u.Link), " ")})
	}
	return s
}

// makeVisible makes texts visible, in place.
func makeVisible(texts []string) {
	for i := range texts {
		texts[i] = textfile.Visible(texts[i])
	}
}

func reasons(r Report) []item {
	var items []item
	for _, why := range r.Reasons {
		items = append(items, item{word: string(why.Severity), text: why.Text})
	}
	if len(items) == 0 {
		items = []item{{text: r.Summary}}
	}
	return items
}

func comparison(d *Data) []item {
	var items []item
	switch {
	case d.Same == nil:
		items = []item{{text: "The members' data could not be compared."}}
	case *d.Same:
		items = []item{{text: "The compared members have the same data."}}
	default:
		items = []item{{word: string(cluster.Critical), text: "Members have different data at the same revision."}}
	}
	if d.Failure != "" {
		items = append(items, item{text: d.Failure})
	}
	return items
}

// MemberTable is a table with a header row and one row for each member.
func MemberTable(r Report) [][]string {
	rows := [][]string{{"member", "health", "role", "version", "read", "fsync", "commit", "database"}}
	for _, m := range r.Members {
		database := size(m.DatabaseSize)
		if m.DatabaseSize != nil && m.Quota != nil && *m.Quota > 0 {
			database += " of " + size(m.Quota)
		}
		rows = append(rows, []string{
			m.Name, string(m.Health), m.Role, cmp.Or(m.Version, unknown), duration(m.ReadMedian), m.WALFsync.String(), m.Commit.String(), database,
		})
	}
	return rows
}

const unknown = "-"

// Details is a table with all values of a member, one per row, without a header row.
func Details(m Member) [][]string {
	lag, quota := unknown, size(m.Quota)
	if m.Lag != nil {
		lag = fmt.Sprintf("%d entries", *m.Lag)
	}
	if m.Quota != nil && *m.Quota < 0 {
		quota = "no limit"
	}
	return [][]string{
		{"ID", m.ID},
		{"role", m.Role},
		{"version", cmp.Or(m.Version, unknown)},
		{"alarms", cmp.Or(strings.Join(m.Alarms, ", "), unknown)},
		{"database", size(m.DatabaseSize)},
		{"database in use", size(m.DatabaseInUse)},
		{"quota", quota},
		{"raft lag", lag},
		{"WAL fsync, p99", m.WALFsync.String()},
		{"backend commit, p99", m.Commit.String()},
		{"linearizable read, median", duration(m.ReadMedian)},
		{"linearizable read, slowest", duration(m.ReadSlowest)},
	}
}

func size(bytes *float64) string       { return formatOrUnknown(bytes, cluster.Bytes) }
func duration(seconds *float64) string { return formatOrUnknown(seconds, milliseconds) }
func whole(n *float64) string {
	return formatOrUnknown(n, func(n float64) string { return fmt.Sprintf("%.0f", n) })
}

func formatOrUnknown(v *float64, format func(float64) string) string {
	if v == nil {
		return unknown
	}
	return format(*v)
}

// String formats the value, with an asterisk if it covers the time since the member started.
func (s *Slow) String() string {
	switch {
	case s == nil:
		return unknown
	case s.SinceStart:
		return milliseconds(s.Seconds) + "*"
	}
	return milliseconds(s.Seconds)
}

// milliseconds formats a short duration in a suitable unit.
func milliseconds(seconds float64) string {
	if seconds >= 1 {
		return fmt.Sprintf("%.1f s", seconds)
	}
	return fmt.Sprintf("%.1f ms", 1000*seconds)
}

// Columns pads the cells so that the columns are aligned, with a gap between them.
func Columns(table [][]string) [][]string {
	var widths []int
	for _, row := range table {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	padded := make([][]string, len(table))
	for n, row := range table {
		for i, cell := range row {
			padded[n] = append(padded[n], cell+strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2))
		}
	}
	return padded
}

// colour adds the terminal colour of a severity or health state.
func colour(word string) string {
	code := map[string]string{
		string(cluster.Healthy): "32", string(cluster.Degraded): "33", string(cluster.Warning): "33",
		string(cluster.Unhealthy): "1;31", string(cluster.Critical): "1;31", string(cluster.HealthUnknown): "35",
	}[word]
	if code == "" {
		return word
	}
	return "\x1b[" + code + "m" + word + "\x1b[0m"
}

func text(b *strings.Builder, r Report, colours bool) {
	paint := func(s string) string { return s }
	if colours {
		paint = colour
	}

	fmt.Fprintf(b, "%s is %s. %s\n", textfile.Visible(r.Cluster), paint(string(r.Health)), r.Time.Format("2006-01-02 15:04:05 UTC"))
	for _, s := range sections(r) {
		fmt.Fprintf(b, "\n%s\n", strings.ToUpper(s.title))
		for _, cells := range Columns(s.table) {
			var line strings.Builder
			line.WriteString(" ")
			for _, cell := range cells {
				word := strings.TrimRight(cell, " ")
				line.WriteString(" " + paint(word) + cell[len(word):len(cell)-1])
			}
			b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
		}

		for _, it := range s.items {
			word := ""
			if it.word != "" {
				word = paint(it.word) + strings.Repeat(" ", max(10-len(it.word), 1))
			}
			fmt.Fprintf(b, "  %s%s\n", word, it.text)
			for _, c := range slices.Concat(it.details, it.commands) {
				fmt.Fprintf(b, "    %s\n", c)
			}
		}
	}
}

package logs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// StandardInput is the input name for a log that is read from stdin.
const StandardInput = "standard input"

// Report is the result of an analysis. Every string in it is a single line and is safe to print.
type Report struct {
	Summary  string         `json:"summary"`
	Unread   string         `json:"unread,omitempty"` // set if most of the input, or a part that may matter, was not understood
	Findings []Finding      `json:"findings"`         // root cause first
	Steps    []display.Step `json:"steps"`            // the plan that covers all findings
	// Versions are remarks about the etcd versions in the logs. They are separate from Findings so that a
	// healthy log has no findings.
	Versions []check.Finding `json:"versions"`

	From     time.Time `json:"from,omitzero"`
	To       time.Time `json:"to,omitzero"`
	Members  []Member  `json:"members"`
	Timeline []Event   `json:"timeline"`

	Expensive []Requests `json:"expensive_requests"`
	Victims   []Requests `json:"waiting_requests"`

	Warnings []Warning `json:"warnings"`

	Inputs []Input  `json:"inputs"`
	Notes  []string `json:"notes"`

	// Evidence holds the raw findings, for callers that combine them with other evidence to reach a verdict.
	Evidence check.Logs `json:"-"`
}

// Member is a member whose log was read.
type Member struct {
	Label   string `json:"label"`
	ID      string `json:"id,omitempty"`
	Version string `json:"version,omitempty"`
	Lines   int64  `json:"lines"`
}

// Event is a row of the timeline.
type Event struct {
	From           time.Time `json:"from,omitzero"`
	To             time.Time `json:"to,omitzero"`
	Member         string    `json:"member"`
	Kind           string    `json:"kind"`
	Text           string    `json:"text"`
	Count          int64     `json:"count"`
	LongestSeconds float64   `json:"longest_seconds,omitempty"`
}

// Requests summarises the slow requests of one operation for one prefix or Kubernetes resource.
type Requests struct {
	Group          string   `json:"group"`
	Operation      string   `json:"operation"`
	Count          int64    `json:"count"`
	TotalSeconds   float64  `json:"total_seconds"`
	LongestSeconds float64  `json:"longest_seconds"`
	LargestBytes   int64    `json:"largest_bytes,omitempty"`
	MostKeys       int64    `json:"most_keys,omitempty"`
	Callers        []Caller `json:"callers"`
}

// Caller is a client address and the number of slow requests that came from it.
type Caller struct {
	Address string `json:"address"`
	Count   int64  `json:"count"`
}

// Input describes a log that was read.
type Input struct {
	Name  string         `json:"name"`
	Lines etcdlog.Counts `json:"lines"`
	Error string         `json:"error,omitempty"` // why the log could not be read to the end
}

// Report finishes the analysis and returns the result. It fails if no line came from etcd or concerned etcd,
// because nothing can be concluded from such input.
func (a *Analysis) Report() (Report, error) {
	a.claimLinesByAddress()
	if a.entryCount == 0 && len(a.clientErrors) == 0 {
		return Report{}, a.noEtcdLinesError()
	}

	r := Report{From: a.from, To: a.to, Inputs: a.inputs, Members: []Member{}}
	if a.lastEntryStale {
		a.clearSymptoms()
	}
	for _, m := range a.members.all {
		if a.Process != nil { // The tail of a log rarely includes the member name.
			m.name = cmp.Or(m.name, a.Process.Name)
		}
		for m.pendingRequests.len > 0 {
			a.flushOldestRequest(m)
		}
		if !m.defragStartedAt.at.IsZero() { // The log ends during a defragmentation.
			a.periods.at(m, m.lastAt).defrags.add(max(0, m.lastAt.Sub(m.defragStartedAt.at)))
		}
	}
	a.members.mergeUnidentified()
	for _, m := range a.members.assignLabels() {
		r.Members = append(r.Members, Member{Label: m.label, ID: printable(m.id), Version: printable(m.version), Lines: m.lines})
	}
	r.Expensive, r.Victims = a.reportGroups(true), a.reportGroups(false)

	found := a.findings()
	r.Evidence = a.evidence(slices.Concat(found, a.knownWarnings()))
	r.Findings, r.Versions, r.Steps = conclude(found, r.Evidence, a.Site)
	r.Findings, r.Versions = r.Findings[:min(len(found), maxShownFindings)], append([]check.Finding{}, r.Versions...)

	r.Timeline = a.reportTimeline()
	r.Notes = append([]string{}, slices.Concat(a.notesOnInput(), a.members.notesOnIdentity(), a.notes(r, len(found)))...)
	a.summarize(&r)

	r.Evidence.Notes = a.notesOnInput()
	if r.Unread != "" {
		r.Evidence.Notes = append(r.Evidence.Notes, r.Unread)
	}
	return r, nil
}

// summarize fills in the summary and the warnings. It never describes a log as healthy if the log has
// warnings that may matter or was not understood.
func (a *Analysis) summarize(r *Report) {
	var open int64
	r.Warnings, open = a.reportWarnings(r.Evidence)
	lines := r.lines()
	r.Summary = "No slow request, stall or failure was found in the " + display.Count(lines.Etcd, "line") + " from etcd."
	if open > 0 {
		r.Summary = "No slow request or stall was found, but the log has " + display.Count(open,
			"line") + " with a warning or error that may matter: see below."
	}
	if n := r.restarts(); n > 0 {
		r.Summary += " The timeline shows " + display.Count(n, "restart") + " of a member, during which its clients got errors."
	}
	r.Summary += a.describeSignals()
	if skipped := lines.NotUnderstood + lines.TooLong; skipped > 0 {
		r.Summary += " Nothing is known about " + display.Count(skipped, "other line") + "."
	}
	if slices.ContainsFunc(a.inputs, func(in Input) bool { return in.Error != "" || in.Lines.Etcd == 0 }) {
		r.Summary += " Part of the input could not be used: see the notes."
	}

	// Harmless client errors sort last, so if one comes first, there is no other kind of finding.
	harmless := len(r.Findings) > 0 && isHarmless(r.Findings[0].Finding)
	if len(r.Findings) > 0 && (!harmless || lines.Etcd == 0) {
		r.Summary = r.Findings[0].Text
	}

	unread := lines.NotUnderstood + lines.TooLong + lines.CutOff
	switch missed := lines.Missed + lines.TooLong; {
	case ((lines.Etcd > 0 || unread > maxPastedLines) && 2*unread > lines.Total()) || lines.TooLong > lines.Etcd:
		r.Unread = fmt.Sprintf("Most of the input was not understood or is cut off (%d of %s), so this report may be missing a lot. Note that %s.",
			unread, display.Count(lines.Total(), "line"), oneEntryPerLineHint)
	case lines.Etcd > 0 && missed > 0:
		r.Unread = fmt.Sprintf("Part of the input was not understood and may contain etcd warnings or errors (%d of %s). Note that %s.",
			missed, display.Count(lines.Total(), "line"), oneEntryPerLineHint)
	}
	if r.Unread != "" && len(r.Findings) == 0 {
		r.Summary = r.Unread
	}
}

func isHarmless(f check.Finding) bool {
	subject := f.ID.Check().Subject
	return f.Severity == cluster.Info && (subject == check.ClientErrors || subject == check.Notices)
}

// maxPastedLines is the maximum number of unrecognised lines, such as a stack trace, expected around a pasted
// client error.
const maxPastedLines = 50

const oneEntryPerLineHint = "each entry must be complete and on one line of at most 1 MiB: " +
	"save the log without a pager or terminal, and pass indented JSON through jq -c"

func (a *Analysis) noEtcdLinesError() error {
	var all []error
	for _, in := range a.inputs {
		switch {
		case in.Error != "":
			all = append(all, fmt.Errorf("%s: reading failed before any etcd log lines were found: %s", in.Name, in.Error))
		case in.Lines.Total() == 0:
			all = append(all, fmt.Errorf("%s is empty", in.Name))
		default:
			all = append(all, fmt.Errorf("%s contains no etcd log lines: %s", in.Name, in.Describe()))
			if in.Lines.NotUnderstood+in.Lines.TooLong > 0 {
				all = append(all, errors.New(oneEntryPerLineHint))
			}
		}
	}
	return errors.Join(append(all, errors.New("if this is a client's log, run explain on etcd's log for the same period. "+
		"etcd logs to standard error, so a pipe may need 2>&1; journalctl may need sudo, or a unit name other than etcd"))...)
}

// restarts counts the starts of members that had already been seen running. etcd 3.4 logs its start only
// after its first election, so an event just before a start does not prove a restart.
func (r Report) restarts() (n int64) {
	first, ran := map[string]time.Time{}, map[string]bool{}
	for _, e := range r.Timeline {
		if _, seen := first[e.Member]; !seen {
			first[e.Member] = e.From
		}

		if e.Kind == started.kind {
			n += e.Count - 1
			if ran[e.Member] || e.From.Sub(first[e.Member]) > time.Minute {
				n++
			}
		}
		ran[e.Member] = ran[e.Member] || e.Kind == started.kind || e.Kind == stopped.kind
	}
	return n
}

// lines adds up the counts of all inputs.
func (r Report) lines() (sum etcdlog.Counts) {
	for _, in := range r.Inputs {
		sum.Etcd += in.Lines.Etcd
		sum.OtherPrograms += in.Lines.OtherPrograms
		sum.NotUnderstood += in.Lines.NotUnderstood
		sum.TooLong += in.Lines.TooLong
		sum.Missed += in.Lines.Missed
		sum.CutOff += in.Lines.CutOff
		sum.WithoutZone += in.Lines.WithoutZone
	}
	return sum
}

const (
	maxShownFindings = 8
	maxShownGroups   = 10
)

// reportGroups returns the groups that took the most time, with the remainder totalled by operation.
func (a *Analysis) reportGroups(worked bool) []Requests {
	byName := map[[2]string]*requestGroup{} // Several prefixes can map to one resource.
	rows := func() []*requestGroup {
		return slices.SortedFunc(maps.Values(byName), func(a, b *requestGroup) int {
			return cmp.Or(compareByCost(a, b), cmp.Compare(a.name, b.name), cmp.Compare(a.op, b.op))
		})
	}
	addTo := func(name string, g *requestGroup) {
		key := [2]string{name, string(g.op)}
		if byName[key] == nil {
			byName[key] = &requestGroup{name: name, op: g.op}
		}
		byName[key].merge(g)
	}

	for _, g := range a.groups.byName {
		if g.expensive == worked {
			addTo(g.name, g)
		}
	}
	for i, g := range rows() {
		if i >= maxShownGroups && g.name != othersLabel {
			delete(byName, [2]string{g.name, string(g.op)})
			addTo(othersLabel, g)
		}
	}

	all := []Requests{}
	for _, g := range rows() {
		callers := []Caller{}
		for address, n := range g.callers {
			callers = append(callers, Caller{Address: printable(address), Count: n})
		}
		slices.SortFunc(callers, func(a, b Caller) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Address, b.Address)) })

		all = append(all, Requests{
			Group: printable(g.name), Operation: string(g.op), Count: g.took.n, TotalSeconds: g.took.sum,
			LongestSeconds: g.took.longest.Seconds(), LargestBytes: g.bytes, MostKeys: g.keys, Callers: callers,
		})
	}
	return all
}

// notesOnInput describes input that could not be read or could not be attributed to a member.
func (a *Analysis) notesOnInput() (notes textList) {
	for _, in := range a.inputs {
		notes.addIf(in.Error != "", fmt.Sprintf("%s could not be read to the end: %s.", in.Name, in.Error))
		notes.addIf(in.Lines.Etcd == 0, in.Name+" is not etcd's own log, so it does not show the state of the members.")
		notes.addIf(in.Lines.Exported > 0, "No host or pod was found in the labels of "+in.Name+", so members may be mixed up. Export one file for each member.")
	}
	notes.addIf(slices.ContainsFunc(a.members.all, func(m *member) bool { return m.hasMixedLines }),
		"Lines from several members are mixed, with no host or pod to distinguish them, so no member is named. Give each member its own file.")
	notes.addIf(a.members.hitMemberLimit, fmt.Sprintf("Only %d members are tracked separately; lines from any others are attributed to the last one.",
		maxMembers))
	return notes
}

// notes describes the limitations of the report, such as omitted findings and log sampling.
func (a *Analysis) notes(r Report, findings int) (notes textList) {
	notes.addIf(findings > len(r.Findings), display.Count(int64(findings-len(r.Findings)), "less important finding")+" had to be omitted.")
	notes.addIf(a.timeline.dropped > 0, display.Count(a.timeline.dropped, "event")+" had to be omitted from the timeline.")
	notes.addIf(a.periods.width > maxEpisodePeriods*initialPeriodWidth,
		fmt.Sprintf("The log is so long that it was analysed in periods of %s. A shorter excerpt gives a more precise result.",
			time.Duration(a.periods.width)*time.Second))
	notes.addIf(r.lines().WithoutZone > 0, "Some timestamps in the log have no time zone. They are shown unchanged and merged as if they were UTC.")

	hasRequests := len(r.Expensive)+len(r.Victims) > 0
	hasCallers := slices.ContainsFunc(slices.Concat(r.Expensive, r.Victims), func(g Requests) bool { return len(g.Callers) > 0 })
	notes.addIf(a.sampled, "etcd has sampled this log: after 100 identical messages in a second, it writes only every hundredth. The counts are too low.")
	notes.addIf(hasRequests && !a.sampled,
		"etcd logs only requests that take longer than 100 ms, and samples frequent messages, so the counts are lower bounds.")
	notes.addIf(hasCallers, "Callers are logged for requests that take 300 ms or longer. "+
		"On Kubernetes, the callers are the API servers, whose audit log identifies the client. For HTTP clients, the caller is etcd itself.")

	streams := a.hasV37Traces || slices.ContainsFunc(r.Members, func(m Member) bool { return cluster.VersionAtLeast(m.Version, 3, 7, 0) })
	notes.addIf(streams, "etcd 3.7 does not log RangeStream, which Kubernetes 1.37 and later use for lists, so large reads may be missing here.")
	return notes
}

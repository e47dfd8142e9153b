package diagnose

// This file adds the findings and events of a running exporter to the report, because an alert is usually
// about something that a few seconds of observation would miss. Those that count for the health are among the
// report's own findings already. The rest affect neither the health nor the report's steps; followup.go adds theirs.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// These are the maximum numbers of findings and event groups in the text report, which keeps the most
	// severe ones.
	maxRecentFindings, maxRecentEvents = 5, 8
	// electionCautionThreshold is the number of leader changes per hour at which the report shows a caution.
	electionCautionThreshold = 3
)

// Exporter holds the findings and events that the exporter on this host reports for a cluster.
type Exporter struct {
	StatusPage string            `json:"status_page"`
	Failure    string            `json:"failure,omitempty"` // why the lists are empty or incomplete
	Findings   []ExporterFinding `json:"findings"`
	Events     []ExporterEvent   `json:"events"` // events of the last hour, newest first
	// NewestBackup is zero if the exporter has found no backup, or has not said.
	NewestBackup time.Time `json:"-"`
}

// ExporterFinding is a finding of the exporter, without its steps.
// Any local program can listen on the exporter's port, so no command that it suggests is shown.
type ExporterFinding struct {
	ID       check.ID         `json:"id"`
	Severity cluster.Severity `json:"severity"`
	Member   string           `json:"member,omitempty"`
	Text     string           `json:"text"`
	Since    time.Time        `json:"since,omitzero"`
	Ended    time.Time        `json:"ended,omitzero"`
}

// ExporterEvent is an event that the exporter has recorded.
type ExporterEvent struct {
	Time     time.Time        `json:"time"`
	Type     store.EventType  `json:"type"`
	Severity cluster.Severity `json:"severity"`
	Member   string           `json:"member,omitempty"`
	Message  string           `json:"message"`
	// Subject is the alarm type or the endpoint that the event is about, if any.
	Subject string `json:"-"`
}

// AddExporter adds the exporter's events to the report, along with any of its findings that the report does
// not already contain.
func (r *Report) AddExporter(seen Exporter) {
	r.Exporter = &Exporter{
		StatusPage: seen.StatusPage, Failure: seen.Failure, Findings: []ExporterFinding{}, Events: withoutRoutineEvents(seen.Events),
	}
	noteRestarts(r.Exporter.Events, r.starts)

	facts := lists.Map(seen.Findings, ExporterFinding.asFinding)

	known := slices.Concat(r.Findings, facts)
	for _, f := range seen.Findings {
		// Of the gaps in the exporter's own view, only an unknown quorum raises an alert.
		mereGap := f.Severity == cluster.SeverityUnknown && f.ID != check.QuorumUnknown
		informative := !mereGap && f.ID.Check().Subject != check.Versions
		answered := indexOfAnswer(known, f.asFinding()) >= 0
		if informative && !answered && !slices.ContainsFunc(r.Findings, f.coveredBy) {
			r.Exporter.Findings = append(r.Exporter.Findings, f)
		}
	}

	// An ongoing finding has a zero end time, so it sorts before findings that have ended.
	slices.SortStableFunc(r.Exporter.Findings, func(a, b ExporterFinding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), a.Ended.Compare(b.Ended))
	})

	r.quoteCauses(facts)
	r.Caution = strings.TrimSpace(r.exporterCaution() + " " + r.Caution)
}

func (f ExporterFinding) asFinding() check.Finding {
	return check.Finding{ID: f.ID, Severity: f.Severity, Source: check.Exporter, Member: f.Member, Text: f.Text, Since: f.Since, Ended: f.Ended}
}

// indexOfAnswer returns the index of the first fact that explains f, if f is an unknown cause. Otherwise it returns -1.
func indexOfAnswer(facts []check.Finding, f check.Finding) int {
	return slices.IndexFunc(facts, func(fact check.Finding) bool { return check.AnswersUnknown(fact, f) })
}

// quoteCauses replaces each unknown cause with the exporter's finding that explains it. The exporter lists
// root causes first.
func (r *Report) quoteCauses(facts []check.Finding) {
	for i, own := range r.Findings {
		answer := indexOfAnswer(facts, own)
		if answer < 0 {
			continue
		}

		r.Findings[i] = check.QuoteCause(own, facts[answer])
		r.Caution = strings.Replace(r.Caution, own.Text, r.Findings[i].Text, 1)
		if own.Source != check.Log {
			r.quoteProbableCause(facts[answer])
		}
	}
}

// quoteProbableCause replaces the unknown cause, which is always the only entry of its list.
func (r *Report) quoteProbableCause(fact check.Finding) {
	kind, isCause := check.CauseForID(fact.ID)
	if !isCause || len(r.Causes) == 0 {
		r.Causes = []Cause{} // Slow syncs are not listed when we measure them ourselves either.
		return
	}

	c := &r.Causes[0]
	c.ID, c.Kind, c.Member = fact.ID, kind, fact.Member
	c.Text = "The exporter reports: " + fact.Text
}

func (f ExporterFinding) coveredBy(own check.Finding) bool {
	return own.ID == f.ID && own.Member == f.Member && own.Ended.IsZero() && own.Severity.Compare(f.Severity) <= 0
}

// exporterCaution describes the exporter's most severe finding or event if the cluster's current state does not
// already reflect it. Otherwise it returns "".
func (r *Report) exporterCaution() string {
	e, state, now := r.Exporter, r.Health, r.Time
	worst := ExporterFinding{Severity: cluster.Info}
	if len(e.Findings) > 0 {
		worst = e.Findings[0]
	}

	if worst.Severity == cluster.Critical && state != cluster.Unhealthy {
		return r.cautionAbout(worst)
	}
	if state != cluster.Healthy {
		return ""
	}

	if groups := groupEvents(e.Events); len(groups) > 0 && groups[0].Severity.Compare(worst.Severity) < 0 {
		return "The exporter saw this at " + groups[0].sentence(now)
	}
	if worst.Severity != cluster.Info {
		return r.cautionAbout(worst)
	}

	// The exporter cannot tell a planned restart from a crash.
	if i := slices.IndexFunc(e.Findings, func(f ExporterFinding) bool { return f.ID == check.MemberRestarted }); i >= 0 {
		return r.cautionAbout(e.Findings[i])
	}
	return ""
}

// cautionAbout quotes a finding, unless the report's caution already does.
func (r *Report) cautionAbout(f ExporterFinding) string {
	if strings.Contains(r.Caution, f.Text) {
		return ""
	}
	return "The exporter reports: " + f.sentence(r.Time)
}

func (f ExporterFinding) sentence(now time.Time) string {
	switch {
	case !f.Ended.IsZero():
		return f.Text + " Last seen at " + clockTime(f.Ended, now) + "."
	case !f.Since.IsZero():
		return f.Text + " First seen at " + clockTime(f.Since, now) + "."
	}
	return f.Text
}

// clockTime formats t in UTC, omitting the date if it is the same as that of now.
func clockTime(t, now time.Time) string {
	return strings.TrimPrefix(t.UTC().Format(time.DateTime), now.Format(time.DateOnly)+" ") + " UTC"
}

func (r Report) exporterSection() display.Section {
	s, e := display.Section{Title: "Seen by the exporter"}, r.Exporter
	if e == nil {
		return s
	}

	for _, f := range e.Findings[:min(len(e.Findings), maxRecentFindings)] {
		s.Items = append(s.Items, display.Item{Word: string(f.Severity), Text: f.sentence(r.Time) + " [" + string(f.ID) + "]"})
	}

	groups := groupEvents(e.Events)
	shown := groups[:min(len(groups), maxRecentEvents)]
	slices.SortStableFunc(shown, func(a, b eventGroup) int { return a.Time.Compare(b.Time) })
	for _, g := range shown {
		s.Items = append(s.Items, display.Item{Word: string(g.Severity), Text: g.sentence(r.Time)})
	}

	note := e.Failure
	if omitted := len(e.Findings) + len(groups) - len(s.Items); omitted > 0 {
		note = cmp.Or(note, fmt.Sprintf("This list omits %d more.", omitted))
	}
	switch {
	case note != "":
		s.Add(note + " Recent events are on the exporter's status page: " + e.StatusPage)
	case len(s.Items) == 0:
		s.Add("It has no other findings, and has recorded no changes in the last hour.")
	}

	s.Items = append(s.Items, display.Steps(r.followUp())...)
	return s
}

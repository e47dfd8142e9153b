package diagnose

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// The JSON format has a separate list for each kind of finding. This file derives those lists from
// the findings, for diagnose and for the API.

// Reason is one thing that keeps the cluster from being healthy.
type Reason struct {
	Code     check.ID         `json:"code"`
	Severity cluster.Severity `json:"severity"`
	Member   string           `json:"member,omitempty"`
	Text     string           `json:"text"`
	Runbook  string           `json:"runbook,omitempty"` // runbook name, as accepted by "etcd-monitor render runbook"
}

func reasonsOf(h check.Health) []Reason {
	return lists.MapNonNil(h.Reasons(), func(f check.Finding) Reason {
		return Reason{Code: f.ID, Severity: f.Severity, Member: f.Member, Text: f.Text, Runbook: f.ID.Check().Alert}
	})
}

// Cause is a probable reason why a cluster is slow, stalls or loses its leader.
type Cause struct {
	ID      check.ID     `json:"id"`
	Kind    cause.Kind   `json:"kind"`
	Member  string       `json:"member"` // "" for the whole cluster
	Text    string       `json:"text"`
	Symptom string       `json:"symptom"` // the symptom that this cause explains
	Time    time.Time    `json:"time"`    // when it was last seen
	Figures []string     `json:"figures"`
	Next    display.Step `json:"next"`
}

// CausesOf returns the probable causes that also appear in findings, most probable first. The findings must
// include their steps. The result is empty, not nil, if the cluster was not slow.
func CausesOf(v *fleet.View, findings []check.Finding) []Cause {
	all := []Cause{}
	if v.Cause == nil {
		return all
	}

	for _, c := range v.Cause.Findings {
		id := check.IDForCause(c.Kind)
		i := slices.IndexFunc(findings, func(f check.Finding) bool { return f.ID == id && f.Member == c.Member && f.Source != check.Log })
		if i < 0 {
			continue // An "unknown cause" has no finding if another finding may explain it.
		}

		all = append(all, Cause{
			ID: id, Kind: c.Kind, Member: c.Member, Text: c.Text, Symptom: v.Cause.Symptom, Time: v.Cause.At.UTC().Truncate(time.Second),
			Figures: append([]string{}, c.Figures...), Next: check.NextStep(findings[i], findings),
		})
	}
	return all
}

// VersionFinding is a finding about the etcd versions that the members are running.
type VersionFinding struct {
	ID       check.ID         `json:"id"`
	Severity cluster.Severity `json:"severity"` // critical, warning or info
	Members  []string         `json:"members"`
	Text     string           `json:"text"`
	Link     string           `json:"link"`
}

// IsVersionFinding reports whether a finding belongs in the list about etcd versions. ReleaseLosesData does not,
// because the list has its defects.
func IsVersionFinding(f check.Finding) bool {
	return f.ID.Check().Subject == check.Versions && f.ID != check.ReleaseLosesData
}

// VersionsOf returns the findings about versions, the worst first. It is empty, not nil, if there are none.
func VersionsOf(findings []check.Finding) []VersionFinding {
	all := []VersionFinding{}
	for _, f := range lists.Filter(findings, IsVersionFinding) {
		all = append(all, VersionFinding{ID: f.ID, Severity: f.Severity, Members: f.Members, Text: f.Text, Link: f.Link})
	}

	slices.SortStableFunc(all, func(a, b VersionFinding) int { return a.Severity.Compare(b.Severity) })
	return all
}

// Upgrade is one step on the path to a newer etcd version. Steps cannot be skipped.
type Upgrade struct {
	To   string `json:"to"` // target version; a later patch release also works
	Text string `json:"text"`
	Link string `json:"link"`
}

// UpgradesOf returns the upgrade path to the newest version. The result is never nil.
func UpgradesOf(e *check.Evidence) []Upgrade {
	return lists.MapNonNil(e.Upgrades(), func(u check.Upgrade) Upgrade { return Upgrade{To: u.To.String(), Text: u.Text, Link: u.Link} })
}

// fillDerivedLists derives the report's CertificateMismatches, Access, Advice and Next lists from its findings.
func (r *Report) fillDerivedLists() {
	r.Access, r.Advice = []display.Step{}, []display.Step{}
	var next []check.Finding
	for _, f := range r.Findings {
		if f.Mismatch() {
			r.CertificateMismatches = append(r.CertificateMismatches, f.Text)
		}

		switch subject := f.ID.Check().Subject; {
		case subject == check.Access:
			r.Access = append(r.Access, f.Steps...)
		case !f.Remark, f.Mismatch():
			next = append(next, f)
		case subject != check.Causes && !IsVersionFinding(f) && f.Source != check.Log:
			r.Advice = append(r.Advice, asAdvice(f))
		}
	}

	r.Next = check.Plan(next)
}

// asAdvice combines a finding's text and its first recommended step into a single step.
func asAdvice(f check.Finding) display.Step {
	if len(f.Steps) == 0 {
		return display.Step{Text: f.Text, Commands: []string{}}
	}
	return display.Step{Text: strings.TrimSpace(f.Text + " " + f.Steps[0].Text), Commands: f.Steps[0].Commands}
}

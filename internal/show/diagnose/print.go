package diagnose

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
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

	texts := make([]string, len(reports))
	for i, r := range reports {
		if format == "markdown" {
			texts[i] = r.displayReport().Markdown()
		} else {
			texts[i] = r.displayReport().Text(colours)
		}
	}
	_, err := io.WriteString(w, strings.Join(texts, "\n"))
	return err
}

// displayReport lays out the report for text and Markdown output. The state, its cause and the next steps come
// first, followed by the supporting details.
func (r Report) displayReport() display.Report {
	allFaults, allRemarks := check.SplitFaultsAndRemarks(r.Findings)
	faults, remarks := check.SplitFaultsAndRemarks(check.Condense(r.Findings))
	return display.Report{
		Title: fmt.Sprintf("%s is %s. %s", r.Cluster, r.Health, r.Time.Format("2006-01-02 15:04:05 UTC")),
		Sections: []display.Section{
			r.headSection(), r.faultSection(faults), r.nextSteps(allFaults), r.exporterSection(),
			r.memberSection(), blindSpotSection(r), r.failingEndpoints(), r.remarkSection(remarks), clientSection(r), requestSection(r),
			r.dataComparisonSection(), r.certificateSection(), backupSection(r), r.knownIssuesSection(allRemarks), r.upgradeSection(), r.hostSection(),
			display.TextSection("Logs", r.LogNotes...),
		},
	}
}

// headSection returns the lines directly under the title. The caution comes first, so that a reader who stops at the
// word "healthy" does not miss it.
func (r Report) headSection() (s display.Section) {
	if r.Caution != "" {
		s.Add("Caution: " + r.Caution)
	}
	if r.Host != nil {
		s.Add(r.Host.Summary)
	}
	return s
}

// maxFindingLines is the maximum number of lines for the findings and their supporting measurements, so that
// the first recommended step is visible on a 24-line screen. Measurements that do not fit appear only in the
// JSON.
const maxFindingLines = 12

func (r Report) faultSection(faults []check.Finding) display.Section {
	s := display.Section{Title: "Why"}
	if len(r.Reasons) == 0 {
		s.Add(r.Summary)
	}

	room := maxFindingLines - len(faults)
	for _, f := range faults {
		// Do not repeat the caution printed a few lines above, unless the finding is part of a chain of
		// causes and effects.
		if strings.HasSuffix(r.Caution, f.Text) && len(faults) == 1 {
			f.Text = "See the caution above."
		}

		item := r.itemOf(f)
		item.Details = f.Figures[:min(len(f.Figures), max(room, 0))]
		room -= len(item.Details)
		s.Items = append(s.Items, item)
	}

	if r.NextFailure != "" && !check.StatesTolerance(faults) {
		s.Add(r.NextFailure)
	}
	return s
}

// itemOf formats a finding with its ID, which identifies it in the documentation and in the metrics.
func (r Report) itemOf(f check.Finding) display.Item {
	return display.Item{Word: string(f.Severity), Text: f.Sentence(r.Time) + " " + check.Tags(f)}
}

func (r Report) nextSteps(faults []check.Finding) display.Section {
	return display.Section{Title: "Next steps", Items: display.Steps(r.withEnvironment(check.Plan(faults)))}
}

// withEnvironment inserts a step that sets etcdctl's environment variables before the first step that uses etcdctl.
func (r Report) withEnvironment(steps []display.Step) []display.Step {
	i := slices.IndexFunc(steps, func(s display.Step) bool { return check.StepsUseProgram([]display.Step{s}, "etcdctl") })
	if i < 0 {
		return steps
	}

	step := display.Do("For etcdctl, set these variables first:", r.Environment...)
	if r.etcdctlFunction != "" {
		step.Text = "For etcdctl, set these variables first. It cannot verify a server name, so the function runs ctl's own copy instead:"
		step.Commands = append(slices.Clip(step.Commands), r.etcdctlFunction)
	}
	return slices.Insert(slices.Clone(steps), i, step)
}

func (r Report) remarkSection(remarks []check.Finding) display.Section {
	s := display.Section{Title: "Remarks"}
	for _, f := range slices.DeleteFunc(slices.Clone(remarks), IsVersionFinding) {
		item := r.itemOf(f)
		item.Details = slices.Clone(f.Figures)
		if r.shouldHideSteps(f) {
			f.Steps = nil
		}
		for _, step := range r.withEnvironment(f.Steps) {
			item.Details = append(item.Details, step.Text)
			for _, command := range step.Commands {
				item.Details = append(item.Details, "  "+command)
			}
		}
		s.Items = append(s.Items, item)
	}
	return s
}

func (r Report) failingEndpoints() display.Section {
	s := display.Section{Title: "Failing endpoints"}
	for _, u := range r.Unreachable {
		s.Add(fmt.Sprintf("%s: %s: %s (%s)", u.Endpoint, u.Reason, u.Help, u.Text))
	}
	return s
}

func (r Report) dataComparisonSection() display.Section {
	s := display.Section{Title: "Data"}
	switch {
	case r.Data == nil:
		return s
	case r.Data.Same == nil:
		s.Add("The members' data could not be compared.")
	case *r.Data.Same:
		s.Add("The compared members have the same data.")
	default:
		s.Items = []display.Item{{Word: string(cluster.Critical), Text: "Members have different data at the same revision."}}
	}

	s.Add(r.Data.Failure)
	return s
}

func (r Report) certificateSection() display.Section {
	s := display.Section{Title: "Certificates", Table: [][]string{{"source", "kind", "subject", "expires", "days left"}}}
	for _, c := range r.Certificates {
		days := int(c.NotAfter.Sub(r.Time).Hours() / 24)
		s.Table = append(s.Table, []string{c.Where, c.Kind, c.Subject, c.NotAfter.Format(time.DateOnly), strconv.Itoa(days)})
	}
	return s
}

// hasUrgentFault reports whether there is a fault that the reader must fix first and that an upgrade would not fix.
func (r Report) hasUrgentFault() bool {
	return slices.ContainsFunc(r.Reasons, func(reason Reason) bool {
		proven := reason.Severity != cluster.SeverityUnknown
		return reason.Code.Has(check.Outage) || (proven && reason.Code.Check().Subject != check.Versions)
	})
}

// shouldHideSteps reports whether the recommended steps of an informational finding should be hidden because
// they would distract from an urgent fault. Steps about the members, their addresses and etcd-monitor's
// access are always shown, because they may be related to the fault in ways that no check detects.
func (r Report) shouldHideSteps(remark check.Finding) bool {
	mayBear := slices.Contains([]check.Subject{check.Members, check.Peers, check.Access}, remark.ID.Check().Subject)
	return r.hasUrgentFault() && remark.Severity == cluster.Info && !mayBear
}

func (r Report) knownIssuesSection(remarks []check.Finding) display.Section {
	s := display.Section{Title: "Known issues in these versions (as of " + r.VersionsAsOf + ")"}
	all := lists.Filter(remarks, IsVersionFinding)
	var steps []display.Step
	for _, f := range all {
		if f.Severity == cluster.Critical || !r.hasUrgentFault() {
			item := r.itemOf(f)
			item.Text += " " + f.Link
			s.Items, steps = append(s.Items, item), append(steps, f.Steps...)
		}
	}

	left := len(all) - len(s.Items)
	s.Items = append(s.Items, display.Steps(check.Plan([]check.Finding{{Steps: steps}}))...)
	if left > 0 {
		s.Add(display.Count(left, "more finding") + " can wait until the cluster is healthy. " +
			"--format=json lists all findings.")
	}
	return s
}

func (r Report) upgradeSection() display.Section {
	s := display.Section{Title: "Upgrades (as of " + r.VersionsAsOf + ")"}
	if r.hasUrgentFault() {
		return s
	}

	word := "next"
	for _, u := range r.Upgrades {
		text := strings.Join(strings.Fields("all members to "+u.To+" or later. "+u.Text+" "+u.Link), " ")
		s.Items, word = append(s.Items, display.Item{Word: word, Text: text}), "then"
	}
	return s
}

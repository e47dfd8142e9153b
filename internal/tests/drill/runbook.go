package drill

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
)

const tasksFile = "../../../docs/tasks.md"

// Blocks returns the commands of a section such as "EtcdMemberDown#diagnosis", block by block.
func (s *Site) Blocks(name string) [][]string {
	s.T.Helper()
	if !slices.Contains(s.drill.Follows, name) {
		s.T.Fatalf("%s is missing in Follows of the drill", name)
	}

	alert, anchor, _ := strings.Cut(name, "#")
	page := s.runbookText(alert)
	if s.drill.editRunbook != nil {
		page = s.drill.editRunbook(page)
	}

	for _, sec := range sections(page) {
		if sec.anchor == anchor {
			return sec.blocks
		}
	}
	s.T.Fatalf("there is no section %s with commands", name)
	return nil
}

// runbookText returns the runbook for the named alert. The name "tasks" selects docs/tasks.md instead.
func (s *Site) runbookText(name string) string {
	s.T.Helper()
	text, err := docs.Runbook(name)
	if name == "tasks" {
		text, err = os.ReadFile(tasksFile)
	}
	etcdtest.OK(s.T, err)
	return string(text)
}

// Commands returns the commands of all blocks of a section.
func (s *Site) Commands(name string) []string {
	s.T.Helper()
	return slices.Concat(s.Blocks(name)...)
}

// Follow runs a section's commands on this machine and returns their output. Every command must succeed.
func (m *Machine) Follow(name string) string {
	m.site.T.Helper()
	return m.Run(m.site.Commands(name)...)
}

// RollingRestart is the section of the manual with the procedure for planned work.
const RollingRestart = "tasks#restart-one-member-at-a-time"

// RestartAsPrinted follows RollingRestart for this machine, and calls change while its member is stopped.
func (m *Machine) RestartAsPrinted(change func()) {
	m.site.T.Helper()
	m.site.Set("MEMBER", m.Name())
	commands := m.site.Commands(RollingRestart)
	start, health := commands[len(commands)-2], commands[len(commands)-1]

	m.Run(commands[:len(commands)-2]...)
	change()
	m.Run(start)
	m.Repeat(health)
}

// Inspect runs the commands of a diagnostic section and returns their output. The commands may fail because
// of the fault. The output must contain each of texts, which are the strings that the runbook tells the
// reader to look for.
func (m *Machine) Inspect(name string, texts ...string) string {
	m.site.T.Helper()
	output := m.Try(m.site.Commands(name)...)
	m.site.RequireOutput(output, texts...)
	return output
}

// RequireOutput fails the drill unless output contains each of texts.
func (s *Site) RequireOutput(output string, texts ...string) {
	s.T.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			s.skipIfProgramMissing()
			s.T.Fatalf("the output does not show %q:\n%s", text, output)
		}
	}
}

// Find returns the first capture group of a regular expression in output, and fails the drill if there is no
// match. Drills use it to extract a suggested command, or an ID that the reader would copy into the next
// command.
func (s *Site) Find(output, expression string) string {
	s.T.Helper()
	match := regexp.MustCompile(expression).FindStringSubmatch(output)
	if match == nil {
		s.T.Fatalf("the output has nothing like %s:\n%s", expression, output)
	}
	return match[1]
}

// Diagnose runs `etcd-monitor diagnose` with the given flags and returns its report. The report must refer to
// the alert's runbook, which shows that the drill injected the right fault. Its first finding must be that
// fault or one of its causes.
func (m *Machine) Diagnose(alert string, flags ...string) string {
	m.site.T.Helper()
	report := m.Try(strings.Join(append([]string{"etcd-monitor diagnose --duration=2s"}, flags...), " "))
	m.site.RequireOutput(report, "render runbook "+alert)

	first := firstFinding.FindStringSubmatch(report)
	leadsToAlert := func(id string) bool { return canCauseAlert(check.ID(id), alert) }
	if first == nil || !slices.ContainsFunc(strings.Split(first[1], "] ["), leadsToAlert) {
		m.site.T.Errorf("the report does not begin with the fault of %s:\n%s", alert, report)
	}

	m.requireNoFalseFindings(alert, flags)
	return report
}

// requireNoFalseFindings fails the drill if diagnose reports a fault that the drill did not inject.
func (m *Machine) requireNoFalseFindings(alert string, flags []string) {
	s := m.site
	s.T.Helper()
	staged := slices.Clone(s.drill.AllowedFindings)
	for _, c := range check.All() {
		if c.Alert == alert {
			staged = append(staged, c.ID)
		}
	}

	// Retry, because members keep reporting their old state for a moment after a fault.
	s.Eventually("every finding is true", func(context.Context) error {
		var reports struct{ Clusters []diagnose.Report }
		out := m.Try(strings.Join(append([]string{"etcd-monitor diagnose --duration=2s --format=json"}, flags...), " "))
		if err := json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&reports); err != nil {
			return err
		}
		if wrong := staging.Contradictions(s.Cluster, reports.Clusters[0], staged...); len(wrong) > 0 {
			return errors.New(strings.Join(wrong, "\n"))
		}
		return nil
	})
}

// firstFinding captures the check IDs of the first finding in the WHY section of a diagnose report.
var firstFinding = regexp.MustCompile(`\nWHY\n.*? \[(\w+(?:\] \[\w+)*)\]\n`)

// canCauseAlert reports whether the given alert belongs to the check with this ID, or to a check for a problem that
// this one can cause, directly or indirectly.
func canCauseAlert(id check.ID, alert string) bool {
	c := id.Check()
	return c.Alert == alert || slices.ContainsFunc(c.Explains, func(effect check.ID) bool { return canCauseAlert(effect, alert) })
}

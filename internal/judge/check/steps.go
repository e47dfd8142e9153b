package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Situation is all that steps may depend on. For a log alone, most of it is empty.
type Situation struct {
	Evidence
	Config config.Cluster // how we connect, for the commands
	Ctl    string         // the start of a command line of ctl for the cluster

	Logs Logs
	Host *host.Host // nil unless this machine was looked at
	// InDiagnose says that diagnose has just asked the members, so that no step may lead back to it.
	InDiagnose bool
	// LogAlone says that no member was asked. A log may be old or incomplete, so no step may give up data.
	LogAlone bool

	findings []Finding
	site     platform.Site
	usedSite bool // by the steps of the current finding
}

// Advise returns the findings with their steps and runbooks.
func Advise(findings []Finding, s Situation) []Finding {
	s.findings, s.site = findings, s.platform()
	advised := make([]Finding, len(findings))
	for i, f := range findings {
		c := f.ID.Check()
		f.Runbook = cmp.Or(f.Runbook, RunbookURL(c.Runbook))
		f.Figures = slices.Concat([]string{}, f.Figures, knownDefects(f, findings))

		f.Steps, s.usedSite = []display.Step{}, false
		if f.mend != nil {
			f.Steps = append(f.Steps, f.mend...)
		} else if c.Steps != nil {
			f.Steps = append(f.Steps, s.withoutJustRun(c.Steps(&s, f), c)...)
		} else if name := RunbookName(c.Runbook); name != "" {
			f.Steps = do("Follow the runbook:", showRunbook+name)
		}
		for j := range f.Steps {
			f.Steps[j].Commands = append([]string{}, f.Steps[j].Commands...)
		}

		if s.usedSite {
			f.caveat = s.site.Caveat()
		}
		if f.Figures == nil {
			f.Figures = []string{}
		}
		advised[i] = f
	}
	return advised
}

const showRunbook = "etcd-monitor render runbook "

// Plan returns the steps for the whole situation: those of the deepest cause first, each only
// once, and then the runbooks. The findings must be advised.
func Plan(findings []Finding) []display.Step {
	steps := []display.Step{}
	for _, f := range findings {
		if f.ID.Has(StrikesAtStart) { // Other steps may start the member.
			steps = withSteps(steps, f.Steps)
		}
	}

	var runbooks []string
	caveat := ""
	for _, f := range findings {
		steps, caveat = withSteps(steps, f.Steps), cmp.Or(caveat, f.caveat)

		name := RunbookName(f.ID.Check().Runbook)
		if name != "" && !f.Remark && !slices.Contains(runbooks, showRunbook+name) {
			runbooks = append(runbooks, showRunbook+name)
		}
	}

	if caveat != "" {
		steps = append(steps, display.Do(caveat))
	}
	if len(runbooks) > 0 {
		steps = append(steps, display.Do("For the complete procedure, and what to avoid, read the runbook:", runbooks...))
	}
	return steps
}

// withSteps returns the steps, followed by those of more that they lack.
func withSteps(steps, more []display.Step) []display.Step {
	steps = slices.Clip(steps)
	for _, s := range more {
		if !slices.ContainsFunc(steps, func(t display.Step) bool { return t.Text == s.Text && slices.Equal(t.Commands, s.Commands) }) {
			steps = append(steps, s)
		}
	}
	return steps
}

// Uses reports whether one of the steps runs that program.
func Uses(steps []display.Step, program string) bool {
	return slices.ContainsFunc(steps, func(s display.Step) bool {
		return slices.ContainsFunc(s.Commands, func(command string) bool { return slices.Contains(strings.Fields(command), program) })
	})
}

// has reports whether one of these is among the findings, and has not ended.
func (s *Situation) has(ids ...ID) bool { return has(s.findings, ids...) }

// membersWith returns the members of the findings with that ID.
func (s *Situation) membersWith(id ID) (labels []string) {
	for _, f := range s.findings {
		if f.ID == id && !f.over() && !slices.Contains(labels, f.Member) {
			labels = append(labels, f.Member)
		}
	}
	return labels
}

// member returns the member with that label; nil if it was not observed.
func (e *Evidence) member(label string) *cluster.Member {
	for i := range e.Verdict.Members {
		if m := &e.Verdict.Members[i]; m.Label == label {
			return m
		}
	}
	return nil
}

// ctl returns a command line of ctl for the cluster. The words are already quoted.
func (s *Situation) ctl(words string) string { return cmp.Or(s.Ctl, "etcd-monitor ctl") + " " + words }

// onHost begins a step that is taken where the member runs.
func onHost(member string) string { return "On the host of " + cmp.Or(member, "each member") }

// where returns the site of the members, for steps that depend on it.
func (s *Situation) where() platform.Site {
	s.usedSite = true
	return s.site
}

// platform returns the site of the members. Certificates at a platform's paths say nothing about a member of this
// host that is known to have been started by something else.
func (s *Situation) platform() platform.Site {
	if s.Host != nil && len(s.Host.Members) > 0 && !s.Host.Members[0].InContainer {
		return s.Config.Site
	}
	return s.Config.SiteOf(s.clues()...)
}

// clues returns what the evidence has of paths and addresses, from which the platform may follow.
func (s *Situation) clues() []string {
	clues := slices.Clone(s.Logs.Paths)
	for _, m := range s.Verdict.List {
		clues = append(clues, m.PeerURLs...)
	}
	return clues
}

// lookAtMember returns a step that shows whether a member runs, and what it has logged last.
func (s *Situation) lookAtMember(text string, more ...string) display.Step {
	return s.where().Do(text, func(site platform.Site) []string {
		if !site.Known() {
			return s.status(site) // That reads the log and looks at the disk, too.
		}
		return slices.Concat(site.Status(), site.Log(), more)
	})
}

// readLog returns a step that explains the log of a member.
func (s *Situation) readLog(text string) []display.Step {
	return []display.Step{s.where().Do(text, platform.Site.Log)}
}

// askMembers leads from a log to the state of the cluster now.
const askMembers = "etcd-monitor diagnose --endpoints=ENDPOINT"

// diagnoseFirst stands in for the steps that give up data, if only a log calls for them.
func diagnoseFirst(caution string) []display.Step {
	return do(caution+" A log does not show the cluster's current state. This command queries the members and prints the appropriate repair:",
		askMembers+" --log=FILE")
}

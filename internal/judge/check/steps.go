package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Situation holds everything that remediation steps can depend on. Most fields are empty if only a log was analysed.
type Situation struct {
	Evidence
	Config config.Cluster // the connection settings to use in suggested commands
	// Ctl returns a ctl command prefix for the given endpoints, or else for the configured ones. The exporter sets it
	// in place of [SetConnection]. Its reader has not exported etcdctl's variables, so ctl then runs etcdctl too.
	Ctl func(endpoints ...string) string

	Logs Logs
	Host *host.Host // nil unless this host was inspected
	// InDiagnose is true if diagnose has just queried the members, so steps must not suggest running it again.
	InDiagnose bool
	// LogAlone is true if no member was queried. A log may be old or incomplete, so steps must not discard data.
	LogAlone bool

	findings []Finding
	site     platform.Site
	usedSite bool // true if the current finding's steps depend on how etcd is installed
}

// Advise returns a copy of the findings with their steps and runbooks filled in.
func Advise(findings []Finding, s Situation) []Finding {
	s.findings, s.site = findings, s.platform()
	advised := make([]Finding, len(findings))
	for i, f := range findings {
		c := f.ID.Check()
		f.Runbook = cmp.Or(f.Runbook, RunbookURL(c.Runbook))
		f.Figures = append([]string{}, slices.Concat(f.Figures, knownDefectFigures(f, findings))...)

		f.Steps, s.usedSite = []display.Step{}, false
		switch name := RunbookName(c.Runbook); {
		case f.ID.Has(AboutLoad) && s.lacksQuorum(f.Member):
			f.awaitedQuorum = true
			f.Steps = singleStep("Requests wait and fail on a member without a quorum, so restore it before you examine the clients' load.")
		case f.awaitedQuorum:
			f.Steps = singleStep("The latest slow requests coincided with a loss of the quorum or the leader. Examine the clients' load only if more follow.")
		case f.fixSteps != nil:
			f.Steps = append(f.Steps, f.fixSteps...)
		case c.Steps != nil:
			f.Steps = append(f.Steps, s.withoutDiagnoseStep(c.Steps(&s, f), c)...)
		case name != "":
			f.Steps = singleStep("Follow the runbook:", RunbookCommand(name))
		}

		f.Steps = oneMachineEach(s.withPlatformProcedure(f))
		for j := range f.Steps {
			f.Steps[j].Commands = lists.MapNonNil(f.Steps[j].Commands, s.withConnection)
		}

		if s.usedSite {
			f.caveat = s.site.Caveat()
		}
		advised[i] = f
	}
	return advised
}

// withPlatformProcedure returns a finding's steps, adapted to a platform that does part of the work itself. The
// checks' own steps assume that the operator adds members and issues certificates.
func (s *Situation) withPlatformProcedure(f Finding) []display.Step {
	isRancher := s.site.Name == platform.K3s || s.site.Name == platform.RKE2
	mayBeFull := f.ID == Maintenance || f.ID == AlarmActive && f.Detail == cluster.NoSpace
	// The end of a long log may show neither the platform nor the alarm, but only k3s's own error.
	k3sGivesUp := strings.Contains(strings.Join(f.Figures, "\n"), "failed to defragment etcd database: context deadline exceeded")
	needsCertificate := f.ID.Check().Subject == Certificates && !f.isAutoTLS && (platform.Manages(s.site) || !f.Mismatch())

	switch {
	case k3sGivesUp, isRancher && mayBeFull:
		return append(f.Steps, display.Do("k3s and RKE2 defragment the database at each start. If that keeps timing out, "+
			"stop them and free the space with a plain etcd: "+docs.URL+"platforms.md#k3s-and-rke2-a-full-database"))
	case f.ID.Has(AboutJoining) && platform.Manages(s.site) && (f.Source != Log || !f.Remark): // A remark in a log is over.
		return s.letPlatformJoin()
	case needsCertificate && s.site.Renew() != nil:
		return append(f.Steps, display.Do(s.useSite().Title()+" issues the members' certificates. To replace one, but not a CA, "+
			"do this on each affected machine in turn, and restart clients such as the API server:", s.site.Renew()...))
	}
	return f.Steps
}

// letPlatformJoin returns the steps for a member that its platform has failed to add.
func (s *Situation) letPlatformJoin() []display.Step {
	look := s.inspectMember(s.site.Title() + " adds members and writes their settings, so do neither by hand. " +
		"Check that the new member has been started, and that it and the others can reach each other's peer URLs:")

	replace := s.site.Replace()
	if s.LogAlone { // The procedure discards data, so a log earns only a link.
		replace = singleStep("See " + docs.URL + "platforms.md#" + string(s.site.Name) + "-replace-a-member")
	}
	replace[0].Text = "If it still does not join, and the other members have a quorum, replace it. " + replace[0].Text
	return append([]display.Step{look}, replace...)
}

// lacksQuorum reports whether the cluster is not serving requests, or the given member is cut off from the quorum.
func (s *Situation) lacksQuorum(member string) bool {
	m := s.member(member)
	cutOff := m != nil && (cluster.IsFalse(m.HasLeader) || cluster.IsTrue(m.Partition))
	return cutOff || s.has(QuorumLost, Unreachable)
}

// RunbookCommand returns the command that prints the named runbook.
func RunbookCommand(name string) string { return "etcd-monitor render runbook " + name }

// Plan combines the steps of all findings without duplicates, with the root cause's steps first and the
// runbooks last. The findings must come from Advise.
func Plan(findings []Finding) []display.Step {
	steps := []display.Step{}
	for _, f := range findings {
		if f.ID.Has(HarmfulAtStart) { // These steps go first, because other steps may start the member.
			steps = withSteps(steps, f.Steps)
		}
	}

	var runbooks []string
	caveat := ""
	for _, f := range findings {
		steps, caveat = withSteps(steps, f.Steps), cmp.Or(caveat, f.caveat)

		name := RunbookName(cmp.Or(f.advisedAs, f.ID).Check().Runbook)
		if name != "" && !f.Remark && !f.awaitedQuorum && !slices.Contains(runbooks, RunbookCommand(name)) {
			runbooks = append(runbooks, RunbookCommand(name))
		}
	}

	if caveat != "" {
		steps = append(steps, display.Do(caveat))
	}

	runbooks = slices.DeleteFunc(runbooks, func(command string) bool {
		return slices.ContainsFunc(steps, func(s display.Step) bool { return slices.Contains(s.Commands, command) })
	})
	if len(runbooks) > 0 {
		steps = append(steps, display.Do("For the complete procedure, and what to avoid, read the runbook:", runbooks...))
	}
	return steps
}

// NextStep returns the step to show for a finding where there is room for only one. A finding has no steps of its
// own if another finding shows what to do, so the plan for all faults takes their place, and then its runbook.
// The findings must come from Advise. The step has no text if there is nothing to do.
func NextStep(f Finding, findings []Finding) display.Step {
	if len(f.Steps) > 0 {
		return f.Steps[0]
	}

	faults, _ := SplitFaultsAndRemarks(findings)
	if plan := Plan(append(slices.Clip(faults), f)); len(plan) > 0 {
		return plan[0]
	}
	return display.Step{Commands: []string{}}
}

// withSteps returns steps followed by the elements of more that it does not already contain.
func withSteps(steps, more []display.Step) []display.Step {
	steps = slices.Clip(steps)
	for _, s := range more {
		if !slices.ContainsFunc(steps, func(t display.Step) bool { return t.Text == s.Text && slices.Equal(t.Commands, s.Commands) }) {
			steps = append(steps, s)
		}
	}
	return steps
}

// StepsUseProgram reports whether any of the steps runs the given program.
func StepsUseProgram(steps []display.Step, program string) bool {
	return slices.ContainsFunc(steps, func(s display.Step) bool {
		return slices.ContainsFunc(s.Commands, func(command string) bool { return slices.Contains(strings.Fields(command), program) })
	})
}

// has reports whether there is an ongoing finding with any of the given IDs.
func (s *Situation) has(ids ...ID) bool { return has(s.findings, ids...) }

// membersWith returns the labels of the members that have an ongoing finding with the given ID.
func (s *Situation) membersWith(id ID) (labels []string) {
	for _, f := range s.findings {
		if f.ID == id && !f.hasEnded() && !slices.Contains(labels, f.Member) {
			labels = append(labels, f.Member)
		}
	}
	return labels
}

// member returns the member with the given label, or nil if it was not observed.
func (e *Evidence) member(label string) *cluster.Member {
	return lists.FirstInPlace(e.Verdict.Members, func(m *cluster.Member) bool { return m.Label == label })
}

// labels returns the labels of the members that meet a condition.
func (e *Evidence) labels(is func(*cluster.Member) bool) (labels []string) {
	for i := range e.Verdict.Members {
		if m := &e.Verdict.Members[i]; is(m) {
			labels = append(labels, m.Label)
		}
	}
	return labels
}

// byHand returns what a platform leaves to the operator, as instructions among a step's commands.
func byHand(instructions ...string) (commands []string) {
	for _, words := range instructions {
		if words != "" {
			commands = append(commands, "# "+words)
		}
	}
	return commands
}

// onHostPhrase returns the opening phrase for a step to be run on a member's host.
func onHostPhrase(member string) string { return "On the host of " + cmp.Or(member, "each member") }

// useSite returns how the members are installed, and records that the current steps depend on it.
func (s *Situation) useSite() platform.Site {
	s.usedSite = true
	return s.site
}

// platform determines how the members are installed. If this host has a member outside a container,
// certificate paths are not used as hints, because it is already known what started that member.
func (s *Situation) platform() platform.Site {
	if s.Host != nil && len(s.Host.Members) > 0 && !s.Host.Members[0].InContainer {
		return s.Config.Site
	}

	hints := slices.Clone(s.Logs.Paths)
	for _, m := range s.Verdict.List {
		hints = append(hints, m.PeerURLs...)
	}
	return s.Config.SiteOf(hints...)
}

// inspectMember returns a step that shows whether a member is running, and its latest log lines.
func (s *Situation) inspectMember(text string, more ...string) display.Step {
	return s.useSite().Do(text, func(site platform.Site) []string {
		if !site.Known() {
			return s.statusCommands(site) // diagnose also reads the log and checks the disk.
		}
		return slices.Concat(site.Status(), site.Log(), more)
	})
}

// readLog returns a step that explains the log of a member.
func (s *Situation) readLog(text string) []display.Step {
	return []display.Step{s.useSite().Do(text, platform.Site.Log)}
}

// diagnoseCommand is the command that queries the cluster's current state, as a follow-up to findings from a log.
const diagnoseCommand = "etcd-monitor diagnose --endpoints=ENDPOINT"

// diagnoseFirst returns a step that runs diagnose. It replaces steps that would discard data when a log is
// the only evidence.
func diagnoseFirst(caution string) []display.Step {
	return singleStep(caution+" A log does not show the cluster's current state. This command queries the members and prints the appropriate repair:",
		diagnoseCommand+" --log=FILE")
}

package diagnose

// This file leads from what the exporter has seen to a log and to runbooks. Most alerts name diagnose as their
// first command, and by the time that someone runs it, the fault may have paused or ended.

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// maxFollowUpRunbooks is the number of runbooks that the exporter's section names. It keeps those of the worst faults.
const maxFollowUpRunbooks = 4

// checkOfEvent maps the events that report a fault to the check for that fault.
var checkOfEvent = map[store.EventType]check.ID{
	store.ClusterUnreachable: check.Unreachable,
	store.QuorumLost:         check.QuorumLost,
	store.ClusterReplaced:    check.ClusterIDMismatch,
	store.RevisionWentBack:   check.RevisionWentBack,
	store.MemberDataDiffers:  check.MemberDataDiffers,
	store.LeaderChanged:      "leader_flapping",
	store.SplitBrainDetected: check.SplitBrain,
	store.PartitionDetected:  check.PartitionSuspected,
	store.MemberDown:         check.MemberDown,
	store.MemberStalled:      check.MemberStalled,
	store.AlarmRaised:        check.AlarmActive,
	store.KeysFell:           "keys_fell",
	store.ConfigRejected:     "config_rejected",
	store.RemedyFailed:       "remedy_failed",
	store.LockLeftBehind:     "lock_left_behind",
}

// loggedSubjects lists the subjects whose faults leave their cause in etcd's log.
var loggedSubjects = []check.Subject{check.Quorum, check.Members, check.Causes, check.Speed}

// faults returns what the exporter has seen that calls for a next step, as findings that have only an ID, a
// severity and a member. The worst come first.
func (e *Exporter) faults() (faults []check.Finding) {
	for _, f := range e.Findings {
		// The exporter cannot tell a planned restart from a crash.
		if f.Severity != cluster.Info || f.ID == check.MemberRestarted {
			faults = append(faults, check.Finding{ID: f.ID, Severity: f.Severity, Member: f.Member})
		}
	}

	for _, g := range groupEvents(e.Events) {
		if g.Type == store.LeaderChanged {
			g.Member = "" // The winner of the last election is no more suspect than the others.
		}
		if id, isFault := checkOfEvent[g.Type]; isFault && g.Severity != cluster.Info {
			faults = append(faults, check.Finding{ID: id, Severity: g.Severity, Member: g.Member})
		}
	}

	slices.SortStableFunc(faults, func(a, b check.Finding) int { return a.Severity.Compare(b.Severity) })
	return faults
}

// followUp returns the steps for the faults that only the exporter has seen. It repeats nothing from the report's
// own plan.
func (r Report) followUp() (steps []display.Step) {
	own, _ := check.SplitFaultsAndRemarks(r.Findings)
	faults, plan := r.Exporter.faults(), check.Plan(own)

	if hosts := hostsWithLogs(faults); hosts != "" && len(plan) == 0 {
		steps = append(steps, display.Do("Unless that was planned, find the cause in the log of "+hosts+":", r.site.Log()...))
	}

	if runbooks := newRunbooks(faults, plan); len(runbooks) > 0 {
		steps = append(steps, display.Do("For what the exporter has seen, read the runbook:", runbooks...))
	}

	if r.Health == cluster.Healthy {
		steps = append(steps, display.Do("Alerts see further back than this report. If one is firing for a fault that is not listed, read its runbook:",
			check.RunbookCommand("ALERT")))
	}
	return steps
}

// hostsWithLogs says whose log can explain the faults, or returns "" if no log can.
func hostsWithLogs(faults []check.Finding) string {
	logged := lists.Filter(faults, func(f check.Finding) bool { return slices.Contains(loggedSubjects, f.ID.Check().Subject) })

	var members []string
	for _, f := range logged {
		if f.Member != "" {
			members = lists.AppendNew(members, f.Member)
		}
	}

	switch {
	case len(logged) == 0:
		return ""
	case len(members) == 1:
		return members[0] + ", on its host"
	}
	return cmp.Or(display.List(members), "the members") + ", on their hosts"
}

// newRunbooks returns the commands that print the faults' runbooks, except those that are in the plan.
func newRunbooks(faults []check.Finding, plan []display.Step) (commands []string) {
	var known []string
	for _, step := range plan {
		known = append(known, step.Commands...)
	}

	for _, f := range faults {
		name := cmp.Or(check.RunbookName(f.ID.Check().Runbook), f.ID.Check().Alert)
		if command := check.RunbookCommand(name); name != "" && !slices.Contains(known, command) {
			known, commands = append(known, command), append(commands, command)
		}
	}
	return commands[:min(len(commands), maxFollowUpRunbooks)]
}

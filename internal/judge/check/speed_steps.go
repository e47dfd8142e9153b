package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// withOneLoadStep gives the same wording to all steps that only measure the disk or CPU of a slow member, so
// that a plan prints their commands once.
func withOneLoadStep(findings []Finding) []Finding {
	var steps []display.Step
	var members []string
	for _, f := range findings {
		for _, step := range f.Steps {
			if measuresDisk(f, step) {
				steps = withSteps(steps, []display.Step{step})
				members = append(members, f.Member)
			}
		}
	}
	if len(steps) < 2 {
		return findings
	}

	merged := display.Do(onHostsPhrase(members)+", check whether the disk is slow or kept busy by other programs, "+
		"and whether etcd is waiting for CPU time. If neither is the case, check the network:", diskStatsCommand, cpuStatsCommand)
	findings = slices.Clone(findings)
	for i, f := range findings {
		findings[i].Steps = slices.Clone(f.Steps)
		for j, step := range f.Steps {
			if measuresDisk(f, step) || step.Text == cpuIfDiskIsFastText {
				findings[i].Steps[j] = merged
			}
		}
	}
	return findings
}

// measuresDisk reports whether a step only measures the disk, and perhaps the CPU, on the host of f's member.
func measuresDisk(f Finding, step display.Step) bool {
	onlyMeasures := slices.Equal(step.Commands, []string{diskStatsCommand}) || slices.Equal(step.Commands, []string{diskStatsCommand, cpuStatsCommand})
	return onlyMeasures && strings.HasPrefix(step.Text, onHostPhrase(f.Member))
}

// onHostsPhrase is like onHostPhrase for one or more members, among which "" stands for all.
func onHostsPhrase(members []string) string {
	members = slices.Compact(slices.Sorted(slices.Values(members)))
	if len(members) == 1 || members[0] == "" {
		return onHostPhrase(members[0])
	}
	return "On the hosts of " + display.List(members)
}

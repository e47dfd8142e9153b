package diagnose

import "github.com/etcd-monitor/etcd-monitor/internal/cluster"

// repairCorrupt compares the hashes itself, so that no step here has to guess who is corrupt.
func (in Input) repairCorrupt() []string { return []string{in.ctl("repair corrupt")} }

// corruptAlarm suggests what to do while the alarm CORRUPT is active.
func corruptAlarm(in Input) []Step {
	return []Step{{
		"Do not disarm the alarm with etcdctl, and do not rely on the member that it names. This command compares the members' data. " +
			"It prints how to replace a member that differs from the majority, and offers to disarm the alarm if none does:",
		in.repairCorrupt(),
	}}
}

// inconsistent suggests what to do if members have different data.
func inconsistent(in Input, _ cluster.HealthReason) []Step {
	for a := range in.View.Verdict.ActiveAlarms {
		if a.Type == cluster.Corrupt {
			return corruptAlarm(in)
		}
	}
	return []Step{{"Find the member whose data differ from those of the majority. This command prints how to replace it; a restart does not repair it:", in.repairCorrupt()}}
}

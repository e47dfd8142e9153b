package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// clearAlarms returns the steps for all active alarms. CORRUPT comes first, whichever member it names:
// etcd rejects a compaction while it is active, and `alarm disarm` would clear it too.
func clearAlarms(s *Situation, f Finding) []display.Step {
	switch {
	case s.hasAlarm(cluster.Corrupt):
		return repairInconsistentData(s, f)
	case s.hasAlarm(cluster.NoSpace):
		return freeSpace(s, f)
	case f.hasEnded():
		return nil
	case s.LogAlone:
		return diagnoseFirst("Do not disarm the alarm yet.")
	}
	return singleStep("This version of etcd-monitor does not recognise the alarm. "+
		"Look it up in the documentation for your etcd version before you disarm it:",
		"etcdctl alarm list")
}

// freeSpace returns the steps that free up database space, which requires a quorum. During a NOSPACE alarm,
// they defer to `ctl repair nospace`, which checks the cluster before each step.
func freeSpace(s *Situation, f Finding) []display.Step {
	v := &s.Verdict
	raised, voters := s.hasAlarm(cluster.NoSpace), servingVoters(s)
	switch {
	case s.hasAlarm(cluster.Corrupt):
		return repairInconsistentData(s, f) // etcd rejects compaction during a CORRUPT alarm.
	case s.LogAlone:
		return diagnoseFirst("Do not compact or delete anything yet.")
	case v.QuorumUnknown == cluster.UnknownLearnerOnly:
		return []display.Step{{Text: "Only learners are responding, and they reject the commands that free space. " +
			"Add the client URL of a voting member to the endpoints, and run this diagnosis again."}}
	case raised && !cluster.IsFalse(v.HasQuorum):
		text, command := "Free up space and disarm the alarm. ", "repair nospace"
		if voters, isKnown := v.Voters.Get(); isKnown && voters < 3 {
			text += "All clients will have to wait during a defragmentation. "
			command += " --allow-outage"
		}
		repair := display.Do(text+"This command prints its plan and asks before it changes anything. "+
			"If it refuses or cannot finish, it prints what to run next:", s.ctl(command+space.QuotaFlag(s.Quotas)))
		return slices.Concat(s.withDefragmentationCaution(repair), rootRoleNote(s), preventRefill(s))
	case !cluster.IsTrue(v.HasQuorum) || len(voters) == 0:
		return singleStep("Space can only be freed with a quorum, so restore the quorum first.")
	}
	return append(rootRoleNote(s), shrinkBeforeAlarm(s, space.Of(v, s.Quotas), voters)...)
}

// shrinkBeforeAlarm returns the steps for databases that still accept writes. It skips members with ample
// space, and omits compaction if old revisions are not what is using the space.
func shrinkBeforeAlarm(s *Situation, survey space.Survey, voters []cluster.ID) []display.Step {
	// These two findings call for shrinking a database even if it is far below its quota.
	bySize := s.has(DatabaseTooLarge, DatabaseFillingUp)
	data, known := survey.Data().Get()
	onlyFreePages, uneven := known && !bySize, compactedUnevenly(s)

	var own []display.Step
	first, toDefragment := voters[0], slices.Clone(voters)
	for _, d := range survey.Databases {
		history := uneven && float64(d.Status.DBInUse.Or(0)) > d.Quota/2
		onlyFreePages = onlyFreePages && data <= d.Quota/2 && !history
		switch {
		case d.HasAmpleSpace() && !bySize:
			toDefragment = slices.DeleteFunc(toDefragment, func(id cluster.ID) bool { return id == d.ID })
		case d.Quota > 0 && d.Quota < survey.WithLargestQuota().Quota && !d.HasAmpleSpace():
			own = append(own, survey.RaiseQuota(d, s.useSite(), s.style("")))
		case d.Learner:
			own = append(own, space.ShrinkLearner(d, s.useSite()))
		}
	}

	steps := append(defragmentationSteps(s, toDefragment), own...)
	if onlyFreePages {
		return steps
	}

	steps = append(compactionSteps(s, first), steps...)
	if known && !bySize && data <= survey.WithLargestQuota().Quota/2 {
		return steps // Only a member with a smaller quota is short of space.
	}
	return slices.Concat(steps, []display.Step{inspectLargestPrefixes(s)}, preventRefill(s))
}

func (s *Situation) compactionEvidence() space.CompactionEvidence {
	return space.CompactionEvidence{Now: s.Now, Kubernetes: s.Kubernetes, Digests: s.Digests, Local: s.localMember("")}
}

// changeSettingsSteps returns a step that changes etcd's settings, including where they are defined.
func (s *Situation) changeSettingsSteps(text string) []display.Step {
	return singleStep(strings.TrimSpace(text + " " + s.style("").Where()))
}

func preventRefill(s *Situation) []display.Step {
	return s.changeSettingsSteps(s.compactionEvidence().PreventionAdvice())
}

// startCompacting suggests enabling auto-compaction or, if the member already has it, checking the other members.
func startCompacting(s *Situation, _ Finding) []display.Step {
	compactors := s.compactionEvidence()
	if retention, configured := compactors.Retention(); cluster.IsTrue(configured) {
		return singleStep(fmt.Sprintf("%v is already %s. Check that the other members have it too, because only the leader compacts, "+
			"and that the quota can hold that much history.", retention, retention.Quoted()))
	}
	return s.changeSettingsSteps("To limit the history, " + compactors.EnableAdvice() + " The first compaction runs an hour later.")
}

// servingVoters returns the voting members that have answered and serve reads, the leader last.
func servingVoters(s *Situation) []cluster.ID {
	v := &s.Verdict
	var followers, leader []cluster.ID
	for _, m := range v.Members {
		switch {
		case s.Endpoints[m.ID] == "" || m.Learner || m.Status == nil || cluster.IsFalse(m.Confirmed):
		case m.ID == v.Leader.Leader:
			leader = append(leader, m.ID)
		default:
			followers = append(followers, m.ID)
		}
	}
	return append(followers, leader...)
}

// rootRoleNote returns a note that the monitoring user may lack the root role, unless separate credentials are
// configured for operations.
func rootRoleNote(s *Situation) []display.Step {
	user := s.Config.Auth.Username
	if user == "" || user == "root" || s.Config.Operations.Enabled {
		return nil
	}
	return singleStep("The commands that free space require the root role. If " + user + " does not have that role, " +
		"set ETCDCTL_USER and --user to a user that does.")
}

// compactedUnevenly reports whether some members may have missed a compaction that others have done.
// That happens if their revisions differ.
func compactedUnevenly(s *Situation) bool {
	return len(s.compactedRevisions()) > 1 || s.has(MemberDataDiffers)
}

// compactionSteps returns the step that compacts up to the current revision. It returns nil if that revision is
// already compacted, in which case etcd would reject the request, or if Kubernetes is about to compact it.
func compactionSteps(s *Situation, through cluster.ID) []display.Step {
	if cluster.IsTrue(s.Kubernetes) && !s.has(CompactionStopped) {
		return nil
	}

	revision := s.revision()
	const text = "Delete the old revisions, after a backup if there is room for it here. If space is short, run this in a directory on another disk. " +
		"Lagging watchers will have to read their keys again:"

	switch compacted := s.compactedRevisions(); {
	case len(compacted) == 0 || revision == 0 || compactedUnevenly(s):
		// Unlike etcdctl, ctl tolerates a member with nothing to compact, and picks a revision that all members have.
		return singleStep(text, s.afterBackup(s.ctl("compaction --keep-revisions=0 --ignore-watchers --yes")))
	case compacted[0] >= revision:
		return nil
	}
	return singleStep(text, s.afterBackup(s.etcdctlAt(through, fmt.Sprintf("--command-timeout=5m compact --physical %d", revision))))
}

// afterBackup returns a command that tries to save a backup and then compacts, which makes earlier deletions
// final. It continues if the backup fails, because a full disk must not prevent freeing space, but not after
// Ctrl-C. The result is one simple command, because scripts run only a step's first command, and put sudo
// before it.
func (s *Situation) afterBackup(compaction string) string {
	return display.OneCommand("trap exit INT", s.ctl(space.SaveBackup)+` || echo "Continuing without a backup." >&2`, compaction)
}

// defragmentationSteps returns the step that defragments the given voting members, or nil if there are none.
func defragmentationSteps(s *Situation, voters []cluster.ID) []display.Step {
	if len(voters) == 0 {
		return nil
	}

	v := &s.Verdict
	step := display.Step{Text: "Defragment one member at a time, the leader last. A member does not serve requests while it is being defragmented:"}
	switch {
	case s.hasOneVoter():
		step.Text = "Defragment the only voting member. All clients will have to wait until it finishes:"
	case v.FailureTolerance.Or(0) == 0:
		step.Text = "Defragment one member at a time, the leader last. The cluster has no member to spare, " +
			"so all clients may have to wait in the meantime:"
	}
	for _, id := range voters {
		step.Commands = append(step.Commands, s.etcdctlAt(id, "--command-timeout=5m defrag"))
	}
	return s.withDefragmentationCaution(step)
}

// withDefragmentationCaution begins a step that defragments with any warning about the members' versions.
func (s *Situation) withDefragmentationCaution(step display.Step) []display.Step {
	step.Text = strings.TrimSpace(DefragmentationCaution(s.Verdict.Members) + " " + step.Text)
	return []display.Step{step}
}

// inspectLargestPrefixes returns the step that lists the largest prefixes and saves a backup. It avoids census, which
// refuses to take a snapshot of a nearly full database that still accepts writes.
func inspectLargestPrefixes(s *Situation) display.Step {
	remedy := "it is full of current keys: delete the ones you do not need,"
	if cluster.IsTrue(s.Kubernetes) { // Kubernetes keeps recent history, and deleting keys directly bypasses finalizers.
		remedy = "it is full of objects or writes from the last few minutes: delete unneeded objects with kubectl, or stop the writer,"
	}

	return display.Step{
		Text: "If a database is still large afterwards, " + remedy + " and run this diagnosis again, or raise --quota-backend-bytes. " +
			"First list the largest prefixes and save a backup. Delete nothing unless the backup has succeeded:",
		Commands: []string{s.ctl("repair nospace --dry-run"), s.ctl(space.SaveBackup)},
	}
}

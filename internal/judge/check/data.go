package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Data groups the checks on whether every member has the data that clients wrote.
const Data Subject = "Data"

// IDs of the data consistency checks.
const (
	DataInconsistent    ID = "data_inconsistent"
	DataNotCompared     ID = "data_not_compared"
	RevisionUnconfirmed ID = "revision_unconfirmed"
	RevisionWentBack    ID = "revision_went_back"
	MemberDataDiffers   ID = "member_data_differs"
)

var data = subject{name: Data, detectors: []func(*detectorRun){findInconsistency, findLowerRevision, eachMember(findDivergedMember)}, checks: []Check{
	{
		ID: DataInconsistent, Meaning: "Members have different hashes at the same revision.", Needs: []Source{ClientAPI, Log},
		Traits: Consistency, Alert: "EtcdDataInconsistent", Steps: repairInconsistentData,
	},
	{
		ID: DataNotCompared, Meaning: "A requested data comparison is incomplete.", Needs: []Source{ClientAPI},
		Runbook: "EtcdDataInconsistent",
		Steps:   fixedStep("Repeat the comparison when all members are responding. If authentication is enabled, the comparison requires the root role."),
	},
	{
		ID: RevisionUnconfirmed, Meaning: "A member returned a lower revision than the cluster had reached, but did not answer the read that would confirm it.",
		Needs: []Source{ClientAPI}, Alert: "EtcdRevisionWentBack", Steps: fixedStep(compareRevisionsText, showRevisions),
		AlertDiffers: "Because the alert pages, it waits until the lower revision is confirmed.",
	},
	{
		ID: RevisionWentBack, Meaning: "The whole cluster's revision went backwards.", Needs: []Source{ClientAPI},
		Traits: Consistency | Remembered, Alert: "EtcdRevisionWentBack", Limits: revisionTTLNote, Steps: restartWatchers,
	},
	{
		ID: MemberDataDiffers, Meaning: "A member's revision is inconsistent with the others.", Needs: []Source{ClientAPI},
		Traits: Consistency, Alert: "EtcdMemberDataDiffers", Limits: revisionTTLNote,
		Explains: []ID{DataInconsistent}, Steps: replaceDivergedMember,
	},
	ruleOnlyCheck("keys_fell", "EtcdKeysFell", "The number of keys dropped sharply."),
}}

var revisionTTLNote = "Reported for " + display.Duration(cluster.RevisionFindingTTL) + " after it was last confirmed."

const (
	compareRevisionsText = "Compare the members' revisions. At the same applied index they must be equal:"
	showRevisions        = `etcdctl endpoint status --cluster -w fields | grep -E '"(Endpoint|Revision|RaftAppliedIndex)"'`
)

func findInconsistency(s *detectorRun) {
	if cluster.IsTrue(s.Diverged) {
		s.add(DataInconsistent, cluster.Critical, "", "Members hold different data at the same revision.")
	}
}

// notCompared returns the finding for a requested data comparison that failed. Without it, a script would
// assume from a healthy result that the members' data is identical.
func notCompared(failure string) Finding {
	return Finding{
		ID: DataNotCompared, Severity: cluster.SeverityUnknown, Figures: []string{failure},
		Text: "It is not known whether all members have the same data: the comparison is incomplete.",
	}
}

func findLowerRevision(s *detectorRun) {
	if s.Mark.Unconfirmed() {
		s.add(RevisionUnconfirmed, cluster.SeverityUnknown, "", "A member returned a revision below %d, "+
			"which the cluster had already reached, but did not answer the read that would confirm it. Data may have been lost.", s.Mark.Revision)
	}

	if back, found := s.Mark.At(s.Now).Finding(0); found {
		f := s.add(RevisionWentBack, cluster.Critical, "",
			"%s. Clients that were watching will miss changes until they are restarted.", back.Describe(""))
		f.Since = back.First
	}
}

func findDivergedMember(s *detectorRun, m *cluster.Member) {
	if other, found := s.Mark.At(s.Now).Finding(m.ID); found && m.ID != 0 {
		s.add(MemberDataDiffers, cluster.Critical, m.Label, "%s.", other.Describe(m.Label)).Since = other.First
	}
}

// repairInconsistentData returns the steps for inconsistent data. They defer to `ctl repair corrupt`, which compares
// the hashes itself, so that no step has to guess which member is corrupt.
func repairInconsistentData(s *Situation, _ Finding) []display.Step {
	if s.LogAlone {
		return diagnoseFirst("Do not disarm an alarm with etcdctl, and do not assume that the member named in the log is the faulty one.")
	}
	if s.hasAlarm(cluster.Corrupt) {
		return singleStep("Do not disarm the alarm with etcdctl, and do not assume that the member it names is the faulty one. "+
			"This command compares the members' data. It prints how to replace a member that differs from the majority, "+
			"and offers to disarm the alarm if none does:", s.ctl("repair corrupt"))
	}
	return singleStep("Find the member whose data differs from the majority's. This command prints how to replace that member; "+
		"a restart will not repair it:",
		s.ctl("repair corrupt"))
}

// hasAlarm reports whether an alarm of the given type is active for any member.
func (s *Situation) hasAlarm(kind string) bool {
	return slices.ContainsFunc(s.findings, func(f Finding) bool { return f.ID == AlarmActive && f.Detail == kind && !f.hasEnded() })
}

func restartWatchers(*Situation, Finding) []display.Step {
	return []display.Step{
		display.Do("Check that all members have the lower revision, and find out who restored the cluster or why its data was lost:", showRevisions),
		display.Do("If this is the data that you want, restart every client that watches or caches keys. " +
			"For Kubernetes, restart the API servers, then the controllers and kubelets."),
	}
}

func replaceDivergedMember(s *Situation, f Finding) []display.Step {
	return []display.Step{
		display.Do(compareRevisionsText, showRevisions),
		display.Do("Keep clients away from "+f.Member+"; a restart will not repair it. This command checks it against the majority, "+
			"and prints how to replace it:", s.ctl("repair corrupt")),
	}
}

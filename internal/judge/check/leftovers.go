package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Leftovers groups the temporary changes that a recovery makes and that are harmful if they are left in place.
const Leftovers Subject = "Left over from a recovery"

// IDs of the checks for recovery leftovers.
const (
	ForceNewClusterSet ID = "force_new_cluster_set"
	NewClusterForced   ID = "new_cluster_forced"
	ClusterResetSet    ID = "cluster_reset_set"
	ManifestParked     ID = "manifest_parked"
	RootCertificateSet ID = "root_certificate_set"
)

var leftovers = subject{name: Leftovers, checks: []Check{
	{
		ID: ForceNewClusterSet, Meaning: "A member's next start will use --force-new-cluster, which removes all other members.",
		Needs: onHostOnly, Traits: Cause | HarmfulAtStart, Runbook: "diagnose#after-a-recovery", Explains: []ID{NewClusterForced},
		Steps: fixedStep("Remove the setting before the member starts again."),
	},
	{
		ID: NewClusterForced, Meaning: "A member was started with --force-new-cluster.", Needs: inLog, Traits: Cause,
		Runbook: "EtcdMemberDown#add-a-removed-member-again", Explains: []ID{MemberRemoved, SplitBrain, EndpointNotMember},
		Steps: stepsAfterForcedStart,
	},
	{
		ID: ClusterResetSet, Meaning: "The k3s or RKE2 configuration contains cluster-reset or the path of a backup to reset from.",
		Needs: onHostOnly, Traits: Cause | HarmfulAtStart, Runbook: "diagnose#after-a-recovery", Explains: stoppedMemberEffects,
		Steps: fixedStep("Remove the setting before the server starts again."),
	},
	{
		ID: ManifestParked, Meaning: "A control plane manifest was moved away, for example during a restore, and has not been moved back.",
		Needs: onHostOnly, Traits: Cause, Runbook: "diagnose#after-a-recovery", Steps: fixedStep("When all members are restored, " +
			"move the manifest back."),
	},
	{
		ID: RootCertificateSet, Meaning: "A member still uses the certificate that was created to reset the root password.",
		Needs: onHostOnly, Traits: Cause, Runbook: "tasks#the-root-password-is-lost",
		Steps: fixedStep("Restore the member's previous TLS settings and --listen-client-urls, restart it and delete that certificate's key."),
	},
}}

func stepsAfterForcedStart(s *Situation, f Finding) (steps []display.Step) {
	past := f.Severity == cluster.Info || f.hasEnded()
	if past || s.onThisHost(f.Member) == nil {
		remove := "Remove " + s.style(f.Member).Mention(host.ForceNewCluster, "") +
			" from that member's settings, or its next start will remove the other members again."
		steps = append(steps, s.diagnoseOnMemberHost(remove+" On its host, this shows whether the flag is still set:", remove))
	}
	if past {
		return steps
	}

	return append(steps, display.Do("Stop the removed members if they are still running, and keep a copy of their data: "+
		"it may contain writes that this member lacks. Then add them again, one at a time. On each of their hosts, this prints the steps:",
		"sudo etcd-monitor diagnose"))
}

// hintAtForcedStart adds a hint about --force-new-cluster to each MemberRemoved finding if only one member is
// left. The removed member's own host cannot reveal that cause.
func hintAtForcedStart(findings []Finding, v *cluster.Verdict) {
	for i, f := range findings {
		if f.ID == MemberRemoved && !f.hasEnded() && len(v.List) == 1 && !has(findings, NewClusterForced) {
			findings[i].Figures = append(slices.Clip(f.Figures),
				"Only one member is left. If that is unintended, run this command on its host first: it may have --force-new-cluster.")
		}
	}
}

// ForcedStarts returns a copy of the logs with only the forced starts that removed members. Unless the flag
// is still set, a start counts only if the removed members were running. Otherwise, it was a deliberate
// recovery.
func (l Logs) ForcedStarts(stillSet bool) Logs {
	return Logs{Members: l.Members, Findings: lists.Filter(l.Findings, func(f Finding) bool {
		return f.ID == NewClusterForced && (f.Severity == cluster.Critical || (stillSet && f.Severity == cluster.Warning))
	})}
}

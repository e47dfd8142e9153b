package check

import (
	"path"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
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

// leftovers returns the findings for temporary changes that a recovery has left on the member. It works even
// if the other settings are invalid.
func (in *inspection) leftovers() (found []Finding) {
	add := func(id ID, severity cluster.Severity, text string, mend []display.Step) {
		found = append(found, Finding{ID: id, Severity: severity, Source: Host, Member: in.label(), Text: text, fixSteps: mend})
	}
	member := "Member " + in.label()

	if in.Forced != nil {
		severity, text := in.describeForceFlag()
		add(ForceNewClusterSet, severity, member+text, in.removeForceFlag())
	}
	if len(in.Resets) > 0 {
		severity, text := in.describeReset()
		add(ClusterResetSet, severity, member+text, in.removeSettingsSteps(in.Resets...))
	}

	for _, file := range in.Parked {
		back := "mv -n " + display.ShellQuote(file) + " " + display.ShellQuote(path.Dir(in.Site.Manifest))
		add(ManifestParked, cluster.Warning, "The kubelet is not running "+path.Base(file)+", which was moved to "+path.Dir(file)+".",
			singleStep("Once etcd is working and all members are restored, move the manifest back:", back))
	}
	if in.Quotable() && in.hasRootCertificate() {
		add(RootCertificateSet, cluster.Warning, member+" serves and trusts only a one-day certificate for the root user, set in "+
			in.Settings.Get("trusted-ca-file").String()+". Other clients cannot connect with TLS.", nil)
	}
	return found
}

// describeForceFlag returns the severity of the ForceNewClusterSet finding and the text that follows the member's name.
func (in *inspection) describeForceFlag() (cluster.Severity, string) {
	setting := "--" + host.ForceNewCluster
	if in.Quotable() {
		setting = in.Forced.String()
	}

	alone := in.live != nil && len(in.listedMembers) == 1 || len(in.Data.Stored.Or(host.Stored{}).Members) == 1
	switch {
	case in.Forced.Keeper == host.KeeperUnknown:
		return cluster.SeverityUnknown, " was started with " + setting + ", which removes all other members. " +
			"It is unknown whether its next start will use that setting too."
	case alone:
		return cluster.Warning, " is the only member and still has " + setting + ": each start removes any other members."
	}
	return cluster.Critical, " still has " + setting + ": its next start will remove all other members or split the cluster."
}

func (in *inspection) removeForceFlag() []display.Step {
	switch keeper := in.Forced.Keeper; {
	case keeper == host.KeptByManager:
		return singleStep("Before the member starts again, remove the variable:", "systemctl unset-environment "+in.Forced.Written)
	case keeper == host.KeptUntilReload:
		return singleStep("Before the member starts again, make systemd reload its unit:", in.Site.Reload()...)
	case keeper == host.KeptInContainer:
		return singleStep("Do not restart the container, because it keeps its arguments and variables. " +
			"Check that its data is on a volume, then recreate the container without that setting.")
	case keeper == host.KeeperUnknown, in.Foreign, !in.Quotable():
		return singleStep("Before the member starts again, check that the script, command or file that starts it no longer has that setting.")
	}
	return in.removeSettingsSteps(in.Forced.Setting)
}

func (in *inspection) removeSettingsSteps(settings ...host.Setting) []display.Step {
	text := "Before the member starts again, remove " + listOfSettings(settings) + "."
	if reload := in.Site.Reload(); len(reload) > 0 && slices.ContainsFunc(settings, func(s host.Setting) bool { return s.Form != host.Key }) {
		return singleStep(text+" No restart is needed. Just run:", reload...)
	}
	return singleStep(text)
}

func listOfSettings(settings []host.Setting) string {
	var all []string
	for _, s := range settings {
		all = append(all, s.String())
	}
	return display.List(all)
}

// describeReset returns the severity and text of the ClusterResetSet finding. It mirrors start in k3s's
// pkg/cluster/managed.go, which resets the cluster instead of starting it.
func (in *inspection) describeReset() (cluster.Severity, string) {
	does := "removes all other members and exits, or refuses to start if it has just done so"
	switch {
	case len(in.Resets) > 1:
		does = "replaces the data with that backup, removes all other members, and exits"
	case in.Resets[0].Name == host.ClusterResetPath:
		does = "refuses to start"
	}

	text := " still has " + listOfSettings(in.Resets) + ", with which " + in.Site.Title() + " " + does + "."
	if in.isRunning() {
		return cluster.Warning, text
	}
	return cluster.Critical, text
}

// hasRootCertificate reports whether the member uses the temporary certificate from "The root password is
// lost" in docs/tasks.md.
func (in *inspection) hasRootCertificate() bool {
	trusted, own := in.Files["trusted-ca-file"].Certificates, in.Files["cert-file"].Certificates
	return len(trusted) == 1 && len(own) == 1 && own[0].Equal(trusted[0]) &&
		own[0].Subject.CommonName == "root" && own[0].NotAfter.Sub(own[0].NotBefore) <= 24*time.Hour
}

// isListed reports whether the member's name or ID, and its peer URL, are in the member list. This identifies a
// member that was assumed to belong to another cluster.
func (in *inspection) isListed() bool {
	own := host.URLStrings(in.InUse().URLs("initial-advertise-peer-urls"))
	return in.live != nil && len(own) > 0 && slices.Contains(cluster.FindMember(in.listedMembers, in.live.ID).PeerURLs, own[0])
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

// NextFailure describes the effect of one more member failure. It returns the verdict's description unless
// there is a split brain, restarting a member would do more harm than losing it, or unreachable members may
// still be voting.
func (h Health) NextFailure(v *cluster.Verdict) string {
	if has(h.Findings, SplitBrain) { // The verdict may describe only one side of the split.
		return "The effect of one more failure is unknown."
	}
	if h.mayHaveUnseenVoters() {
		return "One more failure may cost the quorum."
	}

	i := slices.IndexFunc(h.Findings, func(f Finding) bool { return f.ID.Has(HarmfulAtStart) })
	if i < 0 || v.FailureTolerance.Or(0) < 1 {
		return v.NextFailure()
	}
	return "Until you have confirmed that the setting is gone, it is not safe for " + h.Findings[i].Member + " to fail or restart."
}

// ForcedStarts returns a copy of the logs with only the forced starts that removed members. Unless the flag
// is still set, a start counts only if the removed members were running. Otherwise, it was a deliberate
// recovery.
func (l Logs) ForcedStarts(stillSet bool) Logs {
	only := Logs{Members: l.Members}
	for i, f := range l.Findings {
		if f.ID == NewClusterForced && (f.Severity == cluster.Critical || stillSet && f.Severity == cluster.Warning) {
			only.Findings, only.LastSeen = append(only.Findings, f), append(only.LastSeen, l.LastSeen[i])
		}
	}
	return only
}

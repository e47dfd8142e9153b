package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// ThisHost groups the problems that are visible only on a member's host. The detectors in host_*.go can also
// find most settings, start-up and data problems without a log.
const ThisHost Subject = "The host of a member"

// IDs of the host checks.
const (
	MemberStopped         ID = "member_stopped"
	ContainerEnds         ID = "container_ends"
	NoEtcdHere            ID = "no_etcd_here"
	HostDenied            ID = "host_denied"
	NoAcceptedCertificate ID = "no_accepted_certificate"
	OtherMemberHere       ID = "other_member_here"
	ClusterNotChosen      ID = "cluster_not_chosen"
	WrongIdentity         ID = "wrong_identity"

	DefinitionInvalid   ID = "definition_invalid"
	SecondManifest      ID = "second_manifest"
	PathNotMounted      ID = "path_not_mounted"
	DataDiskMissing     ID = "data_disk_missing"
	CertificateUnusable ID = "certificate_unusable"

	MemberWaitsForPeers   ID = "member_waits_for_peers"
	PeersThroughProxy     ID = "peers_through_proxy"
	InitialClusterIgnored ID = "initial_cluster_ignored"
	AdvertisedNotServed   ID = "advertised_not_served"
	SettingIgnored        ID = "setting_ignored"
	SettingsChanged       ID = "settings_changed"
	PeerURLChanged        ID = "peer_url_changed"
	DataOnWrongDisk       ID = "data_on_wrong_disk"
	OutOfDiskSpace        ID = "out_of_disk_space"
)

var onHostOnly = []Source{Host}

var thisHost = subject{name: ThisHost, checks: slices.Concat([]Check{
	{
		ID: MemberStopped, Meaning: "A member on this host is not running.", Needs: onHostOnly, Traits: Outage,
		Runbook: "EtcdMemberDown", Explains: notRunningEffects, Steps: startAgain,
	},
	{
		ID: ContainerEnds, Meaning: "An etcd container on this host keeps restarting or has just exited.", Needs: onHostOnly, Traits: Cause,
		Runbook: "EtcdMemberRestarting", Explains: notRunningEffects, Steps: fixedStep("Read the end of its log."),
	},
	{
		ID: NoEtcdHere, Meaning: "The Kubernetes distribution on this host does not store its data in etcd.", Needs: onHostOnly,
		Runbook: "platforms", Steps: fixedStep("To check etcd on another host, specify it with --endpoints."),
	},
	{
		ID: HostDenied, Meaning: "Only root can read a member's files.", Needs: onHostOnly,
		Steps: fixedStep("Run this command as root:", "sudo etcd-monitor diagnose"),
	},
	{
		ID: NoAcceptedCertificate, Meaning: "A member requires a client certificate but accepts none of those on its host.", Needs: onHostOnly,
		Runbook: "security#certificate-authentication",
		Steps: fixedStep("Specify a client certificate. If the member's CA file does not contain its clients' CA, "+
			"restore the right file instead and restart the member:", "etcd-monitor diagnose --cert=FILE --key=FILE"),
	},
	{
		ID: OtherMemberHere, Meaning: "This host has a member that does not belong to the cluster in the report.", Needs: onHostOnly, Traits: Advisory,
		Steps: fixedStep("To check that member's cluster, specify it with --endpoints."),
	},
	{
		ID: ClusterNotChosen, Meaning: "No endpoint was specified, and the cluster that was found may be the wrong one, " +
			"because another is not running.",
		Needs: onHostOnly, Runbook: "diagnose#cluster-selection", Steps: chooseCluster,
	},
	{
		ID: WrongIdentity, Meaning: "A stopped member would start as another one: it is a copy of a running member, " +
			"or was added and has the data of another cluster.",
		Needs: onHostOnly, Traits: Cause, Runbook: "EtcdMemberDown#add-a-removed-member-again", Steps: joinAsNewMember,
	},
	{
		ID: CertificateUnusable, Meaning: "A member's certificate is outside its validity period, does not cover the member's address, " +
			"or is unsuitable for its purpose.", Needs: onHostOnly,
		Runbook: "tasks#members-reject-certificates", Steps: fixedStep("Issue a new certificate. etcd reloads it for each connection."),
		Explains: slices.Concat(notRunningEffects, []ID{CertificateExpired, QuorumUnknown, PartitionSuspected}),
	},
	{
		ID: MemberWaitsForPeers, Meaning: "A member on this host is running but not responding. " +
			"This happens while it waits for a quorum after starting, or when it is overloaded.", Needs: onHostOnly,
		Runbook: "EtcdQuorumLost", Explains: []ID{Unreachable, CauseUnknown}, Steps: startPeers,
	},
	{
		ID: PeersThroughProxy, Meaning: "A member's environment variables route its peer requests through a proxy.", Needs: onHostOnly,
		Explains: slices.Concat(stoppedMemberEffects, []ID{JoinPeersUnreachable, MemberWaitsForPeers, QuorumUnknown, PartitionSuspected}),
		Steps:    fixedStep("On each member, add the addresses of all members to NO_PROXY, then restart it."),
	},
	{
		ID: InitialClusterIgnored, Meaning: "A member's data belongs to a different cluster from the one in its --initial-cluster.",
		Needs:   onHostOnly,
		Runbook: "EtcdClusterIDMismatch",
		Steps: fixedStep("If the other members were removed on purpose, for example to recover from a lost quorum, " +
			"keep this member's data and add the members you need. Otherwise, keep their data too: a forced start or a separate restore " +
			"may have split the cluster, and they may have writes that this member lacks. If its data directory has changed, revert that setting. " +
			"If it should belong to the listed cluster and its own keys are not needed, stop it, move its data aside and start it again. " +
			"If that cluster is already running, add the member there first. In any other case, correct the flag."),
	},
	{
		ID: AdvertisedNotServed, Meaning: "A member advertises a URL at which it is not listening.", Needs: onHostOnly,
		Explains: slices.Concat(notRunningEffects, []ID{QuorumUnknown, PartitionSuspected}), Steps: fixedStep("Make the member listen on that " +
			"address, or advertise the address it listens on."),
	},
	{
		ID: SettingIgnored, Meaning: "A setting is ignored by etcd or by the program that starts it.", Needs: onHostOnly,
		Steps: fixedStep("Move the setting to where etcd reads it, or remove it."),
	},
	{
		ID: SettingsChanged, Meaning: "A member is running with different settings from those in its files.", Needs: onHostOnly,
		Steps: fixedStep("If the change is intended, restart the member while the others are healthy."),
	},
	{
		ID: PeerURLChanged, Meaning: "A member's configured peer URL differs from the one in the member list.", Needs: onHostOnly,
		Explains: slices.Concat(handshakeFailureEffects, []ID{PeerSchemeDiffers, PeerPortClosed, SlowNetwork, CauseUnknown}),
		Runbook:  newAddressRunbook, Steps: fixedStep("If the member has moved, update the member list. etcd reads that flag only at its first start."),
	},
	{
		ID: OutOfDiskSpace, Meaning: "A running member on this host has no room for its next WAL file, or for its database to grow.",
		Needs: onHostOnly, Limits: "The WAL's disk needs 64 MB, the database's disk 256 KiB, and both a free inode.",
		Runbook: "EtcdAlarmActive#a-disk-is-full", Steps: fixedStep(freeSpaceText, "df -h", "df -i"),
	},
	{
		ID: DataOnWrongDisk, Meaning: "A member's data is stored in memory or on a network file system.", Needs: onHostOnly,
		Runbook: "platforms#data-directories", Steps: fixedStep("Move the data directory to a local disk while the member is stopped."),
	},
}, fatalChecks(0, "EtcdMemberDown", []Check{
	{
		ID: DefinitionInvalid, Meaning: "systemd or the kubelet cannot start a member from its unit or manifest.",
		Steps: fixedStep("Fix what systemd reports after the status code: for EXEC, the ExecStart= program or its permissions; " +
			"for USER, the user; for CHDIR, WorkingDirectory=."),
	},
	{
		ID: SecondManifest, Meaning: "Two files in the kubelet's manifest directory define the same member's pod.", Needs: onHostOnly,
		Steps: fixedStep("Move the copy out of that directory."),
	},
	{
		ID: PathNotMounted, Meaning: "A path in a static pod's settings is outside the pod's volumes.", Needs: onHostOnly,
		Steps: fixedStep("Use a path inside one of the pod's volumes, or mount that host directory."),
	},
	{
		ID: DataDiskMissing, Meaning: "A member's data disk is listed in /etc/fstab but is not mounted.", Needs: onHostOnly,
		Steps: fixedStep("Mount the disk while the member is stopped."),
	},
}))}

// hostDetectableChecks lists the checks that can be detected either from a log or by inspecting the host.
var hostDetectableChecks = []ID{
	FlagUnknown, SettingInvalid, SettingsConflict, VariableConflicts, ConfigFileUnreadable, InitialClusterWrong, URLInvalid, AddressNotOfHost,
	TokenSettingsInvalid, TimingInvalid, LoggingInvalid, TLSSettingsInvalid, CertificateFiles, DiskFull, DiskError, FileAccessDenied, DataDirLocked, DataDirUnusable,
	AddressInUse, EtcdOlderThanData, MissingSnapshot, CorruptWAL, CorruptDatabase, MemberRemoved, DefinitionInvalid,
}

// startAgain returns the steps that start a stopped member. They are attached to the MemberStopped symptom,
// so that a plan lists them after the steps that fix its causes.
func startAgain(s *Situation, f Finding) []display.Step {
	site := cmp.Or(f.site, s.useSite())
	needsNewData := slices.ContainsFunc(s.findings, func(cause Finding) bool {
		return (cause.ID == MemberRemoved || cause.ID == ForcedStartRefused) && cause.Member == f.Member && !cause.hasEnded()
	})

	// A member that was not added may have a better reason not to start, such as a mistake in its peer URL.
	in := s.inspectionOf(f.Member)
	mustJoin := s.joinsByHand(in) && (in.identity.AwaitsStart() || in.identity.Standing == host.NeverJoined && f.ExplainedBy == "")

	switch {
	case s.hasLostData(f.Member), needsNewData:
		return nil // The steps that replace the member's data already end by starting it.
	case mustJoin:
		return joinAsNewMember(s, f)
	case f.ExplainedBy != "":
		return []display.Step{site.Do("Then start "+f.Member+":", platform.AfterEdit(platform.Site.Resume))}
	case f.Detail == detailBySignal:
		return findSignalSender(s, site, f.Since)
	}

	return []display.Step{site.Do("Unless the member was stopped on purpose, fix any error at the end of its log, "+
		"start it and run this command again:",
		func(site platform.Site) []string {
			return slices.Concat(site.Reload(), site.Resume(), s.statusCommands(site))
		})}
}

func startPeers(s *Situation, f Finding) []display.Step {
	if s.has(ClusterIDMismatch) { // The peers are running, and this data directory may be the wrong one to recover from.
		return singleStep("Its peers report the ID of another cluster, so it may have started without its data. " + checkPathsText)
	}

	peersMayBeDown := f.ExplainedBy == "" || f.ExplainedBy == PeerDown || f.ExplainedBy.Check().Subject == Causes
	if !peersMayBeDown { // A peer that fails a TLS handshake must be running.
		return nil
	}

	busy := display.Do("Check whether the process is busy or suspended. Frequent password logins, for example, can use up its CPU time:",
		"top -b -n 1 | head -n 15")
	others := s.inspectMember("Check whether the other members are running. " +
		"Start any that are not, including any that were added but never started, because no member can be removed without a quorum. " +
		"If they are running, test the network to their peer URLs, including with large packets. On their hosts:")
	repair := display.Do("If the other members are lost for good, this prints how to continue without them. It changes nothing:",
		s.ctl("repair quorum --data-dir="+s.quotedDataDir(f.Member)))

	switch {
	case f.ExplainedBy != "":
		return []display.Step{others, repair}
	case s.Logs.MissesPeers:
		return []display.Step{others, busy, repair}
	}
	return []display.Step{busy, others, repair}
}

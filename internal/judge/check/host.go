package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// ThisHost is about what only the machine of a member shows. The detectors in the files host_*.go also find
// most entries on settings, starts and data, without a log.
const ThisHost Subject = "The host of a member"

// The entries on the host.
const (
	MemberStopped         ID = "member_stopped"
	ContainerEnds         ID = "container_ends"
	NoEtcdHere            ID = "no_etcd_here"
	HostDenied            ID = "host_denied"
	NoAcceptedCertificate ID = "no_accepted_certificate"
	OtherMemberHere       ID = "other_member_here"
	ClusterNotChosen      ID = "cluster_not_chosen"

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
)

var onHostOnly = []Source{Host}

var thisHost = subject{name: ThisHost, checks: slices.Concat([]Check{
	{
		ID: MemberStopped, Meaning: "A member of this host does not run.", Needs: onHostOnly, Traits: DecidesHealth | Outage,
		Runbook: "EtcdMemberDown", Explains: whenNotRunning, Steps: startAgain,
	},
	{
		ID: ContainerEnds, Meaning: "A container of etcd on this host keeps restarting, or has just ended.", Needs: onHostOnly, Traits: Cause,
		Runbook: "EtcdMemberRestarting", Explains: whenNotRunning, Steps: fixed("Read the end of its log."),
	},
	{
		ID: NoEtcdHere, Meaning: "The distribution of Kubernetes on this host keeps its data elsewhere than in etcd.", Needs: onHostOnly,
		Traits: DecidesHealth, Runbook: "platforms", Steps: fixed("If you mean an etcd on another host, name it with --endpoints."),
	},
	{
		ID: HostDenied, Meaning: "The files of a member can only be read by root.", Needs: onHostOnly, Traits: DecidesHealth,
		Steps: fixed("Run this command as root:", "sudo etcd-monitor diagnose"),
	},
	{
		ID: NoAcceptedCertificate, Meaning: "A member asks for a client certificate, and none on its host is accepted.", Needs: onHostOnly,
		Traits: DecidesHealth, Runbook: "etcd-permissions#a-certificate-instead-of-a-password",
		Steps: fixed("Name the certificate of a client. If that file is not the authority of its clients, put the right one back instead, "+
			"and restart the member:", "etcd-monitor diagnose --cert=FILE --key=FILE"),
	},
	{
		ID: OtherMemberHere, Meaning: "This host has a member that is not of the cluster in the report.", Needs: onHostOnly,
		Steps: fixed("To look at its cluster, name it with --endpoints."),
	},
	{
		ID: ClusterNotChosen, Meaning: "No endpoint was named, and the cluster that was found may stand in for one that does not run.",
		Needs: onHostOnly, Traits: DecidesHealth, Runbook: "diagnose#which-cluster", Steps: chooseCluster,
	},
	{
		ID: CertificateUnusable, Meaning: "A certificate of a member is out of date, lacks its address, or is not for its purpose.", Needs: onHostOnly,
		Runbook: "tasks#members-reject-certificates", Steps: fixed("Issue a new one. etcd reads it again for each connection."),
		Explains: slices.Concat(whenNotRunning, []ID{CertificateExpired, QuorumUnknown, PartitionSuspected}),
	},
	{
		ID: MemberWaitsForPeers, Meaning: "A member of this host runs and does not answer, as after a start until it has a quorum, or under overload.", Needs: onHostOnly,
		Runbook: "EtcdQuorumLost", Explains: []ID{Unreachable, CauseUnknown}, Steps: startThePeers,
	},
	{
		ID: PeersThroughProxy, Meaning: "The environment of a member sends its requests to peers through a proxy.", Needs: onHostOnly,
		Explains: slices.Concat(whenStopped, []ID{JoinPeersUnreachable, MemberWaitsForPeers, QuorumUnknown, PartitionSuspected}),
		Steps:    fixed("Add the addresses of all members to NO_PROXY, on each of them, and restart them."),
	},
	{
		ID: InitialClusterIgnored, Meaning: "A member has the data of another cluster than the one in its --initial-cluster.", Needs: onHostOnly,
		Runbook: "EtcdClusterIDMismatch",
		Steps: fixed("If the others were removed, as in a recovery from a lost quorum, this is expected: keep its data, and add those that should be members. " +
			"If its data directory has changed, put that setting back. " +
			"If it should be a member of that cluster, and its own keys are not needed: stop it, move its data aside, and start it again. " +
			"If that cluster runs already, add the member there first. Otherwise, correct the flag."),
	},
	{
		ID: AdvertisedNotServed, Meaning: "A member tells others an address of its host at which it does not listen.", Needs: onHostOnly,
		Explains: slices.Concat(whenNotRunning, []ID{QuorumUnknown, PartitionSuspected}), Steps: fixed("Let it listen there, or advertise where it listens."),
	},
	{
		ID: SettingIgnored, Meaning: "etcd, or what starts it, passes over a setting.", Needs: onHostOnly,
		Steps: fixed("Write it where etcd reads it, or remove it."),
	},
	{
		ID: SettingsChanged, Meaning: "The settings in the files of a member are not those with which it runs.", Needs: onHostOnly,
		Steps: fixed("If the change is meant, restart the member while the others are healthy."),
	},
	{
		ID: PeerURLChanged, Meaning: "The peer URL in the settings of a member is not the one in the member list.", Needs: onHostOnly,
		Explains: slices.Concat(whenRejected, []ID{PeerSchemeDiffers, PeerPortClosed, SlowNetwork, CauseUnknown}),
		Runbook:  newAddress, Steps: fixed("If the member has moved, update the member list. etcd reads that flag only at its first start."),
	},
	{
		ID: DataOnWrongDisk, Meaning: "The data of a member is in memory, or on a network file system.", Needs: onHostOnly,
		Runbook: "platforms#where-the-data-is", Steps: fixed("Move the data directory to a local disk, while the member is stopped."),
	},
}, stopping(0, "EtcdMemberDown", []Check{
	{
		ID: DefinitionInvalid, Meaning: "systemd or the kubelet cannot start a member as its unit or manifest says.",
		Steps: fixed("Correct what systemd names after the status: for EXEC, the program of ExecStart= or its permissions; for USER, the user; " +
			"for CHDIR, the WorkingDirectory=."),
	},
	{
		ID: SecondManifest, Meaning: "Two files in the kubelet's directory describe the pod of a member.", Needs: onHostOnly,
		Steps: fixed("Move the copy out of that directory."),
	},
	{
		ID: PathNotMounted, Meaning: "A path in the settings of a static pod is in none of its volumes.", Needs: onHostOnly,
		Steps: fixed("Use a path in one of its volumes, or mount that directory of the host."),
	},
	{
		ID: DataDiskMissing, Meaning: "The disk that /etc/fstab has for the data of a member is not mounted.", Needs: onHostOnly,
		Steps: fixed("Mount it while the member is stopped."),
	},
}))}

// seenOnHost are the entries that a log shows, and the host without one.
var seenOnHost = []ID{
	FlagUnknown, SettingInvalid, SettingsConflict, VariableConflicts, ConfigFileUnreadable, InitialClusterWrong, URLInvalid, AddressNotOfHost,
	TokenSettingsInvalid, TimingInvalid, LoggingInvalid, TLSSettingsInvalid, CertificateFiles, DiskFull, DiskError, FileAccessDenied, DataDirLocked, DataDirUnusable,
	AddressInUse, EtcdOlderThanData, MissingSnapshot, CorruptWAL, CorruptDatabase, MemberRemoved, DefinitionInvalid,
}

// startAgain comes after the steps of the causes, because it belongs to their symptom.
func startAgain(s *Situation, f Finding) []display.Step {
	site := cmp.Or(f.site, s.where())
	removed := slices.ContainsFunc(s.findings, func(cause Finding) bool {
		return cause.ID == MemberRemoved && cause.Member == f.Member && !cause.over()
	})
	switch {
	case s.hasLostData(f.Member), removed:
		return nil // Their steps end with a start.
	case f.ExplainedBy != "":
		return []display.Step{site.Do("Then start "+f.Member+":", func(site platform.Site) []string { return slices.Concat(site.Reload(), site.Resume()) })}
	}

	return []display.Step{site.Do("Unless it was stopped on purpose, correct any error that its log ends with, start it, and run this command again:",
		func(site platform.Site) []string { return slices.Concat(site.Resume(), s.status(site)) })}
}

func startThePeers(s *Situation, f Finding) []display.Step {
	if s.has(ClusterIDMismatch) { // Its peers run, and this directory may be the wrong one to go on from.
		return do("Its peers have another cluster ID, so it may have started without its data. " + checkPaths)
	}
	if f.ExplainedBy != "" { // Peers that fail in a handshake run.
		return nil
	}

	dir := "DIR"
	if m := s.onThisHost(f.Member); m != nil && m.Data.OnHost != "" {
		dir = display.ShellQuote(m.Data.OnHost)
	}

	return []display.Step{
		display.Do("See whether it is busy or stopped. Many logins with a password, for example, use up its processors:", "top -b -n 1 | head -n 15"),
		s.lookAtMember("If it is idle, see whether the other members run. Start any that does not, also one that was added and has never run: none can be " +
			"removed without a quorum. If they run, check the network to their peer URLs, also with large packets. On their hosts:"),
		display.Do("If they are lost for good, this prints how to go on without them. It changes nothing:", s.ctl("repair quorum --data-dir="+dir)),
	}
}

// onThisHost returns the member of this host with that label; nil if there is none.
func (s *Situation) onThisHost(label string) *host.Member {
	if s.Host == nil {
		return nil
	}

	for _, m := range s.Host.Members {
		if m.Name() == label && !m.Foreign {
			return m
		}
	}
	return nil
}

package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Start groups the reasons why a member fails to start, or stops, even though its data and settings are valid.
const Start Subject = "A member does not start, or stops"

// IDs of the checks for host resources, joining a cluster, version mismatches and crashes.
const (
	DiskFull                ID = "disk_full"
	DiskError               ID = "disk_error"
	WriteFailed             ID = "write_failed"
	OutOfMemory             ID = "out_of_memory"
	FileAccessDenied        ID = "file_access_denied"
	DataDirLocked           ID = "data_dir_locked"
	DataDirUnusable         ID = "data_dir_unusable"
	AddressInUse            ID = "address_in_use"
	ListenerFailed          ID = "listener_failed"
	FileLimitTooLow         ID = "file_limit_too_low"
	ArchitectureUnsupported ID = "architecture_unsupported"

	JoinPeersUnreachable ID = "join_peers_unreachable"
	JoinListDiffers      ID = "join_list_differs"
	TooManyLearners      ID = "too_many_learners"
	DiscoveryFailed      ID = "discovery_failed"

	V2Data            ID = "v2_data"
	EtcdOlderThanData ID = "etcd_older_than_data"
	VersionDoesNotFit ID = "version_does_not_fit"

	DefragmentationFailed ID = "defragmentation_failed"
	SnapshotNotApplied    ID = "snapshot_not_applied"
	TransactionFailed     ID = "transaction_failed"
	Killed                ID = "killed"
	Crashed               ID = "crashed"
)

// These lists contain the findings that can follow when a member is not running.
var (
	notRunningEffects    = []ID{MemberDown, MemberUnstarted, MemberUnknown, Unreachable, QuorumLost, CauseUnknown, PeerDown}
	stoppedMemberEffects = append([]ID{MemberStopped, ContainerEnds}, notRunningEffects...)
)

// fatalChecks fills in the fields that are common to checks which prevent a member from running. Their source
// defaults to the log.
func fatalChecks(traits Trait, runbook string, checks []Check) []Check {
	for i := range checks {
		c := &checks[i]
		c.Traits, c.Explains, c.Steps = c.Traits|traits|StopsMember, slices.Concat(stoppedMemberEffects, c.Explains), unlessRunningAgain(c.Steps)
		switch {
		case slices.Contains(hostDetectableChecks, c.ID):
			c.Needs = []Source{Log, Host}
		case c.Needs == nil:
			c.Needs = inLog
		}
		c.Runbook = cmp.Or(c.Runbook, runbook)
	}
	return checks
}

// unlessRunningAgain wraps steps so that users are not told to repair a member that is running again.
func unlessRunningAgain(steps stepsFunc) stepsFunc {
	return func(s *Situation, f Finding) []display.Step {
		if f.Remark && f.Source == Log {
			return singleStep("No action is needed if the cause has been fixed. Otherwise, the problem may recur: see the runbook.")
		}
		return steps(s, f)
	}
}

var startChecks = subject{name: Start, checks: fatalChecks(0, "EtcdMemberDown", []Check{
	{
		ID: ForcedStartRefused, Meaning: "etcd refuses --force-new-cluster because the member's database is ahead of its write-ahead log.",
		Runbook: "EtcdQuorumLost#the-surviving-member-is-not-responding", Steps: restoreFromDatabase,
	},
	{
		ID: DiskFull, Meaning: "A member's disk is full.", Runbook: "EtcdAlarmActive#a-disk-is-full",
		Steps: fixedStep(freeSpaceText, "df -h", "df -i"),
	},
	{
		ID: DiskError, Meaning: "A member's disk is failing or read-only.",
		Steps: fixedStep("On the member's host, check what the kernel reports about the disk. "+
			"If it reports nothing and the path is read-only, check the container's mount, or ProtectSystem= and ReadWritePaths= in the unit:",
			"dmesg -T"),
	},
	{
		ID: WriteFailed, Meaning: "A member cannot create, write or delete a file in its data directory.",
		Steps: fixedStep("Check that the member's volume is mounted, has free space and inodes, and reports no errors, "+
			"and that no other program is changing its files:",
			"df -h", "df -i", "dmesg -T"),
	},
	{
		ID: OutOfMemory, Meaning: "A member has run out of memory.", Runbook: "EtcdMemoryHigh",
		Steps: fixedStep("If the member reached its own memory limit, raise the limit and look for large reads and a large database. "+
			"If the whole host ran out, this shows which programs were using the memory:", "dmesg -T"),
	},
	{
		ID: FileAccessDenied, Meaning: "A member is not permitted to access a file, a directory or a port.",
		Steps: fixedStep("Give etcd's user access to the path in that line. After a restore as root, the data directory has the wrong owner. " +
			"If the owner and mode are right, check SELinux or AppArmor. A port below 1024 needs CAP_NET_BIND_SERVICE."),
	},
	{
		ID: DataDirLocked, Meaning: "Another process is using a member's data directory, or its database is slow to open.",
		Steps: fixedStep("Look for a second etcd or an etcdutl process on each host that mounts the member's volume. "+
			"If there is none, a large database is still being opened. Give it time, and allow for that time in any liveness probe. "+
			"Then check whether compaction and defragmentation shrink it.", "pgrep -a etcd"),
	},
	{
		ID: DataDirUnusable, Meaning: "A member cannot open its data directory, or the directory does not belong to a member.",
		Steps: fixedStep("Check that --data-dir and --wal-dir point to directories with mode 0700 on a mounted, " +
			"local file system that supports mmap. If the data directory contains a subdirectory named proxy, left by the v2 proxy, " +
			"move that subdirectory away."),
	},
	{
		ID: AddressInUse, Meaning: "One of a member's addresses is already in use, by another process or by another of its own URLs.",
		Steps: fixedStep("On the member's host, find that process, which is often another etcd. "+
			"If there is none, the --listen- flags use that port twice, for example with both 0.0.0.0 and another address:", "ss -ltnp"),
	},
	{
		ID: ListenerFailed, Meaning: "A member can no longer accept connections on one of its addresses.",
		Steps: fixedStep("Check that the host still has the addresses in the --listen- flags, then start the member again:", "ip -brief address"),
	},
	{
		ID: FileLimitTooLow, Meaning: "The open file limit is too low for etcd to start.", Runbook: "EtcdFileDescriptorsNearLimit",
		Steps: fixedStep("Raise the open file limit, for example with LimitNOFILE=65536 in the member's unit."),
	},
	{
		ID: ArchitectureUnsupported, Meaning: "An etcd release does not support the host's CPU architecture.",
		Steps: fixedStep("Use a release that supports the architecture. To run this release at your own risk, " +
			"set ETCD_UNSUPPORTED_ARCH to the architecture in that line."),
	},

	{
		ID: JoinPeersUnreachable, Meaning: "A new member cannot get the member list from any of its peers.", Runbook: "EtcdMemberUnstarted",
		Traits: AboutJoining, Steps: fixedStep("Check that the new member's host can reach the peer URLs in --initial-cluster: "+
			"those members must be running, and no firewall may block their peer port. "+
			"After an EOF or TLS error, the peer's log shows why it closed the connection. "+
			"Set --initial-cluster-state=new only if no member has ever run. This lists the peer URLs:", showMembers),
	},
	{
		ID: JoinListDiffers, Meaning: "A new member's --initial-cluster differs from the member list.", Runbook: "EtcdMemberUnstarted",
		Traits: AboutJoining, Steps: matchMemberList,
	},
	{
		ID: TooManyLearners, Meaning: "The member list has more learners than a member allows.", Runbook: "EtcdLearnerStuck",
		Steps: fixedStep("Promote or remove learners, or raise --max-learners. If this follows an upgrade to 3.6, and the learners had been promoted, "+
			"start 3.5 again and upgrade to its newest release first:", showMembers),
	},
	{
		ID: DiscoveryFailed, Meaning: "A new member cannot find its peers through DNS or a discovery service.", Runbook: "EtcdMemberUnstarted",
		Traits: AboutJoining, Steps: fixedStep("For DNS, check that the SRV records include every member's peer URL. " +
			"For a discovery service, check its address, and use a new token created for the cluster's size. " +
			"Alternatively, list the members in --initial-cluster."),
	},

	{
		ID: V2Data, Meaning: "A member has v2 API data, which etcd 3.6 and later reject.", Runbook: "tasks#v2-api-data",
		Steps: fixedStep("Go back to the previous version and remove that data as described in the manual. Deleting the keys is not enough."),
	},
	{
		ID: EtcdOlderThanData, Meaning: "The etcd binary that was started is older than the version of its data.", Runbook: "EtcdVersionSkew",
		Steps: fixedStep("Start the newer version again, and find out why an older one was installed: " +
			"a package, an image or a platform release can include an older etcd, even in an upgrade. " +
			"To go back on purpose, use etcd's downgrade procedure."),
	},
	{
		ID: VersionDoesNotFit, Meaning: "A member's version is incompatible with its data or the cluster.", Runbook: "EtcdVersionSkew",
		Steps: fixedStep("Start the version that ran before, or the one that the other members are running. " +
			"Upgrade one minor version at a time, and downgrade only with etcd's procedure."),
	},

	{
		ID: DefragmentationFailed, Meaning: "A member has stopped because a defragmentation failed.", Runbook: "EtcdDefragRunning",
		Steps: fixedStep("Check that the disk has room for a second copy of the database, then start the member again:", "df -h"),
	},
	{
		ID: SnapshotNotApplied, Meaning: "A member has stopped because it could not use a snapshot that the leader sent.",
		Steps: fixedStep("Start the member again. If it stops again, run explain on the log of that attempt."),
	},
	{
		ID: TransactionFailed, Meaning: "A member has stopped in the middle of a transaction.", Runbook: "EtcdDataInconsistent",
		Steps: fixedStep("Start the member again and check that all members have the same data:", diagnoseCommand+" --hash"),
	},
	{
		ID: Killed, Meaning: "A member's process was killed or told to stop, and the log does not show what sent the signal.", Runbook: "EtcdMemberRestarting",
		Steps: func(s *Situation, f Finding) []display.Step {
			if f.Detail == detailBySignal {
				return findSignalSender(s, s.useSite(), f.Since)
			}
			return []display.Step{s.useSite().Do("On the member's host, check whether it was killed by the kernel for lack of memory, "+
				"or by its supervisor after a timeout:",
				func(site platform.Site) []string {
					return append([]string{"journalctl -k --grep=oom"}, s.statusCommands(site)...)
				})}
		},
	},
	{
		ID: Crashed, Meaning: "A member has stopped with an error that no other check covers.", Runbook: "EtcdMemberRestarting",
		Steps: stepsAfterCrash,
	},
})}

// stepsAfterCrash suggests upgrading, because a crash that no other check recognises is usually an etcd bug.
func stepsAfterCrash(s *Situation, f Finding) []display.Step {
	release := "its minor version"
	if version := s.Logs.versionOf(f.Member); version != "" {
		release = "the minor version of " + version
	}
	return singleStep("Read that line and the lines before it. If they mention no file or setting, or show a stack trace, " +
		"this is probably an etcd bug: start the member again and upgrade to the newest release of " + release + ".")
}

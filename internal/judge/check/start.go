package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Start is about why a member does not start, or stops, although its data and its settings are in order.
const Start Subject = "A member does not start, or stops"

// The entries on the host of a member, on joining, on its version, and on crashes.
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

// These follow if a member does not run.
var (
	whenNotRunning = []ID{MemberDown, MemberUnstarted, MemberUnknown, Unreachable, QuorumLost, CauseUnknown, PeerDown}
	whenStopped    = append([]ID{MemberStopped, ContainerEnds}, whenNotRunning...)
)

// stopping completes entries that keep a member from running. By default, a log shows them.
func stopping(traits Trait, runbook string, checks []Check) []Check {
	for i := range checks {
		c := &checks[i]
		c.Traits, c.Explains, c.Steps = c.Traits|traits|Stops, slices.Concat(whenStopped, c.Explains), unlessStarted(c.Steps)
		switch {
		case slices.Contains(seenOnHost, c.ID):
			c.Needs = []Source{Log, Host}
		case c.Needs == nil:
			c.Needs = inLog
		}
		if c.Runbook == "" {
			c.Runbook = runbook
		}
	}
	return checks
}

// unlessStarted keeps users from repairing a member that runs again.
func unlessStarted(steps func(*Situation, Finding) []display.Step) func(*Situation, Finding) []display.Step {
	return func(s *Situation, f Finding) []display.Step {
		if f.Remark && f.Source == Log {
			return do("Nothing, if its cause has been removed. Otherwise it may come back: see the runbook.")
		}
		return steps(s, f)
	}
}

var start = subject{name: Start, checks: stopping(0, "EtcdMemberDown", []Check{
	{
		ID: DiskFull, Meaning: "The disk of a member is full.", Runbook: "EtcdAlarmActive#a-disk-is-full",
		Steps: fixed("Free space or inodes on its disk, without deleting anything in member/wal or member/snap:", "df -h", "df -i"),
	},
	{
		ID: DiskError, Meaning: "The disk of a member fails, or is read-only.",
		Steps: fixed("On its host, see what the kernel reports about the disk. If nothing, and the path is read-only, "+
			"check the mount of its container, or ProtectSystem= and ReadWritePaths= in its unit:", "dmesg -T"),
	},
	{
		ID: WriteFailed, Meaning: "A member cannot create, write or delete a file in its data directory.",
		Steps: fixed("Check that its volume is mounted, has space and inodes, and reports no errors, and that no other program changes its files:",
			"df -h", "df -i", "dmesg -T"),
	},
	{
		ID: OutOfMemory, Meaning: "A member has run out of memory.", Runbook: "EtcdMemoryHigh",
		Steps: fixed("If it has reached a memory limit of its own, raise that, and look for large reads and a large database. "+
			"If the whole host ran out, this shows which programs had the memory:", "dmesg -T"),
	},
	{
		ID: FileAccessDenied, Meaning: "A member may not access a file, a directory or a port.",
		Steps: fixed("Give the user of etcd access to the path in that line. After a restore as root, the data directory has the wrong owner. " +
			"If owner and mode are right, check SELinux or AppArmor. A port below 1024 needs CAP_NET_BIND_SERVICE."),
	},
	{
		ID: DataDirLocked, Meaning: "Another process uses the data directory of a member, or its database is slow to open.",
		Steps: fixed("Look for a second etcd or an etcdutl, on each host that mounts its volume. If there is none, a large database is still being opened: "+
			"give it time, also in a liveness probe, and then see whether compaction and defragmentation shrink it.", "pgrep -a etcd"),
	},
	{
		ID: DataDirUnusable, Meaning: "A member cannot open its data directory, or the directory is not that of a member.",
		Steps: fixed("Check that --data-dir and --wal-dir name directories with the mode 0700, on a mounted, local file system that supports mmap. " +
			"If the data directory has a directory proxy, which is of the v2 proxy, move that away."),
	},
	{
		ID: AddressInUse, Meaning: "An address of a member is in use, by another process or by another of its own URLs.",
		Steps: fixed("On its host, find that process, which is often another etcd. "+
			"If there is none, its --listen- flags have that port twice, as with 0.0.0.0 beside another address:", "ss -ltnp"),
	},
	{
		ID: ListenerFailed, Meaning: "A member can no longer accept connections on one of its addresses.",
		Steps: fixed("Check that its host still has the addresses of its --listen- flags, and start it again:", "ip -brief address"),
	},
	{
		ID: FileLimitTooLow, Meaning: "The limit on open files is too low for etcd to start.", Runbook: "EtcdFileDescriptorsNearLimit",
		Steps: fixed("Raise the limit on open files, as with LimitNOFILE=65536 in its unit."),
	},
	{
		ID: ArchitectureUnsupported, Meaning: "A release of etcd does not support the processor of its host.",
		Steps: fixed("Use a release that supports it. To run this one at your own risk, set ETCD_UNSUPPORTED_ARCH to the architecture in that line."),
	},

	{
		ID: JoinPeersUnreachable, Meaning: "A new member gets the member list from none of its peers.", Runbook: "EtcdMemberUnstarted",
		Steps: fixed("Check that its host reaches the peer URLs as --initial-cluster has them: those members must run, "+
			"and no firewall may block their peer port. After EOF or an error of TLS, the log of that peer says why it closed the connection. "+
			"Set --initial-cluster-state=new only if no member has ever run. This lists the peer URLs:", showMembers),
	},
	{
		ID: JoinListDiffers, Meaning: "The --initial-cluster of a new member differs from the member list.", Runbook: "EtcdMemberUnstarted",
		Steps: fixed("Add the member first, and give it exactly the members of this list, whose host names must resolve:", showMembers),
	},
	{
		ID: TooManyLearners, Meaning: "The member list has more learners than a member allows.", Runbook: "EtcdLearnerStuck",
		Steps: fixed("Promote or remove learners, or raise --max-learners. If this follows an upgrade to 3.6, and the learners had been promoted, "+
			"start 3.5 again and upgrade to its newest release first:", showMembers),
	},
	{
		ID: DiscoveryFailed, Meaning: "A new member cannot find its peers through DNS or a discovery service.", Runbook: "EtcdMemberUnstarted",
		Steps: fixed("For DNS, check that the SRV records have the peer URL of each member. For a discovery service, check its address, " +
			"and use a new token with the size of the cluster. Or list the members in --initial-cluster instead."),
	},

	{
		ID: V2Data, Meaning: "A member has data of the v2 API, which etcd rejects from 3.6.", Runbook: "tasks#data-of-the-v2-api",
		Steps: fixed("Go back to the version that ran before, and remove that data as the manual says. Deleting the keys is not enough."),
	},
	{
		ID: EtcdOlderThanData, Meaning: "The etcd that was started is older than the version of its data.", Runbook: "EtcdVersionSkew",
		Steps: fixed("Start the newer version again, and find out why an older one was installed: a package, an image or a release of your " +
			"platform can bring one, even in an upgrade. To go back on purpose, use etcd's downgrade procedure."),
	},
	{
		ID: VersionDoesNotFit, Meaning: "The version of a member does not fit its data or the cluster.", Runbook: "EtcdVersionSkew",
		Steps: fixed("Start the version that ran before, or that the other members run. " +
			"Upgrade by one minor version at a time, and downgrade only with etcd's procedure."),
	},

	{
		ID: DefragmentationFailed, Meaning: "A member has stopped because a defragmentation failed.", Runbook: "EtcdDefragRunning",
		Steps: fixed("Check that its disk has room for a second copy of the database, and start it again:", "df -h"),
	},
	{
		ID: SnapshotNotApplied, Meaning: "A member has stopped because it could not use a snapshot that the leader sent.",
		Steps: fixed("Start it again. If it stops again, give explain the log of that start."),
	},
	{
		ID: TransactionFailed, Meaning: "A member has stopped in the middle of a transaction.", Runbook: "EtcdDataInconsistent",
		Steps: fixed("Start it again, and check that all members have the same data:", askMembers+" --hash"),
	},
	{
		ID: Killed, Meaning: "The process of a member was killed, and the log does not name the sender.", Runbook: "EtcdMemberRestarting",
		Steps: func(s *Situation, _ Finding) []display.Step {
			return []display.Step{s.where().Do("On its host, see whether the kernel killed it for lack of memory, or what starts it after a timeout:",
				func(site platform.Site) []string {
					return append([]string{"journalctl -k --grep=oom"}, s.status(site)...)
				})}
		},
	},
	{
		ID: Crashed, Meaning: "A member has stopped with an error that has no entry of its own.", Runbook: "EtcdMemberRestarting", Steps: afterCrash,
	},
})}

// afterCrash leads to the release, because what no entry knows is usually a bug of etcd.
func afterCrash(s *Situation, f Finding) []display.Step {
	release := "its minor version"
	if version := s.Logs.versionOf(f.Member); version != "" {
		release = "the minor version of " + version
	}
	return do("Read that line, and those before it. If they name no file or setting, or show a stack trace, it is probably a bug of etcd: " +
		"start the member again, and upgrade to the newest release of " + release + ".")
}

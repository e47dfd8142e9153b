package check

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// IDs of the errors with which etcdutl or etcd rejects a restore or a forced start.
const (
	RestoreBackupUnusable ID = "restore_backup_unusable"
	RestoreTargetExists   ID = "restore_target_exists"
	RestoreFlagsInvalid   ID = "restore_flags_invalid"
	RestoreFileError      ID = "restore_file_error"
	ForcedStartRefused    ID = "forced_start_refused"
)

const (
	manualRestoreRunbook = "EtcdQuorumLost#restore-without-etcd-monitor"

	// etcdutl copies the backup into the target before it checks the hash, and does not clean up.
	useNewTargetText = "Restore into a new directory. A failed restore can leave a partial database behind: do not start etcd on it."
)

var restoreErrors = []Check{
	{
		ID: RestoreBackupUnusable, Runbook: manualRestoreRunbook,
		Meaning: "A restore failed because the backup is damaged, incomplete or not a plain etcd snapshot.",
		Steps: func(s *Situation, _ Finding) []display.Step {
			verify := display.Do("Keep the members' data, and check the backup. Decompress it if it is compressed. "+
				"If it is damaged or truncated, copy it again or use another one. "+
				"Use --skip-hash-check only for a copy of a member's database, because it also lets a damaged file through:",
				s.ctl("snapshot status FILE"))
			return []display.Step{verify, display.Do(useNewTargetText)}
		},
	},
	{
		ID: RestoreTargetExists, Runbook: manualRestoreRunbook,
		Meaning: "A restore was refused because its data directory is not empty or cannot be read, or its WAL directory exists. Nothing was changed.",
		Steps: fixedStep("Restore into a new directory, or stop the member and move the old one aside. " +
			"Do not delete it: it may hold the only copy of the writes since the backup."),
	},
	{
		ID: RestoreFlagsInvalid, Runbook: manualRestoreRunbook,
		Meaning: "A restore was refused because of its arguments.",
		Steps: fixedStep("Correct the command. Give every member's restore the same list of all members, with its own name and peer URL from that list. " +
			"Do not omit the list to get past the error: each member would become a separate cluster."),
	},
	{
		ID: RestoreFileError, Runbook: manualRestoreRunbook,
		Meaning: "A restore could not read the backup or write to its target.",
		Steps: fixedStep("Check the path in the error, its permissions and the free space. In a container, check that the path is mounted. " +
			"Do not delete a member's data to make room. " + useNewTargetText),
	},
}

// restoreFromDatabase returns the steps for ForcedStartRefused. Unlike the steps for a lost WAL, they keep
// the member's data: a user who forces a new cluster probably has no other copy, and a restore needs only the
// database.
func restoreFromDatabase(s *Situation, f Finding) []display.Step {
	const keep = "Keep the member stopped, and keep all its data: the database may be the newest copy of your keys. " +
		"Do not retry without that flag or with an older etcd, because the member would then skip new writes. " +
		"Unless --wal-dir has changed and can be reverted, the cluster has to be restored from this database."
	if s.LogAlone {
		return diagnoseFirst(keep)
	}

	return singleStep(keep+" Remove --force-new-cluster first. This prints the steps and changes nothing:", s.ctl("repair quorum --data-dir="+s.quotedDataDir(f.Member)))
}

package explain

import "github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"

// crashed is the kind of a fatal error that no other row knows.
const crashed = "crashed"

const (
	replaceMember = "If the other members have a quorum, replace this one. Otherwise, restore a backup. Keep a copy of its data directory."
	replaceSteps  = "EtcdMemberDown#replace-a-member"
	compareCAs    = "Compare the trusted CA files of all hosts. Give the host that differs the CA of the cluster, and then new certificates:"
	diagnose      = "etcd-monitor diagnose --endpoints=ENDPOINT"
)

// problemTypes are tried in this order, so the reason of an error comes before what it has prevented:
// a database that cannot be opened because the disk is full is not damaged.
var problemTypes = []problemType{
	{
		kind: "disk_full", level: etcdlog.Warn, phrases: []string{"no space left on device", "disk quota exceeded"},
		text: "cannot run: its disk is full",
		next: "Free space on its disk, without deleting anything in member/wal or member/snap:", command: "df -h", runbook: "EtcdAlarmActive#a-disk-is-full",
	},
	{
		kind: "disk_error", level: etcdlog.Error, phrases: []string{"input/output error", "read-only file system"},
		text: "cannot run: its disk fails or is read-only",
		next: "On its host, see what the kernel reports about the disk:", command: "dmesg -T", runbook: "EtcdMemberDown",
	},
	{
		kind: "out_of_memory", level: etcdlog.Error, phrases: []string{"out of memory", "Out of memory", "Killed process", "oom-kill", "cannot allocate memory"},
		text: "ran out of memory",
		next: "Raise its memory limit, and look for large reads and a large database.", runbook: "EtcdMemoryHigh",
	},
	{
		kind: "permissions", level: etcdlog.Error, phrases: []string{"permission denied", "operation not permitted", "error listing data dir"},
		text: "does not start: it cannot access a file or directory",
		next: "Give the user of etcd access to the path in that line. After a restore as root, the data directory has the wrong owner.", runbook: "EtcdMemberDown",
	},
	{
		kind: "address_in_use", level: etcdlog.Error, phrases: []string{"address already in use", "Only one usage of each socket address"},
		text: "does not start: another process listens on its address",
		next: "On its host, find that process, which is often another etcd:", command: "ss -ltnp", runbook: "EtcdMemberDown",
	},
	{
		kind: "locked", level: etcdlog.Warn, phrases: []string{"file already locked", "db file is flocked by another process", "another etcd process is using"},
		text: "does not start: another process uses its data directory",
		next: "On its host, find the other etcd:", command: "pgrep -a etcd", runbook: "EtcdMemberDown",
	},
	{
		kind: "missing_snapshot", level: etcdlog.Warn,
		phrases: []string{"failed to find [SNAPSHOT-INDEX].snap.db", "failed to recover v3 backend from snapshot", "recovering backend from snapshot error", "failed to find database snapshot file", "of the backend is missing", "does not match with snapshot"},
		text:    "does not start: its database is missing or older than its last snapshot, and there is no snap.db file to replace it",
		next:    replaceMember + " If this happens during a restore, the old data is to blame, not the backup: move it away first.", runbook: replaceSteps,
	},
	{
		kind: "corrupt_wal", level: etcdlog.Error,
		phrases: []string{"crc mismatch", "failed to read WAL", "failed to repair WAL", "failed to open WAL", "read wal error", "open wal error", "wal: ", "walpb: ", "snap: "},
		text:    "does not start: its write-ahead log or snapshot file is damaged",
		next: "Keep a copy of its data directory. If the other members have a quorum, replace this one. Otherwise, restore a backup, or " +
			"its own database, which may lack the last writes. This prints the steps:",
		command: "etcd-monitor ctl snapshot restore COPY/member/snap/db", runbook: replaceSteps,
	},
	{
		kind: "lost_log", level: etcdlog.Error, phrases: []string{"Was the raft log corrupted, truncated, or lost", "is out of range ["},
		text: "does not start: it has lost entries that it had confirmed, as when its data directory was emptied or replaced",
		next: replaceMember, runbook: replaceSteps,
	},
	{
		kind: "corrupt_database", level: etcdlog.Error,
		phrases: []string{"invalid database", "checksum error", "invalid page type", "invalid freelist page", "freepages: failed", "already freed", "Page expected to be", "file size too small", "unexpected fault address", "cannot unmarshal event", "failed to unmarshal mvccpb"},
		text:    "does not start: its database file is damaged",
		next:    replaceMember, runbook: replaceSteps,
	},
	{
		kind: "already_bootstrapped", level: etcdlog.Error, phrases: []string{"has already been bootstrapped"},
		text: "does not start: its data directory is empty, but the cluster knows it as a member that has run before",
		next: "Check --data-dir and its volume. If the data is lost, replace the member.", runbook: replaceSteps,
	},
	{
		kind: "removed", level: etcdlog.Warn, phrases: []string{"permanently removed from the cluster", "data-dir used by this member must be removed"},
		text: "does not start: it was removed from the cluster",
		next: "If it should be a member, add it again with an empty data directory.", runbook: "EtcdMemberDown#add-a-removed-member-again",
	},
	{
		kind: "version", level: etcdlog.Error, phrases: []string{"illegal v2store content", "disallowed custom content in v2store", "disallowed v2 WAL"},
		text: "does not start: its raft snapshot or write-ahead log has data of the v2 API, which etcd refuses from 3.6",
		next: "Go back to the version that ran before, and remove that data as the manual says. Deleting the keys is not enough.", runbook: "tasks#data-of-the-v2-api",
	},
	{
		kind: "version", level: etcdlog.Error, phrases: []string{"is lower than determined cluster version", "cannot be downgraded", "cluster has data from version"},
		text: "does not start: the etcd that was started is older than the version of its data",
		next: "Start the newer version again, and find out why an older one was installed: a package, an image or a release of your platform can bring one, even in an upgrade. To go back on purpose, use etcd's downgrade procedure.", runbook: "EtcdVersionSkew",
	},
	{
		kind: "version", level: etcdlog.Error,
		phrases: []string{"invalid downgrade", "incompatible with current running cluster", "cannot downgrade storage", "is not supported", "storage schema"},
		text:    "does not start: its version of etcd does not fit its data or the cluster",
		next:    "Start the version that ran before. Upgrade by one minor version at a time, and downgrade only with etcd's procedure.", runbook: "EtcdVersionSkew",
	},
	{
		kind: "unknown_flag", level: etcdlog.Error, phrases: []string{"flag provided but not defined", "is not a valid flag"},
		text: "does not start: this version of etcd does not have one of its flags",
		next: "Remove or rename the flag; releases drop those that begin with --experimental. This lists the valid ones:", command: "etcd --help", runbook: "EtcdMemberDown",
	},
	{
		kind: "cannot_join", level: etcdlog.Error,
		phrases: []string{"member count is unequal", "error validating peerURLs", "cannot fetch cluster info from peer urls"},
		text:    "does not start: it cannot join, because it reaches no member or its --initial-cluster differs from the member list",
		next:    "Add the member first, and give it exactly the members of this list:", command: "etcdctl member list", runbook: "EtcdMemberUnstarted",
	},
	{
		kind: "configuration", level: etcdlog.Warn,
		phrases: []string{"failed to verify flags", "error verifying flags", "conflicting environment variable", "cannot assign requested address", "but missing from --initial", "couldn't find local name", "to match --initial-cluster", "has duplicate url", " for flag -"},
		text:    "does not start: its settings are wrong",
		next:    "Correct the setting in that line.", runbook: "EtcdMemberDown",
	},
	{
		kind: "cluster_id_mismatch", severity: disables, level: etcdlog.Warn, phrases: []string{"cluster ID mismatch"},
		text: "and one of its peers belong to different clusters (cluster ID mismatch)",
		next: "Find the member that was started as a new cluster, or restored alone:", command: diagnose, runbook: "EtcdClusterIDMismatch",
	},
	{
		kind: "nospace", severity: disables, level: etcdlog.Warn, phrases: []string{"NOSPACE", "database space exceeded", "exceeded backend quota", "etcdserver: no space"},
		text: "rejected writes: the database reached its quota (alarm NOSPACE)",
		next: "See whether the alarm is still active, and what frees space:", command: diagnose, runbook: "EtcdAlarmActive#nospace",
	},
	{
		kind: "data_inconsistent", severity: disables, level: etcdlog.Warn,
		phrases: []string{"CORRUPT", "found data inconsistency", "found different hash values", "found hash mismatch", "etcdserver: corrupt cluster"},
		text:    "found that the members have different data",
		next:    "Find the member that differs:", command: diagnose + " --hash", runbook: "EtcdDataInconsistent",
	},
	{
		kind: "auth_revision", severity: disables, level: etcdlog.Warn, phrases: []string{"revision in header is old"},
		text: "rejected requests that were made before the last change of users or roles, as it counts them. If other members do not log that, they have applied those writes, and the data differs",
		next: "See whether a member has another revision:", command: diagnose, runbook: "EtcdMemberDataDiffers",
	},
	{
		kind: "certificate_expired", severity: disables, level: etcdlog.Warn, phrases: []string{"certificate has expired", "expired certificate"},
		text: "has connections that fail because a certificate has expired or is not valid yet",
		next: "Check the dates of the certificates on both sides, and the clocks:", command: "openssl x509 -noout -dates -in FILE", runbook: "EtcdCertificateExpiring",
	},
	{
		kind: "certificate_files", level: etcdlog.Fatal, phrases: []string{".crt", ".pem", ".key", "tls: ", "x509: ", "TLS", "cert-file", "key-file"},
		text: "does not start: it cannot load its certificate or key",
		next: "Check that the files of --cert-file, --key-file and their --peer- forms exist and belong together.", runbook: "EtcdCertificateExpiring",
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn,
		phrases: []string{"does not match any of DNSNames", "certificate is valid for", "contain any IP SANs", "not valid for any names", "legacy Common Name"},
		text:    "rejects a certificate that does not name the address of its host, as when it was copied from another one",
		next:    "Issue a new one with the addresses of that host; renewing keeps the wrong ones. There, this shows what it names:",
		command: "openssl x509 -noout -subject -ext subjectAltName -in FILE", runbook: certificateSteps,
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn, phrases: []string{"incompatible key usage"},
		text: "rejects a certificate that lacks a usage: those of members must allow both server and client authentication",
		next: "Find the certificate that lacks one, and issue it again with both:", command: "openssl x509 -noout -ext extendedKeyUsage -in FILE", runbook: certificateSteps,
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn,
		phrases: []string{"crypto/rsa: verification error", "ECDSA verification failure", "Ed25519 verification failure", "signature algorithm specifies an"},
		text:    "rejects a certificate from another CA that has the same name as its own, as when a rebuilt host has created a new CA",
		next:    compareCAs, command: "openssl x509 -noout -fingerprint -sha256 -in FILE", runbook: certificateSteps,
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn, phrases: []string{"signed by unknown authority"},
		text: "rejects a certificate from a CA that it does not trust",
		next: compareCAs, command: "openssl x509 -noout -fingerprint -sha256 -in FILE", runbook: certificateSteps,
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn, phrases: []string{"certificate authentication failed", "CommonName authentication failed"},
		text:    "rejects a certificate whose name is not allowed",
		next:    "Compare its names with --peer-cert-allowed-cn, --peer-cert-allowed-hostname and --client-cert-allowed-hostname:",
		command: "openssl x509 -noout -subject -ext subjectAltName -in FILE", runbook: certificateSteps,
	},
	{
		kind: certificateRejected, severity: disturbs, level: etcdlog.Warn, vague: true,
		phrases: []string{"x509: ", "bad certificate", "unknown certificate", "certificate required"},
		text:    "has connections that fail because a certificate is missing or rejected",
		next:    "The side that rejects it logs the reason, so give explain that log too. Or compare the certificates of all members:",
		command: diagnose, runbook: certificateSteps,
	},
	{
		kind: "clock_drift", severity: disturbs, level: etcdlog.Warn, phrases: []string{"prober found high clock drift"},
		text: "and a peer have clocks that differ by more than a second, or the probe between them was delayed that long",
		next: "On each host, see whether the clock is synchronised:", command: "timedatectl", runbook: "EtcdPeerRoundTripSlow",
	},
	{
		kind: "file_descriptors", severity: disables, level: etcdlog.Warn, phrases: []string{"too many open files"},
		text: "ran out of file descriptors",
		next: "Raise its limit, and find the client that leaks connections.", runbook: "EtcdFileDescriptorsNearLimit",
	},
	{
		kind: crashed, level: etcdlog.Fatal, phrases: []string{""},
		text: "stopped with an error whose cause is unknown",
		next: "Read that line, and those before it.", runbook: "EtcdMemberRestarting",
	},
}

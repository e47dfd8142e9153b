package logs

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// problemTypes are tried in order, with root causes before their consequences. For example, a database that
// cannot be opened because the disk is full must not be reported as damaged.
// They come from the fatal exits in etcd's source, with which a test compares them. Assertions that only a bug can
// trigger are left out, and reported as a crash.
var problemTypes = slices.Concat(hostProblems, dataProblems, clusterProblems, settingProblems, runtimeProblems, fallbackProblems)

var hostProblems = []problemType{
	{
		id: check.DiskFull, level: etcdlog.Warn, verb: cannotRun, text: "its disk is full",
		phrases: []string{"no space left on device", "disk quota exceeded"},
	},
	{
		id: check.DiskError, level: etcdlog.Error, verb: cannotRun, text: "its disk is failing or read-only",
		phrases: []string{"input/output error", "read-only file system", "structure needs cleaning", "stale file handle", "stale NFS file handle"},
	},
	{
		id: check.OutOfMemory, level: etcdlog.Error, text: "ran out of memory",
		phrases: []string{"out of memory", "Out of memory", "Killed process", "oom-kill"},
	},
	{ // The text mentions ulimit -v because etcd maps 10 GiB of address space, however small its database is.
		id: check.OutOfMemory, level: etcdlog.Error, phrases: []string{"cannot allocate memory"},
		text: "could not allocate memory: its host has too little, or its address space (ulimit -v) or locked memory is limited",
	},
	{
		id: check.FileAccessDenied, level: etcdlog.Error, verb: doesNotStart, text: "it is not permitted to listen on its port",
		phrases: []string{"bind: permission denied", "bind: operation not permitted"},
	},
	{
		id: check.FileAccessDenied, level: etcdlog.Error, verb: doesNotStart, text: "it cannot access a file or directory",
		phrases: []string{"permission denied", "operation not permitted", "Access is denied", "error listing data dir"},
	},
	{
		id: check.AddressInUse, level: etcdlog.Error, verb: doesNotStart,
		text:    "its address is in use, by another process or by another of its own URLs",
		phrases: []string{"address already in use", "Only one usage of each socket address"},
	},
	{
		id: check.DataDirLocked, level: etcdlog.Warn, verb: doesNotStart, text: "another process is using its data directory",
		phrases: []string{"file already locked"},
	},
	{ // etcd logs these phrases whenever opening the database takes ten seconds, even if it is not locked.
		id: check.DataDirLocked, level: etcdlog.Warn, verb: doesNotStart,
		text:    "its database is slow to open, or another process is using its data directory",
		phrases: []string{"db file is flocked by another process", "another etcd process is using"},
	},
	{
		id: check.FileLimitTooLow, level: etcdlog.Error, verb: doesNotStart, text: "its open file limit is too low",
		phrases: []string{"of etcd process is too low"},
	},
	{
		id: check.ArchitectureUnsupported, level: etcdlog.Fatal, verb: doesNotStart, text: "this release does not support its CPU architecture",
		phrases: []string{"on unsupported architecture", "on unsupported platform"},
	},
	{
		id: check.FileDescriptorsExhausted, effect: effectDisables, level: etcdlog.Warn, text: "ran out of file descriptors",
		phrases: []string{"too many open files"},
	},
}

var dataProblems = []problemType{
	{
		id: check.SnapshotNotApplied, level: etcdlog.Fatal, verb: hasStopped, text: "it could not use a snapshot from the leader",
		phrases: []string{
			"failed to open snapshot backend", "failed to restore mvcc store", "restore KV error", "failed to restore alarm store",
			"restore alarms error", "failed to restore v2 store", "recovery store error", "leader snapshot from outdated index", "should > appliedi",
			"isn't equal to snapshot index",
		},
	},
	{
		id: check.MissingSnapshot, level: etcdlog.Warn, verb: doesNotStart,
		text: "its database is missing or older than its last snapshot, and there is no snap.db file to replace it",
		phrases: []string{
			"failed to find [SNAPSHOT-INDEX].snap.db", "failed to recover v3 backend from snapshot", "recovering backend from snapshot error",
			"failed to find database snapshot file", "of the backend is missing", "does not match with snapshot", "is older than snapshot index",
		},
	},
	{ // Only old releases use this wording, so the text can suggest an upgrade.
		id: check.CorruptWAL, level: etcdlog.Error, verb: doesNotStart, phrases: []string{"wal: max entry size limit exceeded"},
		text: "its write-ahead log is damaged, or has an entry that is truncated or larger than 10 MB; from 3.5.7 onwards, etcd starts despite such an entry",
	},
	{
		id: check.CorruptWAL, level: etcdlog.Error, verb: doesNotStart, text: "its write-ahead log or snapshot file is damaged or incomplete",
		phrases: []string{
			"crc mismatch", "max entry size limit exceeded", "unexpected block type", "failed to parse WAL",
			"bad wal name", "parse correct name should never fail", "failed to recover from snapshot", "recovered store from snapshot error",
			"cannot use none as id", // An empty WAL contains no member ID.
		},
		pattern: lazyregexp.New(`(^|[ (])(wal|walpb|snap): `), // Match these packages' errors, but not paths ending in their names.
	},
	{
		id: check.LostLog, level: etcdlog.Error, verb: doesNotStart,
		text: "it has lost entries that it had acknowledged, for example because its data directory was emptied or replaced, " +
			"or its log was damaged",
		phrases: []string{
			"Was the raft log corrupted, truncated, or lost", "is out of range [", "conflict with committed entry", "missing log entry [",
			"is out of bound lastindex", "unexpected committed entry index", "first index of committed entry", "need non-empty snapshot",
		},
	},
	{
		id: check.ForcedStartRefused, level: etcdlog.Error, verb: doesNotStart,
		text:    "etcd refuses --force-new-cluster because its database is ahead of its write-ahead log",
		phrases: []string{"exceeds the last WAL entry index", "adjusted commit index is ahead of the last WAL entry"},
	},
	{
		id: check.CorruptDatabase, level: etcdlog.Error, verb: doesNotStart, text: "its database file is damaged",
		phrases: []string{
			// bbolt errors
			"invalid database", "checksum error", "invalid page type", "invalid freelist page", "freepages: failed", "already freed",
			"Page expected to be", "page expected to be", "file size too small", "cannot free page", "above high water mark",
			// errors in the key bucket
			"cannot unmarshal event", "failed to unmarshal mvccpb", "range failed to find revision pair", "range cannot find rev", "store.keyindex: ",
			"with an unexpected smaller revision", "got an unexpected empty keyIndex", "unexpected non-empty generations", "tombstone an existing key",
			"invalid revision length", "invalid separator in bucket key", "negative revision", "failed to recover store from backend",
			"failed to delete during compaction", "delete failure during compaction",
			// errors in the other buckets
			"failed to find a bucket", "failed to unmarshal 'authpb", "failed to unmarshal user struct", "failed to unmarshal role struct",
			"failed to unmarshal lease", "lease ID must be 8-byte", "unmarshal confState json", "when getting cluster version from backend",
			"failed to unmarshal downgrade information", "downgrade target version from backend",
		},
		pattern: lazyregexp.New(`^bucket \S+ does not exist`),
	},
	{ // etcd reads its database through mmap, so a disk error also appears as a memory fault.
		id: check.CorruptDatabase, level: etcdlog.Error, verb: hasStopped, phrases: []string{"unexpected fault address"},
		text: "it could not read a memory address, for example because its database file is truncated or damaged, or its disk or memory is failing",
	},
	{
		id: check.MembershipDamaged, level: etcdlog.Fatal, verb: doesNotStart, text: "the member list in its data is damaged or inconsistent",
		phrases: []string{
			"removed all voters", "ConfStates not equivalent", "unable to restore config", "empty confstate", "members in v2store doesn't match",
			"failed to update; member unknown", "error updating attributes of unknown member", "failed to find local ID",
			"couldn't read members from backend", "nodeToMember", "failed to parse member id", "unexpected parse member id error",
			"unexpected removal of unknown", "failed to save member to store",
			"failed to delete member from", "failed to save member to backend", "failed to create removedMember", "failed to update raftAttributes",
			"failed to update attributes", "create raftAttributes should never", "delete member should never", "create removedMember should never",
			"update raftAttributes should never", "member should always have some peer url", "two member with same name", "two members with the given name",
		},
	},
}

var clusterProblems = []problemType{
	{
		id: check.AlreadyBootstrapped, level: etcdlog.Error, verb: doesNotStart,
		text:    "its data directory is empty, but the cluster knows it as a member that has run before",
		phrases: []string{"has already been bootstrapped"},
	},
	{
		id: check.MemberRemoved, level: etcdlog.Warn, exits: true, verb: doesNotStart, text: "it was removed from the cluster",
		phrases: []string{"permanently removed from the cluster", "data-dir used by this member must be removed"},
	},
	{
		id: check.V2Data, level: etcdlog.Error, verb: doesNotStart,
		text:    "its raft snapshot or write-ahead log contains v2 API data, which etcd 3.6 and later reject",
		phrases: []string{"illegal v2store content", "disallowed custom content in v2store", "disallowed v2 WAL"},
	},
	{
		id: check.EtcdOlderThanData, level: etcdlog.Error, verb: doesNotStart,
		text:    "the etcd binary that was started is older than the version of its data",
		phrases: []string{"is lower than determined cluster version", "cannot be downgraded", "cluster has data from version"},
	},
	{
		id: check.VersionDoesNotFit, level: etcdlog.Error, verb: doesNotStart,
		text: "its etcd version is incompatible with its data or the cluster",
		phrases: []string{
			"invalid downgrade", "incompatible with current running cluster", "cannot downgrade storage", "storage schema", "storage version",
			"cannot create migration plan", "missing term information", "not implemented apply",
		},
		pattern: lazyregexp.New(`version \S+ is not supported`),
	},
	{
		id: check.VersionDoesNotFit, level: etcdlog.Fatal, verb: doesNotStart,
		text:    "it cannot parse a log entry, as happens to 3.7.0 to 3.7.3 with entries from 3.5; 3.7.4 reads those",
		phrases: []string{"unmarshal should never fail (proto:"},
	},
	{
		id: check.JoinPeersUnreachable, level: etcdlog.Error, verb: doesNotStart,
		text:    "it cannot join, because none of its peers returns the member list",
		phrases: []string{"cannot fetch cluster info from peer urls", "from the given URLs"},
	},
	{
		id: check.JoinListDiffers, level: etcdlog.Error, verb: doesNotStart,
		text:    "it cannot join, because its --initial-cluster differs from the member list, or a host name in either does not resolve",
		phrases: []string{"last resolver error (failed to resolve"},
	},
	{
		id: check.JoinListDiffers, level: etcdlog.Error, verb: doesNotStart,
		text:    "it cannot join, because its --initial-cluster differs from the member list",
		phrases: []string{"member count is unequal", "error validating peerURLs", "no match found for existing member"},
	},
	{
		id: check.TooManyLearners, level: etcdlog.Fatal, verb: doesNotStart, text: "its member list has more learners than it allows",
		phrases: []string{"too many learner members"},
	},
	{
		id: check.DiscoveryFailed, level: etcdlog.Fatal, verb: doesNotStart, text: "it cannot find its peers through DNS or the discovery service",
		phrases: []string{
			"discovery: ", "discovery service", "discovery token", "discovery cluster", "SRV records", "from DNS for", "invalid peer registry key",
			"invalid proxy address",
		},
	},
}

var settingProblems = []problemType{
	{
		id: check.FlagUnknown, level: etcdlog.Error, verb: doesNotStart,
		text:    "this version of etcd does not support one of its flags",
		phrases: []string{"flag provided but not defined", "unrecognized feature gate"},
	},
	{
		id: check.FlagUnknown, level: etcdlog.Error, verb: doesNotStart,
		text: "one of its arguments is not written as a flag", phrases: []string{"is not a valid flag", "bad flag syntax"},
	},
	{
		id: check.VariableConflicts, level: etcdlog.Error, verb: doesNotStart,
		text: "one of its settings is given both as a flag and as a variable", phrases: []string{"conflicting environment variable"},
	},
	{
		id: check.AddressNotOfHost, level: etcdlog.Error, verb: doesNotStart,
		text: "its host does not have the address it is configured to listen on", phrases: []string{"bind: cannot assign requested address"},
	},
	{ // The outer error says "failed to resolve" even if the names resolved and only the URLs differ.
		id: check.InitialClusterWrong, level: etcdlog.Error, verb: doesNotStart,
		text: "the host name in its own peer URL does not resolve", phrases: []string{`(failed to resolve "`},
	},
	{
		id: check.InitialClusterWrong, level: etcdlog.Error, verb: doesNotStart,
		text: "its --initial-cluster does not match its name or its peer URLs",
		phrases: []string{
			"but missing from --initial", "couldn't find local name", "to match --initial-cluster", "initial cluster unset",
			"member exists with identical ID", "error setting up initial cluster",
		},
		pattern: lazyregexp.New(`initial cluster \S+ has duplicate url`),
	},
	{
		id: check.URLInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "one of its URLs is missing or malformed",
		phrases: []string{
			`"host:port"`, "expected IP in URL", "unexpected empty host", "--advertise-client-urls is required", "no valid URLs given",
			"URL must not contain a path", "URL scheme must be", "first path segment in URL", "error setting up listen-", "error setting up advertise-",
			"error setting up initial-advertise-",
		},
	},
	{
		id: check.TimingInvalid, level: etcdlog.Fatal, verb: doesNotStart,
		text: "its heartbeat interval or election timeout is out of range", phrases: []string{"--heartbeat-interval", "--election-timeout"},
	},
	{
		id: check.LoggingInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "it cannot set up logging",
		phrases: []string{
			"log-output", "logoutput", "--logger=", "unknown logger option", "log rotation config", "can't find journal", "cannot create raft logger",
			"open sink ", "unknown level ", "unrecognized level",
		},
	},
	{
		id: check.TLSSettingsInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "its TLS settings are invalid",
		phrases: []string{
			"cipher suite", "CipherSuites", "unexpected TLS version", "is greater than max version", "AllowedCN", "AllowedHostname",
			"selfSignedCertValidity", "invalid peer-transport-security",
		},
	},
	{
		id: check.TokenSettingsInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "its --auth-token is invalid",
		phrases: []string{
			"auth: invalid auth options", "auth: invalid auth signature", "auth: missing key", "auth: public and private", "signing method", "invalid key: ",
		},
	},
	{
		id: check.SettingsConflict, level: etcdlog.Fatal, verb: doesNotStart, text: "its settings are inconsistent",
		phrases: []string{
			"multiple discovery or bootstrap flags", "discovery URL should not be set", "--discovery-endpoints must", "v2 discovery settings",
			"cannot bind both", "are mutually exclusive", "at the same time", "flags are set", "requires enabling feature gate",
			"requires experimental-enable", "--discovery-fallback can't",
		},
	},
	{
		id: check.ConfigFileUnreadable, level: etcdlog.Fatal, verb: doesNotStart, text: "it cannot read its configuration file",
		phrases: []string{"error converting YAML", "error unmarshaling JSON", ".yml: ", ".yaml: "},
		pattern: lazyregexp.New(`^(failed to verify flags:|error verifying flags,) (open|read) `),
	},
	{
		id: check.SettingInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "one of its settings has an invalid value",
		phrases: []string{
			"invalid value", "invalid boolean", "flag needs an argument", "unexpected clusterState", "compaction-mode", "compaction mode",
			"CompactionRetention", "must be >0", "tracing sampling rate", "distributed tracing config", "missing bool value", "cannot set feature gate",
			"unsupported bootstrap config",
		},
	},
}

var runtimeProblems = []problemType{
	{
		id: check.ClusterIDMismatch, effect: effectDisables, level: etcdlog.Warn, phrases: []string{"cluster ID mismatch"},
		text: "and one of its peers belong to different clusters (cluster ID mismatch)",
	},
	{
		id: check.AlarmActive, detail: cluster.NoSpace, effect: effectDisables, level: etcdlog.Warn,
		text:    "rejected writes: the database reached its quota (NOSPACE alarm)",
		phrases: []string{"NOSPACE", "database space exceeded", "exceeded backend quota", "etcdserver: no space"},
	},
	{
		id: check.AlarmActive, detail: cluster.Corrupt, effect: effectDisables, level: etcdlog.Warn,
		text: "rejected requests: the members have different data (CORRUPT alarm)", phrases: []string{"CORRUPT", "etcdserver: corrupt cluster"},
	},
	{
		id: check.DataInconsistent, effect: effectDisables, level: etcdlog.Warn, text: "found that the members have different data",
		phrases: []string{"found data inconsistency", "found different hash values", "found hash mismatch"},
	},
	{
		id: check.AuthRevisionOld, effect: effectDisables, level: etcdlog.Warn, phrases: []string{"revision in header is old"},
		text: "rejected requests that it considers older than the last user or role change. " +
			"If other members do not log the same error, they have applied those writes, and the data differs",
	},
	{
		id: check.CertificateExpired, effect: effectDisables, level: etcdlog.Warn, handshake: true,
		text:    "has connections that are failing because a certificate has expired or is not valid yet",
		phrases: []string{"certificate has expired", "expired certificate"},
	},
	{
		id: check.CertificateFiles, level: etcdlog.Fatal, verb: doesNotStart, phrases: []string{"TLS key/cert", "KeyFile and C"},
		text: "it is configured for TLS, but a certificate or key is not set, or is set in a place that etcd does not read",
	},
	{
		id: check.CertificateFiles, level: etcdlog.Fatal, verb: doesNotStart, text: "it cannot load its certificate or key",
		phrases: []string{"self-signed c", "could not get certs", "failed to find any PEM", "private key does not match"},
		// A bare "open" error must concern a certificate or a key, because etcd's errors about the data
		// directory say so explicitly.
		pattern: lazyregexp.New(`^((listener|discovery) failed: )?open \S+: no such file`),
	},
	{
		id: check.CertificateFiles, level: etcdlog.Fatal, mayMatchHarmless: true, verb: doesNotStart, text: "it cannot load its certificate or key",
		phrases: []string{".crt", ".pem", ".key", "tls: ", "x509: ", "TLS", "cert-file", "key-file"},
	},
	{
		id: check.CertificateFiles, level: etcdlog.Error, exits: true, verb: doesNotStart, text: "it cannot load its certificate or key",
		pattern: lazyregexp.New(`^creating peer listener failed: (x509|tls): `),
	},
	{
		id: check.CertificateWrongName, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text: "is rejecting a certificate that does not cover the address at which it is used, " +
			"for example because it was copied from another host or is used behind NAT",
		phrases: []string{
			"does not match any of DNSNames", "certificate is valid for", "contain any IP SANs", "not valid for any names", "legacy Common Name",
		},
	},
	{
		id: check.CertificateWrongUsage, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text:    "is rejecting a certificate that lacks a key usage: member certificates must allow both server and client authentication",
		phrases: []string{"incompatible key usage"},
	},
	{
		id: check.CertificateOtherCA, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text: "is rejecting a certificate from another CA that has the same name as its own, " +
			"for example because a rebuilt host has created a new CA",
		phrases: []string{
			"crypto/rsa: verification error", "ECDSA verification failure", "Ed25519 verification failure", "signature algorithm specifies an",
		},
	},
	{ // Go also reports an unknown authority if the CA is trusted but its signature is rejected.
		id: check.CertificateRejected, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text: "is rejecting a certificate that is signed with an insecure algorithm such as SHA-1, " +
			"or by a certificate that is not marked as a CA",
		phrases: []string{"insecure algorithm", "parent certificate cannot sign"},
	},
	{
		id: check.CertificateOtherCA, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text:    "is rejecting a certificate from a CA that it does not trust, or one that comes without its intermediate CA",
		phrases: []string{"signed by unknown authority"},
	},
	{
		id: check.CertificateNotAllowed, effect: effectDegrades, level: etcdlog.Warn, handshake: true,
		text:    "is rejecting a certificate whose name is not allowed",
		phrases: []string{"certificate authentication failed", "CommonName authentication failed"},
	},
	{
		id: check.CertificateRejected, effect: effectDegrades, level: etcdlog.Warn, handshake: true, namesNoCause: true,
		text:    "has connections that are failing because a certificate is missing or rejected",
		phrases: []string{"x509: ", "bad certificate", "unknown certificate", "certificate required"},
	},
	{ // Any program can connect to a peer port, so only outgoing connections are certain to involve a peer.
		id: check.PeerSchemeDiffers, effect: effectDegrades, level: etcdlog.Warn, handshake: true, peersOnly: true, namesNoCause: true,
		text:    "is rejecting connections without TLS on its peer port, either from a peer that has an http URL for it or from another program",
		pattern: lazyregexp.New(`^rejected connection.*does not look like a TLS handshake`),
	},
	{
		id: check.PeerSchemeDiffers, effect: effectDegrades, level: etcdlog.Warn, handshake: true, peersOnly: true,
		text:    "and a peer cannot connect because only one of them uses TLS",
		phrases: []string{"does not look like a TLS handshake", "HTTP response to HTTPS client"},
	},
	{
		id: check.ClockDrift, effect: effectDegrades, level: etcdlog.Warn, phrases: []string{"prober found high clock drift"},
		text: "and a peer have clocks that differ by more than a second, or the probe between them was delayed that long",
	},
}

// fallbackProblems identify only the operation that failed. They apply if the error matches none of the specific
// causes above.
var fallbackProblems = []problemType{
	{
		id: check.CorruptWAL, level: etcdlog.Error, fallback: true, verb: doesNotStart, text: "it cannot read its write-ahead log",
		phrases: []string{"failed to read WAL", "failed to open WAL", "read wal error", "open wal error", "cannot be repaired", "failed to repair WAL"},
	},
	{
		id: check.DefragmentationFailed, level: etcdlog.Fatal, verb: hasStopped, text: "a defragmentation failed",
		phrases: []string{
			"during defrag", "tmp database", "db.tmp", "cannot rename database", "failed to close database: ", "cannot close database",
			"failed to fsync database directory",
		},
	},
	{
		id: check.TransactionFailed, level: etcdlog.Fatal, verb: hasStopped, text: "it could not finish a transaction",
		phrases: []string{"unexpected error during txn"},
	},
	{
		id: check.DataDirUnusable, level: etcdlog.Fatal, verb: doesNotStart, phrases: []string{"without desired file permission"},
		text: "its release requires the data directory to have mode 0700",
	},
	{
		id: check.DataDirUnusable, level: etcdlog.Fatal, verb: doesNotStart, text: "it cannot use its data directory",
		phrases: []string{
			"cannot access data directory", "cannot access member directory", "failed to list data directory",
			"invalid datadir", "v2 http proxy has already been", "failed to open database", "cannot open database at",
		},
	},
	{
		id: check.WriteFailed, level: etcdlog.Fatal, verb: cannotRun, text: "it cannot write to its data directory or its write-ahead log",
		phrases: []string{
			"cannot write to ", "create snapshot directory", "failed to create WAL", "create wal error", "failed to save hard state", "failed to save Raft",
			"failed to save state and entries", "failed to save snapshot", "save snapshot error", "failed to sync Raft", "failed to release ",
			"failed to purge ", "WAL during ", "close Raft storage", "raft close storage error", "failed to close old backend", "close backend error",
			"close database snapshot", "failed to rename database snapshot", "begin tx", "commit tx", "rollback tx", "create a bucket",
			"cannot create bucket", "failed to delete a ", "failed to write to a bucket", "key into bucket", "key from bucket",
		},
	},
	{ // These errors result from etcd closing its own listeners during a shutdown.
		id: check.Crashed, level: etcdlog.Fatal, namesNoCause: true, verb: hasStopped,
		text: "it was already shutting down, and the log does not show why",
		phrases: []string{
			"server is stopping", "http: Server closed", "mux: server closed", "mux: listener closed", "the server has been stopped",
			"use of closed network connection",
		},
	},
	{
		id: check.ListenerFailed, level: etcdlog.Fatal, verb: hasStopped, text: "it could no longer accept connections",
		phrases: []string{"listener failed"},
	},
	{
		id: check.SettingInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "its settings are wrong",
		phrases: []string{"failed to verify flags", "error verifying flags"},
	},
	{
		id: check.DefinitionInvalid, level: etcdlog.Fatal, verb: doesNotStart, text: "systemd fails before it runs etcd",
		phrases: []string{"status=203/EXEC"},
		pattern: lazyregexp.New(`code=exited, status=2[0-4]\d/[A-Z]`), // systemd's own exit codes; see systemd.exec(5).
	},
	{id: check.Killed, level: etcdlog.Fatal, namesNoCause: true, text: "was killed", phrases: []string{"code=killed, status=9/"}},
	{id: check.Killed, level: etcdlog.Fatal, text: "was killed by SIGQUIT", phrases: []string{"SIGQUIT: quit"}},
	{id: check.Killed, level: etcdlog.Fatal, text: "was killed by SIGABRT", phrases: []string{"SIGABRT: abort"}},
	{id: check.Crashed, level: etcdlog.Fatal, namesNoCause: true, mayMatchHarmless: true, phrases: []string{""}},
}

package logs

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// messageRule maps a client error or a server warning to its entry in the check catalogue.
type messageRule struct {
	id     check.ID
	detail string
	text   string // if empty, the catalogue entry's Meaning is used

	phrases        []string
	generic        bool // not specific to etcd, so the line must mention etcd
	standaloneOnly bool // matches only a message pasted on its own, not part of a wrapped line
	harmless       bool
	// mayHideData marks a routine notice that can also explain why a member started without its data. The
	// notice is ranked as harmless but is not described as harmless.
	mayHideData bool

	// onlyWithoutEtcdLog suppresses the rule if the input includes an etcd log, because the line must then concern
	// another program or another time.
	onlyWithoutEtcdLog bool
}

// messageRules are tried in order, so the cause of an error is listed before the timeout that results from it.
// Their phrases are in lower case, because clients reword etcd's errors.
var messageRules = []messageRule{
	{id: check.RevisionCompacted, harmless: true, phrases: []string{"required revision has been compacted"}},
	{id: check.RevisionInFuture, phrases: []string{"required revision is a future revision"}},
	{
		id: check.AlarmActive, detail: cluster.NoSpace, text: "The database has reached its quota, and etcd is rejecting writes.",
		phrases: []string{"database space exceeded"},
	},
	{id: check.AlarmActive, detail: cluster.Corrupt, text: "The members have different data.", phrases: []string{"etcdserver: corrupt cluster"}},
	{id: check.NoLeader, phrases: []string{"etcdserver: no leader"}},
	{id: check.LeaderChanged, phrases: []string{"etcdserver: leader changed", "due to previous leader failure"}},
	{
		id: check.LeaderChanged, text: "A request that only the leader can handle, such as move-leader, went to another member.",
		phrases: []string{"etcdserver: not leader"},
	},
	{id: check.RequestTimedOut, phrases: []string{"etcdserver: request timed out"}},
	{id: check.TooManyRequests, phrases: []string{"etcdserver: too many requests"}},
	{id: check.RequestTooLarge, phrases: []string{"etcdserver: request is too large"}},
	{id: check.MessageTooLarge, generic: true, phrases: []string{"message larger than max"}},
	{id: check.TooManyOperations, phrases: []string{"too many operations in txn request"}},
	{id: check.LeaseNotFound, phrases: []string{"requested lease not found"}},
	{id: check.LeaseNotFound, generic: true, phrases: []string{"lease not found"}}, // Vault has this error too.
	{id: check.TokenExpired, phrases: []string{"invalid auth token", "revision of auth store is old", "deleted a simple token"}},
	{
		id: check.TokenExpired, phrases: []string{"failed to parse a jwt token"},
		text: "A member rejected a token for the reason in that line: the token has expired, or the members differ in --auth-token or its keys.",
	},
	{id: check.GatewayRejectsCommonName, phrases: []string{"commonname of client sending a request against gateway"}},
	{
		id:      check.ClientLoginFailed,
		phrases: []string{"user name is empty", "authentication failed, invalid user id or password", "etcdserver: authentication failed"},
	},
	{id: check.ClientPermissionDenied, phrases: []string{"etcdserver: permission denied", "auth: permission denied"}},
	{id: check.AuthNotEnabled, harmless: true, phrases: []string{"authentication is not enabled"}},
	{id: check.ClientUsesLearner, phrases: []string{"rpc not supported for learner"}},
	{id: check.LearnerNotPromoted, phrases: []string{"too many learner members", "can only promote a learner member"}},
	{id: check.MemberChangeRejected, phrases: []string{"etcdserver: unhealthy cluster", "not enough started members"}},
	{id: check.MemberExists, phrases: []string{"peer urls already exists", "member id already exist"}},
	{id: check.MemberNotFound, phrases: []string{"etcdserver: member not found"}},
	{id: check.MemberURLInvalid, phrases: []string{"member urls are invalid"}},
	{
		id: check.ClusterIDMismatch, text: "A member has the data of another cluster, " +
			"for example because only some members were restored or bootstrapped again.",
		phrases: []string{"cluster id mismatch"},
	},
	{id: check.BadLeaderTransferee, phrases: []string{"bad leader transferee"}},
	{id: check.VersionNotAgreed, phrases: []string{"etcdserver: not capable"}},
	{id: check.DowngradeRejected, phrases: []string{"downgrade target version", "not found during downgrade", "downgrade job"}},
	{id: check.RootUserMissing, phrases: []string{"root user does not"}},
	{id: check.RootUserNeeded, phrases: []string{"invalid auth management"}},
	{id: check.RequestCanceled, harmless: true, phrases: []string{"etcdserver: watch canceled", "etcdserver: request cancel"}},
	{id: check.ServiceUnknown, phrases: []string{"unknown service etcdserverpb"}},
	{id: check.PathNotFound, generic: true, phrases: []string{"404 page not found", "404 not found"}},
	{id: check.ServerStopped, phrases: []string{"etcdserver: server stopped"}},

	// These errors come from etcdutl snapshot restore. The "error: " prefix distinguishes them from the same
	// messages logged by a starting member.
	{
		id: check.RestoreBackupUnusable, phrases: []string{"snapshot missing hash"},
		text: "A restore failed because the backup does not end with a hash: it is truncated, compressed, or a copy of a member's database.",
	},
	{
		id: check.RestoreBackupUnusable, phrases: []string{"expected sha256 ["},
		text: "A restore failed because the backup is damaged: its content does not match its hash.",
	},
	{id: check.RestoreTargetExists, phrases: []string{"not empty or could not be read", `error: data-dir "`, `error: wal-dir "`}},
	{
		id: check.RestoreFlagsInvalid,
		phrases: []string{
			"error: couldn't find local name", "error: --initial-cluster has", "error: --initial-advertise-peer-urls has",
			"error: failed to resolve http", "error: initial cluster ", "error: member exists with identical id",
			"--mark-compacted required", `for "--bump-revision" flag`, "snapshot restore requires exactly one argument",
			"flag needs an argument: --bump-revision", "flag needs an argument: --data-dir", "flag needs an argument: --initial-",
		},
	},
	{
		id: check.RestoreFlagsInvalid, phrases: []string{"unknown flag: --bump-revision", "unknown flag: --mark-compacted"},
		text: "A restore was refused because this program cannot raise the revision. " +
			"Use etcdutl 3.5.10 or later: without those flags, programs that watch keys miss new writes.",
	},
	{
		id:   check.RestoreFlagsInvalid,
		text: "A flag for a restore was given to a command that does not restore. Since etcd 3.6, only etcdutl does, not etcdctl.",
		phrases: []string{
			"error: unknown flag: --data-dir", "error: unknown flag: --wal-dir", "error: unknown flag: --initial-cluster",
			"error: unknown flag: --initial-advertise-peer-urls", "error: unknown flag: --skip-hash-check",
		},
	},
	{
		id: check.RestoreFlagsInvalid, phrases: []string{"error: unknown flag: --endpoints", "error: unknown flag: --cacert"},
		text: "A connection flag was given to a command that has none. etcdutl works on files, and takes no endpoints or certificates.",
	},
	{
		id: check.MemberURLInvalid, generic: true, text: "A URL is malformed.",
		phrases: []string{"url address does not have the form", "url scheme must be http", "url must not contain a path", "first path segment in url"},
	},

	{id: check.ClosedBeforeRequest, harmless: true, phrases: []string{"server.serve failed to create servertransport"}},
	{id: check.ServerNotInList, phrases: []string{"not a member of the etcd cluster"}},
	{id: check.EndpointUnhealthy, phrases: []string{"error: unhealthy cluster"}},
	{id: check.StreamEnded, harmless: true, phrases: []string{"failed to receive watch request", "failed to receive lease keepalive request"}},
	{id: check.HealthCheckNeedsCurl, phrases: []string{`"curl": executable file not found`, `\"curl\": executable file not found`}},
	{id: check.CurlMissing, onlyWithoutEtcdLog: true, phrases: []string{"curl: not found"}},
	{id: check.ClientRequestSlow, phrases: []string{"slow etcd operation"}},
	{ // Vault and DHCP clients also renew leases, so these phrases include the bracket that ends a klog header.
		id: check.ControllerLostLease,
		phrases: []string{
			"leaderelection lost", "leader election lost", "] failed to renew lease", `] "failed to renew lease`, "failed to renew lease kube-",
		},
	},
	{
		id: check.CertificateExpired, generic: true, text: "The other side rejects the certificate of the program that logged this: " +
			"it has expired, or a clock is wrong.",
		phrases: []string{"remote error: tls: expired certificate", "alert certificate expired"},
	},
	{
		id: check.CertificateExpired, generic: true, text: "The certificate that the other side presented has expired, or a clock is wrong.",
		phrases: []string{"x509: certificate has expired"},
	},
	{
		id: check.CertificateExpired, generic: true, text: "A certificate has expired, or a clock is wrong.",
		phrases: []string{"certificate has expired", "expired certificate"},
	},
	{id: check.NoClientCertificate, phrases: []string{"didn't provide a certificate"}},
	{
		id: check.ClientTLSRejected, generic: true, text: "A certificate does not cover the address at which it was reached.",
		phrases: []string{"doesn't contain any ip sans", "x509: certificate is valid for", "x509: certificate is not valid for any names"},
	},
	{
		id: check.ClientTLSRejected, generic: true,
		phrases: []string{"x509: ", "tls: bad certificate", "tls: certificate required", "tls: unknown certificate"},
	},
	{
		id: check.TLSOnOneSide, generic: true,
		phrases: []string{"does not look like a tls handshake", "error reading server preface", "http response to https client"},
	},
	{id: check.ConnectionRefused, generic: true, phrases: []string{"connection refused"}},
	{id: check.AddressUnreachable, generic: true, phrases: []string{"no such host", "no route to host", "i/o timeout"}},
	{
		id: check.ClientGaveUp, generic: true,
		phrases: []string{
			"no healthy etcd endpoint", "no more machines in the cluster", "etcd is not responding properly",
			"all endpoints failed", "failed to get list of machines",
		},
	},
	{id: check.CiliumCheckFailed, phrases: []string{"quorum check failed", "since last heartbeat update"}},
	{id: check.TooManyPings, generic: true, phrases: []string{"too_many_pings"}},
	{id: check.ClientDeadline, generic: true, phrases: []string{"context deadline exceeded", "deadlineexceeded"}},
	{id: check.ClientCanceled, generic: true, harmless: true, phrases: []string{"context canceled", "client connection is closing"}},
	{id: check.ConnectionClosed, generic: true, phrases: []string{"transport is closing", "connection reset by peer", "error reading from server"}},

	{id: check.WALStillNeeded, harmless: true, phrases: []string{"failed to lock file"}},
	{id: check.StorageVersionPending, harmless: true, phrases: []string{"failed to update storage version"}},
	{id: check.SimpleTokens, harmless: true, phrases: []string{"simple token is not cryptographically signed"}},
	{id: check.SharedPort, harmless: true, phrases: []string{"running http and grpc server on single port"}},
	{id: check.DefaultDataDir, harmless: true, mayHideData: true, phrases: []string{"no data-dir provided", "'data-dir' was empty"}},
	{id: check.ConfigFileOverrides, harmless: true, mayHideData: true, phrases: []string{"environment variables will be ignored"}},
	{id: check.KineInUse, onlyWithoutEtcdLog: true, phrases: []string{"kine available", "configuring sqlite3"}},
	{id: check.CertificatePathMissing, generic: true, phrases: []string{".crt: no such file", ".key: no such file", ".pem: no such file"}},
	{id: check.DefaultName, harmless: true, mayHideData: true, phrases: []string{"use default name"}},
	{id: check.DataDirOpen, harmless: true, phrases: []string{"recommended permission is"}},
	{id: check.SlowLine, standaloneOnly: true, phrases: []string{"apply request took too long", "slow fdatasync"}},
	{id: check.RequestRejected, phrases: []string{"desc = etcdserver: ", "error: etcdserver: ", `"etcdserver: `, "'etcdserver: "}},
}

// These rules cannot be recognised from a phrase alone.
var (
	// plaintextScrape is a request without TLS to a port that requires it.
	plaintextScrape = messageRule{id: check.ScrapeWithoutTLS}
	// portCheck is a connection that ends before its handshake.
	portCheck = messageRule{id: check.PortChecked, harmless: true}
	// abortedHandshake is like portCheck, but the line includes a server name, which only a TLS client sends.
	abortedHandshake = messageRule{id: check.HandshakeEnded}
)

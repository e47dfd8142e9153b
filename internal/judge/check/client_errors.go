package check

import "github.com/etcd-monitor/etcd-monitor/internal/base/display"

// ClientErrors groups the errors that other programs log about etcd. Nothing can be added to the general
// meaning of such an error, so each check's Meaning is also the text of its findings.
const ClientErrors Subject = "Errors of clients"

// IDs of the client errors.
const (
	RevisionCompacted        ID = "revision_compacted"
	RevisionInFuture         ID = "revision_in_future"
	NoLeader                 ID = "no_leader"
	LeaderChanged            ID = "leader_changed"
	RequestTimedOut          ID = "request_timed_out"
	TooManyRequests          ID = "too_many_requests"
	RequestTooLarge          ID = "request_too_large"
	MessageTooLarge          ID = "message_too_large"
	TooManyOperations        ID = "too_many_operations"
	LeaseNotFound            ID = "lease_not_found"
	TokenExpired             ID = "token_expired"
	GatewayRejectsCommonName ID = "gateway_rejects_common_name"
	ClientLoginFailed        ID = "client_login_failed"
	ClientPermissionDenied   ID = "client_permission_denied"
	AuthNotEnabled           ID = "auth_not_enabled"
	ClientUsesLearner        ID = "client_uses_learner"
	LearnerNotPromoted       ID = "learner_not_promoted"
	MemberChangeRejected     ID = "member_change_rejected"
	MemberExists             ID = "member_exists"
	MemberNotFound           ID = "member_not_found"
	MemberURLInvalid         ID = "member_url_invalid"
	BadLeaderTransferee      ID = "bad_leader_transferee"
	VersionNotAgreed         ID = "version_not_agreed"
	DowngradeRejected        ID = "downgrade_rejected"
	RootUserMissing          ID = "root_user_missing"
	RootUserNeeded           ID = "root_user_needed"
	RequestCanceled          ID = "request_canceled"
	ServiceUnknown           ID = "service_unknown"
	PathNotFound             ID = "path_not_found"
	ServerStopped            ID = "server_stopped"
	ServerNotInList          ID = "server_not_in_list"
	EndpointUnhealthy        ID = "endpoint_unhealthy"
	HealthCheckNeedsCurl     ID = "health_check_needs_curl"
	CurlMissing              ID = "curl_missing"
	ClientRequestSlow        ID = "client_request_slow"
	ControllerLostLease      ID = "controller_lost_lease"
	ClientTLSRejected        ID = "client_tls_rejected"
	TLSOnOneSide             ID = "tls_on_one_side"
	ConnectionRefused        ID = "connection_refused"
	AddressUnreachable       ID = "address_unreachable"
	ClientGaveUp             ID = "client_gave_up"
	CiliumCheckFailed        ID = "cilium_check_failed"
	TooManyPings             ID = "too_many_pings"
	ClientDeadline           ID = "client_deadline"
	ClientCanceled           ID = "client_canceled"
	ConnectionClosed         ID = "connection_closed"
	KineInUse                ID = "kine_in_use"
	CertificatePathMissing   ID = "certificate_path_missing"
	RequestRejected          ID = "request_rejected"
	ScrapeWithoutTLS         ID = "scrape_without_tls"
	OtherTimeout             ID = "other_timeout"
	OtherRefusal             ID = "other_refusal"
	OtherTLSFailure          ID = "other_tls_failure"
	OtherFailure             ID = "other_failure"
)

var clientErrors = subject{name: ClientErrors, checks: logOnlyChecks(append([]Check{
	{
		ID:      RevisionCompacted,
		Meaning: "A client asked for history that etcd has compacted. The client has to read the current state again.",
		Steps: fixedStep("No action is needed, even if this happens every few minutes. " +
			"If the client shows stale data, restart it or keep more history."),
	},
	{
		ID: RevisionInFuture, Runbook: "EtcdRevisionWentBack",
		Meaning: "A client asked for a revision that the member has not reached: " +
			"the cluster was restored, the member is behind or its data differs from the rest, or the number is wrong.",
		Steps: fixedStep("Compare the members' revisions. If they agree and the cluster was restored, restart the client:", showRevisions),
	},
	{
		ID: NoLeader, Runbook: "EtcdQuorumLost", Steps: queryFromClientHost,
		Meaning: "The member has no leader: an election is under way, or it cannot reach a majority.",
	},
	{
		ID: LeaderChanged, Runbook: "EtcdLeaderFlapping", Steps: queryFromClientHost,
		Meaning: "The leader changed during a request, or a request meant for the leader reached a follower. " +
			"This is normal when a member restarts, but should not happen often.",
	},
	{
		ID: RequestTimedOut, Runbook: "EtcdProposalsFailing", Steps: queryFromClientHost,
		Meaning: "The member accepted a request but could not finish it in time because of a slow disk, overload, " +
			"a slow link or a lost quorum. A write may still have been applied.",
	},
	{
		ID: TooManyRequests, Runbook: "EtcdApplyLag", Steps: queryFromClientHost,
		Meaning: "The member is too far behind in applying writes and is rejecting new ones.",
	},
	{
		ID:      RequestTooLarge,
		Meaning: "A write is larger than --max-request-bytes (1.5 MiB by default).",
		Steps:   fixedStep("Store less data per request, or raise --max-request-bytes on all members."),
	},
	{
		ID:      MessageTooLarge,
		Meaning: "A message exceeds a gRPC size limit in the client or in etcd.",
		Steps: fixedStep("For a read, paginate or raise the client's receive limit. " +
			"For a write, send less data, or raise the client's send limit and --max-request-bytes."),
	},
	{
		ID:      TooManyOperations,
		Meaning: "A transaction has more operations than --max-txn-ops (128 by default).",
		Steps:   fixedStep("Split the transaction, or raise --max-txn-ops on all members."),
	},
	{
		ID: LeaseNotFound, Steps: queryFromClientHost,
		Meaning: "A lease expired or was revoked, which deleted its keys, or the lease ID is wrong. " +
			"If the client was still renewing the lease, the client was paused or cut off, or etcd stalled.",
	},
	{
		ID: TokenExpired,
		Meaning: "The client's token has expired (--auth-token-ttl, by default after 300 s without use), " +
			"or predates a restart or a change to the users. This is harmless if the client logs in again.",
		Steps: fixedStep("If the client keeps failing, restart it. Each member tracks token expiry separately, " +
			"so a client that switches between members sees this error more often. Raise --auth-token-ttl to make it rarer. " +
			"With JWT, the lifetime is the ttl option of --auth-token, and all members need the same keys."),
	},
	{
		ID: GatewayRejectsCommonName,
		Meaning: "Authentication is enabled, and the gRPC gateway rejects a client certificate that has a common name (CN). " +
			"etcdctl does not use the gateway, so the same certificate works there.",
		Steps: fixedStep("Give this client a certificate whose subject has no CN, and a user with a password."),
	},
	{
		ID:      ClientLoginFailed,
		Meaning: "Authentication is enabled, and the client sent no user, or a wrong name or password.",
		Steps:   fixedStep("Correct the client's user and password. The name in its certificate counts as a user only with --client-cert-auth."),
	},
	{
		ID:      ClientPermissionDenied,
		Meaning: "The user has no role that allows this request.",
		Steps: fixedStep("Compare the key with the user's roles: etcdctl user get USER, etcdctl role get ROLE. " +
			"Without a password, the user is the common name (CN) in the client's certificate."),
	},
	{
		ID:      AuthNotEnabled,
		Meaning: "The client has a password, but etcd does not require one.",
		Steps:   fixedStep("If etcd should require a password, give every client a user first, and then enable authentication."),
	},
	{
		ID: ClientUsesLearner, Runbook: "EtcdLearnerStuck",
		Meaning: "The client is connected to a learner, which serves almost no requests.",
		Steps:   fixedStep("Remove the learner from the client's endpoints, or promote it."),
	},
	{
		ID: LearnerNotPromoted, Runbook: "EtcdLearnerStuck", Steps: queryFromClientHost,
		Meaning: "The member to promote is still behind or is already a voting member, " +
			"or a learner has to be promoted or removed before another can join.",
	},
	{
		ID: MemberChangeRejected, Runbook: "EtcdMemberDown", Steps: queryFromClientHost,
		Meaning: "etcd rejected a membership change that would endanger the quorum: a member is down or has only just connected.",
	},
	{
		ID: MemberExists, Runbook: replaceMemberRunbook,
		Meaning: "The cluster already has a member with that address.",
		Steps: fixedStep("Look the member up with etcdctl member list. If it is unstarted, it has already been added: start it. " +
			"If it is running, correct the address. Remove it only if its data is lost."),
	},
	{
		ID:      MemberNotFound,
		Meaning: "No member has that ID: it has already been removed, or the ID is not the hexadecimal one shown in the member list.",
		Steps:   fixedStep("Look up the ID with etcdctl member list."),
	},
	{
		ID:      MemberURLInvalid,
		Meaning: "A peer URL is malformed.",
		Steps:   fixedStep("Write the URL with a scheme and a port but no path, as in https://10.0.0.4:2380."),
	},
	{
		ID:      BadLeaderTransferee,
		Meaning: "Leadership can only be transferred to a voting member, specified by its ID.",
		Steps:   fixedStep("Look up the ID with etcdctl member list."),
	},
	{
		ID: VersionNotAgreed, Runbook: "EtcdVersionSkew", Steps: queryFromClientHost,
		Meaning: "The members have not yet agreed on a version, because one is unreachable or too old.",
	},
	{
		ID: DowngradeRejected, Runbook: "EtcdDowngradeOpen", Steps: queryFromClientHost,
		Meaning: "The downgrade target must be one minor version below the cluster's, in the form 3.5. " +
			"Only one downgrade can be in progress at a time.",
	},
	{
		ID:      RootUserMissing,
		Meaning: "Authentication can only be enabled once a root user with the root role exists.",
		Steps:   fixedStep("Run etcdctl user add root and etcdctl user grant-role root root first."),
	},
	{
		ID:      RootUserNeeded,
		Meaning: "While authentication is enabled, the root user and its role cannot be removed.",
		Steps:   fixedStep("Keep both. To lock out anyone who knows the root password, change it with etcdctl user passwd root."),
	},
	{
		ID:      RequestCanceled,
		Meaning: "The client cancelled a request or a watch, or its connection was closed.",
		Steps:   fixedStep("No action is needed unless that client also reports timeouts."),
	},
	{
		ID:      ServiceUnknown,
		Meaning: "The server speaks gRPC but does not implement that part of etcd's API: it is another program, or an emulation such as kine.",
		Steps:   fixedStep("Check the address and the port."),
	},
	{
		ID: PathNotFound,
		Meaning: "The client asked for an HTTP path that etcd does not serve: " +
			"the v2 API (off by default since 3.4, removed in 3.6), /v3alpha, the gRPC gateway while it is disabled, " +
			"or any API on the peer or metrics port.",
		Steps: fixedStep("Make the client use /v3 on the client port, and check enable-grpc-gateway."),
	},
	{
		ID: ServerStopped, Runbook: "EtcdMemberRestarting", Steps: queryFromClientHost,
		Meaning: "The member was shutting down.",
	},
	{
		ID: ServerNotInList, Runbook: "platforms#k3s-and-rke2",
		Meaning: "k3s or RKE2 cannot find this server's name and peer URL in etcd's member list: " +
			"its address or name has changed, or it was removed.",
		Steps: fixedStep("Compare the list after \"Found\" with what follows \"expect\". " +
			"If only the address differs, change the server back to the listed address. With both IPv4 and IPv6, check the order in node-ip."),
	},
	{
		ID: EndpointUnhealthy, Steps: queryFromClientHost,
		Meaning: "etcdctl endpoint health prints this if any of its endpoints fails. The cluster may well have a quorum.",
	},
	{
		ID: HealthCheckNeedsCurl, Runbook: "tasks#health-checks",
		Meaning: "A health check calls curl, which the image does not have. " +
			"etcd's own images have neither curl nor a shell, so the check fails whether or not etcd is healthy.",
		Steps: fixedStep("Use etcdctl endpoint health as the check, and see whether it passes."),
	},
	{
		ID: CurlMissing, Runbook: "tasks#health-checks",
		Meaning: "A script calls curl, which is not installed. If the script is a health check, it fails whether or not etcd is healthy.",
		Steps:   fixedStep("Use etcdctl endpoint health as the check, and see whether it passes."),
	},
	{
		ID: ClientRequestSlow, Steps: queryFromClientHost,
		Meaning: "A client request took a long time. The message does not show why.",
	},
	{
		ID: ControllerLostLease, Runbook: "EtcdWALFsyncSlow", Steps: queryFromClientHost,
		Meaning: "A Kubernetes controller could not renew its lease through the API server in time and is exiting. " +
			"This is the controller's own leader election, not etcd's. " +
			"The usual reasons are a slow etcd, an API server that is down or unreachable, and too little CPU time.",
	},
	{
		ID:      ClientTLSRejected,
		Meaning: "One side rejected the other's certificate or did not receive one.",
		Steps:   fixedStep("Check the client's CA, certificate and key, and that etcd's certificate covers the address."),
	},
	{
		ID:      TLSOnOneSide,
		Meaning: "The connection was closed before any request, usually because only one side uses TLS.",
		Steps:   fixedStep("Check the scheme (http:// or https://), the port and the client's certificate."),
	},
	{
		ID: ConnectionRefused, Runbook: "EtcdMemberDown", Steps: queryFromClientHost,
		Meaning: "Nothing is listening at that address: the member is down, the address is wrong or not in its --listen-client-urls, " +
			"or a firewall is rejecting the client.",
	},
	{
		ID: AddressUnreachable, Runbook: "EtcdClusterUnreachable", Steps: queryFromClientHost,
		Meaning: "The address cannot be resolved or is not responding.",
	},
	{
		ID: ClientGaveUp, Steps: queryFromClientHost,
		Meaning: "The client has given up on all of its endpoints for now. The message does not show why, so look at the errors just before it.",
	},
	{
		ID:      CiliumCheckFailed,
		Meaning: "This is Cilium's own check, which waits for its heartbeat key to change. It does not show that etcd has lost its quorum.",
		Steps: fixedStep("If diagnose finds etcd healthy, restart that agent; if all agents report it, check cilium-operator or " +
			"clustermesh-apiserver, which write the key."),
	},
	{
		ID:      TooManyPings,
		Meaning: "The client sends keepalives more often than --grpc-keepalive-min-time allows, or while it has no request open.",
		Steps:   fixedStep("Lengthen the client's keepalive interval, and turn off its PermitWithoutStream."),
	},
	{
		ID: ClientDeadline, Steps: queryFromClientHost,
		Meaning: "The client gave up waiting. The message does not show why: " +
			"etcd may be unreachable, slow or without a quorum, or TLS may have failed.",
	},
	{
		ID:      ClientCanceled,
		Meaning: "The client itself cancelled a request or a watch.",
		Steps:   fixedStep("No action is needed unless that client also reports timeouts."),
	},
	{
		ID: ConnectionClosed,
		Meaning: "The connection was closed. If that happens every time, probably only one side uses TLS. " +
			"If it happens occasionally, a member restarted or a proxy closed it.",
		Steps: fixedStep("Check the scheme (http:// or https://) and the port. etcd's log for the same period shows which cause applies."),
	},
	{
		ID: KineInUse, Runbook: "platforms#k3s-and-rke2",
		Meaning: "This server keeps its data in SQLite or another SQL database, through kine. " +
			"There is no etcd, so there are no etcd metrics and any etcd alerts about this server are false alarms.",
		Steps: fixedStep("Turn off the job that scrapes etcd, or move the server to etcd."),
	},
	{
		ID: CertificatePathMissing, Runbook: "platforms",
		Meaning: "There is no certificate or key at that path.",
		Steps:   fixedStep("Look up where your platform keeps these files. In a container, check that their directory is mounted."),
	},
	{
		ID:      RequestRejected,
		Meaning: "etcd responded but rejected the request for the reason given in that line.",
		Steps:   fixedStep("Correct the request."),
	},
	{
		ID:      ScrapeWithoutTLS,
		Meaning: "Metrics were requested over http://, and the connection was closed without a response: that port probably requires TLS.",
		Steps:   fixedStep("Use https:// with a client certificate, or the --listen-metrics-urls port, which is 2381 on kubeadm."),
		Runbook: "prometheus#scrape-etcd-itself",
	},
	{
		ID: OtherTimeout, Runbook: "platforms", Steps: queryFromClientHost,
		Meaning: "Another program reports a timeout in a line about etcd. The message does not show why: " +
			"etcd may be slow, unreachable or without a quorum, or the fault may be in a proxy, the gRPC gateway or that program.",
	},
	{
		ID: OtherRefusal, Runbook: "platforms", Steps: queryFromClientHost,
		Meaning: "Another program reports in a line about etcd that something was refused. " +
			"If it was a connection, the member is down, the address is wrong, or a firewall is rejecting the connection.",
	},
	{
		ID: OtherTLSFailure, Runbook: "platforms", Steps: queryFromClientHost,
		Meaning: "Another program mentions TLS or a certificate in an error about etcd. " +
			"The usual reasons are a missing or wrong CA, certificate or key, or TLS on only one side.",
	},
	{
		ID: OtherFailure, Runbook: "platforms", Steps: queryFromClientHost,
		Meaning: "Another program reports a failure that mentions etcd. " +
			"The message matches no known pattern and does not show whether etcd is at fault.",
	},
}, restoreErrors...))}

// logOnlyChecks marks the checks as detectable only in a log, and returns them.
func logOnlyChecks(checks []Check) []Check {
	for i := range checks {
		checks[i].Needs = inLog
	}
	return checks
}

// queryFromClientHost suggests querying the members from the client's host. It is used for errors that show only
// that something is wrong between a client and etcd.
func queryFromClientHost(s *Situation, _ Finding) []display.Step {
	if len(s.Logs.Members) == 0 {
		return singleStep("Run explain on etcd's own log, or query the members from the client's host, using the client's certificates:", diagnoseCommand)
	}
	return singleStep("Query the members from the client's host, using the client's certificates:", diagnoseCommand)
}

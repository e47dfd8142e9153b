package check

import "github.com/etcd-monitor/etcd-monitor/internal/base/display"

// ClientErrors is about the errors that other programs log about etcd. A line shows no more than what
// its error means, so the Meaning of these entries is also the text of their findings.
const ClientErrors Subject = "Errors of clients"

// The entries on errors of clients.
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

var clientErrors = subject{name: ClientErrors, checks: logged([]Check{
	{
		ID:      RevisionCompacted,
		Meaning: "A client asked for history that etcd has compacted, and has to read the current state again.",
		Steps:   fixed("Nothing, even if it comes every few minutes. Only if the client shows outdated data, restart it, or keep more history."),
	},
	{
		ID: RevisionInFuture, Runbook: "EtcdRevisionWentBack",
		Meaning: "A client asked for a revision that the member has not reached: the cluster was restored, the member is behind or has other " +
			"data than the rest, or the number is wrong.",
		Steps: fixed("Compare the revisions of the members. If they agree and the cluster was restored, restart the client:", showRevisions),
	},
	{
		ID: NoLeader, Runbook: "EtcdQuorumLost", Steps: askFromClient,
		Meaning: "The member has no leader: an election is under way, or it cannot reach a majority.",
	},
	{
		ID: LeaderChanged, Runbook: "EtcdLeaderFlapping", Steps: askFromClient,
		Meaning: "The leader changed during a request, or one for the leader reached a follower. Once is normal when a member restarts; often is not.",
	},
	{
		ID: RequestTimedOut, Runbook: "EtcdProposalsFailing", Steps: askFromClient,
		Meaning: "The member took a request but could not finish it in time: a slow disk, overload, a slow link or no quorum. A write may " +
			"still have happened.",
	},
	{
		ID: TooManyRequests, Runbook: "EtcdApplyLag", Steps: askFromClient,
		Meaning: "The member is too far behind with applying writes, and rejects new ones.",
	},
	{
		ID:      RequestTooLarge,
		Meaning: "A write is larger than --max-request-bytes, by default 1.5 MiB.",
		Steps:   fixed("Store less in one request, or raise that flag on all members."),
	},
	{
		ID:      MessageTooLarge,
		Meaning: "A message exceeds a size limit of gRPC, in the client or in etcd.",
		Steps: fixed("For a read, use pages or raise the client's receive limit. For a write, send less, or raise its send limit and " +
			"--max-request-bytes."),
	},
	{
		ID:      TooManyOperations,
		Meaning: "A transaction has more operations than --max-txn-ops, by default 128.",
		Steps:   fixed("Split it, or raise that flag on all members."),
	},
	{
		ID: LeaseNotFound, Steps: askFromClient,
		Meaning: "A lease has expired or was revoked, with its keys, or its ID is wrong. If its client was still renewing it, that was " +
			"paused or cut off, or etcd stalled.",
	},
	{
		ID: TokenExpired,
		Meaning: "The client's token has expired (--auth-token-ttl, by default after 300 s without use), or is from before a restart or a change " +
			"of users. That does no harm if the client logs in again.",
		Steps: fixed("If the client keeps failing, restart it. Each member counts that time for itself, so a client that changes between " +
			"members meets this more often. To see it less, raise --auth-token-ttl. With JWT, the time is ttl in --auth-token, " +
			"and all members need the same keys."),
	},
	{
		ID: GatewayRejectsCommonName,
		Meaning: "Authentication is on, and the gRPC gateway rejects a client certificate that has a common name (CN). etcdctl does not use the " +
			"gateway, and so works with it.",
		Steps: fixed("Give this client a certificate whose subject has no CN, and a user with a password."),
	},
	{
		ID:      ClientLoginFailed,
		Meaning: "Authentication is on, and the client sent no user, or a wrong name or password.",
		Steps:   fixed("Correct the client's user and password. The name in its certificate counts as a user only with --client-cert-auth."),
	},
	{
		ID:      ClientPermissionDenied,
		Meaning: "The user has no role that allows this request.",
		Steps: fixed("Compare the key with the user's roles: etcdctl user get USER, etcdctl role get ROLE. " +
			"Without a password, the user is the name in its certificate (CN)."),
	},
	{
		ID:      AuthNotEnabled,
		Meaning: "The client has a password, but etcd asks for none.",
		Steps:   fixed("If etcd should ask for one, give every client a user first, and then enable authentication."),
	},
	{
		ID: ClientUsesLearner, Runbook: "EtcdLearnerStuck",
		Meaning: "The client talks to a learner, which serves almost no requests.",
		Steps:   fixed("Take it out of the client's endpoints, or promote it."),
	},
	{
		ID: LearnerNotPromoted, Runbook: "EtcdLearnerStuck", Steps: askFromClient,
		Meaning: "The member to promote is still behind or votes already, or a learner has to be promoted or removed before the next can join.",
	},
	{
		ID: MemberChangeRejected, Runbook: "EtcdMemberDown", Steps: askFromClient,
		Meaning: "etcd rejected a change of members that would endanger the quorum: a member is down or has only just connected.",
	},
	{
		ID: MemberExists, Runbook: replaceAMember,
		Meaning: "The cluster already has a member with that address.",
		Steps: fixed("Look it up with etcdctl member list. If it is unstarted, it was added already: start it. If it runs, correct the address. " +
			"Remove it only if its data is lost."),
	},
	{
		ID:      MemberNotFound,
		Meaning: "No member has that ID: it was removed already, or the ID is not the hexadecimal one of the member list.",
		Steps:   fixed("Look it up with etcdctl member list."),
	},
	{
		ID:      MemberURLInvalid,
		Meaning: "A peer URL is malformed.",
		Steps:   fixed("Write it with scheme and port, and without a path, as in https://10.0.0.4:2380."),
	},
	{
		ID:      BadLeaderTransferee,
		Meaning: "The leadership can only go to a voting member, named by its ID.",
		Steps:   fixed("Look it up with etcdctl member list."),
	},
	{
		ID: VersionNotAgreed, Runbook: "EtcdVersionSkew", Steps: askFromClient,
		Meaning: "The members have not yet agreed on a version, because one is unreachable or too old.",
	},
	{
		ID: DowngradeRejected, Runbook: "EtcdDowngradeOpen", Steps: askFromClient,
		Meaning: "A downgrade goes to the minor version before the cluster's, written as 3.5, and only one can be open.",
	},
	{
		ID:      RootUserMissing,
		Meaning: "Authentication can only be turned on with a user root that has the role root.",
		Steps:   fixed("Run etcdctl user add root and etcdctl user grant-role root root first."),
	},
	{
		ID:      RootUserNeeded,
		Meaning: "While authentication is on, the user root and its role cannot be removed.",
		Steps:   fixed("Keep both. To lock out those who know its password, change that with etcdctl user passwd root."),
	},
	{
		ID:      RequestCanceled,
		Meaning: "The client ended a request or a watch, or its connection was closed.",
		Steps:   fixed("Nothing, unless that client also reports timeouts."),
	},
	{
		ID:      ServiceUnknown,
		Meaning: "The server speaks gRPC, but lacks that part of etcd's API: it is another program, or an imitation such as kine.",
		Steps:   fixed("Check the address and the port."),
	},
	{
		ID: PathNotFound,
		Meaning: "The client asked for an HTTP path that etcd does not serve: the v2 API, which is off by default since 3.4 and gone in 3.6, " +
			"/v3alpha, the gRPC gateway while that is off, or any API at the port for peers or metrics.",
		Steps: fixed("Make the client use /v3 at the client port, and check enable-grpc-gateway."),
	},
	{
		ID: ServerStopped, Runbook: "EtcdMemberRestarting", Steps: askFromClient,
		Meaning: "The member was shutting down.",
	},
	{
		ID: ServerNotInList, Runbook: "platforms#k3s-and-rke2",
		Meaning: "k3s or RKE2 does not find this server with its name and peer URL in etcd's member list: its address or name has changed, or it " +
			"was removed.",
		Steps: fixed("Compare the list after \"Found\" with what follows \"expect\". If only the address differs, give the server the listed " +
			"one again; with IPv4 and IPv6, check the order in node-ip."),
	},
	{
		ID: EndpointUnhealthy, Steps: askFromClient,
		Meaning: "etcdctl endpoint health prints this if any of its endpoints fails. The cluster may well have a quorum.",
	},
	{
		ID: HealthCheckNeedsCurl, Runbook: "tasks#health-checks",
		Meaning: "A health check calls curl, which the image does not have. etcd's own images have neither curl nor a shell, so the check fails " +
			"whether or not etcd is well.",
		Steps: fixed("Use etcdctl endpoint health as the check, and see whether it passes."),
	},
	{
		ID: CurlMissing, Runbook: "tasks#health-checks",
		Meaning: "A script calls curl, which is not installed. If that is a health check, it fails whether or not etcd is well.",
		Steps:   fixed("Use etcdctl endpoint health as the check, and see whether it passes."),
	},
	{
		ID: ClientRequestSlow, Steps: askFromClient,
		Meaning: "A request of the client took long. That does not say why.",
	},
	{
		ID: ControllerLostLease, Runbook: "EtcdWALFsyncSlow", Steps: askFromClient,
		Meaning: "A controller of Kubernetes could not renew its lease through the API server in time, and exits. That is its own election, not " +
			"etcd's. The usual reasons are a slow etcd, an API server that is down or out of reach, and too little CPU time.",
	},
	{
		ID:      ClientTLSRejected,
		Meaning: "One side did not accept the certificate of the other, or got none.",
		Steps:   fixed("Check the client's CA, certificate and key, and that etcd's certificate names the address."),
	},
	{
		ID:      TLSOnOneSide,
		Meaning: "The connection ended before any request, usually because only one side uses TLS.",
		Steps:   fixed("Check http:// or https://, the port and the client's certificate."),
	},
	{
		ID: ConnectionRefused, Runbook: "EtcdMemberDown", Steps: askFromClient,
		Meaning: "Nothing listens at that address: the member is down, the address is wrong or not in its --listen-client-urls, " +
			"or a firewall rejects the client.",
	},
	{
		ID: AddressUnreachable, Runbook: "EtcdClusterUnreachable", Steps: askFromClient,
		Meaning: "The address cannot be resolved or does not answer.",
	},
	{
		ID: ClientGaveUp, Steps: askFromClient,
		Meaning: "The client has given up on all of its endpoints for now. That does not say why: look at its errors just before.",
	},
	{
		ID:      CiliumCheckFailed,
		Meaning: "This is Cilium's own check, which waits for a change of its heartbeat key. It does not show that etcd has lost its quorum.",
		Steps: fixed("If diagnose finds etcd healthy, restart that agent; if all agents report it, check cilium-operator or " +
			"clustermesh-apiserver, which write the key."),
	},
	{
		ID:      TooManyPings,
		Meaning: "The client sends keepalives more often than --grpc-keepalive-min-time allows, or while it has no request open.",
		Steps:   fixed("Lengthen the client's keepalive interval, and turn off its PermitWithoutStream."),
	},
	{
		ID: ClientDeadline, Steps: askFromClient,
		Meaning: "The client gave up waiting. That does not say why: etcd is unreachable, has no quorum or is slow, or TLS failed.",
	},
	{
		ID:      ClientCanceled,
		Meaning: "The client ended a request or a watch itself.",
		Steps:   fixed("Nothing, unless that client also reports timeouts."),
	},
	{
		ID: ConnectionClosed,
		Meaning: "The connection was closed. If that happens every time, probably only one side uses TLS; if now and then, a member restarted or " +
			"a proxy closed it.",
		Steps: fixed("Check http:// or https:// and the port. The log of etcd for the same time says which it is."),
	},
	{
		ID: KineInUse, Runbook: "platforms#k3s-and-rke2",
		Meaning: "This server keeps its data in SQLite or another SQL database, through kine. There is no etcd, so it has no metrics, and alerts " +
			"about it are false.",
		Steps: fixed("Turn off the job that scrapes etcd, or move the server to etcd."),
	},
	{
		ID: CertificatePathMissing, Runbook: "platforms",
		Meaning: "A certificate or key is not at that path.",
		Steps:   fixed("Look up the files of your platform. In a container, check that their directory is mounted."),
	},
	{
		ID:      RequestRejected,
		Meaning: "etcd answered, and rejected the request for the reason in that line.",
		Steps:   fixed("Correct the request."),
	},
	{
		ID:      ScrapeWithoutTLS,
		Meaning: "Metrics were requested with http://, and the connection was closed without an answer: that port probably requires TLS.",
		Steps:   fixed("Use https:// with a client certificate, or the port of --listen-metrics-urls, which is 2381 on kubeadm."),
		Runbook: "prometheus#scrape-etcd-itself",
	},
	{
		ID: OtherTimeout, Runbook: "platforms", Steps: askFromClient,
		Meaning: "Another program names a timeout in a line about etcd: something did not answer in time. That does not say why: etcd may be " +
			"slow, unreachable or without a quorum, or the fault may be in a proxy, the gRPC gateway or that program.",
	},
	{
		ID: OtherRefusal, Runbook: "platforms", Steps: askFromClient,
		Meaning: "Another program says in a line about etcd that something was refused. If it was a connection, the member is down, the address " +
			"is wrong, or a firewall rejects it.",
	},
	{
		ID: OtherTLSFailure, Runbook: "platforms", Steps: askFromClient,
		Meaning: "Another program names TLS or a certificate in a failure about etcd. The usual reasons are a missing or wrong CA, certificate or " +
			"key, or TLS on only one side.",
	},
	{
		ID: OtherFailure, Runbook: "platforms", Steps: askFromClient,
		Meaning: "Another program reports a failure that mentions etcd. There is no rule for it, and it does not show whether etcd is at fault.",
	},
})}

// logged completes entries that only a log shows.
func logged(checks []Check) []Check {
	for i := range checks {
		checks[i].Needs = inLog
	}
	return checks
}

// askFromClient is for errors that show only that something is wrong between a client and etcd.
func askFromClient(s *Situation, _ Finding) []display.Step {
	if len(s.Logs.Members) == 0 {
		return do("Give explain the log of etcd itself, or ask the members, from the client's host and with its certificates:", askMembers)
	}
	return do("Ask the members, from the client's host and with its certificates:", askMembers)
}

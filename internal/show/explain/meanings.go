package explain

// meaning says what an error of a client or a warning of the server means.
type meaning struct {
	phrases  []string
	general  bool // other services cause it too, so the line must mention etcd
	alone    bool // counts only as a message that is pasted by itself, not as a piece of a wrapped line
	harmless bool
	text     string
	next     string // empty if diagnose is the next step
	runbook  string

	// withoutLog means that beside a log of etcd, the line is about another program or another time.
	withoutLog bool
}

// meanings are tried in this order, without regard to case, because clients reword etcd's errors. So the reason of an error comes before the timeout that it causes.
var meanings = []meaning{
	{phrases: []string{"required revision has been compacted"}, harmless: true, text: "A client asked for history that etcd has compacted, and has to read the current state again.", next: "Nothing, even if it comes every few minutes. Only if the client shows outdated data, restart it, or keep more history."},
	{phrases: []string{"required revision is a future revision"}, text: "A client knows a newer revision than the member, as after a restore.", next: "Restart the client.", runbook: "EtcdRevisionWentBack"},
	{phrases: []string{"database space exceeded"}, text: "The database has reached its quota, and etcd rejects writes.", runbook: "EtcdAlarmActive#nospace"},
	{phrases: []string{"etcdserver: corrupt cluster"}, text: "The members have different data.", runbook: "EtcdDataInconsistent"},
	{phrases: []string{"etcdserver: no leader"}, text: "The member has no leader: an election is under way, or it cannot reach a majority.", runbook: "EtcdQuorumLost"},
	{phrases: []string{"etcdserver: leader changed", "etcdserver: not leader", "due to previous leader failure"}, text: "The leader changed during a request. Once is normal when a member restarts; often is not.", runbook: "EtcdLeaderFlapping"},
	{phrases: []string{"etcdserver: request timed out"}, text: "The member took a request but could not finish it in time: a slow disk, a slow link or no quorum. A write may still have happened.", runbook: "EtcdProposalsFailing"},
	{phrases: []string{"etcdserver: too many requests"}, text: "The member is too far behind with applying writes, and rejects new ones.", runbook: "EtcdApplyLag"},
	{phrases: []string{"etcdserver: request is too large"}, text: "A write is larger than --max-request-bytes, by default 1.5 MiB.", next: "Store less in one request, or raise that flag on all members."},
	{phrases: []string{"message larger than max"}, general: true, text: "A message exceeds a size limit of gRPC, in the client or in etcd.", next: "For a read, use pages or raise the client's receive limit. For a write, send less, or raise its send limit and --max-request-bytes."},
	{phrases: []string{"too many operations in txn request"}, text: "A transaction has more operations than --max-txn-ops, by default 128.", next: "Split it, or raise that flag on all members."},
	{phrases: []string{"requested lease not found"}, text: "A lease expired or was revoked before its client used it, and its keys are gone. The client was paused or cut off, or etcd stalled."},
	{phrases: []string{"invalid auth token", "revision of auth store is old", "failed to parse a JWT token", "deleted a simple token"}, text: "The client's token has expired (--auth-token-ttl, by default after 300 s without use), or is from before a restart or a change of users. That does no harm if the client logs in again.", next: "If the client keeps failing, restart it. Each member counts that time for itself, so a client that changes between members meets this more often. To see it less, raise --auth-token-ttl."},
	{phrases: []string{"CommonName of client sending a request against gateway"}, text: "Authentication is on, and the gRPC gateway refuses a client certificate that has a common name (CN). etcdctl does not use the gateway, and so works with it.", next: "Give this client a certificate whose subject has no CN, and a user with a password."},
	{phrases: []string{"user name is empty", "authentication failed, invalid user ID or password", "etcdserver: authentication failed"}, text: "Authentication is on, and the client sent no user, or a wrong name or password.", next: "Correct the client's user and password."},
	{phrases: []string{"etcdserver: permission denied", "auth: permission denied"}, text: "The user has no role that allows this request.", next: "Compare the key with the user's roles: etcdctl user get USER, etcdctl role get ROLE."},
	{phrases: []string{"authentication is not enabled"}, harmless: true, text: "The client has a password, but etcd asks for none.", next: "If etcd should ask for one, enable authentication."},
	{phrases: []string{"rpc not supported for learner"}, text: "The client talks to a learner, which serves almost no requests.", next: "Take it out of the client's endpoints, or promote it.", runbook: "EtcdLearnerStuck"},
	{phrases: []string{"too many learner members", "can only promote a learner member"}, text: "A learner has to catch up and be promoted, once, before the next member can join.", runbook: "EtcdLearnerStuck"},
	{phrases: []string{"etcdserver: unhealthy cluster", "not enough started members"}, text: "etcd refused a change of members that would endanger the quorum: a member is down or has only just connected.", runbook: "EtcdMemberDown"},
	{phrases: []string{"Peer URLs already exists", "member ID already exist"}, text: "The cluster already has a member with that address.", next: "Remove the old member before you add it again.", runbook: replaceSteps},
	{phrases: []string{"etcdserver: member not found"}, text: "No member has that ID: it was removed already, or the ID is not the hexadecimal one of the member list.", next: "Look it up with etcdctl member list."},
	{phrases: []string{"member URLs are invalid"}, text: "A peer URL is malformed.", next: "Write it with scheme and port, and without a path, as in https://10.0.0.4:2380."},
	{phrases: []string{"cluster ID mismatch"}, text: "A member has the data of another cluster, as after a restore or a new start of only some members.", runbook: "EtcdClusterIDMismatch"},
	{phrases: []string{"bad leader transferee"}, text: "The leadership can only go to a voting member, named by its ID.", next: "Look it up with etcdctl member list."},
	{phrases: []string{"etcdserver: not capable"}, text: "The members have not yet agreed on a version, because one is unreachable or too old.", runbook: "EtcdVersionSkew"},
	{phrases: []string{"downgrade target version", "not found during downgrade", "downgrade job"}, text: "A downgrade goes to the minor version before the cluster's, written as 3.5, and only one can be open.", runbook: "EtcdDowngradeOpen"},
	{phrases: []string{"root user does not"}, text: "Authentication can only be turned on with a user root that has the role root.", next: "Run etcdctl user add root and etcdctl user grant-role root root first."},
	{phrases: []string{"invalid auth management"}, text: "While authentication is on, the user root and its role cannot be removed.", next: "Turn authentication off first."},
	{phrases: []string{"etcdserver: watch canceled", "etcdserver: request canceled"}, harmless: true, text: "The client ended a request or a watch, or its connection was closed.", next: "Nothing, unless that client also reports timeouts."},
	{phrases: []string{"unknown service etcdserverpb"}, text: "The server speaks gRPC, but lacks that part of etcd's API: it is another program, or an imitation such as kine.", next: "Check the address and the port."},
	{phrases: []string{"404 page not found", "404 Not Found"}, general: true, text: "The client asked for an HTTP path that etcd does not serve: the v2 API, which is off by default since 3.4 and gone in 3.6, /v3alpha, or the gRPC gateway while that is off.", next: "Make the client use /v3, and check enable-grpc-gateway."},
	{phrases: []string{"etcdserver: server stopped"}, text: "The member was shutting down.", runbook: "EtcdMemberRestarting"},

	{phrases: []string{"Server.Serve failed to create ServerTransport"}, harmless: true, text: "A client closed its connection before its first request, as port checks and clients that give up do.", next: "Nothing, unless a client cannot connect: then check http:// or https://."},
	{phrases: []string{"not a member of the etcd cluster"}, text: "k3s or RKE2 does not find this server with its name and peer URL in etcd's member list: its address or name has changed, or it was removed.", next: "Compare the list after \"Found\" with what follows \"expect\". If only the address differs, give the server the listed one again; with IPv4 and IPv6, check the order in node-ip.", runbook: "platforms#k3s-and-rke2"},
	{phrases: []string{"Error: unhealthy cluster"}, text: "etcdctl endpoint health prints this if any of its endpoints fails. The cluster may well have a quorum."},
	{phrases: []string{"failed to receive watch request", "failed to receive lease keepalive request"}, harmless: true, text: "A client ended a stream, or its connection was closed. etcd counts that as Unavailable, which trips some alerts of its mixin.", next: "Nothing, unless that client reports errors."},
	{phrases: []string{`"curl": executable file not found`, `\"curl\": executable file not found`}, text: "A health check calls curl, which the image does not have. etcd's own images have neither curl nor a shell, so the check fails whether or not etcd is well.", next: "Use etcdctl endpoint health as the check, and see whether it passes.", runbook: "tasks#health-checks"},
	{phrases: []string{"curl: not found"}, withoutLog: true, text: "A script calls curl, which is not installed. If that is a health check, it fails whether or not etcd is well.", next: "Use etcdctl endpoint health as the check, and see whether it passes.", runbook: "tasks#health-checks"},
	{phrases: []string{"Slow etcd operation"}, text: "A request of the client took long. That does not say why."},
	{phrases: []string{"leaderelection lost", "leader election lost", "failed to renew lease"}, text: "A controller of Kubernetes could not renew its lease through the API server in time, and exits. That is its own election, not etcd's, but a slow etcd is the usual reason.", runbook: "EtcdWALFsyncSlow"},
	{phrases: []string{"certificate has expired", "expired certificate"}, general: true, text: "A certificate has expired, or a clock is wrong.", next: "Check the dates of the certificates on both sides.", runbook: "EtcdCertificateExpiring"},
	{phrases: []string{"didn't provide a certificate"}, text: "A connection came without a certificate. Port checks do that, also that of diagnose, and then it is harmless.", next: "Only if a client at that address fails, give it a certificate. A probe that cannot have one should use the port of --listen-metrics-urls."},
	{phrases: []string{"x509: ", "tls: bad certificate", "tls: certificate required", "tls: unknown certificate"}, general: true, text: "One side did not accept the certificate of the other, or got none.", next: "Check the client's CA, certificate and key, and that etcd's certificate names the address."},
	{phrases: []string{"does not look like a TLS handshake", "error reading server preface", "HTTP response to HTTPS client"}, general: true, text: "The connection ended before any request, usually because only one side uses TLS.", next: "Check http:// or https://, the port and the client's certificate."},
	{phrases: []string{"connection refused", "Connection refused"}, general: true, text: "Nothing listens at that address: the member is down, or the address is wrong.", runbook: "EtcdMemberDown"},
	{phrases: []string{"no such host", "no route to host", "i/o timeout"}, general: true, text: "The address cannot be resolved or does not answer.", runbook: "EtcdClusterUnreachable"},
	{phrases: []string{"no healthy etcd endpoint", "No more machines in the cluster", "Etcd is not responding properly", "all endpoints failed", "failed to get list of machines"}, general: true, text: "The client has given up on all of its endpoints for now. That does not say why: look at its errors just before."},
	{phrases: []string{"quorum check failed", "since last heartbeat update"}, text: "This is Cilium's own check, which waits for a change of its heartbeat key. It does not show that etcd has lost its quorum.", next: "If diagnose finds etcd healthy, restart that agent; if all agents report it, check cilium-operator or clustermesh-apiserver, which write the key."},
	{phrases: []string{"too_many_pings"}, general: true, text: "The client sends keepalives more often than --grpc-keepalive-min-time allows.", next: "Lengthen the client's keepalive interval."},
	{phrases: []string{"context deadline exceeded", "DeadlineExceeded"}, general: true, text: "The client gave up waiting. That does not say why: etcd is unreachable, has no quorum or is slow, or TLS failed."},
	{phrases: []string{"context canceled", "client connection is closing"}, general: true, harmless: true, text: "The client ended a request or a watch itself.", next: "Nothing, unless that client also reports timeouts."},
	{phrases: []string{"transport is closing", "connection reset by peer", "error reading from server"}, general: true, text: "The connection was closed. If that happens every time, probably only one side uses TLS; if now and then, a member restarted or a proxy closed it.", next: "Check http:// or https:// and the port. The log of etcd for the same time says which it is."},

	{phrases: []string{"failed to lock file"}, harmless: true, text: "An old WAL file is still needed, and is deleted after the next snapshot.", next: "Nothing, unless the disk fills up."},
	{phrases: []string{"failed to update storage version"}, harmless: true, text: "The member could not record its storage version yet, and tries again.", next: "Nothing, unless it goes on for minutes.", runbook: "EtcdVersionSkew"},
	{phrases: []string{"simple token is not cryptographically signed"}, harmless: true, text: "etcd uses its default kind of token.", next: "With authentication, consider --auth-token=jwt."},
	{phrases: []string{"Running http and grpc server on single port"}, harmless: true, text: "HTTP and gRPC share a port, as by default.", next: "Under heavy load, consider --listen-client-http-urls."},
	{phrases: []string{"no data-dir provided", "'data-dir' was empty"}, harmless: true, text: "The data directory is the default one, below the working directory.", next: "Set --data-dir if the data must last."},
	{phrases: []string{"environment variables will be ignored"}, harmless: true, text: "etcd reads a configuration file, and so ignores all other flags and variables.", next: "If a setting has no effect, put it into the file."},
	{phrases: []string{"Kine available", "Configuring sqlite3"}, withoutLog: true, text: "This server keeps its data in SQLite or another SQL database, through kine. There is no etcd, so it has no metrics, and alerts about it are false.", next: "Turn off the job that scrapes etcd, or move the server to etcd.", runbook: "platforms#k3s-and-rke2"},
	{phrases: []string{".crt: no such file", ".key: no such file", ".pem: no such file"}, general: true, text: "A certificate or key is not at that path.", next: "Look up the files of your platform. In a container, check that their directory is mounted.", runbook: "platforms"},
	{phrases: []string{"use default name"}, harmless: true, text: "The member has no name of its own.", next: "In a cluster, set --name."},
	{phrases: []string{"recommended permission is"}, harmless: true, text: "Other users can enter the data directory.", next: "Set its mode to 700."},
	{phrases: []string{"apply request took too long", "slow fdatasync"}, alone: true, text: "The member was slow. One line does not say why.", next: "Give explain the whole log of the members.", runbook: "EtcdSlowApplies"},
	{phrases: []string{"desc = etcdserver: ", "Error: etcdserver: ", `"etcdserver: `, "'etcdserver: "}, text: "etcd answered, and refused the request for the reason in that line.", next: "Correct the request."},
}

// plainScrape is a request without TLS to a port that requires it.
var plainScrape = meaning{
	text: "Metrics were requested with http://, and the connection was closed without an answer: that port probably requires TLS.",
	next: "Use https:// with a client certificate, or the port of --listen-metrics-urls, which is 2381 on kubeadm. See \"Prometheus cannot scrape etcd\" in the manual's troubleshooting.",
}

// portCheck is a connection that ends before its handshake.
var portCheck = meaning{harmless: true, text: "A connection was closed before a TLS handshake was complete, as port checks and load balancers do.", next: "Nothing, unless a client at that address cannot connect."}

// endedHandshake is like portCheck, but the line has a server name, which only a client of TLS sends.
var endedHandshake = meaning{
	text: "TLS had begun, as the server name shows, and the client closed the connection during the handshake. Probes do that, and so do clients that give up or do not accept etcd's certificate.",
	next: "It does no harm to etcd. Find the client at that address, which for 127.0.0.1 is on the same host or in the same pod, and see whether it reports errors.",
}

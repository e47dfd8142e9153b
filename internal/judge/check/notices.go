package check

// Notices groups the etcd warnings that are usually harmless. As with ClientErrors, each check's Meaning is
// also the text of its findings.
const Notices Subject = "Warnings of etcd"

// IDs of etcd's usually harmless warnings.
const (
	ClosedBeforeRequest   ID = "closed_before_request"
	StreamEnded           ID = "stream_ended"
	NoClientCertificate   ID = "no_client_certificate"
	WALStillNeeded        ID = "wal_still_needed"
	StorageVersionPending ID = "storage_version_pending"
	SimpleTokens          ID = "simple_tokens"
	SharedPort            ID = "shared_port"
	DefaultDataDir        ID = "default_data_dir"
	ConfigFileOverrides   ID = "config_file_overrides"
	DefaultName           ID = "default_name"
	DataDirOpen           ID = "data_dir_open"
	SlowLine              ID = "slow_line"
	PortChecked           ID = "port_checked"
	HandshakeEnded        ID = "handshake_ended"
)

var notices = subject{name: Notices, checks: logOnlyChecks([]Check{
	{
		ID:      ClosedBeforeRequest,
		Meaning: "A client closed its connection before its first request, as port checks and clients that give up do.",
		Steps:   fixedStep("No action is needed unless a client cannot connect. In that case, check the scheme (http:// or https://)."),
	},
	{
		ID: StreamEnded,
		Meaning: "A client ended a stream, or its connection was closed. " +
			"etcd counts that as Unavailable, which trips some alerts in the etcd mixin.",
		Steps: fixedStep("No action is needed unless that client reports errors."),
	},
	{
		ID:      NoClientCertificate,
		Meaning: "A client connected without a certificate. This is harmless if it was a port check, such as the one that diagnose makes.",
		Steps: fixedStep("Give the client at that address a certificate only if it is failing. " +
			"A probe that cannot present one should use the --listen-metrics-urls port."),
	},
	{
		ID:      WALStillNeeded,
		Meaning: "An old WAL file is still needed and will be deleted after the next snapshot.",
		Steps:   fixedStep("No action is needed unless the disk fills up."),
	},
	{
		ID: StorageVersionPending, Runbook: "EtcdVersionSkew",
		Meaning: "The member could not record its storage version yet and will retry.",
		Steps:   fixedStep("No action is needed unless this continues for minutes."),
	},
	{
		ID:      SimpleTokens,
		Meaning: "etcd is using its default token type.",
		Steps:   fixedStep("If authentication is enabled, consider --auth-token=jwt."),
	},
	{
		ID:      SharedPort,
		Meaning: "HTTP and gRPC share a port, which is the default.",
		Steps:   fixedStep("Under heavy load, consider --listen-client-http-urls. Health checks, scrapes and gateway clients must then use that port."),
	},
	{
		ID: DefaultDataDir,
		Meaning: "The member is using the default data directory, under its working directory. " +
			"It starts without its data if that directory or its name changes, or if its container is recreated without a volume there.",
		Steps: fixedStep("If the data must persist, stop the member, move that directory, and set --data-dir to it. " +
			"If you only change the setting, the member starts empty."),
	},
	{
		ID:      ConfigFileOverrides,
		Meaning: "etcd is using a configuration file, so it ignores all other flags and environment variables.",
		Steps:   fixedStep("If a setting has no effect, put it into the file."),
	},
	{
		ID:      DefaultName,
		Meaning: "The member is using the default name.",
		Steps:   fixedStep("In a cluster, set --name. Without --data-dir, that also changes the directory in which etcd looks for its data."),
	},
	{
		ID:      DataDirOpen,
		Meaning: "Other users can access the data directory.",
		Steps:   fixedStep("If etcd's user owns the directory, set its mode to 700."),
	},
	{
		ID: SlowLine, Runbook: "EtcdSlowApplies",
		Meaning: "The member was slow. A single line does not show why.",
		Steps:   fixedStep("Run explain on the members' complete logs."),
	},
	{
		ID:      PortChecked,
		Meaning: "A connection was closed before a TLS handshake was complete, which is typical of port checks and load balancers.",
		Steps:   fixedStep("No action is needed unless a client at that address cannot connect."),
	},
	{
		ID: HandshakeEnded,
		Meaning: "The client closed the connection during the TLS handshake, after sending a server name. " +
			"Probes do that, and so do clients that give up or do not accept etcd's certificate.",
		Steps: fixedStep("This is harmless to etcd. " +
			"Find the client at that address (127.0.0.1 means the same host or pod) and check whether it reports errors."),
	},
})}

package check

// Notices is about the warnings of etcd that rarely matter. As with ClientErrors, the Meaning of an
// entry is also the text of its findings.
const Notices Subject = "Warnings of etcd"

// The entries on warnings.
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

var notices = subject{name: Notices, checks: logged([]Check{
	{
		ID:      ClosedBeforeRequest,
		Meaning: "A client closed its connection before its first request, as port checks and clients that give up do.",
		Steps:   fixed("Nothing, unless a client cannot connect: then check http:// or https://."),
	},
	{
		ID:      StreamEnded,
		Meaning: "A client ended a stream, or its connection was closed. etcd counts that as Unavailable, which trips some alerts of its mixin.",
		Steps:   fixed("Nothing, unless that client reports errors."),
	},
	{
		ID:      NoClientCertificate,
		Meaning: "A connection came without a certificate. Port checks do that, also that of diagnose, and then it is harmless.",
		Steps: fixed("Only if a client at that address fails, give it a certificate. A probe that cannot have one should use the port of " +
			"--listen-metrics-urls."),
	},
	{
		ID:      WALStillNeeded,
		Meaning: "An old WAL file is still needed, and is deleted after the next snapshot.",
		Steps:   fixed("Nothing, unless the disk fills up."),
	},
	{
		ID: StorageVersionPending, Runbook: "EtcdVersionSkew",
		Meaning: "The member could not record its storage version yet, and tries again.",
		Steps:   fixed("Nothing, unless it goes on for minutes."),
	},
	{
		ID:      SimpleTokens,
		Meaning: "etcd uses its default kind of token.",
		Steps:   fixed("With authentication, consider --auth-token=jwt."),
	},
	{
		ID:      SharedPort,
		Meaning: "HTTP and gRPC share a port, as by default.",
		Steps:   fixed("Under heavy load, consider --listen-client-http-urls. Health checks, scrapes and clients of the gateway must then use that port."),
	},
	{
		ID:      DefaultDataDir,
		Meaning: "The data directory is the default one, below the working directory.",
		Steps:   fixed("If the data must last, stop the member, move that directory, and set --data-dir to it. With only the flag, it starts empty."),
	},
	{
		ID:      ConfigFileOverrides,
		Meaning: "etcd reads a configuration file, and so ignores all other flags and variables.",
		Steps:   fixed("If a setting has no effect, put it into the file."),
	},
	{
		ID:      DefaultName,
		Meaning: "The member has no name of its own.",
		Steps:   fixed("In a cluster, set --name. Without --data-dir, that also changes the directory in which etcd looks for its data."),
	},
	{
		ID:      DataDirOpen,
		Meaning: "Other users can enter the data directory.",
		Steps:   fixed("If the user of etcd owns it, set its mode to 700."),
	},
	{
		ID: SlowLine, Runbook: "EtcdSlowApplies",
		Meaning: "The member was slow. One line does not say why.",
		Steps:   fixed("Give explain the whole log of the members."),
	},
	{
		ID:      PortChecked,
		Meaning: "A connection was closed before a TLS handshake was complete, as port checks and load balancers do.",
		Steps:   fixed("Nothing, unless a client at that address cannot connect."),
	},
	{
		ID: HandshakeEnded,
		Meaning: "TLS had begun, as the server name shows, and the client closed the connection during the handshake. Probes do that, and so do " +
			"clients that give up or do not accept etcd's certificate.",
		Steps: fixed("It does no harm to etcd. Find the client at that address, which for 127.0.0.1 is on the same host or in the same pod, and " +
			"see whether it reports errors."),
	},
})}

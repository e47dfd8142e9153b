package check

// Settings groups the errors in flags, environment variables and the configuration file that prevent etcd
// from starting.
const Settings Subject = "Settings that etcd rejects"

// IDs of the settings checks.
const (
	FlagUnknown          ID = "flag_unknown"
	SettingInvalid       ID = "setting_invalid"
	SettingsConflict     ID = "settings_conflict"
	VariableConflicts    ID = "variable_conflicts"
	ConfigFileUnreadable ID = "config_file_unreadable"
	InitialClusterWrong  ID = "initial_cluster_wrong"
	URLInvalid           ID = "url_invalid"
	AddressNotOfHost     ID = "address_not_of_host"
	TimingInvalid        ID = "timing_invalid"
	LoggingInvalid       ID = "logging_invalid"
	TLSSettingsInvalid   ID = "tls_settings_invalid"
	CertificateFiles     ID = "certificate_files"
	TokenSettingsInvalid ID = "token_settings_invalid"
)

const showFlags = "etcd --help"

var settings = subject{name: Settings, checks: fatalChecks(0, "EtcdMemberDown", []Check{
	{
		ID: FlagUnknown, Meaning: "A member was started with a flag that its version does not support.",
		Steps: fixedStep("Remove or rename the flag; newer releases drop flags that begin with --experimental. "+
			"etcd reports only the first such flag, so check the others too. "+
			"Put the value of a boolean flag after =, not after a space. This lists the valid flags:", showFlags),
	},
	{
		ID: SettingInvalid, Meaning: "One of a member's settings has a value that etcd does not accept.",
		Steps: fixedStep("Correct the setting in that line, which may be a flag, an ETCD_... variable or a key in the configuration file. "+
			"This lists the valid values:", showFlags),
	},
	{
		ID: SettingsConflict, Meaning: "A member has mutually exclusive settings, or lacks a setting that another one requires.",
		Steps: fixedStep("Remove or add one of the settings in that line. Look for them in the flags and the ETCD_... variables."),
	},
	{
		ID: VariableConflicts, Meaning: "One of a member's settings is given both as a flag and as an environment variable.",
		Steps: fixedStep("Remove the flag or the variable in that line. If they differ, keep the value that the member has been running with. " +
			"A unit often reads variables from an environment file."),
	},
	{
		ID: ConfigFileUnreadable, Meaning: "A member's configuration file is missing or is not the YAML that etcd expects.",
		Steps: fixedStep("Check the --config-file path and the file's syntax. A list of URLs is one comma-separated string. " +
			"Durations are numbers: milliseconds for heartbeat-interval and election-timeout, and nanoseconds in place of values such as 5s."),
	},
	{
		ID: InitialClusterWrong, Meaning: "A member's --initial-cluster does not match its name or peer URLs.", Traits: AboutJoining,
		Steps: fixedStep("List each member once in --initial-cluster. " +
			"This member's entry must exactly match its --name and --initial-advertise-peer-urls, and the host names must resolve."),
	},
	{
		ID: URLInvalid, Meaning: "A URL in a member's settings is missing or malformed.",
		Steps: fixedStep("Write each URL with a scheme and a port but no path, as in https://10.0.0.4:2379. " +
			"Listen URLs need an IP address or localhost, and --listen-client-urls needs --advertise-client-urls."),
	},
	{
		ID: AddressNotOfHost, Meaning: "A member is configured to listen on an address that its host does not have.", Runbook: newAddressRunbook,
		Steps: fixedStep("If the address is assigned late during boot, start etcd after the network is up. "+
			"If it has changed, replace it in --listen-peer-urls, --listen-client-urls, --listen-metrics-urls, --advertise-client-urls, "+
			"--initial-advertise-peer-urls and --initial-cluster, in the certificates, and in the member list with `ctl member update`. "+
			"This shows the host's addresses:",
			"ip -brief address"),
	},
	{
		ID: TimingInvalid, Meaning: "A member's heartbeat interval and election timeout are out of range.",
		Steps: fixedStep("Set both in milliseconds, with the same values on all members. " +
			"--election-timeout must be at least five times --heartbeat-interval and at most 50000."),
	},
	{
		ID: LoggingInvalid, Meaning: "A member cannot set up logging.",
		Steps: fixedStep("Correct --logger, --log-outputs or the log rotation settings as that line indicates. " +
			"Without these settings, etcd logs to standard error."),
	},
	{
		ID: TLSSettingsInvalid, Meaning: "A member's TLS versions, cipher suites or allowed names are invalid.",
		Steps: fixedStep("Correct the setting in that line. The valid versions are TLS1.2 and TLS1.3. " +
			"Cipher suites use Go's names and apply only to TLS1.2. You can allow either common names or host names, but not both."),
	},
	{
		ID: CertificateFiles, Meaning: "A member cannot load or create its certificate or key.", Runbook: "EtcdCertificateExpiring",
		Steps: fixedStep("Check that --cert-file, --key-file, --peer-cert-file and --peer-key-file are set, and that the files exist and match. " +
			"In a configuration file, the keys are cert-file and key-file, under both client-transport-security and peer-transport-security."),
	},
	{
		ID: TokenSettingsInvalid, Meaning: "A member's --auth-token is invalid.",
		Steps: fixedStep("Set --auth-token to simple, or to jwt with a sign-method and matching pub-key and priv-key files."),
	},
})}

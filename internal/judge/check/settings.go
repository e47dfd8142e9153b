package check

// Settings is about the flags, variables and configuration file with which etcd does not start.
const Settings Subject = "Settings that etcd rejects"

// The entries on the settings of a member.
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

var settings = subject{name: Settings, checks: stopping(0, "EtcdMemberDown", []Check{
	{
		ID: FlagUnknown, Meaning: "A member is started with a flag that its version does not have.",
		Steps: fixed("Remove or rename the flag; releases drop those that begin with --experimental. "+
			"Write the value of a switch after =, not after a space. This lists the valid ones:", showFlags),
	},
	{
		ID: SettingInvalid, Meaning: "A setting of a member has a value that etcd does not accept.",
		Steps: fixed("Correct the setting in that line, which may be a flag, a variable ETCD_... or a key of the file. This lists the values:", showFlags),
	},
	{
		ID: SettingsConflict, Meaning: "A member has settings that exclude each other, or lacks one that another needs.",
		Steps: fixed("Remove or add one of the settings in that line. Look for them in the flags and in the variables ETCD_..."),
	},
	{
		ID: VariableConflicts, Meaning: "A setting of a member is both a flag and an environment variable.",
		Steps: fixed("Remove the flag or the variable in that line. If they differ, keep the value with which the member has run. " +
			"A unit often reads variables from a file."),
	},
	{
		ID: ConfigFileUnreadable, Meaning: "The configuration file of a member is missing, or is not the YAML that etcd expects.",
		Steps: fixed("Check the path of --config-file, and the syntax of the file. URLs are one string with commas. " +
			"Times are numbers: milliseconds for heartbeat-interval and election-timeout, and nanoseconds in place of values such as 5s."),
	},
	{
		ID: InitialClusterWrong, Meaning: "The --initial-cluster of a member does not fit its name or its peer URLs.",
		Steps: fixed("List each member once in --initial-cluster, and this one with exactly its --name and --initial-advertise-peer-urls. " +
			"Host names in them must resolve."),
	},
	{
		ID: URLInvalid, Meaning: "A URL in the settings of a member is missing or malformed.",
		Steps: fixed("Write each URL with scheme and port, and without a path, as in https://10.0.0.4:2379. Those to listen on need an IP address " +
			"or localhost, and --listen-client-urls needs --advertise-client-urls."),
	},
	{
		ID: AddressNotOfHost, Meaning: "A member is to listen on an address that its host does not have.", Runbook: newAddress,
		Steps: fixed("Compare its --listen- flags with the addresses of its host. If the address only comes late, start etcd after the network:",
			"ip -brief address"),
	},
	{
		ID: TimingInvalid, Meaning: "The heartbeat interval and the election timeout of a member are out of range.",
		Steps: fixed("Set both in milliseconds, alike on all members: --election-timeout to at least five times --heartbeat-interval, and at most 50000."),
	},
	{
		ID: LoggingInvalid, Meaning: "A member cannot set up its log.",
		Steps: fixed("Correct --logger, --log-outputs or the rotation as that line says. Without these settings, etcd logs to standard error."),
	},
	{
		ID: TLSSettingsInvalid, Meaning: "The TLS versions, cipher suites or allowed names of a member are invalid.",
		Steps: fixed("Correct the setting in that line. The versions are TLS1.2 and TLS1.3, cipher suites have Go's names and are only for TLS1.2, " +
			"and either common names or host names can be allowed."),
	},
	{
		ID: CertificateFiles, Meaning: "A member cannot load or create its certificate or key.", Runbook: "EtcdCertificateExpiring",
		Steps: fixed("Check that the files of --cert-file, --key-file and their --peer- forms are set, exist and belong together. " +
			"In a configuration file, they are cert-file and key-file, both below client-transport-security and below peer-transport-security."),
	},
	{
		ID: TokenSettingsInvalid, Meaning: "The --auth-token of a member is invalid.",
		Steps: fixed("Set --auth-token to simple, or to jwt with sign-method and with files in pub-key and priv-key that fit that method."),
	},
})}

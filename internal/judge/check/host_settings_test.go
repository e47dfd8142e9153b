package check_test

import (
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var settingCases = hostCases{
	check.DefinitionInvalid: {
		{name: "a fatal flaw", given: flawed(host.Flaw{Fatal: true}), finds: critical, says: "Correct etcd.service:3."},
		{
			name: "with its own remedy", given: flawed(host.Flaw{Fatal: true, Mend: "Create the user."}), finds: critical,
			says: "Create the user.",
		},
		{
			name: "while it runs", given: all(running, flawed(host.Flaw{Fatal: true})), finds: warning,
			says: "will fail at its next start",
		},
		{name: "a line that is passed over", given: flawed(host.Flaw{}), also: "warning setting_ignored"},
	},
	check.SecondManifest: {
		{name: "a copy", given: twin, finds: critical, says: "mv '/manifests/etcd copy.yaml'"},
		{name: "while it runs", given: all(running, twin), finds: warning},
		{name: "one manifest", given: func(s *scene) { s.Definition = "/manifests/etcd.yaml" }},
	},
	check.FlagUnknown: {
		{
			name: "misspelt", given: flags("--quota-backend-byte=1"), finds: critical,
			says: "(etcd.service:14); the closest match is --quota-backend-bytes",
		},
		{name: "spelt right", given: flags("--quota-backend-bytes=1")},
		{name: "with one dash", given: flags("-quota-backend-bytes", "1")},
		{name: "removed in 3.6", given: flags("--enable-v2"), finds: critical, says: "3.4 and 3.5"},
		{name: "still in 3.5", given: all(neverStarted, release("3.5.21"), flags("--enable-v2"))},
		{name: "in some release, and its own is unknown", given: all(release(""), flags("--enable-v2"))},
		{
			name: "no longer experimental", given: all(release("3.7.0"), flags("--experimental-compaction-batch-limit=1")),
			finds: critical, says: "it is now called --compaction-batch-limit",
		},
		{
			name: "now a feature gate", given: all(release("3.7.0"), flags("--experimental-initial-corrupt-check")),
			finds: critical, says: "--feature-gates",
		},
		{name: "a release after those that we know", given: all(release("3.99.0"), flags("--novel=1"))},
		{
			name: "only the old binary has accepted it", given: all(release("3.5.21"), flags("--enable-v2"), running, release("3.6.4")),
			finds: warning, says: "will fail at its next start",
		},
		{
			name: "only the status shows the old binary", given: all(release(""), flags("--enable-v2"), running, release("3.6.4")),
			finds: warning, says: "will fail at its next start",
		},
		{name: "an earlier patch release has accepted it", given: all(flags("--novel=1"), running, release("3.6.5"))},
		{name: "an unknown gate since the start", given: all(running, flags("--feature-gates=Novel=true")), finds: warning, also: "warning settings_changed"},
		{name: "the process has accepted it", given: all(flags("--novel=1"), running)},
		{
			name: "added since the start", given: all(running, flags("--novel=1")), finds: warning,
			says: "will fail at its next start",
		},
		{
			name:  "generated from a file that has changed",
			given: all(flags("--novel=1"), func(s *scene) { s.Outdated = true }), finds: critical,
			says: "may be kept from starting: at its last start",
		},
		{name: "a backslash too many", given: flags("Restart=always"), finds: critical, says: "Remove the backslash"},
		{name: "a space after a switch", given: flags("--client-cert-auth", "true"), finds: critical, says: "Join them with ="},
		{name: "a stray word", given: flags("stray"), finds: critical, says: `is not a flag: "stray"`},
		{name: "a stray part of a secret", given: flags("--initial-cluster-token=a", secret), finds: critical},
		{
			name: "flag and secret in one argument", given: flags("--initial-cluster-token " + secret), finds: critical,
			says: "has a space before its value",
		},
		{name: "arguments from a variable", given: flags("$ARGS")},
		{name: "a name that is known only at the start", given: flags("--$NAME=1")},
		{name: "a script may pass on others", given: all(flags("--novel=1"), func(s *scene) { s.Settings.Presumed = true })},
		{name: "a later 3.4 has it", given: all(neverStarted, release("3.4"), flags("--tls-min-version=TLS1.2"))},
		{name: "an unknown gate", given: flags("--feature-gates=Novel=true"), finds: critical, says: "may be kept from starting"},
		{name: "a known gate", given: flags("--feature-gates=InitialCorruptCheck=true")},
		{name: "a gate that the process has accepted", given: all(flags("--feature-gates=Novel=true"), running)},
	},
	check.VariableConflicts: {
		{
			name: "both", given: variables("ETCD_NAME=m1"), finds: critical,
			says: "--name (etcd.service:1) and ETCD_NAME (etcd.env:1)",
		},
		{name: "only the variable", given: all(without("name"), variables("ETCD_NAME=m1"))},
		{name: "a variable of etcdctl", given: variables("ETCDCTL_NAME=m1")},
		{name: "both beside a file", given: all(configFile(""), flags("--name=m1"), variables("ETCD_NAME=m1"))},
	},
	check.ConfigFileUnreadable: {
		{
			name: "missing", given: all(configFile(""), file("config-file", missing)), finds: critical,
			says: "/etc/etcd/config-file",
		},
		{name: "indented with a tab", given: configFile("a:\n\tb: c"), finds: critical, says: "not valid YAML"},
		{name: "indented with spaces", given: configFile("client-transport-security:\n  auto-tls: true")},
		{name: "only we cannot read it", given: all(configFile(""), file("config-file", unchecked))},
	},
	check.SettingIgnored: {
		{
			name: "a misspelt variable", given: variables("ETCD_LOG_LEVL=info"), finds: warning,
			says: "the closest match is ETCD_LOG_LEVEL",
		},
		{name: "an empty one", given: variables("ETCD_LOG_LEVL=")},
		{name: "a variable of a script", given: variables("ETCD_DAEMON_USER=etcd")},
		{name: "a misspelt key", given: configFile("log-levl: info"), finds: warning, says: "the closest match is log-level"},
		{name: "a key of a later release", given: all(release("3.99.0"), configFile("novel: 1"))},
		{
			name: "a key outside its section", given: configFile("cert-file: /a"), finds: warning,
			says: "client-transport-security",
		},
		{
			name: "a flag beside a file", given: all(configFile(""), flags("--log-level=debug")), finds: warning,
			says: "ignores --log-level",
		},
		{
			name: "a directory beside a file", given: all(configFile(""), flags("--data-dir=/new")), finds: warning,
			says: "leaves the data in /var/lib/etcd behind",
		},
		{name: "a misspelt directory", given: variables("ETCD_DATADIR=/new"), finds: warning, says: "leaves the data in /var/lib/etcd behind"},
		{name: "the same before the first start", given: all(neverStarted, variables("ETCD_DATADIR=/new")), finds: warning, says: "[Correct"},
		{name: "a forced start beside a file", given: all(configFile(""), flags("--force-new-cluster")), finds: warning, says: "Do not write"},
		{name: "the file has the same", given: all(configFile("log-level: debug"), flags("--log-level=debug"))},
	},
	check.SettingsChanged: {
		{name: "added", given: all(running, flags("--log-level=debug")), finds: warning, says: "is running without it"},
		{
			name: "changed", given: all(flags("--log-level=info"), running, flags("--log-level=debug")), finds: warning,
			says: `is running with "info"`,
		},
		{
			name: "removed", given: all(flags("--log-level=info"), running, without("log-level")), finds: warning,
			says: "no longer contains",
		},
		{
			name:  "a secret",
			given: all(flags("--auth-token=simple,a="+secret), running, flags("--auth-token=simple,b="+secret)),
			finds: warning, says: "systemctl restart",
		},
		{
			name: "a newer file", given: all(configFile(""), running, func(s *scene) { s.Process.FileChanged = true }),
			finds: warning, says: "has changed since the member started",
		},
		{name: "another directory", given: all(running, flags("--data-dir=/new")), finds: warning, says: "Do not just restart"},
		{name: "another one for the log", given: all(running, flags("--wal-dir=/new")), finds: warning, says: "Do not just restart"},
		{name: "moved to a variable", given: all(running, without("name"), variables("ETCD_NAME=m1"))},
		{name: "the state after the first start", given: all(flags("--initial-cluster-state=new"), running, flags("--initial-cluster-state=existing"))},
		{name: "one more initial member", given: all(running, flags("--initial-cluster=m1="+peerURL+twoPeers+",m4=https://m4:2380"))},
		{name: "the initial token is removed", given: all(flags("--initial-cluster-token=a"), running, without("initial-cluster-token"))},
		{name: "a default is removed", given: all(flags("--heartbeat-interval=100"), running, without("heartbeat-interval"))},
		{name: "set to its default", given: all(running, flags("--heartbeat-interval=100"))},
		{name: "worked out at each start", given: all(running, flags("--name=$HOST"))},
		{name: "perhaps among unknown arguments", given: all(running, without("name"), flags("$ARGS"))},
	},
}

func flawed(f host.Flaw) hostChange {
	f.Origin, f.Text = host.Origin{File: "etcd.service", Line: 3}, "a line is wrong"
	return func(s *scene) { s.Flaws = []host.Flaw{f} }
}

func twin(s *scene) { s.Twins = []string{"/manifests/etcd copy.yaml"} }

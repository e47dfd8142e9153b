package check_test

import (
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var valueCases = hostCases{
	check.SettingInvalid: {
		{name: "a size with a unit", given: flags("--quota-backend-bytes=8GB"), finds: critical, says: "without a unit"},
		{name: "the same in a variable", given: variables("ETCD_QUOTA_BACKEND_BYTES=8GB"), finds: critical, says: "etcd.env:1"},
		{name: "overridden by a later variable", given: variables("ETCD_QUOTA_BACKEND_BYTES=8GB", "ETCD_QUOTA_BACKEND_BYTES=8")},
		{name: "known only at the start", given: flags("--quota-backend-bytes=$QUOTA")},
		{name: "a negative quota", given: flags("--quota-backend-bytes=-1")},
		{name: "a negative count", given: flags("--snapshot-count=-1"), finds: critical},
		{name: "no value", given: flags("--snapshot-count"), finds: critical, says: "has no value"},
		{name: "yes for a flag", given: flags("--enable-pprof=yes"), finds: critical, says: "true or false"},
		{
			name: "a version, which 3.4 takes for its switch --version", given: all(neverStarted, release("3.4"), variables("ETCD_VERSION=3.4.23")),
			finds: critical, says: "true or false",
		},
		{name: "a version, which later releases pass over", given: variables("ETCD_VERSION=3.6.4")},
		{name: "a variable that only some releases read", given: all(release(""), variables("ETCD_ENABLE_V2=yes"))},
		{name: "yes for a key", given: configFile("enable-pprof: yes")},
		{name: "a switch in quotes", given: configFile("enable-pprof: 'true'"), finds: critical, says: "without quotes"},
		{name: "a number in quotes", given: configFile("snapshot-count: '5'"), finds: critical, says: "without quotes"},
		{name: "a duration without a unit", given: flags("--grpc-keepalive-interval=5"), finds: critical, says: "such as 5s"},
		{name: "a duration for a flag", given: flags("--grpc-keepalive-interval=2h")},
		{name: "a duration for a key", given: configFile("grpc-keepalive-interval: 2h"), finds: critical, says: "nanoseconds"},
		{name: "a number for a string", given: configFile("auto-compaction-retention: 8"), finds: critical, says: "in quotes"},
		{name: "a string for a list", given: configFile("log-outputs: stderr"), finds: critical, says: "must be a list"},
		{name: "a list", given: configFile("log-outputs: [stderr]")},
		{
			name: "a list for a string", given: configFile("listen-peer-urls: ['http://localhost:2380']"), finds: critical,
			says: "single comma-separated string",
		},
		{name: "an unknown state", given: flags("--initial-cluster-state=old"), finds: critical, says: "new, existing"},
		{name: "a known state", given: flags("--initial-cluster-state=existing")},
		{name: "a retention in days", given: flags("--auto-compaction-retention=1d"), finds: critical},
		{name: "a retention in minutes", given: flags("--auto-compaction-retention=30m")},
		{name: "a gate without a value", given: flags("--feature-gates=InitialCorruptCheck"), finds: critical, says: "=true"},
	},
	check.URLInvalid: {
		{name: "no scheme", given: flags("--listen-peer-urls=localhost:2380"), finds: critical, says: "http://"},
		{name: "a slash at the end", given: flags("--listen-peer-urls=" + peerURL + "/"), finds: critical, says: "slash"},
		{
			name: "the second lacks its port", given: flags("--listen-peer-urls=" + peerURL + ",https://127.0.0.1"),
			finds: critical, says: "lacks its port",
		},
		{name: "a port too high", given: flags("--listen-metrics-urls=http://127.0.0.1:65536"), finds: critical},
		{name: "the highest port", given: flags("--listen-metrics-urls=http://127.0.0.1:65535")},
		{name: "only a port to listen at", given: flags("--listen-peer-urls=https://:2380"), finds: critical, says: "0.0.0.0"},
		{
			name: "only a port to advertise", given: flags("--advertise-client-urls=https://:2379"), finds: critical,
			says: "has no host",
		},
		{name: "a name to listen at", given: flags("--listen-client-urls=https://m1:2379"), finds: critical, says: "host name"},
		{name: "a name to advertise", given: flags("--advertise-client-urls=https://m1:2379")},
		{name: "localhost and a socket", given: flags("--listen-metrics-urls=http://localhost:2381,unix:///run/metrics")},
		{
			name: "nothing to advertise", given: without("advertise-client-urls"), finds: critical,
			says: "needs --advertise-client-urls",
		},
		{name: "the same in a file", given: configFile("listen-client-urls: http://localhost:2379")},
	},
	check.SettingsConflict: {
		{
			name: "a list and discovery", given: flags("--discovery-srv=example.invalid"), finds: critical,
			says: "are mutually exclusive",
		},
		{name: "only discovery", given: all(without("initial-cluster"), flags("--discovery-srv=example.invalid"))},
		{
			name:  "a retention without a mode in a file of 3.5",
			given: all(neverStarted, release("3.5.21"), configFile("auto-compaction-retention: 8h")), finds: critical,
			says: "auto-compaction-mode",
		},
		{name: "the same as a flag", given: all(neverStarted, release("3.5.21"), flags("--auto-compaction-retention=8h"))},
		{name: "the same in 3.6", given: configFile("auto-compaction-retention: 8h")},
		{name: "a plain number in a file of 3.5", given: all(neverStarted, release("3.5.21"), configFile("auto-compaction-retention: '8'"))},
	},
	check.TokenSettingsInvalid: {
		{name: "no method", given: flags("--auth-token=jwt,priv-key=" + secret), finds: critical, says: "sign-method"},
		{name: "no key", given: flags("--auth-token=jwt,sign-method=RS256"), finds: critical},
		{name: "both", given: flags("--auth-token=jwt,priv-key=/a,sign-method=RS256")},
		{name: "simple", given: flags("--auth-token=simple")},
	},
	check.TimingInvalid: {
		{name: "below five heartbeats", given: flags("--election-timeout=499"), finds: critical, says: "is 499"},
		{name: "five heartbeats", given: flags("--election-timeout=500")},
		{name: "the maximum", given: flags("--election-timeout=50000")},
		{name: "above the maximum", given: flags("--election-timeout=50001"), finds: critical},
		{name: "no heartbeat", given: flags("--heartbeat-interval=0"), finds: critical},
		{name: "the timeout may be among unknown arguments", given: flags("--heartbeat-interval=500", "$ARGS")},
	},
	check.LoggingInvalid: {
		{name: "an unknown level", given: flags("--log-level=verbose"), finds: critical, says: "debug, info, warn, error"},
		{name: "a level in upper case", given: flags("--log-level=INFO")},
		{name: "no directory", given: file("log-outputs", noDirectory), finds: critical, says: "Create that directory"},
		{name: "only no file", given: file("log-outputs", missing)},
		{name: "rotation creates the directory", given: all(file("log-outputs", noDirectory), flags("--enable-log-rotation"))},
		{name: "a script may create it", given: all(file("log-outputs", noDirectory), prepared)},
	},
	check.TLSSettingsInvalid: {
		{name: "a bare version", given: flags("--tls-min-version=1.2"), finds: critical, says: "TLS1.2, TLS1.3"},
		{name: "versions in order", given: flags("--tls-min-version=TLS1.2", "--tls-max-version=TLS1.3")},
		{
			name: "versions out of order", given: flags("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"),
			finds: critical, says: "is lower than",
		},
		{name: "a cipher as OpenSSL names it", given: flags("--cipher-suites=AES256-SHA"), finds: critical, says: "AES256-SHA"},
		{name: "ciphers as Go names them", given: flags(goCiphers)},
		{
			name: "ciphers for TLS 1.3", given: flags(goCiphers, "--tls-min-version=TLS1.3"), finds: critical,
			says: "only to TLS1.2",
		},
	},
}

const goCiphers = "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"

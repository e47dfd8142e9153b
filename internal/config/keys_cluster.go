package config

import (
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// clusterKeys configure one cluster. They appear under etcd and in each element of clusters.
var clusterKeys = []key{
	{
		path: "name", kind: kindText, def: DefaultName, check: clusterName, flag: "cluster.name",
		doc: "Name of the cluster, exported in the `cluster` label by default. Names must be unique. History is stored under this name.",
	},
	{path: "endpoints", kind: kindList, def: DefaultEndpoint, flag: "endpoints", etcdctl: "ETCDCTL_ENDPOINTS", doc: "Client endpoints, as `host:port` or as http or https URLs. One is enough: the other members are discovered."},
	{
		path: "dns_srv", kind: kindText, check: checkDomain,
		doc: "Domain to discover the endpoints from, using the `_etcd-client-ssl._tcp` and `_etcd-client._tcp` SRV records. " +
			"Use instead of `endpoints`.",
	},
	{
		path: "file", kind: kindFile,
		doc: "File to read the endpoints from, in Prometheus file_sd format (YAML or JSON). It is reloaded when it changes. " +
			"Use instead of `endpoints`.",
	},
	{
		path: "metrics_urls", kind: kindList, check: each(checkWebURL), flag: "metrics-urls",
		doc: "URLs where the members serve their own metrics, if not on the client port (etcd with --listen-client-http-urls). " +
			"List every member, because metrics are then no longer read from the client ports.",
	},
	{
		path: "member_metrics", kind: kindBool, def: "true", flag: "member-metrics",
		doc: "Read the members' own metrics. Disable this if the members cannot serve metrics. " +
			"Disks, requests and watchers are then neither checked nor reported as a blind spot.",
	},
	{path: "platform", kind: kindText, check: oneOf(platform.Names()...), flag: "platform", doc: "Platform that runs the members, " +
		"used to tailor suggested commands: " + strings.Join(platform.Names(), ", ") + ". By default, it is inferred from paths and addresses."},
	{
		path: "labels", kind: kindMap, check: checkLabelNames,
		doc: "Labels for the cluster. They are added to its targets in `/sd` and to `etcd_monitor_cluster_info`. " +
			"Labels listed in `prometheus.keep_labels` are added to all of the cluster's series and alerts.",
	},
	{path: "dial_timeout", kind: kindDuration, def: defaultDialTimeout.String(), check: durationWithin(10*time.Millisecond, time.Minute), flag: "dial-timeout", doc: "Timeout for establishing a connection."},
	{
		path: "discover_members", kind: kindBool, derivedDefault: "true; false with a password", flag: "discover-members",
		doc: "Also monitor members that are not listed as endpoints, using the client URLs that they advertise.",
	},
	{
		path: "db_quota_bytes", kind: kindSize, def: "0", flag: "db-quota-bytes",
		doc: "The members' --quota-backend-bytes value, for etcd versions that do not report it; 0 if unknown.",
	},
	{
		path: "data_volume", kind: kindText, check: checkDataVolume,
		doc: "Selector for node_exporter's series of the file systems that hold the members' data, " +
			"such as `{job=\"node\", mountpoint=\"/var/lib/etcd\"}`. With it, `render` adds [alerts about their free space](alerting.md#alert-on-disk-space).",
	},
	{path: "tls", kind: kindSection, doc: "TLS for connections to etcd. The files are read again for each handshake, so renewed certificates are picked up."},
	{
		path: "tls.enabled", kind: kindBool, derivedDefault: "true if any other `tls` key is set",
		precondition: requireTLSEndpoint,
		doc:          "Use https for endpoints without a scheme. If false, the other `tls` keys are ignored.",
	},
	{
		path: "tls.ca_file", kind: kindFile, flag: "cacert", etcdctl: "ETCDCTL_CACERT",
		doc: "File containing the CA certificates used to verify etcd. Default: the system's CAs.",
	},
	{path: "tls.cert_file", kind: kindFile, flag: "cert", etcdctl: "ETCDCTL_CERT", doc: "File containing the client certificate."},
	{path: "tls.key_file", kind: kindFile, flag: "key", etcdctl: "ETCDCTL_KEY", doc: "File containing the client certificate's private key."},
	{
		path: "tls.server_name", kind: kindText, check: checkDomain, flag: "tls-server-name", precondition: requireTLSEndpoint,
		doc: "Name to expect in etcd's certificate, instead of the endpoint's host name.",
	},
	{path: "tls.insecure_skip_verify", kind: kindBool, def: "false", flag: "insecure-skip-tls-verify", precondition: requireTLSEndpoint, doc: "Do not verify etcd's certificate."},
	{
		path: "auth", kind: kindSection,
		doc: "Authentication with user name and password. " +
			"Prefer a client certificate with the user name as its common name, " +
			"because certificate authentication also works without a quorum.",
	},
	{path: "auth.username", kind: kindText, flag: "username", etcdctl: "ETCDCTL_USER", doc: "User name for etcd."},
	{path: "auth.password_file", kind: kindFile, flag: "password-file", doc: "File containing the password. It is read again for each login."},
	{path: "auth.password", kind: kindSecret, etcdctl: "ETCDCTL_PASSWORD", doc: "Password. Prefer `password_file`."},
	{path: "operations", kind: kindSection, precondition: requireTrue("enabled"), doc: "Separate credentials for API requests that modify the cluster. Without this section, such requests are rejected."},
	{
		path: "operations.enabled", kind: kindBool, derivedDefault: "true if any other `operations` key is set",
		doc: "Allow API requests that modify the cluster. If etcd does not require authentication, this is the only key you need to set.",
	},
	{path: "operations.cert_file", kind: kindFile, precondition: requireTLSEndpoint, doc: "File containing the client certificate."},
	{path: "operations.key_file", kind: kindFile, precondition: requireTLSEndpoint, doc: "File containing the client certificate's private key."},
	{path: "operations.username", kind: kindText, doc: "User name for etcd."},
	{path: "operations.password_file", kind: kindFile, doc: "File containing the password."},
	{
		path: "backups", kind: kindLocation, derivedDefault: "`backup.directory`",
		doc: "Location of the cluster's backups, which can come from any tool: a directory, a pattern like `/backups/east-*`, " +
			"or an address in an object store like `s3://bucket/east`. It is checked every minute.",
	},
	{
		path: "scheduled_defrag", kind: kindBool, def: "false",
		doc: "Whether [a job](operations.md#on-a-schedule) defragments the cluster. If it stops doing so, EtcdDefragOverdue fires.",
	},
	{path: "thresholds", kind: kindSection, doc: "Thresholds for this cluster. They override `monitoring.thresholds` and have the same keys."},
}

// clusterThresholdKeys returns the keys of the per-cluster thresholds. These keys have no defaults and no flags,
// because a threshold flag applies to all clusters.
func clusterThresholdKeys() []key {
	return lists.MapNonNil(thresholdSpecs, func(s thresholdSpec) key {
		k := s.row()
		k.def, k.derivedDefault, k.flag = "", "as in `monitoring.thresholds`", ""
		return k
	})
}

// DefaultEndpoint is the endpoint to use if none is configured.
const DefaultEndpoint = "localhost:2379"

// DefaultName is the name of a cluster that the user has not named.
const DefaultName = "default"

// Package config loads and validates the configuration: the clusters to monitor, with
// their endpoints, credentials and thresholds, and all other settings. Errors name the
// flag or key. The package does not parse flags and opens no connections.
package config

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Cluster is one logical etcd cluster to monitor.
type Cluster struct {
	Name      string   `key:"name"`
	Endpoints []string // canonical URLs, see ParseEndpoints
	// DNSSRV and TargetsFile are alternatives to Endpoints, and at most one of the three is set. DNSSRV is
	// the domain in which to look up SRV records. TargetsFile is a file that is reloaded when it changes (see
	// ParseTargets).
	DNSSRV      string `key:"dns_srv"`
	TargetsFile string `key:"file,file"`
	// DNSSRVName is appended to the service names of the SRV records, like etcd's --discovery-srv-name. It
	// cannot be set in a configuration file.
	DNSSRVName string
	// Labels are added to the cluster's targets in service discovery.
	Labels map[string]string `key:"labels"`
	TLS    TLS               `key:"tls"`
	Auth   Auth              `key:"auth"`
	// Operations holds the credentials for modifying the cluster.
	Operations Operations
	// DialTimeout limits the time to establish a connection.
	DialTimeout time.Duration `key:"dial_timeout"`
	// Network is used to connect to the members. If it is nil, the operating system's network is used.
	Network Network `json:"-"`
	// DiscoverMembers enables monitoring of members that appear in etcd's member list but are not reached
	// through any configured endpoint.
	DiscoverMembers bool
	// DiscoveryChosen is true if the user has set DiscoverMembers, which then holds whatever the credentials are.
	DiscoveryChosen bool
	// PeerHosts are the hosts of the other members according to etcd's own settings on this host, in lower case. Only
	// --local sets them. Where a password has turned DiscoverMembers off, members are still discovered at these hosts.
	PeerHosts []string
	// MetricsURLs are the canonical URLs at which members serve their own metrics, if they do not use the
	// client port. Each URL is matched to its member by the metrics that it returns.
	MetricsURLs []string
	// NoMemberMetrics is true if the members do not expose their own metrics. The digest collector, which
	// reads those metrics, then has no data.
	NoMemberMetrics bool
	// QuotaBytes is the --quota-backend-bytes to assume for members that do not report their quota, or 0 if
	// it is unknown.
	QuotaBytes int64 `key:"db_quota_bytes"`
	Thresholds Thresholds
	Backups    Backups
	// ScheduledDefrag is true if a job defragments the cluster. Defragment then has the conditions under which it does.
	ScheduledDefrag bool       `json:"-" key:"scheduled_defrag"`
	Defragment      Defragment `json:"-"`
	// Site describes the platform that runs the members. It includes their file paths only if the members
	// were discovered on this host.
	Site platform.Site

	aliases map[string]string // advertised URLs by local URL; see WithAlias
}

// WithAuth returns the settings with another login. As in a configuration file, a password or a token turns discovery
// off unless the user has chosen it, because the member list could then direct the secret to any address.
func (c Cluster) WithAuth(a Auth) Cluster {
	c.Auth = a
	c.DiscoverMembers = c.DiscoverMembers && (c.DiscoveryChosen || !a.Enabled())
	return c
}

// Discovers reports whether members without a configured endpoint are looked for, at least at PeerHosts.
func (c Cluster) Discovers() bool { return c.DiscoverMembers || len(c.PeerHosts) > 0 }

// SiteOf returns the cluster's Site. If no platform is configured, the platform is inferred from the
// endpoints, the TLS file names, and any additional paths, URLs or names passed in clues.
func (c Cluster) SiteOf(clues ...string) platform.Site {
	if c.Site.Name == "" {
		c.Site.Name = platform.Infer(slices.Concat(clues, c.Endpoints, []string{c.TLS.CAFile, c.TLS.CertFile})...)
	}
	return c.Site
}

// TLS configures connections to etcd. The files are read again when they change.
type TLS struct {
	// Enabled selects https for discovered endpoints that have no scheme.
	Enabled            bool   `key:"enabled"`
	CAFile             string `key:"ca_file,file"`
	CertFile           string `key:"cert_file,file"`
	KeyFile            string `key:"key_file,file"`
	ServerName         string `key:"server_name"` // expected in the server's certificate instead of the endpoint's host
	InsecureSkipVerify bool   `key:"insecure_skip_verify"`
}

// Auth holds a user name and password. It is not needed with client certificates.
type Auth struct {
	Username string `key:"username"`
	Password Secret `key:"password"`
	// PasswordFile is read again when it changes. It cannot be combined with Password.
	PasswordFile string `key:"password_file,file"`
	// Token is an etcd auth token to use instead of a user name and password. It is never renewed and cannot
	// be set in a configuration file.
	Token Secret
}

// Enabled reports whether a password or a token is configured.
func (a Auth) Enabled() bool { return a.Username != "" || a.Token != "" }

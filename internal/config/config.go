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
	// DNSSRV and TargetsFile are alternatives to Endpoints: the domain of SRV records, or
	// a file that is reloaded when it changes, see ParseTargets. At most one of the three
	// is set.
	DNSSRV      string `key:"dns_srv"`
	TargetsFile string `key:"file,file"`
	// DNSSRVName is appended to the service names of the SRV records, as by etcd's
	// --discovery-srv-name. It cannot be set in a configuration file.
	DNSSRVName string
	// Labels are added to the cluster's targets in service discovery.
	Labels map[string]string `key:"labels"`
	TLS    TLS               `key:"tls"`
	Auth   Auth              `key:"auth"`
	// Operations holds the credentials for modifying the cluster.
	Operations Operations
	// DialTimeout limits the time to establish a connection.
	DialTimeout time.Duration `key:"dial_timeout"`
	// Network leads to the members; nil means that of the operating system.
	Network Network `json:"-"`
	// DiscoverMembers adds the members that are in the member list, but not reached
	// through any endpoint.
	DiscoverMembers bool
	// MetricsURLs are the canonical URLs where members serve their own metrics, if not on
	// the client port. The metrics themselves identify the member.
	MetricsURLs []string
	// NoMemberMetrics means that the members cannot offer their own metrics, so there is no digest.
	NoMemberMetrics bool
	// QuotaBytes is the --quota-backend-bytes of members that do not report it; 0 if not
	// known.
	QuotaBytes int64 `key:"db_quota_bytes"`
	Thresholds Thresholds
	Backups    Backups
	// Site is what starts the members. It has their paths only if they were found on this host.
	Site platform.Site
}

// SiteOf returns the site of the members. If its platform was not given, that is inferred from how we
// connect and from further paths, URLs and names.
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
	// Token replaces user and password. It is never renewed, and cannot be set in a
	// configuration file.
	Token Secret
}

// Enabled reports whether a password or a token is configured.
func (a Auth) Enabled() bool { return a.Username != "" || a.Token != "" }

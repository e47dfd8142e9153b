package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// File is a complete, valid configuration: the file combined with flags, environment
// variables and defaults. It is immutable and may be shared.
type File struct {
	// c is a pointer so that printing a struct that contains a File does not reveal secrets.
	c *content
}

type content struct {
	doc              *document
	clusters         []Cluster
	checksum         [sha256.Size]byte // checksum of the file
	clustersReplaced bool              // WithClusters has replaced the configured clusters
}

// String describes the configuration without revealing its content.
func (f File) String() string {
	if f.c == nil {
		return "no configuration"
	}
	name := cmp.Or(f.c.doc.file, "command line")
	return fmt.Sprintf("configuration of %s with %d cluster(s)", name, len(f.c.clusters))
}

// GoString returns the same text as String, so that %#v does not reveal secrets.
func (f File) GoString() string { return f.String() }

// MarshalText returns the same text as String, so that JSON and logs do not reveal secrets.
func (f File) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// Clusters returns the clusters to monitor, in file order.
func (f *File) Clusters() []Cluster {
	list := slices.Clone(f.c.clusters)
	for i := range list {
		c := &list[i]
		c.Endpoints, c.MetricsURLs = slices.Clone(c.Endpoints), slices.Clone(c.MetricsURLs)
		c.Labels, c.Thresholds = maps.Clone(c.Labels), maps.Clone(c.Thresholds)
	}
	return list
}

// ListenAddress returns the address to listen on and its source. If the host and the port come from different
// sources, the source with the higher precedence is returned.
func (f *File) ListenAddress() (address string, source Source) {
	d := f.c.doc
	host, port := d.settings["api.host"], d.settings["api.port"]
	return net.JoinHostPort(host.value.(string), strconv.FormatInt(port.value.(int64), 10)),
		max(host.origin.Source, port.origin.Source)
}

// ExternalURL returns the public URL of etcd-monitor, or nil if none is configured.
func (f *File) ExternalURL() *url.URL {
	u, err := url.Parse(get[string](f.c.doc, "api.external_url"))
	if err != nil || u.Host == "" { // err is always nil, because Load has validated the key
		return nil
	}
	return u
}

// HealthInterval returns the interval at which a cluster is checked while it is not being scraped.
func (f *File) HealthInterval() time.Duration {
	interval := get[time.Duration](f.c.doc, "monitoring.health_check_interval")
	if watch := get[time.Duration](f.c.doc, "monitoring.watch_interval"); watch > 0 {
		return min(interval, watch)
	}
	return interval
}

// MetricsInterval returns the interval at which points are added to the history.
func (f *File) MetricsInterval() time.Duration {
	return get[time.Duration](f.c.doc, "monitoring.metrics_interval")
}

// HashInterval returns the interval at which the members' hashes are compared, if that check is enabled.
func (f *File) HashInterval() time.Duration {
	return get[time.Duration](f.c.doc, "monitoring.hash_interval")
}

// WatchPrefixes returns the etcd key prefixes to watch. Changes under these prefixes are reported as events.
func (f *File) WatchPrefixes() []string {
	return get[[]string](f.c.doc, "monitoring.watch.prefixes")
}

// CollectorTimeout returns the maximum duration of a scrape, or 0 for no limit.
func (f *File) CollectorTimeout() time.Duration {
	return get[time.Duration](f.c.doc, "monitoring.collector_timeout")
}

// Dashboards reports whether the Grafana dashboards are served.
func (f *File) Dashboards() bool { return get[bool](f.c.doc, "features.grafana_dashboards") }

// Probe configures latency probes.
type Probe struct {
	Enabled   bool   `key:"enabled"`
	Samples   int    `key:"samples"` // probes of each kind per member in each metrics interval; 0 for automatic, based on fleet size
	Write     bool   `key:"write"`
	KeyPrefix string `key:"key_prefix"` // prefix of the key that is written, without a trailing slash
	// ConfiguredOnly restricts probes to the configured endpoints, so that discovered members are not probed.
	ConfiguredOnly bool
}

// Probe configures latency probes.
func (f *File) Probe() Probe {
	p := decode[Probe](f.c.doc, "monitoring.probe")
	p.KeyPrefix = strings.TrimRight(p.KeyPrefix, "/")
	p.ConfiguredOnly = !get[bool](f.c.doc, "monitoring.probe.discovered")
	return p
}

// History is how much history to keep in memory for each cluster.
type History struct {
	Points  int `key:"max_points"`     // number of data points to keep; one is added per metrics interval
	Changes int `key:"leader_changes"` // number of leader and membership changes to keep
}

// History is how much history to keep in memory for each cluster.
func (f *File) History() History { return decode[History](f.c.doc, "monitoring.history") }

// Logging configures the log.
type Logging struct {
	Level  string  `key:"level"`
	Format string  `key:"format"`
	Output string  `key:"output"` // stdout, stderr or file
	File   LogFile `key:"file"`
}

// LogFile configures the log file and its rotation.
type LogFile struct {
	Path       string `key:"path,file"`
	MaxSize    int    `key:"max_size_mb"`  // MiB
	MaxBackups int    `key:"max_backups"`  // rotated files to keep; 0 for no limit
	MaxDays    int    `key:"max_age_days"` // days to keep rotated files; 0 for no limit
	Compress   bool   `key:"compress"`
}

// Logging configures the log.
func (f *File) Logging() Logging {
	l := decode[Logging](f.c.doc, "logging")
	if l.Format == "console" {
		l.Format = "logfmt"
	}
	return l
}

// Value is the effective value of a key, formatted for display.
type Value struct {
	Key    string
	Text   string // single-line YAML, with secrets masked
	Origin Origin
}

// Values returns all settings that have a value, in documentation order.
func (f *File) Values() []Value {
	d := f.c.doc
	var list []Value
	d.forEachLeaf(root, "", func(path string) {
		if s := d.settings[d.effectivePath(path)]; s.value != nil {
			list = append(list, Value{Key: path, Text: formatValue(s.value), Origin: s.origin})
		}
	})
	return list
}

// forEachLeaf calls do with the path of every leaf key under n. The path argument is the path of n itself.
func (d *document) forEachLeaf(n *node, path string, do func(path string)) {
	if n.isLeaf() {
		do(path)
		return
	}
	sections := []string{path}
	if n.isSectionList() {
		sections = d.elementPaths(path)
	}
	for _, section := range sections {
		for _, name := range n.childNames {
			if section == "" && d.hasClusterList() && name == "etcd" {
				continue
			}
			d.forEachLeaf(n.children[name], joinPath(section, name), do)
		}
	}
}

// HasExplicitEndpoints reports whether the endpoints were specified by a flag, an environment variable, the file or
// WithClusters, rather than left at their default.
func (f *File) HasExplicitEndpoints() bool {
	d := f.c.doc
	given := func(key string) bool { return d.settings["etcd."+key].origin.Source > Default }
	return f.c.clustersReplaced || d.hasClusterList() || given("endpoints") || given("dns_srv") || given("file")
}

// WithClusters returns a copy of the configuration with its clusters replaced, for example by clusters that
// were discovered on this host.
func (f *File) WithClusters(clusters []Cluster) *File {
	replaced := *f.c
	replaced.clusters, replaced.clustersReplaced = clusters, true
	return &File{&replaced}
}

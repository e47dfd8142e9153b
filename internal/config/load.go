package config

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Load reads the configuration file at path, if any, and combines it with flags and
// environment variables. If anything is invalid, the error is a Problems that lists
// everything that is wrong. Unlike other files, this one may be a pipe.
func Load(path string, o Overrides) (*File, []Warning, error) {
	return loadWith(textfile.Read, path, o)
}

// Reload is like Load, but is meant for a process that is already running. It does not block on a pipe or on
// an unresponsive file system.
func Reload(path string, o Overrides) (*File, []Warning, error) {
	return loadWith(textfile.ReadRegular, path, o)
}

func loadWith(read func(name string, maxBytes int64) ([]byte, error), path string, o Overrides) (*File, []Warning, error) {
	name := path
	if strings.Contains(path, "://") { // a URL may contain secrets and will appear in the error
		name = Masked(path)
	}
	d := newDocument(name)
	var data []byte
	if path != "" {
		var err error
		data, err = read(path, MaxFile)
		if err != nil {
			return nil, nil, Problems{{Origin: Origin{Source: InFile, Name: name}, Message: textfile.Reason(err).Error()}}
		}
	}
	return d.load(data, path != "", o)
}

func (d *document) load(data []byte, isFile bool, o Overrides) (*File, []Warning, error) {
	if isFile {
		top, problem := parseYAML(d.file, data)
		if problem != nil {
			return nil, nil, Problems{*problem}
		}
		d.walk(top, root, "", Origin{Source: InFile, Name: d.file, Line: 1, Column: 1})
	}

	d.resolve(o)
	f := &content{doc: d, checksum: sha256.Sum256(data), clusters: lists.Map(d.clusterPaths(), d.cluster)}

	d.crossCheck(f.clusters)
	d.checkPrometheus(f.clusters)
	d.checkDataVolumes()
	d.checkAlerts()
	d.checkRoutes()
	d.checkPlaceholders()
	d.checkPushgatewayFiles()
	d.checkAllowedOrigins()
	d.checkStorage()
	d.checkObjectStore()
	d.checkAuth(f.clusters)
	d.checkPolicies(f.clusters)
	if isFile {
		d.checkConfigPermissions()
	}

	if len(d.problems) > 0 {
		return nil, nil, sortProblems(d.problems)
	}

	d.clusters, d.collectors = f.clusters, o.Collectors
	d.warnUnmetPreconditions(root, "", nil)
	d.warnUndeliverable(d.alerts())
	d.warnRoutes()
	d.warnIneffectivePolicies()
	return &File{f}, d.warnings, nil
}

// crossCheck checks for inconsistencies between clusters and between sections.
func (d *document) crossCheck(clusters []Cluster) {
	d.warnSharedEndpoints(clusters)

	first := map[string]string{}
	for i, path := range d.clusterPaths() {
		name := clusters[i].Name
		before, twice := first[name]
		switch {
		case name == "":
		case twice:
			d.fail(d.settings[path+".name"].origin, path+".name", "the name %s is already used by another cluster (%s)",
				Quote(name), d.settings[before+".name"].origin.location())
		default:
			first[name] = path
		}
	}

	if list, ok := d.sections["clusters"]; ok && len(clusters) == 0 && !d.hasProblem("clusters") {
		d.warn(list, "clusters", "the list is empty: nothing is monitored")
	}
	if s := d.settings["default_cluster"]; s.value != nil && first[get[string](d, "default_cluster")] == "" {
		d.fail(s.origin, "default_cluster", "there is no cluster %s", Quote(get[string](d, "default_cluster")))
	}
	if s := d.settings["features.multi_cluster"]; s.value == "false" && len(clusters) > 1 {
		d.fail(s.origin, "features.multi_cluster", "is false, but there are %d clusters", len(clusters))
	}
	if s := d.settings["api.cors.allow_credentials"]; s.value == true && slices.Contains(get[[]string](d, "api.cors.allowed_origins"), "*") {
		d.fail(s.origin, "api.cors.allow_credentials", "cannot be combined with the origin *: any web page could act on behalf of its visitors")
	}
}

// warnSharedEndpoints warns about endpoints that belong to two clusters. This happens when a cluster is copied
// and an endpoint is not changed; one of the two clusters is then not monitored.
func (d *document) warnSharedEndpoints(clusters []Cluster) {
	first := map[string]int{}
	for i, path := range d.clusterPaths() {
		for j, e := range clusters[i].Endpoints {
			address := addressKey(e)
			if before, ok := first[address]; !ok {
				first[address] = i
			} else if before != i {
				d.warn(d.settings[path+".endpoints"].itemOrigin(j), path+".endpoints", "%s is also an endpoint of the cluster %s", e, Quote(clusters[before].Name))
			}
		}
	}
}

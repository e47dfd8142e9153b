package config

import (
	"cmp"
	"slices"
	"strings"
)

// clusterError is a validation error in one of a cluster's keys. Its message may refer to a second key.
type clusterError struct {
	key    string // such as tls.key_file
	format string // message, with %s in place of the other key if there is one
	other  string
}

// reportClusterError records f as an error for the cluster at path, at the position where the offending key was set.
func (d *document) reportClusterError(path string, f clusterError) {
	key, other := d.effectivePath(path+"."+f.key), d.effectivePath(path+"."+f.other)
	if d.hasProblem(key) {
		return
	}
	at := cmp.Or(d.settings[key].origin, d.sections[path])
	name := lastSegment(other)
	if k := byPath[other]; k != nil && k.flag != "" && at.Source > InFile {
		name = "--" + k.flag
	}
	d.fail(at, key, "%s", strings.Replace(f.format, "%s", name, 1))
}

// isExplicit reports whether a key was set explicitly, rather than by default.
func (d *document) isExplicit(path string) bool { return d.settings[path].origin.Source != Default }

// validateCluster checks that the keys of the cluster at path are complete and consistent.
func (d *document) validateCluster(path string, c Cluster) {
	if c.Name == "" {
		d.reportClusterError(path, clusterError{key: "name", format: "the cluster has no name"})
	}
	if len(c.Endpoints) == 0 && c.DNSSRV == "" && c.TargetsFile == "" {
		d.reportClusterError(path, clusterError{key: "endpoints", format: "no endpoint given"})
	}
	d.validateTLS(path, c)
	d.validateAuth(path, c.Auth)
	d.validateThresholds(path, c.Thresholds)
}

func (d *document) validateTLS(path string, c Cluster) {
	t := c.TLS
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		d.reportClusterError(path, clusterError{key: "tls.cert_file", format: "needs %s", other: "tls.key_file"})
	case t.CertFile == "" && t.KeyFile != "":
		d.reportClusterError(path, clusterError{key: "tls.key_file", format: "needs %s", other: "tls.cert_file"})
	}
	if t.InsecureSkipVerify && t.CAFile != "" {
		d.reportClusterError(path, clusterError{key: "tls.insecure_skip_verify", format: "cannot be combined with %s", other: "tls.ca_file"})
	}
	switch {
	case len(c.Endpoints) == 0, slices.ContainsFunc(c.Endpoints, usesTLS):
	case c.DiscoverMembers: // a discovered member may advertise an https URL, so TLS may be needed
	case t.CAFile != "":
		d.reportClusterError(path, clusterError{key: "tls.ca_file", format: "would be ignored, because all endpoints are http"})
	case t.CertFile != "":
		d.reportClusterError(path, clusterError{key: "tls.cert_file", format: "would be ignored, because all endpoints are http"})
	}
}

// usesTLS reports whether an endpoint uses TLS.
func usesTLS(endpoint string) bool {
	return strings.HasPrefix(endpoint, "https://") || strings.HasPrefix(endpoint, "unixs://")
}

func (d *document) validateAuth(path string, a Auth) {
	switch {
	case a.Password != "" && a.PasswordFile != "":
		d.reportClusterError(path, clusterError{key: "auth.password", format: "cannot be combined with %s", other: "auth.password_file"})
	case a.Username == "" && a.PasswordFile != "":
		d.reportClusterError(path, clusterError{key: "auth.password_file", format: "needs %s", other: "auth.username"})
	case a.Username == "" && a.Password != "":
		d.reportClusterError(path, clusterError{key: "auth.password", format: "needs %s", other: "auth.username"})
	case a.Username != "" && a.Password == "" && a.PasswordFile == "":
		d.reportClusterError(path, clusterError{key: "auth.username", format: "needs %s", other: "auth.password_file"})
	}
}

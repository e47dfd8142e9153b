package config

import (
	"cmp"
	"slices"
	"strings"
)

// failInCluster records an error for a key of the cluster at path, unless that key already has one.
func (d *document) failInCluster(path, name, message string) {
	if key := path + "." + name; !d.hasProblem(key) {
		d.fail(cmp.Or(d.settings[key].origin, d.sections[path]), key, "%s", message)
	}
}

// failRelation is like failInCluster, for a message that ends with another key. That is named by its flag unless the
// first key was set in the file.
func (d *document) failRelation(path, name, relation, other string) {
	otherName := lastSegment(other)
	if k := byPath[path+"."+other]; k != nil && k.flag != "" && d.settings[path+"."+name].origin.Source > InFile {
		otherName = "--" + k.flag
	}
	d.failInCluster(path, name, relation+" "+otherName)
}

// isExplicit reports whether a key was set explicitly, rather than by default.
func (d *document) isExplicit(path string) bool { return d.settings[path].origin.Source != Default }

// validateCluster checks that the keys of the cluster at path are complete and consistent.
func (d *document) validateCluster(path string, c Cluster) {
	if c.Name == "" {
		d.failInCluster(path, "name", "the cluster has no name")
	}
	if len(c.Endpoints) == 0 && c.DNSSRV == "" && c.TargetsFile == "" {
		d.failInCluster(path, "endpoints", "no endpoint given")
	}
	d.validateTLS(path, c)
	d.validateAuth(path, c.Auth)
}

func (d *document) validateTLS(path string, c Cluster) {
	t := c.TLS
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		d.failRelation(path, "tls.cert_file", "needs", "tls.key_file")
	case t.CertFile == "" && t.KeyFile != "":
		d.failRelation(path, "tls.key_file", "needs", "tls.cert_file")
	}
	if t.InsecureSkipVerify && t.CAFile != "" {
		d.failRelation(path, "tls.insecure_skip_verify", "cannot be combined with", "tls.ca_file")
	}
	switch {
	case len(c.Endpoints) == 0, slices.ContainsFunc(c.Endpoints, usesTLS):
	case c.DiscoverMembers: // a discovered member may advertise an https URL, so TLS may be needed
	case t.CAFile != "":
		d.failInCluster(path, "tls.ca_file", "would be ignored, because all endpoints are http")
	case t.CertFile != "":
		d.failInCluster(path, "tls.cert_file", "would be ignored, because all endpoints are http")
	}
}

// usesTLS reports whether an endpoint uses TLS.
func usesTLS(endpoint string) bool {
	return strings.HasPrefix(endpoint, "https://") || strings.HasPrefix(endpoint, "unixs://")
}

func (d *document) validateAuth(path string, a Auth) {
	switch {
	case a.Password != "" && a.PasswordFile != "":
		d.failRelation(path, "auth.password", "cannot be combined with", "auth.password_file")
	case a.Username == "" && a.PasswordFile != "":
		d.failRelation(path, "auth.password_file", "needs", "auth.username")
	case a.Username == "" && a.Password != "":
		d.failRelation(path, "auth.password", "needs", "auth.username")
	case a.Username != "" && a.Password == "" && a.PasswordFile == "":
		d.failRelation(path, "auth.username", "needs", "auth.password_file")
	}
}

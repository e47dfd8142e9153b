package config

import (
	"cmp"
	"slices"
	"strings"
)

// fault is a validation error in one of a cluster's keys. Its message may refer to a second key.
type fault struct {
	key    string // such as tls.key_file
	format string // message, with %s in place of the other key if there is one
	other  string
	// reverse is the message to use if the error is reported at the other key instead. If it is "", the error
	// is always reported at key.
	reverse string
}

// fault records f as an error for the cluster at path, at the position where the offending key was set.
func (d *document) fault(path string, f fault) {
	key, other := d.inherited(path+"."+f.key), d.inherited(path+"."+f.other)
	if d.hasProblem(key) {
		return
	}
	// Report the error at the more specific setting: an explicit value rather than a default, and a cluster's
	// own threshold rather than the global one.
	if f.reverse != "" && d.given(other) && (!d.given(key) || strings.HasPrefix(other, path) && !strings.HasPrefix(key, path)) {
		key, other, f.format = other, key, f.reverse
	}
	at := cmp.Or(d.settings[key].origin, d.sections[path])
	name := lastSegment(other)
	if k := byPath[other]; k != nil && k.flag != "" && at.Source > InFile {
		name = "--" + k.flag
	}
	d.fail(at, key, "%s", strings.Replace(f.format, "%s", name, 1))
}

// given reports whether a key was set explicitly, rather than by default.
func (d *document) given(path string) bool { return d.settings[path].origin.Source != Default }

// validate checks that the keys of the cluster at path are complete and consistent.
func (d *document) validate(path string, c Cluster) {
	if c.Name == "" {
		d.fault(path, fault{key: "name", format: "the cluster has no name"})
	}
	if len(c.Endpoints) == 0 && c.DNSSRV == "" && c.TargetsFile == "" {
		d.fault(path, fault{key: "endpoints", format: "no endpoint given"})
	}
	d.validateTLS(path, c)
	d.validateAuth(path, c.Auth)
	d.validateThresholds(path, c.Thresholds)
}

func (d *document) validateTLS(path string, c Cluster) {
	t := c.TLS
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		d.fault(path, fault{key: "tls.cert_file", format: "needs %s", other: "tls.key_file"})
	case t.CertFile == "" && t.KeyFile != "":
		d.fault(path, fault{key: "tls.key_file", format: "needs %s", other: "tls.cert_file"})
	}
	if t.InsecureSkipVerify && t.CAFile != "" {
		d.fault(path, fault{key: "tls.insecure_skip_verify", format: "cannot be combined with %s", other: "tls.ca_file"})
	}
	switch {
	case len(c.Endpoints) == 0, slices.ContainsFunc(c.Endpoints, secure):
	case c.DiscoverMembers: // a member with a local http port may advertise an https URL
	case t.CAFile != "":
		d.fault(path, fault{key: "tls.ca_file", format: "would be ignored, because all endpoints are http"})
	case t.CertFile != "":
		d.fault(path, fault{key: "tls.cert_file", format: "would be ignored, because all endpoints are http"})
	}
}

// secure reports whether an endpoint uses TLS.
func secure(endpoint string) bool {
	return strings.HasPrefix(endpoint, "https://") || strings.HasPrefix(endpoint, "unixs://")
}

func (d *document) validateAuth(path string, a Auth) {
	switch {
	case a.Password != "" && a.PasswordFile != "":
		d.fault(path, fault{key: "auth.password", format: "cannot be combined with %s", other: "auth.password_file"})
	case a.Username == "" && a.PasswordFile != "":
		d.fault(path, fault{key: "auth.password_file", format: "needs %s", other: "auth.username"})
	case a.Username == "" && a.Password != "":
		d.fault(path, fault{key: "auth.password", format: "needs %s", other: "auth.username"})
	case a.Username != "" && a.Password == "" && a.PasswordFile == "":
		d.fault(path, fault{key: "auth.username", format: "needs %s", other: "auth.password_file"})
	}
}

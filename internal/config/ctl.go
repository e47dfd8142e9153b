package config

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// defaultDialTimeout is the default of a cluster's dial_timeout.
const defaultDialTimeout = 5 * time.Second

// Ctl returns the `etcd-monitor ctl` command with the flags needed to connect to the cluster without a
// configuration file. The result is quoted for a shell and never contains the password.
func (c Cluster) Ctl() string {
	return "etcd-monitor ctl" + c.ctlFlags(func(string) bool { return true })
}

// Ctl is like [Cluster.Ctl], but passes the configuration file, which may contain credentials for operations.
// It works in another directory and environment, so it repeats what flags and variables have overridden.
func (f *File) Ctl(c Cluster) string {
	d := f.c.doc
	path, err := filepath.Abs(d.file)
	if d.file == "" || err != nil || f.c.clustersReplaced {
		return c.Ctl()
	}

	overridden := func(key string) bool {
		source := d.settings["etcd."+key].origin.Source
		if key == "auth.username" { // With --user, ctl would ask for a password that the variables provide.
			return source == CommandLine
		}
		return source != Default && source != InFile
	}

	command := "etcd-monitor ctl --config.file=" + display.ShellQuote(path)
	if !overridden("name") {
		command += " --cluster=" + display.ShellQuote(c.Name)
	}
	return command + c.ctlFlags(overridden)
}

// ctlFlags returns ctl's flags for the wanted keys of the cluster, each after a space.
func (c Cluster) ctlFlags(wanted func(key string) bool) string {
	skipVerify := ""
	if c.TLS.InsecureSkipVerify {
		skipVerify = "true"
	}

	var flags strings.Builder
	for _, f := range []struct{ key, name, value string }{
		{key: "platform", name: "platform", value: string(c.Site.Name)},
		{key: "endpoints", name: "endpoints", value: strings.Join(c.Endpoints, ",")},
		{key: "tls.ca_file", name: "cacert", value: c.TLS.CAFile},
		{key: "tls.cert_file", name: "cert", value: c.TLS.CertFile},
		{key: "tls.key_file", name: "key", value: c.TLS.KeyFile},
		{key: "tls.server_name", name: "tls-server-name", value: c.TLS.ServerName},
		{key: "auth.username", name: "user", value: c.Auth.Username},
		{key: "tls.insecure_skip_verify", name: "insecure-skip-tls-verify", value: skipVerify},
		{key: "dial_timeout", name: "dial-timeout", value: c.RaisedDialTimeout()},
	} {
		if f.value != "" && wanted(f.key) {
			flags.WriteString(" --" + f.name + "=" + display.ShellQuote(f.value))
		}
	}
	return flags.String()
}

// RaisedDialTimeout returns the dial timeout as the value of a flag, or "" if the default is long enough.
func (c Cluster) RaisedDialTimeout() string {
	if c.DialTimeout <= defaultDialTimeout {
		return ""
	}
	return c.DialTimeout.String()
}

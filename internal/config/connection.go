package config

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Connection says how a printed command reaches a cluster. It has one method for each client, whose result is
// quoted for a shell and never contains a password. The zero value leaves everything to the client's defaults.
type Connection struct {
	settings Cluster // what reaches the cluster

	file       string   // the configuration file, or "" if flags carry all settings
	given      Cluster  // the settings from the file and the overrides, before any were found on a host
	name       string   // the value of --cluster that selects the cluster in the file
	overridden []string // the flags whose values the user has given outside the file

	local     bool   // ctl finds the cluster on the host where it runs
	localName string // the value of --cluster that selects the cluster on that host
	asMonitor bool   // ctl uses the monitor's login, although the file may have one for operations

	isLoginInVariable bool // ETCDCTL_USER holds the password as well as the name
}

// ConnectByFlags returns a connection that needs no configuration file.
func ConnectByFlags(c Cluster) Connection { return Connection{settings: c} }

// ConnectByFile returns a connection that passes the configuration file, which may contain logins that flags cannot
// replace. It repeats the flags of ctl that are named in overridden.
func ConnectByFile(file string, c Cluster, overridden ...string) Connection {
	return Connection{settings: c, file: file, given: c, name: c.Name, overridden: overridden}
}

// Connection returns the connection to one of the configured clusters. It works in another directory and
// environment, so it repeats what flags and variables have overridden.
func (f *File) Connection(c Cluster) Connection {
	if f.c.clustersReplaced {
		return ConnectByFlags(c)
	}

	d := f.c.doc
	connection := ConnectByFile(absolute(d.file), c)
	if d.file == "" || d.isOverridden("name") {
		connection.name = ""
	}
	for _, flag := range connectionFlags {
		if slices.ContainsFunc(flag.keys, d.isOverridden) && !isReplacedForOperations(c, flag.name) {
			connection.overridden = append(connection.overridden, flag.name)
		}
	}

	connection.isLoginInVariable = d.settings["etcd.auth.password"].origin.Name == "ETCDCTL_USER"
	return connection
}

// isReplacedForOperations reports whether ctl takes a flag's value from the credentials for operations. The monitor's
// value would override them.
func isReplacedForOperations(c Cluster, flag string) bool {
	o := c.Operations
	switch flag {
	case "cert", "key":
		return o.Enabled && o.CertFile != ""
	case userFlag:
		return o.Enabled && (o.CertFile != "" || o.Username != "")
	}
	return false
}

// absolute returns a path that works in any directory, or the path itself if that is impossible.
func absolute(path string) string {
	if resolved, err := filepath.Abs(path); path != "" && err == nil {
		return resolved
	}
	return path
}

// WithAbsolutePaths returns c for commands that may run in another directory.
func WithAbsolutePaths(c Cluster) Cluster {
	for _, file := range []*string{
		&c.TLS.CAFile, &c.TLS.CertFile, &c.TLS.KeyFile, &c.Auth.PasswordFile,
		&c.Operations.CertFile, &c.Operations.KeyFile, &c.Operations.PasswordFile,
	} {
		*file = absolute(*file)
	}
	return c
}

// isOverridden reports whether a printed command has to repeat the value of a cluster's key.
func (d *document) isOverridden(key string) bool {
	source := d.settings["etcd."+key].origin.Source
	if strings.HasPrefix(key, "auth.") { // With --user, ctl would ask for a password that the variables provide.
		return source == CommandLine
	}
	return source != Default && source != InFile
}

// With returns the connection with other settings, such as those that were found on a member's host.
func (c Connection) With(settings Cluster) Connection {
	c.settings, c.local = settings, false
	if isLookedUp := settings.DNSSRV != "" || settings.TargetsFile != ""; isLookedUp {
		c.given.Endpoints = settings.Endpoints // The command looks them up again.
	}
	return c
}

// At returns the connection to the given endpoints. Without any, it returns c.
func (c Connection) At(endpoints ...string) Connection {
	if len(endpoints) == 0 {
		return c
	}

	c.settings.Endpoints, c.local = endpoints, false
	c.given.Endpoints = nil // They are passed even if the file has the same ones now.
	return c
}

// NamedLocally returns the connection to a cluster that shares its host with others, among which --local knows it
// by the given name.
func (c Connection) NamedLocally(name string) Connection {
	c.localName = name
	return c
}

// Local returns the connection for a ctl command that runs on a member's host, and finds the endpoints and
// certificates there.
func (c Connection) Local() Connection {
	c.local = true
	return c
}

// IsLocal reports whether the connection depends on the member of the host where the command runs.
func (c Connection) IsLocal() bool { return c.local }

// AsMonitor sets whether ctl uses the monitor's login instead of the one for operations.
func (c Connection) AsMonitor(is bool) Connection {
	c.asMonitor = is
	return c
}

// Ctl returns the beginning of an `etcd-monitor ctl` command.
func (c Connection) Ctl() string {
	words := append([]string{"etcd-monitor ctl"}, c.selection()...)
	if c.asMonitor {
		words = append(words, "--login=monitor")
	}

	for _, flag := range c.flags() {
		words = append(words, flagWord(flag.name, flag.value(c.settings)))
	}

	usesAutoTLS := c.settings.TLS.InsecureSkipVerify && !c.given.TLS.InsecureSkipVerify
	if c.local && usesAutoTLS { // ctl does not accept such certificates unasked.
		words = append(words, "--"+skipVerifyFlag)
	}
	return strings.Join(words, " ")
}

// selection returns the flags that say where the cluster's settings come from.
func (c Connection) selection() (words []string) {
	name := c.name
	if c.file != "" {
		words = append(words, flagWord("config.file", c.file))
	}
	if c.local {
		words, name = append(words, "--local"), c.localName
	}
	if name != "" {
		words = append(words, flagWord("cluster", name))
	}
	return words
}

// flags returns the flags for the settings that the command would not get from [Connection.selection].
func (c Connection) flags() (needed []connectionFlag) {
	for _, flag := range connectionFlags {
		value := flag.value(c.settings)
		isKnown := c.local || c.file != "" && value == flag.value(c.given)
		if value != "" && (!isKnown || slices.Contains(c.overridden, flag.name)) {
			needed = append(needed, flag)
		}
	}
	return needed
}

func flagWord(name, value string) string { return "--" + name + "=" + display.ShellQuote(value) }

// connectionFlag is a flag of ctl that carries a setting of the cluster.
type connectionFlag struct {
	name  string
	keys  []string // the keys of the configuration that decide its value
	value func(Cluster) string
}

const (
	serverNameFlag = "tls-server-name"
	userFlag       = "user"
	skipVerifyFlag = "insecure-skip-tls-verify"
)

var connectionFlags = []connectionFlag{
	{"platform", []string{"platform"}, func(c Cluster) string { return string(c.Site.Name) }},
	{"endpoints", []string{"endpoints", "dns_srv", "file"}, func(c Cluster) string { return strings.Join(c.Endpoints, ",") }},
	{"cacert", []string{"tls.ca_file"}, func(c Cluster) string { return c.TLS.CAFile }},
	{"cert", []string{"tls.cert_file"}, func(c Cluster) string { return c.TLS.CertFile }},
	{"key", []string{"tls.key_file"}, func(c Cluster) string { return c.TLS.KeyFile }},
	{serverNameFlag, []string{"tls.server_name"}, func(c Cluster) string { return c.TLS.ServerName }},
	{userFlag, []string{"auth.username", "auth.password_file"}, func(c Cluster) string { return c.Auth.Username }},
	{skipVerifyFlag, []string{"tls.insecure_skip_verify"}, func(c Cluster) string { return trueOrEmpty(c.TLS.InsecureSkipVerify) }},
	{"dial-timeout", []string{"dial_timeout"}, Cluster.RaisedDialTimeout},
}

func trueOrEmpty(is bool) string {
	if is {
		return "true"
	}
	return ""
}

// Ctl returns the `etcd-monitor ctl` command with the flags needed to connect to the cluster without a
// configuration file. The result is quoted for a shell and never contains the password.
func (c Cluster) Ctl() string { return ConnectByFlags(c).Ctl() }

// defaultDialTimeout is the default of a cluster's dial_timeout.
const defaultDialTimeout = 5 * time.Second

// RaisedDialTimeout returns the dial timeout as the value of a flag, or "" if the default is long enough.
func (c Cluster) RaisedDialTimeout() string {
	if c.DialTimeout <= defaultDialTimeout {
		return ""
	}
	return c.DialTimeout.String()
}

package config

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// This file renders a [Connection] for the clients other than ctl.

// Diagnose returns an `etcd-monitor diagnose` command.
func (c Connection) Diagnose() string {
	c.local = false // diagnose looks for a local member unasked.

	words := append([]string{"etcd-monitor diagnose"}, c.selection()...)
	for _, flag := range c.flags() {
		switch flag.name {
		case userFlag:
			words = append(words, c.loginOfDiagnose()...)
		case skipVerifyFlag:
			words = append(words, "--"+skipVerifyFlag)
		default:
			words = append(words, flagWord(flag.name, flag.value(c.settings)))
		}
	}
	return strings.Join(words, " ")
}

// loginOfDiagnose returns the flags for the login. diagnose does not ask for a password, so without a file it takes
// the whole login from the variables.
func (c Connection) loginOfDiagnose() []string {
	auth := c.settings.Auth
	if auth.PasswordFile == "" {
		return nil
	}
	return []string{flagWord("username", auth.Username), flagWord("password-file", auth.PasswordFile)}
}

// EtcdctlExports returns the commands that export etcdctl's variables. A later command that needs a different
// value must override the variable instead of passing a flag, because etcdctl rejects a setting that is given both ways.
func (c Connection) EtcdctlExports() []string {
	exports := []string{"export " + etcdctlVariable("endpoints", c.endpoints())}
	for _, file := range c.tlsFiles() {
		exports = append(exports, "export "+etcdctlVariable(file.flag, file.path))
	}

	switch user := c.settings.Auth.Username; {
	case c.isLoginInVariable: // The name alone would replace the password.
		exports = append(exports, `[ -n "${ETCDCTL_USER-}" ] || export `+etcdctlVariable(userFlag, user))
	case user != "":
		exports = append(exports, "export "+etcdctlVariable(userFlag, user))
	}

	// Steps may switch from another user to root, who must then be asked for a password.
	if auth := c.settings.Auth; auth.Username == "root" && auth.PasswordFile != "" {
		exports = append(exports, "export "+passwordVariable(auth.PasswordFile))
	}

	if c.settings.TLS.InsecureSkipVerify {
		exports = append(exports, "export "+etcdctlVariable(skipVerifyFlag, "true"))
	}
	return exports
}

// Etcdctl returns the beginning of an etcdctl command that follows [Connection.EtcdctlExports]. It uses the
// credentials for operations, because the monitoring user usually lacks the root role.
func (c Connection) Etcdctl() string {
	if c.needsServerName() {
		return c.Ctl() + " raw"
	}

	words := []string{etcdctlVariable("endpoints", c.endpoints())}

	o, auth := c.settings.Operations, c.settings.Auth
	if o.Enabled && o.CertFile != "" {
		words = append(words, etcdctlVariable("cert", o.CertFile), etcdctlVariable("key", o.KeyFile))
	}
	switch {
	case o.Enabled && o.Username != "":
		words = append(words, etcdctlVariable(userFlag, o.Username), passwordVariable(o.PasswordFile))
	case o.Enabled && auth.Username != "":
		words = append(words, "ETCDCTL_USER=") // A user name would override the name in the certificate.
	}
	return strings.Join(append(words, "etcdctl"), " ")
}

func passwordVariable(file string) string {
	return `ETCDCTL_PASSWORD="$(cat ` + display.ShellQuote(file) + `)"`
}

// EtcdctlFunction returns the definition of a shell function that takes the place of etcdctl, or "" if etcdctl
// can connect itself.
func (c Connection) EtcdctlFunction() string {
	if !c.needsServerName() {
		return ""
	}
	return "etcdctl() { etcd-monitor ctl " + flagWord(serverNameFlag, c.settings.TLS.ServerName) + ` raw "$@"; }`
}

// needsServerName reports whether certificates are verified for tls.server_name, which only ctl's etcdctl can do.
func (c Connection) needsServerName() bool {
	return c.settings.TLS.ServerName != "" && !c.settings.TLS.InsecureSkipVerify
}

// tlsFile is a file for which ctl, diagnose, etcdctl and curl have the same flag.
type tlsFile struct{ flag, path string }

func (c Connection) tlsFiles() []tlsFile {
	tls := c.settings.TLS
	files := []tlsFile{{"cacert", tls.CAFile}, {"cert", tls.CertFile}, {"key", tls.KeyFile}}
	return lists.Filter(files, func(file tlsFile) bool { return file.path != "" })
}

func (c Connection) endpoints() string { return strings.Join(c.settings.Endpoints, ",") }

// etcdctlVariable returns the assignment of the variable that etcdctl reads in place of a flag.
func etcdctlVariable(flag, value string) string {
	return "ETCDCTL_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_")) + "=" + display.ShellQuote(value)
}

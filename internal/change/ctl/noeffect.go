package ctl

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// noEffectRules returns the rules for flags that have no effect on the built-in command c, regardless of the
// configuration. A flag that requests what the command does anyway, such as --learner, needs no warning.
func (t *target) noEffectRules(c *command) []cli.NoEffectRule {
	formats := append([]string{"simple", "json"}, c.formats...)
	withTimeout := commandNamesWhere(func(c command) bool { return c.hasTimeout })
	withMembers := commandNamesWhere(func(c command) bool { return c.printsMembers })

	return []cli.NoEffectRule{
		{When: c.name == "step", Flags: "* !after !dry-run !reads !script !yes", Why: "a step has the settings of its plan"},
		{When: true, Flags: "debug keepalive-time keepalive-timeout max-recv-bytes max-request-bytes", Why: "only etcdctl commands use it"},
		unusedConnectionFlags(c.offline),
		{When: !c.hasTimeout, Flags: "command-timeout", Why: "among etcd-monitor's own commands, only " + strings.Join(withTimeout, " and ") + " use it"},
		{When: !slices.Contains(formats, t.output), Flags: "write-out", Why: "this command supports only " + strings.Join(formats, ", ")},
		{When: !c.printsMembers || t.output != "json", Flags: "hex", Why: "it applies only to " + strings.Join(withMembers, ", ") + " with -w json"},

		{When: t.batchCluster != nil, Flags: "config.file", Why: "all commands in a batch use the batch's configuration"},
		{When: t.Value("dry-run") == "true", Flags: "yes", Why: "--dry-run changes nothing"},
		{When: t.Value("learner") == "false", Flags: "learner", Why: "new members are always learners; use --promote"},
		{When: t.Value("physical") == "false", Flags: "physical", Why: "the command always waits until the revisions are removed"},
		{When: t.dialTimeout <= 0, Flags: "dial-timeout", Why: "it is not positive"},
		{When: t.commandTimeout < 0, Flags: "command-timeout", Why: "it is negative"},

		{When: t.srvDomain != "", Flags: "endpoints", Why: "--discovery-srv replaces it"},
		{When: t.srvDomain == "", Flags: "discovery-srv-name insecure-discovery", Why: "it needs --discovery-srv"},
		{When: t.token != "", Flags: "user password", Why: "--auth-jwt-token replaces it"},
	}
}

// unusedConnectionFlags returns the rule that the connection flags have no effect on a command that only reads a backup.
func unusedConnectionFlags(when bool) cli.NoEffectRule {
	return cli.NoEffectRule{
		When:  when,
		Flags: "login dial-timeout tls-server-name " + strings.Join(connectionFlags, " "),
		Why:   "the command reads a backup and does not connect to etcd",
	}
}

// unusedConfigFlags returns the rule that the configuration flags have no effect if all the given backups
// are local files.
func unusedConfigFlags(files ...string) cli.NoEffectRule {
	return cli.NoEffectRule{
		When:  !slices.ContainsFunc(files, config.IsObjectAddress),
		Flags: "config.file cluster local platform",
		Why:   "a backup on disk is read without the configuration",
	}
}

// connectionNoEffectRules returns the rules for flags that have no effect on the connection to c. The flags must already
// have been applied to c.
func (t *target) connectionNoEffectRules(c config.Cluster) []cli.NoEffectRule {
	plain := len(c.Endpoints) > 0 && !slices.ContainsFunc(c.Endpoints, etcd.Secure)
	return []cli.NoEffectRule{
		{When: plain, Flags: "cacert cert key tls-server-name", Why: "all endpoints are http"},
		{When: plain && t.skipVerify, Flags: "insecure-skip-tls-verify", Why: "all endpoints are http"},
		{When: plain && !t.insecure, Flags: "insecure-transport", Why: "all endpoints are http"},
		{When: c.TLS.InsecureSkipVerify, Flags: "cacert", Why: "etcd's certificate is not verified"},
		{
			When:  c.TLS.InsecureSkipVerify && !t.skipVerify,
			Flags: "insecure-skip-tls-verify",
			Why:   "tls.insecure_skip_verify in the configuration takes precedence",
		},
		{When: c.TLS.CertFile == "", Flags: "key", Why: "it needs --cert"},
		{When: c.Auth.Password.Reveal() != t.password, Flags: "password", Why: "it needs --user"},
	}
}

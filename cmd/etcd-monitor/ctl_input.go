package main

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/etcd"
)

// Guarded commands, by which of the global flags they use.
var (
	// timed commands end after --command-timeout.
	timed = []string{"cas", "snapshot save"}
	// memberChanges print the members in the response of etcdctl.
	memberChanges = []string{"member add", "member promote", "member remove", "member update"}
	// offline commands only read a backup.
	offline = []string{"snapshot check", "snapshot status", "snapshot restore"}
	// scripted commands print commands for a shell.
	scripted = []string{"snapshot restore", "repair quorum"}
)

// formats returns the values of --write-out that a command prints.
func formats(command string) []string {
	switch {
	case command == "snapshot status":
		return []string{"simple", "json", "table", "fields"}
	case command == "downgrade enable", slices.Contains(memberChanges, command):
		return []string{"simple", "json", "protobuf"}
	}
	return []string{"simple", "json"}
}

// idle returns the flags that have no effect on a guarded command, whatever the configuration is.
// A flag that asks for what the command does in any case, such as --learner, needs no warning.
func (t *target) idle(command string) []idle {
	return []idle{
		{true, "debug keepalive-time keepalive-timeout max-recv-bytes max-request-bytes", "only the commands of etcdctl use it"},
		withoutCluster(slices.Contains(offline, command)),
		{!slices.Contains(timed, command), "command-timeout", "of the commands of etcd-monitor, only " + strings.Join(timed, " and ") + " use it"},
		{!slices.Contains(formats(command), t.output), "write-out", "the formats of this command are " + strings.Join(formats(command), ", ")},
		{!slices.Contains(memberChanges, command) || t.output != "json", "hex", "it is for " + strings.Join(memberChanges, ", ") + " with -w json"},

		{t.fixed != nil, "config.file", "all commands of a batch use its configuration"},
		{t.given["dry-run"] == "true", "yes", "--dry-run changes nothing"},
		{t.given["learner"] == "false", "learner", "new members are always learners; use --promote"},
		{t.given["physical"] == "false", "physical", "the command always waits until the revisions are removed"},
		{t.dialTimeout <= 0, "dial-timeout", "it is not positive"},
		{t.commandTimeout < 0, "command-timeout", "it is negative"},

		{t.domain != "", "endpoints", "--discovery-srv replaces it"},
		{t.domain == "", "discovery-srv-name insecure-discovery", "it needs --discovery-srv"},
		{t.token != "", "user password", "--auth-jwt-token replaces it"},
	}
}

// withoutCluster returns the flags that have no effect if the command only reads a backup.
func withoutCluster(when bool) idle {
	return idle{when, "login dial-timeout " + strings.Join(reaching, " "), "the command reads a backup, and does not connect to etcd"}
}

// withoutConfiguration returns the flags that have no effect if these backups are all on disk.
func withoutConfiguration(files ...string) idle {
	return idle{!slices.ContainsFunc(files, config.IsObjectAddress), "config.file cluster", "a backup on disk is read without the configuration"}
}

// idleOn returns the flags that have no effect on the connection to c, which has them applied.
func (t *target) idleOn(c config.Cluster) []idle {
	plain := len(c.Endpoints) > 0 && !slices.ContainsFunc(c.Endpoints, etcd.Secure)
	return []idle{
		{plain, "cacert cert key", "all endpoints are http"},
		{plain && t.skipVerify, "insecure-skip-tls-verify", "all endpoints are http"},
		{plain && !t.insecure, "insecure-transport", "all endpoints are http"},
		{c.TLS.InsecureSkipVerify, "cacert", "etcd's certificate is not verified"},
		{c.TLS.InsecureSkipVerify && !t.skipVerify, "insecure-skip-tls-verify", "tls.insecure_skip_verify in the configuration takes precedence"},
		{c.TLS.CertFile == "", "key", "it needs --cert"},
		{c.Auth.Password.Reveal() != t.password, "password", "it needs --user"},
	}
}

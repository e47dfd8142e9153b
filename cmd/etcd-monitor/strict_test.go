package main

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// logged cancels a context as soon as a text is written.
type logged struct {
	mu   sync.Mutex // guards what follows
	all  bytes.Buffer
	text string
	then context.CancelFunc
}

// Write implements io.Writer.
func (l *logged) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all.Write(p)
	if strings.Contains(l.all.String(), l.text) {
		l.then()
	}
	return len(p), nil
}

// startAndStop runs serve until it serves, and returns its exit code and log.
func startAndStop(t *testing.T, args ...string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	l := &logged{text: "serving HTTP", then: cancel}
	code := runContext(ctx, append([]string{"serve"}, args...), l, l)
	l.mu.Lock()
	defer l.mu.Unlock()
	if code == cli.ExitOK && !strings.Contains(l.all.String(), l.text) {
		return cli.ExitFailed, "it does not serve within a minute:\n" + l.all.String()
	}
	return code, l.all.String()
}

// TestCheckConfigIsAsStrictAsServe: check config finds what prevents serve from starting, names
// it in the same words, and creates nothing.
func TestCheckConfigIsAsStrictAsServe(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	write(t, "dsn", "host=127.0.0.1 port=none")
	write(t, "web.yml", "basic_auth_users: {}")
	write(t, "file", "")
	for _, c := range []struct{ args, file, want string }{
		{args: "--web.listen-address=", want: `listen address ""`},
		{args: "--web.listen-address=127.0.0.1", want: `listen address "127.0.0.1"`},
		{args: "--web.listen-address=127.0.0.1:", want: `listen address "127.0.0.1:"`},
		{args: "--web.listen-address=127.0.0.1:65536", want: `listen address "127.0.0.1:65536"`},
		{args: "--web.listen-address=127.0.0.1:0 --api-port=1", want: "cannot be combined"},
		{args: "--web.config.file=none", want: "none: no such file"},
		{args: "--web.config.file=web.yml", want: "has no user"},
		{args: "--web.external-url=http://a/{b", want: "--web.external-url"},
		{args: `--cluster.name="prod"`, want: "includes literal quotes"},
		{args: `--metrics-urls="http://a"`, want: "includes literal quotes"},
		{file: `etcd: {labels: {env: "'prod'"}}`, want: "includes literal quotes"},
		{file: `backup: {directory: "s3://backups/[a-"}`, want: "is not a valid pattern"},
		{file: "api: {host: '127.0.0.1:1'}", want: "use 127.0.0.1 here and set the port in api.port"},
		{file: "storage: {enabled: true, postgresql: {dsn_file: dsn}}", want: "not a valid PostgreSQL connection string"},
		{file: "logging: {output: file, file: {path: .}}", want: "is a directory"},
		{file: "logging: {output: file, file: {path: file/new/log}}", want: "not a directory"},
	} {
		write(t, "monitor.yml", c.file+"\ndefault_cluster: default\n")
		args := append([]string{"--config.file=monitor.yml", "--endpoints=127.0.0.1:1"}, strings.Fields(c.args)...)
		if code, _, errs := runCommand(t, append([]string{"check", "config"}, args...)...); code == cli.ExitOK || !strings.Contains(errs, c.want) {
			t.Errorf("check config %s %s: exit %d, want %q:\n%s", c.args, c.file, code, c.want, errs)
		}
		if code, log := startAndStop(t, args...); code == cli.ExitOK || !strings.Contains(log, c.want) {
			t.Errorf("serve %s %s: exit %d, want %q:\n%s", c.args, c.file, code, c.want, log)
		}
	}
	write(t, "monitor.yml", "storage: {path: new/history.db}\nlogging: {output: file, file: {path: new/log}}\n")
	if code, _, errs := runCommand(t, "check", "config", "monitor.yml"); code != cli.ExitOK {
		t.Errorf("exit %d: %s", code, errs)
	}
	if _, err := os.Stat("new"); err == nil {
		t.Error("check config creates files")
	}
}

// A new image starts without anyone having checked its configuration, and nothing is monitored if it stops.
func TestServeStartsDespiteHarmlessSettings(t *testing.T) {
	endpoint := notEtcd(t)
	for name, c := range map[string]struct {
		flag, file, warning string
		failsCheck          bool
	}{
		"console format":            {file: "logging: {format: console}"},
		"replaced limit":            {file: "prometheus: {native_limits: {leases_per_hour: 5}}", warning: "use leases"},
		"kept label":                {file: "prometheus: {keep_labels: [benchmark_scenario]}", warning: "choose another name", failsCheck: true},
		"cluster label":             {file: "prometheus: {cluster_label: benchmark_scenario}", warning: "choose another name", failsCheck: true},
		"label of a rule":           {file: "prometheus: {custom_rules: {EtcdMemberDown: {labels: {benchmark_scenario: a}}}}", warning: "choose another name", failsCheck: true},
		"name of no directory":      {file: "clusters: [{name: 'a[1]', endpoints: ['" + endpoint + "']}]\nbackup: {directory: b}", warning: "cannot be a subdirectory", failsCheck: true},
		"UTF-16 without a mark":     {file: "{\x00}\x00"},
		"big-endian UTF-16":         {file: "\x00{\x00}"},
		"lenient web configuration": {flag: "--web.config.file", file: "http_server_config:\n  headers:\n    X-Frame-Options: 'deny'# a comment\n"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "file.yml")
			write(t, file, c.file)
			args := []string{cmp.Or(c.flag, "--config.file") + "=" + file, "--web.listen-address=127.0.0.1:0"}
			if !strings.HasPrefix(c.file, "clusters") {
				args = append(args, "--endpoints="+endpoint)
			}

			if code, log := startAndStop(t, args...); code != cli.ExitOK || !strings.Contains(log, c.warning) {
				t.Errorf("serve exits with %d: %s", code, log)
			}
			if code, _, stderr := runCommand(t, append([]string{"check", "config"}, args...)...); (code != cli.ExitOK) != c.failsCheck {
				t.Errorf("check config exits with %d: %s", code, stderr)
			}
		})
	}
}

// notEtcd returns the address of a server that belongs to the test, and is not etcd.
func notEtcd(t *testing.T) string {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

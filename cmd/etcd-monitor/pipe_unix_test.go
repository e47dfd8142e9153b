//go:build unix

package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSignalStopsCommandBlockedOnPipe: a command that waits for a pipe to which nobody writes ends with a signal.
func TestSignalStopsCommandBlockedOnPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, args := range []string{
		"@PIPE", "check config PIPE", "check rules PIPE", "check alertmanager PIPE", "benchmark compare PIPE PIPE", "ctl batch PIPE", "ctl snapshot check PIPE", "ctl census PIPE", "ctl census FILE --since=PIPE",
		"import --storage.path=" + filepath.Join(t.TempDir(), "h.db") + " PIPE", "serve --config.file=PIPE", "serve --endpoints=127.0.0.1:1 --web.listen-address=127.0.0.1:0 --web.config.file=PIPE",
	} {
		var out bytes.Buffer
		if code := runContext(ctx, strings.Fields(strings.ReplaceAll(args, "PIPE", pipe)), &out, &out); code == cli.ExitOK {
			t.Errorf("%s: succeeds with %s", args, out.String())
		}
	}
	f, err := os.OpenFile(pipe, os.O_RDWR, 0) // ends the waits that stayed behind
	if err != nil {
		t.Fatal(err)
	}
	_ = f.Close()
}

// TestEnvVarWithLiteralQuotesIsRejected: quotes that docker --env-file passes on are not a part of a value.
func TestEnvVarWithLiteralQuotesIsRejected(t *testing.T) {
	t.Setenv("ETCD_MONITOR_STORAGE_PATH", `"/data/history.db"`)
	var out bytes.Buffer
	if code := runContext(t.Context(), []string{"check", "config"}, &out, &out); code != cli.ExitUsage || !strings.Contains(out.String(), "ETCD_MONITOR_STORAGE_PATH: the quotes") {
		t.Errorf("exit code %d: %s", code, out.String())
	}
}

// TestReloadRejectsNamedPipes: each file that a reload reads becomes a pipe in turn. That reload fails, and
// the next one works.
func TestReloadRejectsNamedPipes(t *testing.T) {
	suite.Integration(t)
	dir := t.TempDir()
	ca, err := etcdtest.NewCA(dir, "ca")
	etcdtest.OK(t, err)
	file, password, targets := filepath.Join(dir, "monitor.yml"), filepath.Join(dir, "password"), filepath.Join(dir, "targets.yml")
	write(t, password, "a password\n")
	write(t, targets, "- targets: ['https://127.0.0.1:1']\n")
	write(t, file, "clusters:\n- {name: a, file: targets.yml, tls: {enabled: true, ca_file: '"+ca.File+"'}, auth: {username: u, password_file: password}}\n")
	p := program(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0")

	for _, name := range []string{file, password, targets, ca.File} {
		etcdtest.OK(t, os.Rename(name, name+".good"))
		etcdtest.OK(t, syscall.Mkfifo(name, 0o600))
		if code, why := reload(t, p.url); code != http.StatusInternalServerError || !strings.Contains(why, name+": not a regular file") {
			t.Errorf("%s is a pipe: %d %s", name, code, why)
		}

		etcdtest.OK(t, os.Rename(name+".good", name))
		if code, why := reload(t, p.url); code != http.StatusOK {
			t.Errorf("%s is a file again: %d %s", name, code, why)
		}
	}
	p.end()
}

// TestServeReadsConfigFromPipeAtStartup: the configuration can come from a pipe, as with --config.file=<(...).
func TestServeReadsConfigFromPipeAtStartup(t *testing.T) {
	suite.Integration(t)
	pipe := filepath.Join(t.TempDir(), "pipe")
	etcdtest.OK(t, syscall.Mkfifo(pipe, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(pipe, []byte(monitorFile(50, "east")), 0o600) }()

	p := program(t, "--config.file="+pipe, "--web.listen-address=127.0.0.1:0")
	etcdtest.OK(t, <-written)
	_, metrics := get(t, p.url+"/metrics")
	contains(t, metrics, []string{`etcd_monitor_cluster_up{cluster="east"} 0`}, nil)
	p.end()
}

func TestCheckAlertmanagerWarnsAboutPipedFile(t *testing.T) {
	r, w, err := os.Pipe()
	etcdtest.OK(t, err)
	t.Cleanup(func() { _ = r.Close() })

	_, err = w.WriteString("route: {receiver: a}\nreceivers: [{name: a, email_configs: [{smarthost: 'mail:465'}]}]\n")
	etcdtest.OK(t, err)
	etcdtest.OK(t, w.Close())

	code, out, errs := commandLine(t.Context(), "check alertmanager", fmt.Sprintf("/dev/fd/%d", r.Fd()))
	if code != cli.ExitOK || !strings.Contains(out, "port 465") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}

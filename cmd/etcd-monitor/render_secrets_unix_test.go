//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// openDirectory returns a directory that all users can enter, unlike those of t.TempDir.
func openDirectory(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	etcdtest.OK(t, os.Chmod(filepath.Dir(dir), 0o755))
	etcdtest.OK(t, os.Chmod(dir, 0o755))
	if isClosedToOthers(filepath.Dir(filepath.Dir(dir))) {
		t.Skip("the temporary directory is private")
	}
	return dir
}

func TestRenderNeverExposesTheSecretsOfCustomRoutes(t *testing.T) {
	for _, c := range []struct {
		integration string
		mode        os.FileMode
		refusal     string // "" if it is rendered anywhere
	}{
		{integration: "pagerduty_configs: [{routing_key: hunter2}]", mode: 0o600, refusal: "routing_key_file"},
		{integration: "slack_configs: [{api_url: 'https://a/hunter2'}]", mode: 0o644, refusal: "api_url_file"},
		{integration: "webhook_configs: [{url: 'https://a/hunter2'}]", mode: 0o640, refusal: "url_file"},
		{integration: "webhook_configs: [{url: 'https://a:hunter2@b'}]", mode: 0o644, refusal: "url_file"},
		{integration: "webhook_configs: [{url_file: /u, http_config: {basic_auth: {password: hunter2}}}]", mode: 0o600, refusal: "password_file"},
		{integration: "webhook_configs: [{url_file: /u, http_config: {http_headers: {Key: {secrets: [hunter2]}}}}]", mode: 0o600, refusal: "in files"},
		{integration: "webhook_configs: [{url_file: /u, http_config: {proxy_url: 'http://a:hunter2@b'}}]", mode: 0o600, refusal: "no _file form"},
		{integration: "webhook_configs: [{url: 'http://localhost:5001/'}]", mode: 0o644},
		{integration: "slack_configs: [{api_url: 'https://slack.com/api/chat.postMessage', http_config: {authorization: {credentials_file: /t}}}]", mode: 0o600},
		{integration: "pagerduty_configs: [{routing_key_file: /key}] # was hunter2", mode: 0o600},
	} {
		dir := openDirectory(t)
		write(t, filepath.Join(dir, "monitor.yml"), "alerts: {custom_routes_file: routes.yml}")
		write(t, filepath.Join(dir, "routes.yml"), "routes: [{receiver: dba}]\nreceivers:\n- name: dba\n  "+c.integration)
		etcdtest.OK(t, os.Chmod(filepath.Join(dir, "routes.yml"), c.mode))
		site, out := "--config.file="+filepath.Join(dir, "monitor.yml"), openDirectory(t)

		for _, command := range [][]string{{"all", "--out=" + out}, {"alertmanager", "--out=" + filepath.Join(out, "new")}, {"alertmanager"}} {
			code, stdout, stderr := runCommand(t, slices.Concat([]string{"render"}, command, []string{site})...)
			shown := fmt.Sprint(filesIn(t, out), stdout, stderr)
			if (code == 0) != (c.refusal == "") || !strings.Contains(stderr, c.refusal) || strings.Contains(shown, "hunter2") {
				t.Errorf("%s: render %s exits with %d: %s", c.integration, command, code, stderr)
			}
		}

		if _, stdout, stderr := runCommand(t, "check", "config", filepath.Join(dir, "monitor.yml")); !strings.Contains(stdout+stderr, c.refusal) {
			t.Errorf("%s: check config says %s%s", c.integration, stdout, stderr)
		}

		etcdtest.OK(t, os.MkdirAll(filepath.Join(out, "alertmanager"), 0o750))
		etcdtest.OK(t, os.Chmod(filepath.Join(out, "alertmanager"), 0o750))
		if code, _, stderr := runCommand(t, "render", "all", "--out="+out, site); code != 0 {
			t.Errorf("%s: refused in a closed directory: %s", c.integration, stderr)
		}
	}
}

func TestRenderLeavesSecretsWithAlertmanagersUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	const alertmanager = 1234

	for name, c := range map[string]struct {
		owner, group     int
		mode, parentMode os.FileMode
		refused          bool
	}{
		"given to its user":         {owner: alertmanager, group: alertmanager, mode: 0o600, parentMode: 0o755},
		"given to its group":        {group: alertmanager, mode: 0o640, parentMode: 0o755},
		"where a team can write":    {owner: alertmanager, mode: 0o600, parentMode: 0o775},
		"where everybody can write": {owner: alertmanager, mode: 0o600, parentMode: 0o777, refused: true},
	} {
		file, out := filepath.Join(t.TempDir(), "monitor.yml"), t.TempDir()
		write(t, file, "alerts: {slack: {enabled: true, webhook_url: 'https://chat.example/hunter2'}}")
		render := []string{"render", "alertmanager", "--config.file=" + file, "--out=" + out}
		runCommand(t, render...)

		secret := filepath.Join(out, "secrets", "slack_url")
		etcdtest.OK(t, errors.Join(os.Chown(filepath.Dir(secret), c.owner, c.group), os.Chown(secret, c.owner, c.group)))
		etcdtest.OK(t, errors.Join(os.Chmod(secret, c.mode), os.Chmod(out, c.parentMode)))

		code, _, stderr := runCommand(t, render...)
		info, err := os.Stat(secret)
		etcdtest.OK(t, err)
		now := info.Sys().(*syscall.Stat_t)
		if int(now.Uid) != c.owner || int(now.Gid) != c.group || info.Mode() != c.mode {
			t.Errorf("%s: it belongs to %d:%d, with mode %o", name, now.Uid, now.Gid, info.Mode())
		}
		if (code != 0) != c.refused || c.refused && !strings.Contains(stderr, "_file form") {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
	}
}

func TestRenderedFilesAreReadableUnderAnyUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	file, out := filepath.Join(t.TempDir(), "monitor.yml"), filepath.Join(t.TempDir(), "new")
	write(t, file, "alerts: {slack: {enabled: true, webhook_url: 'https://chat.example/hunter2'}}")
	if code, _, stderr := runCommand(t, "render", "all", "--config.file="+file, "--out="+filepath.Join(out, "site")); code != 0 {
		t.Fatal(stderr)
	}

	etcdtest.OK(t, filepath.Walk(out, func(path string, info os.FileInfo, err error) error {
		want := os.FileMode(0o644)
		if err == nil && info.IsDir() {
			want = 0o755
		}
		if strings.Contains(strings.TrimPrefix(path, out), "/secrets") {
			want &= 0o700
		}
		if err == nil && info.Mode().Perm() != want {
			t.Errorf("%s has the mode %o, want %o", path, info.Mode().Perm(), want)
		}
		return err
	}))
}

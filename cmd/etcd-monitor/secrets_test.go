//go:build unix

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// canaries are unique secrets to search for.
type canaries struct {
	list []string
}

func (c *canaries) new(what string) string {
	s := fmt.Sprintf("canary-%s-%d-9b74c9897bac770f", what, len(c.list))
	c.list = append(c.list, s)
	return s
}

// absent checks that no canary is in a text.
func (c *canaries) absent(t *testing.T, where, text string) {
	t.Helper()
	if text == "" {
		t.Errorf("%s: empty", where)
	}
	for _, s := range c.list {
		if strings.Contains(text, s) {
			t.Errorf("%s contains %s:\n%.2000s", where, s, text)
		}
	}
}

// TestConfigSecretsNeverAppearInOutput puts a canary into every secret of the configuration,
// and searches for them in the debug log, on every page, in errors about
// invalid files, and in the output of check config.
func TestConfigSecretsNeverAppearInOutput(t *testing.T) {
	suite.Integration(t)
	c := &canaries{}
	right, inFile := c.new("right"), c.new("file")
	e := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{
		RootPassword: c.new("root"),
		Users:        []etcdtest.User{{Name: "right", Password: right}, {Name: "file", Password: inFile}},
	}})
	dir := t.TempDir()
	for name, text := range map[string]string{
		"password": inFile + "\n", "token": c.new("webhook-token") + "\n", "pushgateway": c.new("pushgateway") + "\n",
		"introspection": c.new("introspection") + "\n",
	} {
		etcdtest.OK(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	file := filepath.Join(dir, "monitor.yml")
	endpoints := "endpoints: ['" + e.Endpoints()[0] + "']"
	good := "clusters:\n" +
		"  - {name: right, " + endpoints + ", auth: {username: right, password: " + right + "}}\n" +
		"  - {name: wrong, " + endpoints + ", auth: {username: right, password: " + c.new("wrong") + "}}\n" +
		"  - {name: file, " + endpoints + ", auth: {username: file, password_file: password}}\n" +
		"alerts:\n" +
		"  email: {password: " + c.new("email") + "}\n" +
		"  slack: {webhook_url: 'https://hooks.slack.com/services/" + c.new("slack") + "'}\n" +
		"  pagerduty: {integration_key: " + c.new("pagerduty") + "}\n" +
		"  webhook: {url: 'https://example.com/" + c.new("webhook") + "', headers: {Authorization: 'Bearer " + c.new("header") + "'}}\n" +
		"alertmanager: {webhook_token_file: token}\n" +
		"benchmark: {pushgateway: {username: u, password_file: pushgateway}}\n" +
		"api: {auth: {introspection: {url: 'https://id.example/introspect', client_id: monitor, client_secret_file: introspection, audience: etcd-monitor}}}\n" +
		"storage: {postgresql: {password: " + c.new("postgresql") + "}}\n"
	for _, format := range []string{"logfmt", "json"} {
		write(t, file, good)
		p := program(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0", "--log.level=debug", "--log.format="+format)
		metrics := ""
		await(t, "the logins", func() bool {
			_, metrics = get(t, p.url+"/metrics")
			return strings.Contains(metrics, `has_quorum{cluster="right"} 1`) && strings.Contains(metrics, `has_quorum{cluster="file"} 1`) &&
				strings.Contains(metrics, `quorum_unknown{cluster="wrong",reason="auth"} 1`)
		})
		for _, path := range []string{"/metrics", "/", "/sd", "/probe?target=wrong", "/probe?target=" + c.list[0][:3], "/probe", "/proxy", "/-/ready", "/nothing"} {
			_, body := get(t, p.url+path)
			c.absent(t, path, body)
		}
		// Invalid files, with mistakes around the secrets.
		for i, bad := range []string{
			strings.ReplaceAll(good, "canary", "[canary"), strings.ReplaceAll(good, "password: ", "password: &x "), good + "zzz: [" + c.new("unclosed"),
			strings.ReplaceAll(good, "password:", "pasword:"), strings.ReplaceAll(good, ", auth: {", ", endpoints: ['http://u:"+c.new("userinfo")+"@a:1'], auth: {"),
		} {
			write(t, file, bad)
			code, body := reload(t, p.url)
			if code != http.StatusInternalServerError {
				t.Errorf("reload of bad file %d: %d", i, code)
			}
			c.absent(t, "the response to a reload", body)
			_, out, errs := runCommand(t, "check", "config", "--print", file)
			c.absent(t, "check config of a bad file", out+errs)
		}
		write(t, file, good)
		p.signal(syscall.SIGHUP)
		await(t, "the good file", func() bool { return strings.Contains(p.log.String(), "configuration loaded") })
		p.end()
		c.absent(t, "the log as "+format, p.log.String())
		if !strings.Contains(p.log.String(), "clusters[0].auth.password") {
			t.Error("the log does not contain the settings")
		}
	}
	_, out, errs := runCommand(t, "check", "config", "--print", file)
	c.absent(t, "check config", out+errs)
}

// TestPasswordsInFlagsNeverAppearInOutput sets every flag of every command to a URL with a
// password, together with an unknown flag. The output must not contain the
// password.
func TestPasswordsInFlagsNeverAppearInOutput(t *testing.T) {
	c := &canaries{}
	app := kingpin.New("etcd-monitor", "")
	addServe(app)
	addCheck(app)
	addBenchmark(app)
	addRender(app)
	for _, command := range app.Model().FlattenedCommands() {
		for _, flag := range command.Flags {
			url := "https://user:" + c.new("flag") + "@host.example:1"
			_, out, errs := runCommand(t, append(strings.Fields(command.FullCommand), "--"+flag.Name+"="+url, "--mistake")...)
			c.absent(t, command.FullCommand+" --"+flag.Name, out+errs)
			if k := slices.IndexFunc(config.Flags(), func(f config.Flag) bool { return f.Name == flag.Name }); k >= 0 && command.FullCommand == "check config" {
				_, out, errs := runCommand(t, "check", "config", "--print", "--"+flag.Name+"="+url)
				c.absent(t, "check config --"+flag.Name, out+errs)
			}
		}
	}
	if len(c.list) < 100 {
		t.Errorf("only %d flags were tried", len(c.list))
	}
}

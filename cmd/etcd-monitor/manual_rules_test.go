package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestManualRuleTestingExampleWorks runs the commands of the page on its files. The example must notice other limits and labels.
func TestManualRuleTestingExampleWorks(t *testing.T) {
	suite.Rules(t)
	commands := manualBlock(t, "alerting.md", "promtool test rules").text
	configuration := manualBlock(t, "alerting.md", "native_limits").text
	test := manualBlock(t, "alerting.md", "input_series").text

	dir := t.TempDir()
	etcdtest.OK(t, buildtest.Compile(t.Context(), buildtest.Exporter, filepath.Join(dir, "etcd-monitor")))
	etcdtest.OK(t, os.Symlink(buildtest.Tool(t, "promtool"), filepath.Join(dir, "promtool")))
	write(t, filepath.Join(dir, "limits.test.yml"), test)

	for _, c := range []struct{ name, from, to, want string }{
		{name: "as printed", want: "SUCCESS"},
		{name: "another limit", from: "0.6", to: "0.8", want: "got:"},
		{name: "another label", from: "[team]", to: "[site]", want: "got:"},
	} {
		write(t, filepath.Join(dir, "monitor.yml"), strings.Replace(configuration, c.from, c.to, 1))
		cmd := suite.Command(t, "bash", "-euc", commands)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir)

		out, err := cmd.CombinedOutput()
		if (err == nil) != (c.want == "SUCCESS") || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: %v, want %q in:\n%s", c.name, err, c.want, out)
		}
	}
}

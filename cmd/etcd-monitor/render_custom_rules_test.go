package main

import (
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func TestRenderCommandsApplyCustomRules(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {enabled: false}}}")

	for _, command := range [][]string{{"rules"}, {"prometheusrule"}, {"all", "--out=" + dir}} {
		code, text, stderr := runCommand(t, append(append([]string{"render"}, command...), "--config.file="+file)...)
		if code != cli.ExitOK {
			t.Fatalf("%s: %s", command, stderr)
		}
		if command[0] == "all" {
			text = rendered{dir: dir}.read(t, "prometheus/etcd-monitor.rules.yml")
		}

		contains(t, text, []string{"alert: EtcdQuorumLost"}, []string{"alert: EtcdMemberDown"})
		contains(t, stderr, []string{"may arrive instead", "EtcdNoFaultTolerance"}, nil)
	}
}

func TestRenderAndCheckRejectBrokenRuleTemplate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {annotations: {a: '{{ if }}'}}}}")

	for _, command := range [][]string{
		{"check", "config"}, {"render", "rules"}, {"render", "prometheusrule"}, {"render", "all", "--out=" + t.TempDir()},
	} {
		code, stdout, stderr := runCommand(t, append(command, "--config.file="+file)...)
		if code == cli.ExitOK || stdout != "" {
			t.Errorf("%s: exit code %d, with %d bytes of output", command, code, len(stdout))
		}
		contains(t, stderr, []string{"EtcdMemberDown.annotations.a: is not a valid template"}, nil)
	}
}

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestManualExamplesChangeTheirAlerts(t *testing.T) {
	suite.Rules(t)

	reboots := renderedAlerts(t, renderExample(t, "alerting.md", "for: 15m"))
	for _, name := range []string{"EtcdMemberDown", "EtcdNoFaultTolerance", "EtcdServerMemberDown"} {
		if got := reboots[name].For; got != "15m" {
			t.Errorf("with slow reboots, %s waits for %s", name, got)
		}
	}

	changed := renderedAlerts(t, renderExample(t, "alerting.md", "wiki.example.com"))
	if got := changed["EtcdMemberDown"].Labels; got["severity"] != "critical" || got["owner"] != "dba" {
		t.Errorf("a lost member has the labels %v", got)
	}
	if got := changed["EtcdQuorumLost"].Annotations["runbook_url"]; !strings.HasPrefix(got, "https://wiki.example.com/") {
		t.Errorf("the runbook is %s", got)
	}

	withFlag := renderedAlerts(t, renderExample(t, "alerting.md", "EtcdWarningReturned: {"))
	for suffix, alerts := range map[string]map[string]renderedAlert{"PeerRoundTripSlow": changed, "WarningReturned": withFlag} {
		for name := range alerts {
			if strings.HasSuffix(name, suffix) {
				t.Errorf("%s is not turned off", name)
			}
		}
	}
}

func TestManualStagingExampleDoesNotPage(t *testing.T) {
	suite.Rules(t)
	file := filepath.Join(renderExample(t, "alerting.md", "no_paging"), "alertmanager", "alertmanager.yml")

	for label, receivers := range map[string]string{
		"cluster=staging":           "slack,console",
		"cluster=prod":              "pagerduty,slack,console",
		"alertname=EtcdMonitorDown": "pagerduty,slack,console",
	} {
		etcdtest.OK(t, runChecker(t, "amtool", "config", "routes", "test", "--config.file="+file,
			"--verify.receivers="+receivers, "severity=critical", label))
	}
}

// renderExample runs render all with the first block of a document that contains the words, and returns the directory.
func renderExample(t *testing.T, document, words string) string {
	t.Helper()
	return renderBlock(t, manualBlock(t, document, words))
}

func renderBlock(t *testing.T, example block) string {
	t.Helper()
	file, dir := filepath.Join(t.TempDir(), "monitor.yml"), t.TempDir()
	write(t, file, example.text)
	code, _, stderr := runCommand(t, "render", "all", "--config.file="+file, "--quota=8GiB", "--out="+dir)
	if code != cli.ExitOK {
		t.Fatalf("%s: exit code %d: %s", example.where, code, stderr)
	}
	return dir
}

type renderedAlert struct {
	Alert, For          string
	Labels, Annotations map[string]string
}

// renderedAlerts checks the rule files from render all with promtool, and returns their alerts by name.
func renderedAlerts(t *testing.T, dir string) map[string]renderedAlert {
	t.Helper()
	alerts := map[string]renderedAlert{}
	for _, name := range []string{"etcd-monitor", "etcd-native", "etcd-apiserver"} {
		file := filepath.Join(dir, "prometheus", name+".rules.yml")
		etcdtest.OK(t, runChecker(t, "promtool", "check", "rules", file))

		var parsed struct {
			Groups []struct{ Rules []renderedAlert }
		}
		etcdtest.OK(t, yaml.Unmarshal([]byte(fileText(t, file)), &parsed))
		for _, group := range parsed.Groups {
			for _, rule := range group.Rules {
				alerts[rule.Alert] = rule
			}
		}
	}
	return alerts
}

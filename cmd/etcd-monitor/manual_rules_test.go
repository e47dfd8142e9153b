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

const testedConfiguration = `
clusters:
  - name: prod
    endpoints: ["http://a.example:2379"]
    labels: {team: shop}
    thresholds: {db_quota_ratio_warning: 0.6}
  - name: 'it''s "b" \'
    endpoints: ["http://b.example:2379"]
    thresholds: {min_disk_space_percent: 30}
    data_volume: '{job="hosts", instance=~"b-[0-9]+"}'
prometheus:
  cluster_label: etcd_cluster
  keep_labels: [team]
  custom_rules:
    EtcdMemberDown: {for: 15m, severity: critical, labels: {owner: dba}}
    EtcdDataVolumeNoRoomToDefragment: {for: 20m}
    EtcdServerMemberDown: {for: 15m}
    EtcdPeerRoundTripSlow: {enabled: false}
    EtcdServerDatabaseNearQuota/warning: {enabled: false}
`

// TestManualRuleTestingExampleWorks runs the commands of the page with the complete rule files.
func TestManualRuleTestingExampleWorks(t *testing.T) {
	suite.Rules(t)
	commands := manualBlock(t, "alerting.md", "promtool test rules").text

	dir := t.TempDir()
	etcdtest.OK(t, buildtest.Compile(t.Context(), buildtest.Exporter, filepath.Join(dir, "etcd-monitor")))
	etcdtest.OK(t, os.Symlink(buildtest.Tool(t, "promtool"), filepath.Join(dir, "promtool")))
	write(t, filepath.Join(dir, "monitor.yml"), testedConfiguration)
	write(t, filepath.Join(dir, "later.yml"), strings.ReplaceAll(testedConfiguration, "15m", "16m"))

	forSet := func(name, flags string) []string {
		return []string{" --config", " " + name + flags + " --config", "etcd-monitor.rules", "etcd-" + name + ".rules"}
	}
	for _, c := range []struct {
		name       string
		edits      []string
		says       string
		has, lacks string
	}{
		{name: "as printed", says: "`render tests native`", has: `owner="dba"`, lacks: "RoundTripSlow"},
		{name: "native", edits: forSet("native", ""), has: "EtcdServerMemberDown", lacks: "NearQuota (warning)"},
		{name: "apiserver", edits: forSet("apiserver", " --quota=managed=8GiB"), has: `etcd_cluster="managed"`, lacks: `"prod"`},
		{name: "other rules", edits: []string{"rules --config.file=monitor", "rules --config.file=later"}, says: "got:", lacks: "RoundTripSlow"},
	} {
		cmd := suite.Command(t, "bash", "-euc", strings.NewReplacer(c.edits...).Replace(commands))
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir)
		out, err := cmd.CombinedOutput()
		if (err != nil) != (c.says == "got:") || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: %v, want %q in:\n%s", c.name, err, c.says, out)
		}

		test, err := os.ReadFile(filepath.Join(dir, "etcd-monitor.test.yml"))
		etcdtest.OK(t, err)
		if !strings.Contains(string(test), c.has) || strings.Contains(string(test), c.lacks) {
			t.Errorf("%s: want %q and not %q in:\n%s", c.name, c.has, c.lacks, test)
		}
	}
}

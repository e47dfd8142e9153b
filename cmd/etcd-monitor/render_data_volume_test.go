package main

import (
	"os"
	"regexp"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestRenderedCommandOfDataVolumeFollowsThePlatform(t *testing.T) {
	for platform, command := range map[string]string{"talos": " mounts", "kubeadm": "df -h "} {
		site := renderSite(t, `etcd: {platform: `+platform+`, data_volume: 'job="node"'}`)
		_, text, _ := runCommand(t, "render", "rules", "data-volume", "--config.file="+site.config)
		contains(t, text, []string{command}, nil)
	}
}

// The chart's presets have disk alerts although their configuration has no data_volume.
func TestFiltersKeepTheSeriesOfTheDiskAlerts(t *testing.T) {
	chart, err := os.ReadFile("../../deploy/helm/etcd-monitor/templates/_disks.tpl")
	etcdtest.OK(t, err)
	want := regexp.MustCompile(`node_filesystem_\w+`).FindAllString(string(chart), -1)
	want = append(want, "node_filesystem_readonly", "node_filesystem_files_free", "etcd_monitor:volume_avail_bytes")

	for _, settings := range []string{`etcd: {data_volume: 'job="node"'}`, `etcd: {name: kubernetes}`} {
		site := renderSite(t, settings)
		for _, filter := range []string{"series.txt", "remote-write.yml", "federate.yml"} {
			contains(t, site.read(t, "prometheus/"+filter), want, nil)
		}
	}
}

func TestRenderCommandsAddTheRulesOfDataVolumes(t *testing.T) {
	site := renderSite(t, `
clusters:
  - {name: east, endpoints: ["127.0.0.1:1"], data_volume: '{instance=~"east-.*"}'}
  - {name: west, endpoints: ["127.0.0.1:2"]}
prometheus: {custom_rules: {EtcdDataVolumeNoRoomToDefragment: {enabled: false}}}
`)
	want := []string{
		`node_filesystem_avail_bytes{instance=~"east-.*"}`, `node_filesystem_files{instance=~"east-.*"}`,
		`"cluster", "east"`, "alert: EtcdDataVolumeFillingUp",
	}
	unwanted := []string{`"west"`, `job="node"`, "alert: EtcdDataVolumeNoRoomToDefragment"}
	contains(t, site.read(t, "prometheus/etcd-monitor.rules.yml"), want, unwanted)

	for _, command := range []string{"rules", "prometheusrule"} {
		for _, set := range []string{"exporter", "data-volume"} {
			_, text, _ := runCommand(t, "render", command, set, "--config.file="+site.config)
			contains(t, text, want, unwanted)
		}

		_, text, stderr := runCommand(t, "render", command, "native", "--config.file="+site.config)
		contains(t, text, nil, want)
		contains(t, stderr, []string{"`render " + command + " data-volume`"}, nil)

		if code, _, stderr := runCommand(t, "render", command, "data-volume"); code != cli.ExitUsage {
			t.Errorf("%s without a volume: exit code %d: %s", command, code, stderr)
		}
	}
}

package main

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func TestRenderedCommandOfDataVolumeFollowsThePlatform(t *testing.T) {
	for platform, command := range map[string]string{"talos": " mounts", "kubeadm": "df -h "} {
		site := renderSite(t, `etcd: {platform: `+platform+`, data_volume: 'job="node"'}`)
		_, text, _ := runCommand(t, "render", "rules", "data-volume", "--config.file="+site.config)
		contains(t, text, []string{command}, nil)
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

	for _, filter := range []string{"series.txt", "remote-write.yml", "federate.yml"} {
		contains(t, site.read(t, "prometheus/"+filter), []string{"node_filesystem_avail_bytes", "node_filesystem_readonly", "node_filesystem_files_free"}, nil)
	}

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

package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A released configuration may use any other name, so it would no longer load if that name became reserved.
func TestPromiseThatNoLabelBecomesReserved(t *testing.T) {
	const identifying = `
		alarm alarm_type alertname alertstate benchmark branch bucket cause client_version cluster_id code collector
		dry_run either endpoint exported_cluster exported_endpoint exported_service fault_severity field file goarch goos
		goversion group grpc_code grpc_method grpc_service grpc_type host instance job kind le member member_id method
		missing name op operation origin peer pod policy prefix quantile reason Remote resource result revision rpc scope
		server_id server_version service severity slo source status storage storage_cluster_id storage_version subject
		subresource success tags To type use verb version via`
	const custom = `
		alarm alertname alertstate benchmark cluster cluster_id code collector default_severity either endpoint
		etcd_monitor_release exported_endpoint fault_severity file grpc_code grpc_method instance job kind le member method
		missing name op origin peer pod policy reason resource server_id server_version severity slo storage subject type
		version via`

	for released, now := range map[string][]string{identifying: TakenLabels, custom: AlertLabels} {
		for _, name := range now {
			if !slices.Contains(strings.Fields(released), name) {
				t.Errorf("%s was free in 1.6.0: refuse it only beside the new setting that needs it", name)
			}
		}
	}
}

func TestVolumeLabelIsReservedOnlyWithDataVolume(t *testing.T) {
	for _, use := range []string{
		"cluster_label: mountpoint", "keep_labels: [mountpoint]", "custom_rules: {EtcdMemberDown: {labels: {mountpoint: a}}}",
	} {
		for volume, refused := range map[string]bool{"": false, `job="node"`: true} {
			file := filepath.Join(t.TempDir(), "monitor.yml")
			if err := os.WriteFile(file, []byte("etcd: {data_volume: '"+volume+"'}\nprometheus: {"+use+"}"), 0o600); err != nil {
				t.Fatal(err)
			}

			if _, _, err := Load(file, Overrides{}); (err != nil) != refused {
				t.Errorf("%s with the volume %q: %v", use, volume, err)
			}
		}
	}
}

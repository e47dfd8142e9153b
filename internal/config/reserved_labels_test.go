package config

import (
	"os"
	"path/filepath"
	"testing"
)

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

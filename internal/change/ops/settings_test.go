package ops

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func TestNewMemberSettingsMatchHostFormat(t *testing.T) {
	const released = "usual flags: --name=7 --initial-advertise-peer-urls=http://new:2380 --initial-cluster-state=existing " +
		"--initial-cluster=m1=http://m1:2380,7=http://new:2380"
	asVariables := []string{
		"ETCD_NAME=7", "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://new:2380", "ETCD_INITIAL_CLUSTER_STATE=existing",
		"ETCD_INITIAL_CLUSTER=m1=http://m1:2380,7=http://new:2380",
	}
	asKeys := []string{
		`name: "7"`, "initial-advertise-peer-urls: http://new:2380", "initial-cluster-state: existing",
		"initial-cluster: m1=http://m1:2380,7=http://new:2380",
	}

	for name, c := range map[string]struct {
		args, environment []host.Word
		want              []string
	}{
		"unknown":   {want: asVariables},
		"variables": {environment: []host.Word{{Text: "ETCD_NAME=m1"}}, want: asVariables},
		"a file":    {args: []host.Word{{Text: "--config-file=/etc/etcd.yml"}}, want: asKeys},
		"flags":     {args: []host.Word{{Text: "--name=m1"}}},
	} {
		f := healthy(1)
		f.Local = &host.Member{Settings: host.NewSettings(c.args, c.environment)}
		p := AddToCluster{Member: "7", PeerURLs: []string{"http://new:2380"}, Promote: true}.Plan(f)

		if !slices.Equal(p.Settings, c.want) {
			t.Errorf("%s: got %q, want %q", name, p.Settings, c.want)
		}
		if len(p.Advice) != 1 || !strings.HasSuffix(p.Advice[0], released) || strings.Contains(p.Advice[0], "ETCD_") {
			t.Errorf("%s: scripts cannot pick the flags or the variables out of %q", name, p.Advice)
		}
	}
}

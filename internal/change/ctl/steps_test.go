package ctl

import (
	"io"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Scripts read the JSON, and were written when the default data directory depended on no other argument.
func TestJSONOutputDoesNotGuessDataDirectory(t *testing.T) {
	const backup, ofK3s = "/var/lib/rancher/k3s/server/db/snapshots/daily", "/var/lib/rancher/k3s/server/db/etcd"

	for _, c := range []struct{ output, platform, want string }{
		{"json", "", platform.DefaultDataDir},
		{"json", "k3s", ofK3s},
		{"simple", "", ofK3s},
	} {
		target := &target{output: c.output, platform: c.platform, stderr: io.Discard}
		site, err := target.site(t.Context(), &dataDirFlag{}, backup)
		if err != nil || site.Data() != c.want {
			t.Errorf("%s with --platform=%q: %s, %v; want %s", c.output, c.platform, site.Data(), err, c.want)
		}
	}
}

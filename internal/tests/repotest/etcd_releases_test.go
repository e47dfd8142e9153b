package repotest

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// A newer pin shows that etcd has a release whose fixes may be missing from our upgrade advice.
func TestKnownBugListCoversPinnedEtcdVersions(t *testing.T) {
	for _, file := range []string{"go.mod", "tools/pinned/etcd35/go.mod", "tools/pinned/etcd36/go.mod"} {
		version := requirements(t, file)["go.etcd.io/etcd/server/v3"]
		pinned, ok := cluster.ParseRelease(strings.TrimPrefix(version, "v"))
		if !ok {
			t.Fatalf("%s: %q is no release of etcd", file, version)
		}

		covers := func(r cluster.Release) bool { return r.Minor() == pinned.Minor() && r.Compare(pinned) >= 0 }
		if !slices.ContainsFunc(check.ReleasesCovered, covers) {
			t.Errorf("%s pins etcd %s, but the known bugs end at %v: add the later fixes to internal/judge/check/defects.go, "+
				"then update ReleasesCovered and ReleasesAsOf", file, pinned, check.ReleasesCovered)
		}
	}
}

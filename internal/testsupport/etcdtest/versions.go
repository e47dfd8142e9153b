package etcdtest

import (
	goversion "go/version"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Binary returns the path of an etcd binary of an older release, such as "3.5".
// It is the value of ETCD_MONITOR_ETCD_35, or the binary that
// tools/etcd-versions.sh finds in its cache or builds, which takes a minute the
// first time. The test is skipped if there is no such binary for this system.
func Binary(t testing.TB, release string) string {
	t.Helper()
	suite.Starts(t, "etcd "+release)

	if path := os.Getenv("ETCD_MONITOR_ETCD_" + strings.ReplaceAll(release, ".", "")); path != "" {
		return path
	}
	path, err := buildtest.RunScript(t.Context(), "etcd-versions.sh", release)
	OK(t, err)
	if path == "" {
		t.Skipf("*** NOT TESTED: there is no etcd %s here ***", release)
	}
	return path
}

// IsOlderRelease reports whether release, such as "3.5", precedes other. It returns false if other is "".
func IsOlderRelease(release, other string) bool {
	return goversion.Compare("go"+release, "go"+other) < 0 // etcd's release numbers sort like Go's.
}

package main

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/prometheus/common/version"
)

// TestVersionFallsBackToBuildInfo tests what a binary knows about itself without linker flags, and that
// these take precedence.
func TestVersionFallsBackToBuildInfo(t *testing.T) {
	before, revision, date := version.Version, version.Revision, version.BuildDate
	t.Cleanup(func() { version.Version, version.Revision, version.BuildDate = before, revision, date })
	cloned := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.time", Value: "2026-01-31T03:04:05Z"}}
	for _, test := range []struct {
		linked, module string
		settings       []debug.BuildSetting
		want           string
	}{
		{"", "v1.2.3", nil, "1.2.3||"},
		{"", "v1.2.4-0.20260131030405-0123456789ab", nil, "1.2.4-0.20260131030405-0123456789ab|0123456789ab|20260131-03:04:05"},
		{"", "v1.2.3+dirty", cloned, "1.2.3+dirty||20260131-03:04:05"}, // the revision is that of package version
		{"0.1.0|abc|20260101-00:00:00", "v1.2.4-0.20260131030405-0123456789ab", cloned, "0.1.0|abc|20260101-00:00:00"},
		{"0.1.0|abc|20260101-00:00:00", "v1.2.4-0.20260131030405-0123456789ab", nil, "0.1.0|abc|20260101-00:00:00"},
	} {
		linked := append(strings.Split(test.linked, "|"), "", "")
		version.Version, version.Revision, version.BuildDate = linked[0], linked[1], linked[2]
		completeVersion(&debug.BuildInfo{Main: debug.Module{Version: test.module}, Settings: test.settings})
		if got := version.Version + "|" + version.Revision + "|" + version.BuildDate; got != test.want {
			t.Errorf("%q and %s: %s, want %s", test.linked, test.module, got, test.want)
		}
	}
}

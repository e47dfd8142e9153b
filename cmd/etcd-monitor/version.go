package main

import (
	"cmp"
	"context"
	"io"
	"runtime/debug"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

func addVersion(app *kingpin.Application) command {
	cmd := app.Command("version", "Print the version.")
	return printCommand(cmd, func(context.Context, io.Writer) ([]byte, error) {
		return []byte(version.Print("etcd-monitor") + "\n"), nil
	})
}

// pseudoVersion matches the timestamp and commit hash in a Go pseudo-version, such as
// v0.0.0-20260131030405-0123456789ab.
var pseudoVersion = lazyregexp.New(`[-.](\d{8})(\d\d)(\d\d)(\d\d)-([0-9a-f]{12})(\+|$)`)

// completeVersion fills in version details that were not set by linker flags, as happens with `go install`.
// For a build from a Git checkout, the version package finds the revision itself.
func completeVersion(info *debug.BuildInfo) {
	version.Version = cmp.Or(version.Version, strings.TrimPrefix(info.Main.Version, "v"))
	buildSettings := map[string]string{}
	for _, s := range info.Settings {
		buildSettings[s.Key] = s.Value
	}
	if at, err := time.Parse(time.RFC3339, buildSettings["vcs.time"]); err == nil {
		version.BuildDate = cmp.Or(version.BuildDate, at.Format("20060102-15:04:05"))
	}
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil && buildSettings["vcs.revision"] == "" {
		version.BuildDate = cmp.Or(version.BuildDate, m[1]+"-"+strings.Join(m[2:5], ":"))
		version.Revision = cmp.Or(version.Revision, m[5])
	}
}

package main

import (
	"cmp"
	"context"
	"io"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
)

func addVersion(app *kingpin.Application) verb {
	cmd := app.Command("version", "Print the version.")
	return printVerb(cmd, func(context.Context, io.Writer) ([]byte, error) {
		return []byte(version.Print("etcd-monitor") + "\n"), nil
	})
}

// untagged matches the version of a module at a commit without a tag, which ends with the
// time and the start of the hash: v0.0.0-20260131030405-0123456789ab.
var untagged = regexp.MustCompile(`[-.](\d{8})(\d\d)(\d\d)(\d\d)-([0-9a-f]{12})(\+|$)`)

// completeVersion sets what the linker flags of the Makefile did not, as with `go install`.
// A build in a clone of the repository also has the commit in its settings, from which
// package version gets the revision.
func completeVersion(info *debug.BuildInfo) {
	version.Version = cmp.Or(version.Version, strings.TrimPrefix(info.Main.Version, "v"))
	commit := map[string]string{}
	for _, s := range info.Settings {
		commit[s.Key] = s.Value
	}
	if at, err := time.Parse(time.RFC3339, commit["vcs.time"]); err == nil {
		version.BuildDate = cmp.Or(version.BuildDate, at.Format("20060102-15:04:05"))
	}
	if m := untagged.FindStringSubmatch(info.Main.Version); m != nil && commit["vcs.revision"] == "" {
		version.BuildDate = cmp.Or(version.BuildDate, m[1]+"-"+strings.Join(m[2:5], ":"))
		version.Revision = cmp.Or(version.Revision, m[5])
	}
}

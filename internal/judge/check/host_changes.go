package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// checkChanges compares the settings for the next start with those of the running process. It skips settings
// that the platform computes at each start.
func (in *inspection) checkChanges() {
	if in.Process == nil || in.Process.Settings.Partial || in.Settings.Partial {
		return
	}
	restart := []display.Step{in.Site.Do("If the change is intended, restart the member while the others are healthy:",
		func(site platform.Site) []string { return slices.Concat(site.Reload(), site.Restart()) })}
	differs := func(flag string) bool {
		return in.Process.Settings.Get(flag).Value.Differs(in.Settings.Get(flag).Value)
	}
	switch {
	case in.Forced != nil:
		restart = in.removeForceFlag()
	case differs("data-dir"), differs("wal-dir"):
		restart = singleStep("Do not just restart the member: it would look for its data in a different directory. Revert the path. " +
			"If the change is intended, stop the member while the others are healthy, and start it once the right data is in place.")
	case in.Definition == "":
		restart = nil
	}

	// Ignore --force-new-cluster: restarting with it is harmful, and removing it needs no restart.
	compared := func(name string) bool {
		return in.hasFlag(name) && name != host.ForceNewCluster && !in.ignoresAfterFirstStart(name)
	}

	var changes []string
	for _, next := range in.Settings.Used() {
		if now := in.Process.Settings.Get(next.Name); compared(next.Name) && now.Value.Differs(next.Value) {
			changes = append(changes, next.String()+" is "+next.Quoted()+", but the member is running "+describeRunningValue(now))
		}
	}
	for _, now := range in.Process.Settings.Used() {
		if _, stays := in.Settings.Lookup(now.Name); !stays && compared(now.Name) && differs(now.Name) {
			changes = append(changes, "it is running with "+now.Written+", which "+in.Definition+" no longer contains")
		}
	}
	if file, _ := in.Process.Settings.ConfigFile(); in.Process.FileChanged {
		changes = append(changes, file.Value.String()+" has changed since the member started")
	}

	if len(changes) > 0 {
		in.addFlaw(SettingsChanged, noOutage, restart, "%s", strings.Join(changes, "; "))
	}
}

// ignoresAfterFirstStart reports whether a flag only serves to form or join a cluster, which the member has done.
func (in *inspection) ignoresAfterFirstStart(flag string) bool {
	hasData := in.Data.HasLog || isUp(in.identity.Live)
	return hasData && (strings.HasPrefix(flag, initialClusterFlag) || strings.HasPrefix(flag, "discovery"))
}

func describeRunningValue(s host.Setting) string {
	if s.Value.Absent() {
		return "without it"
	}
	return "with " + strings.Replace(s.Quoted(), host.SecretPlaceholder, "a different one", 1)
}

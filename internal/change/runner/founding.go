package runner

import (
	"os"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// etcd without data founds a cluster, unless its initial-cluster-state is "existing". After a reboot, the machines that
// a plan has emptied would thus serve an empty cluster at the old addresses, and accept writes. This file prevents that
// without disabling any unit, so nothing has to be enabled again when a machine has rejoined.

// willEmpty queues the move of the data, and what keeps etcd from founding a cluster afterwards.
func (r *run) willEmpty() {
	// A parked manifest starts nothing, and comes back only with the settings of a new member.
	isSafe := platform.IsStaticPod(r.site) || r.willRequireExistingCluster()

	r.willMoveAside()
	if !isSafe {
		r.willBlockStart()
		r.willSay("Remove " + r.dir + "/member just before you start etcd as a new member, with the settings for that.")
	}
}

const clusterState = "initial-cluster-state"

// stateIsNew matches that setting as a flag, a variable or a key.
var stateIsNew = lazyregexp.New(`(?i)(initial[-_]cluster[-_]state["']?[=: \t]+["']?)new\b`)

// willRequireExistingCluster queues the change of initial-cluster-state to "existing", which a new member needs anyway.
// It reports false if the unit's settings do not show for certain where that is to be done.
func (r *run) willRequireExistingCluster() bool {
	if r.etcd == nil || r.etcd.Settings.Presumed || r.Site.Unit == "" {
		return false
	}

	state := r.etcd.Settings.Get(clusterState)
	if !state.Value.Is("existing") {
		file := state.Origin.File
		text, err := os.ReadFile(file)
		if err != nil || withExistingCluster(string(text), state.Origin) == string(text) || disk.CheckWritable(file) != nil {
			return false
		}

		r.will("change "+state.String()+" to existing, so that etcd cannot found a cluster", func() error {
			return editFile(file, func(text string) string { return withExistingCluster(text, state.Origin) })
		})
	}

	r.willRun(r.site.Reload()...) // An earlier attempt may have changed the unit, and ended there.
	return true
}

// withExistingCluster changes only the line that etcd gets the setting from.
func withExistingCluster(text string, at host.Origin) string {
	lines := strings.Split(text, "\n")
	if i := at.Line - 1; i >= 0 && i < len(lines) {
		lines[i] = stateIsNew.ReplaceAllString(lines[i], "${1}existing")
	}
	return strings.Join(lines, "\n")
}

// blockerText is the content of a file in the place of the member directory. No release of etcd starts beside it.
const blockerText = `etcd-monitor has moved this member's data aside. This file keeps etcd from founding an empty cluster.
Remove it just before you start etcd as a new member, with initial-cluster-state=existing.
`

// willBlockStart queues the creation of that file. The old data must have left by then.
func (r *run) willBlockStart() {
	r.will("create the file "+r.dir+"/member, which keeps etcd from starting without data", func() error {
		return first(r.createDataDir, func() error { return writeFile(r.dir+"/member", []byte(blockerText), 0o644) })
	})
}

func (r *run) isBlocked() bool {
	text, err := os.ReadFile(r.dir + "/member")
	return err == nil && string(text) == blockerText
}

func (r *run) unblockStart() error {
	if !r.isBlocked() {
		return nil
	}
	return os.Remove(r.dir + "/member")
}

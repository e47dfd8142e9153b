package runner

import (
	"os"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// etcd without data founds a cluster, unless its initial-cluster-state is "existing". After a reboot, the machines that
// a plan has emptied would thus serve an empty cluster at the old addresses, and accept writes. This file prevents that
// without disabling any unit, so nothing has to be enabled again when a machine has rejoined.

// willEmpty queues the move of the data, and what keeps etcd from founding a cluster afterwards.
func (r *run) willEmpty() {
	// A parked manifest starts nothing, and comes back only with the settings of a new member.
	isSafe := platform.IsStaticPod(r.site) || r.willRequireExistingCluster()

	r.willMoveAside()
	if isSafe {
		return
	}

	blocker := r.dir + "/member"
	if !exists(r.dir) { // The step must create it, and may not know which user etcd will run as.
		blocker = r.dir
	}
	r.willBlockStart()
	r.willSay("Remove " + blocker + " just before you start etcd as a new member, with the settings for that.")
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

	state, isSet := r.etcd.Settings.Lookup(clusterState)
	if !state.Value.Is("existing") {
		at, edit := state.Origin, changeState
		if !isSet { // etcd's default is "new".
			at, edit = r.etcd.Settings.Get("initial-cluster").Origin, addState
		}

		edited := func(text string) string { return editLine(text, at.Line, edit) }
		text, err := os.ReadFile(at.File)
		if err != nil || edited(string(text)) == string(text) || disk.CheckWritable(at.File) != nil {
			return false
		}

		what := "set " + clusterState + " to existing in " + at.File + ", so that etcd cannot found a cluster"
		r.will(what, func() error { return editFile(at.File, edited) })
	}

	r.willRun(r.site.Reload()...) // An earlier attempt may have changed the unit, and ended there.
	return true
}

// editLine changes one line of a text, counted from 1.
func editLine(text string, number int, edit func(string) string) string {
	lines := strings.Split(text, "\n")
	if i := number - 1; i >= 0 && i < len(lines) {
		lines[i] = edit(lines[i])
	}
	return strings.Join(lines, "\n")
}

func changeState(line string) string { return stateIsNew.ReplaceAllString(line, "${1}existing") }

// addState puts the setting before the line that has initial-cluster, if that is in a file of variables.
func addState(line string) string {
	if !strings.HasPrefix(line, platform.VariableFor("initial-cluster")+"=") {
		return line
	}
	return platform.VariableFor(clusterState) + "=existing\n" + line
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

package platform

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// This file generates the [Script] lines that copy and move data.

// RestoreOverhead is the number of bytes that etcdutl 3.5 to 3.7 writes in addition to the backup: one file of the
// write-ahead log, the step by which bbolt grows a database that has no free page, and a few blocks for directories, the
// raft snapshot and changed pages.
const RestoreOverhead = 64_000_000 + 16<<20 + 65_536

// MoveAside returns script lines that move the member directory out of dataDir, or fail if the data is in
// use. dataDir itself and its ownership are kept, because it may be a mount point. Any lines passed in before
// run after the in-use check and before the move.
func MoveAside(dataDir string, before ...string) []string {
	return slices.Concat([]string{Call("require_unused", dataDir)}, before, MoveToNewDirectory(dataDir+"/member", dataDir+".old"))
}

// MoveToNewDirectory returns the lines that move a file, if it exists, to a [NewDirectory].
func MoveToNewDirectory(file, prefix string) []string {
	return display.If("[ -e "+quoted(file)+" ]", Call("mv", file)+" "+NewDirectory(prefix))
}

// NewDirectory returns a command substitution that creates a uniquely named directory and expands to its
// path. A second attempt therefore neither fails nor overwrites what the first attempt saved.
func NewDirectory(prefix string) string { return `"$(` + Call("mktemp -d", prefix+".XXXX") + `)"` }

// KeepCopy returns script lines that copy dir to a [NewDirectory], following symbolic links.
func KeepCopy(dir, prefix string) []string {
	return RemoveOnFailure(NewDirectory(prefix), Call("cp -a -L", dir)+` "$copy"`)
}

// RemoveOnFailure wraps commands so that target is removed unless they all succeed. target must already be
// shell-quoted, and the commands can refer to it as $copy.
func RemoveOnFailure(target string, commands ...string) []string {
	return slices.Concat([]string{"remove_on_failure " + target}, commands, []string{"trap - EXIT HUP INT TERM # The copy is complete."})
}

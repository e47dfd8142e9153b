package platform

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// The lines in this file copy and move data in a [Script].

// RestoreOverhead is the number of bytes that etcdutl 3.5 to 3.7 writes in addition to the backup: one file of the
// write-ahead log, and a few blocks for directories, the raft snapshot and changed pages.
const RestoreOverhead = 64_000_000 + 65_536

// MoveAside returns the lines that empty a data directory, unless it is in use. The data directory itself stays,
// with its owner: it may be the mount point of a disk. The lines of before run once it is known to be unused.
func MoveAside(dataDir string, before ...string) []string {
	return slices.Concat([]string{Call("require_unused", dataDir)}, before, MoveToNew(dataDir+"/member", dataDir+".old"))
}

// MoveToNew returns the lines that move a file, if it exists, to a [NewDirectory].
func MoveToNew(file, prefix string) []string {
	return display.If("[ -e "+quoted(file)+" ]", Call("mv", file)+" "+NewDirectory(prefix))
}

// NewDirectory returns a word that creates a directory. That has another name each time, so that a second attempt
// neither fails nor replaces what the first has kept.
func NewDirectory(prefix string) string { return `"$(` + Call("mktemp -d", prefix+".XXXX") + `)"` }

// KeepCopy returns the lines that copy data, and not just a link that leads to it, to a [NewDirectory].
func KeepCopy(dir, prefix string) []string {
	return Writing(NewDirectory(prefix), Call("cp -a -L", dir)+` "$copy"`)
}

// Writing surrounds the commands that write to a path, which is quoted for a shell. They find it in $copy.
// It is removed unless they all succeed.
func Writing(target string, commands ...string) []string {
	return slices.Concat([]string{"remove_on_failure " + target}, commands, []string{"trap - EXIT HUP INT TERM # The copy is complete."})
}

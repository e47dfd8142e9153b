package platform

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// People paste steps on the wrong machine, twice, or without what is only in words. The commands in this file
// check on the machine itself what a step assumes. They need no etcd-monitor there.

// unused has two tests. etcd locks its database with flock(2) (bolt_unix.go in etcd-io/bbolt), which shows from any
// container. Open files also show other programs, and an etcd whose database was deleted. They count only if their
// process sees the same directory, because a container may have another one at that path. find refuses -execdir
// if PATH has a relative entry. In a [Script], is_unused has the same tests.
const unused = `(d=$(realpath -m %s) && db=$d/member/snap/db && { [ ! -e "$db" ] || flock -n "$db" true; } && ` +
	`[ -z "$(PATH=/usr/bin:/bin find /proc/[0-9]*/fd -lname "$d/member/*" -execdir test "../root$d" -ef "$d" \; -print 2>/dev/null)" ])`

// Unused returns a command that fails if a process uses the data in a data directory.
func Unused(dataDir string) string {
	return display.Require(fmt.Sprintf(unused, quoted(dataDir)), "The data is in use. Stop etcd first.")
}

// Unlocked returns the condition that no etcd has locked the database of a data directory.
func Unlocked(dataDir string) string {
	return fmt.Sprintf("[ ! -e %[1]s ] || flock -n %[1]s true", quoted(dataDir+"/member/snap/db"))
}

// MoveAway returns the command that empties a data directory, unless it is in use. The old data get a new
// directory each time, so that a second attempt neither fails nor replaces those of the first. The data
// directory itself stays, with its owner: it may be the mount point of a disk.
func MoveAway(dataDir string) string { return display.All(Unused(dataDir), move(dataDir)) }

// MoveAside is [MoveAway] for a [Script].
func MoveAside(dataDir string) []string {
	return []string{Call("require_unused", dataDir), move(dataDir)}
}

func move(dataDir string) string {
	data, old := quoted(dataDir+"/member"), quoted(dataDir+".old.XXXX")
	return fmt.Sprintf(`[ ! -e %s ] || mv %s "$(mktemp -d %s)"`, data, data, old)
}

// BelongsTo returns the condition, for a [Script], that a data directory is that of a member. Each file of the write-ahead log
// begins with a checksum and the member's ID (Create and cut in etcd's wal.go).
func BelongsTo(dataDir string, member uint64) string {
	return Call("holds_member", dataDir, hex.EncodeToString(binary.AppendUvarint(nil, member)))
}

// LogInPlace returns the commands that fail while the member is known to have a write-ahead log outside its data
// directory. etcd would replay that log onto other data.
func (s Site) LogInPlace() []string {
	if s.WALDir == "" {
		return nil
	}
	return []string{display.Require("! ls "+quoted(s.WALDir)+"/*.wal >/dev/null 2>&1",
		"First stop etcd, move its --wal-dir to member/wal in its data directory, and remove that flag.")}
}

// StopsInWords reports whether no command stops the member.
func (s Site) StopsInWords() bool { return slices.ContainsFunc(s.Stop(), display.InWords) }

// Mark is the path of an empty directory, which says that a plan has changed the data of a machine. A second run
// of that plan would drop what was written since.
type Mark string

// MarkOf returns the mark of a plan. It is beside the data directory, which etcdutl wants empty.
func MarkOf(dataDir, planID string) Mark { return Mark(dataDir + ".done." + planID) }

// Set returns the command that leaves the mark.
func (m Mark) Set() string { return "mkdir -p " + quoted(string(m)) }

// Absent returns a command that fails if the machine has the mark.
func (m Mark) Absent() string {
	return display.Require("[ ! -e "+quoted(string(m))+" ]", "This plan has already changed this machine. To begin again, print a new one.")
}

// FirstRun is [Mark.Absent] for a [Script].
func (m Mark) FirstRun() string { return Call("require_first_run", string(m)) }

// Unless returns the lines that run commands, except on a machine with the mark.
func (m Mark) Unless(commands ...string) []string {
	return append(display.If("[ -e "+quoted(string(m))+" ]", "exit 0"), commands...)
}

// Present returns a command that fails unless the machine has the mark.
func (m Mark) Present() string {
	return display.Require("[ -e "+quoted(string(m))+" ]", "The steps before this one were not done on this machine.")
}

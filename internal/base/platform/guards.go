package platform

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// People paste steps on the wrong machine, twice, or without what is only in words. The lines in this file, which
// are for a [Script], check on the machine itself what a step assumes. They need no etcd-monitor there.

// Unlocked returns the condition that no etcd has locked the database of a data directory.
func Unlocked(dataDir string) string {
	return fmt.Sprintf("[ ! -e %[1]s ] || flock -n %[1]s true", quoted(dataDir+"/member/snap/db"))
}

// BelongsTo returns the condition that a data directory is that of a member. Each file of the write-ahead log
// begins with a checksum and the member's ID (Create and cut in etcd's wal.go).
func BelongsTo(dataDir string, member uint64) string {
	return Call("holds_member", dataDir, hex.EncodeToString(binary.AppendUvarint(nil, member)))
}

// LogInPlace is [RequireLogInPlace] as a block.
func (s Site) LogInPlace() []string { return Script(RequireLogInPlace(s)...) }

// RequireLogInPlace returns the lines that fail while the member is known to have a write-ahead log outside its data
// directory. etcd would replay that log onto other data.
func RequireLogInPlace(s Site) []string {
	if s.WALDir == "" {
		return nil
	}
	return []string{display.Require("! ls "+quoted(s.WALDir)+"/*.wal >/dev/null 2>&1",
		"First stop etcd, move its --wal-dir to member/wal in its data directory, and remove "+Settings(s, "wal-dir")+".")}
}

// Backup is a file that a plan has read.
type Backup struct {
	File   string
	Size   int64  // in bytes
	SHA256 string // "" if it is unknown
	Live   bool   // It is in a data directory, so etcd may change it.
}

// Require returns the lines that fail unless the machine has that very file; none if its hash is unknown.
func (b Backup) Require(s Site) []string {
	return b.require(s, "Then copy the backup from the machine that printed the plan, or print a new plan if it has changed there.")
}

// require is [Backup.Require] with what to do once another file has been moved out of the way.
func (b Backup) require(s Site, next string) []string {
	if b.SHA256 == "" {
		return nil
	}

	advice := "Keep the file on this machine, which may be newer. " + next + " To keep it, run: " + Call("mv --backup=numbered", b.File, b.File+".kept")
	if b.Live {
		advice = "Each attempt to start etcd changes that file. Stop etcd, then print a new plan."
		if !s.StopsInWords() {
			advice += " To stop it, run: " + strings.Join(s.Stop(), "; ")
		}
	}
	return []string{Call("require_backup", b.File, b.SHA256, advice)}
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
	return display.Require("[ ! -e "+quoted(string(m))+" ]", "This plan has already changed this machine. To start again, print a new plan.")
}

// Unless returns the lines that run commands, except on a machine with the mark.
func (m Mark) Unless(commands ...string) []string {
	skip := display.If("[ -e "+quoted(string(m))+" ]", "echo 'The step has succeeded: it has nothing to do on this machine.' >&2", "exit 0")
	return append(skip, commands...)
}

// Present returns a command that fails unless the machine has the mark.
func (m Mark) Present() string {
	return display.Require("[ -e "+quoted(string(m))+" ]", "The steps before this one were not done on this machine.")
}

package platform

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Operators may paste a step on the wrong machine, paste it twice, or skip its written instructions. This
// file generates [Script] lines that check a step's preconditions on the machine itself, without needing
// etcd-monitor there.

// UnlockedCondition returns a shell condition that is true if no etcd process holds the database lock in dataDir.
func UnlockedCondition(dataDir string) string {
	return fmt.Sprintf("[ ! -e %[1]s ] || flock -n %[1]s true", quoted(dataDir+"/member/snap/db"))
}

// BelongsToCondition returns a shell condition that is true if dataDir belongs to the given member. It relies on each
// WAL file beginning with a checksum and the member ID (see Create and cut in etcd's wal.go).
func BelongsToCondition(dataDir string, member uint64) string {
	return Call("holds_member", dataDir, hex.EncodeToString(binary.AppendUvarint(nil, member)))
}

// LogInPlace returns the lines of [RequireNoExternalWAL] wrapped in a [Script].
func (s Site) LogInPlace() []string { return Script(RequireNoExternalWAL(s)...) }

// RequireNoExternalWAL returns script lines that fail if the member is known to have WAL files outside its data
// directory. etcd would replay that WAL on top of different data.
func RequireNoExternalWAL(s Site) []string {
	if s.WALDir == "" {
		return nil
	}
	return []string{display.Require("! ls "+quoted(s.WALDir)+"/*.wal >/dev/null 2>&1",
		"First stop etcd, move its --wal-dir to member/wal in its data directory, and remove "+Settings(s, "wal-dir")+".")}
}

// RequireEtcdutl returns a script line that fails unless etcdutl is installed. It belongs before the line that stops etcd.
func RequireEtcdutl() string {
	return display.Require("command -v etcdutl >/dev/null", "etcdutl is not in PATH. Install it from a release archive of etcd.")
}

// Backup describes the backup file that a plan was based on.
type Backup struct {
	File   string
	Size   int64  // in bytes
	SHA256 string // "" if it is unknown
	Copied bool   // The file is a copy of a database, so it does not end with a hash.
	Live   bool   // The file is in a data directory, so etcd may modify it.
}

// Require returns script lines that fail unless the machine has a file with the same path and hash. It
// returns nil if the hash is unknown.
func (b Backup) Require(s Site) []string {
	return b.require(s, "Then copy the backup from the machine that printed the plan, or print a new plan if it has changed there.")
}

// require implements [Backup.Require]. next tells the operator what to do after moving a mismatched file aside.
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

// StopsInWords reports whether the operator must stop the member by hand because there is no command for it.
func (s Site) StopsInWords() bool { return slices.ContainsFunc(s.Stop(), display.IsInstruction) }

// Mark is the path of an empty marker directory, which records that a plan has already changed the data on a
// machine. It prevents the plan from running twice, which would discard everything written since the first
// run.
type Mark string

// MarkOf returns the marker path for a plan. The marker is next to the data directory rather than in it,
// because etcdutl requires that directory to be empty.
func MarkOf(dataDir, planID string) Mark { return Mark(dataDir + ".done." + planID) }

// Set returns the command that creates the marker.
func (m Mark) Set() string { return "mkdir -p " + quoted(string(m)) }

const alreadyChanged = "This plan has already changed this machine. To start again, print a new plan."

// Absent returns a command that fails if the marker exists.
func (m Mark) Absent() string {
	return display.Require("[ ! -e "+quoted(string(m))+" ]", alreadyChanged)
}

// SkipIfSet returns script lines that exit successfully if the marker exists, and otherwise run commands.
func (m Mark) SkipIfSet(commands ...string) []string {
	skip := display.If("[ -e "+quoted(string(m))+" ]", "echo 'The step has succeeded: it has nothing to do on this machine.' >&2", "exit 0")
	return append(skip, commands...)
}

// Present returns a command that fails unless the marker exists.
func (m Mark) Present() string {
	return display.Require("[ -e "+quoted(string(m))+" ]", "The steps before this one were not done on this machine.")
}

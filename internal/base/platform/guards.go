package platform

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Operators may skip a step's written instructions. This file generates [Script] lines that check a step's
// preconditions on the machine itself, without needing etcd-monitor there. See also machines.go and repeat.go.

// UnlockedCondition returns a shell condition that is true if no etcd process holds the database lock in dataDir.
func UnlockedCondition(dataDir string) string {
	return fmt.Sprintf("[ ! -e %[1]s ] || flock -n %[1]s true", quoted(dataDir+"/member/snap/db"))
}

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
	return display.Require("command -v etcdutl >/dev/null", "etcdutl is not in PATH. Install it from a release archive of etcd 3.5.10 or later.")
}

// Backup describes the backup file that a plan was based on.
type Backup struct {
	File   string
	Size   int64  // in bytes
	SHA256 string // "" if it is unknown
	Copied bool   // The file is a copy of a database, so it does not end with a hash.
	Live   bool   // The file is in a data directory, so etcd may modify it.

	MemberIDs []uint64 // of the old cluster, as far as they are known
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

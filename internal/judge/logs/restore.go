package logs

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Any program can have these errors, so they count only after etcdutl has announced a restore,
// or if they name one of its files.
var (
	emptyBackup      = meaning{id: check.RestoreBackupUnusable, text: "A restore failed because the backup is empty or truncated to a few bytes."}
	unusableBackup   = meaning{id: check.RestoreBackupUnusable}
	unopenedBackup   = meaning{id: check.RestoreBackupUnusable, text: "A restore could not open the backup as a database. It may be damaged or compressed."}
	fullTarget       = meaning{id: check.RestoreFileError, text: "A restore failed because the disk of its target is full."}
	inaccessibleFile = meaning{id: check.RestoreFileError}
)

// errorAboutRestoreFile matches the last line of etcdutl if it names a backup, or what a restore creates.
var errorAboutRestoreFile = regexp.MustCompile(
	`^Error: (mkdir \S*etcd\S*|(open|read|seek|write|sync|mkdir) \S*((\.db|snapshot|backup)[^/\s]*|/member(/\S+)?)): `)

// followRestore notes whether a restore is under way, and returns the meaning of the error that ends it, if any.
func (a *Analysis) followRestore(message []byte) *meaning {
	switch {
	case containsAny(message, "v3_snapshot.go") && containsAny(message, "restoring snapshot", "restored snapshot"):
		a.restoring, a.restoreCrashed = containsAny(message, "restoring snapshot"), false
	case a.restoring && containsAny(message, "Error: "), errorAboutRestoreFile.Match(message):
		a.restoring = false
		return restoreFailure(message)
	}
	return nil
}

// addRestorePanic reports whether the entry is the failure of a restore. etcdutl panics on a damaged backup
// with the same words as a member does on its own database.
func (a *Analysis) addRestorePanic(e *etcdlog.Entry) bool {
	if beginsProcess(e) {
		a.restoring = false
	}
	if !a.restoring || e.Level != etcdlog.Fatal {
		return false
	}

	// Only the first line counts, because Go's runtime repeats the message without its error.
	text := slices.Concat(e.Message, []byte(" "), e.Text("error"))
	if m := restoreFailure(text); m != nil && !a.restoreCrashed {
		a.countClientError(m, text)
		a.restoreCrashed = true
	}
	return a.restoreCrashed
}

// restoreFailure returns the meaning of an error that has ended a restore, or nil if it is unknown.
func restoreFailure(text []byte) *meaning {
	var problem check.ID
	if t := typeOf(text, etcdlog.Fatal, false); t != nil {
		problem = t.id
	}

	switch {
	case containsAny(text, "Error: seek ") && containsAny(text, "invalid argument"):
		return &emptyBackup
	case problem == check.DiskFull:
		return &fullTarget
	case problem == check.DiskError, problem == check.FileAccessDenied,
		containsAny(text, "no such file", "is a directory", "not a directory", "illegal seek"):
		return &inaccessibleFile
	case problem == check.CorruptDatabase:
		return &unusableBackup
	case string(bytes.TrimSpace(bytes.TrimPrefix(text, []byte("panic:")))) == "failed to open database": // etcdutl 3.5 omits the reason.
		return &unopenedBackup
	}
	return nil
}

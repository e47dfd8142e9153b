package logs

import (
	"bytes"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Any program can print these errors, so they are attributed to a restore only if etcdutl has announced one
// or if they name a file that a restore uses.
var (
	emptyBackup      = messageRule{id: check.RestoreBackupUnusable, text: "A restore failed because the backup is empty or truncated to a few bytes."}
	unusableBackup   = messageRule{id: check.RestoreBackupUnusable}
	unopenableBackup = messageRule{id: check.RestoreBackupUnusable, text: "A restore could not open the backup as a database. It may be damaged or compressed."}
	targetDiskFull   = messageRule{id: check.RestoreFileError, text: "A restore failed because the disk of its target is full."}
	inaccessibleFile = messageRule{id: check.RestoreFileError}
)

// restoreFileError matches etcdutl's final error if it names a backup or a path that a restore creates.
var restoreFileError = lazyregexp.New(
	`^Error: (mkdir \S*etcd\S*|(open|read|seek|write|sync|mkdir) \S*((\.db|snapshot|backup)[^/\s]*|/member(/\S+)?)): `)

// trackRestore tracks whether a restore is in progress. If the message is a known error that ends a restore,
// it returns the matching rule.
func (a *Analysis) trackRestore(message []byte) *messageRule {
	switch {
	case containsAny(message, "v3_snapshot.go") && containsAny(message, "restoring snapshot", "restored snapshot"):
		a.restoring, a.restoreCrashed = containsAny(message, "restoring snapshot"), false
	case a.restoring && containsAny(message, "Error: "), restoreFileError.Match(message):
		a.restoring = false
		return restoreFailure(message)
	}
	return nil
}

// addRestorePanic records the entry if it is a panic during a restore, and reports whether it was. etcdutl
// panics on a damaged backup with the same message as a member does on a damaged database.
func (a *Analysis) addRestorePanic(e *etcdlog.Entry) bool {
	if beginsProcess(e) {
		a.restoring = false
	}
	if !a.restoring || e.Level != etcdlog.Fatal {
		return false
	}

	// Only the first line is counted, because the Go runtime repeats the message without its error.
	text := slices.Concat(e.Message, []byte(" "), e.Text("error"))
	if m := restoreFailure(text); m != nil && !a.restoreCrashed {
		a.countClientError(m, text)
		a.restoreCrashed = true
	}
	return a.restoreCrashed
}

// restoreFailure returns the rule for an error that ended a restore, or nil if the error is not recognised.
func restoreFailure(text []byte) *messageRule {
	var problem check.ID
	if t := matchProblemType(text, etcdlog.Fatal, false); t != nil {
		problem = t.id
	}

	switch {
	case containsAny(text, "Error: seek ") && containsAny(text, "invalid argument"):
		return &emptyBackup
	case problem == check.DiskFull:
		return &targetDiskFull
	case problem == check.DiskError, problem == check.FileAccessDenied,
		containsAny(text, "no such file", "is a directory", "not a directory", "illegal seek"):
		return &inaccessibleFile
	case problem == check.CorruptDatabase:
		return &unusableBackup
	case string(bytes.TrimSpace(bytes.TrimPrefix(text, []byte("panic:")))) == "failed to open database": // etcdutl 3.5 omits the reason.
		return &unopenableBackup
	}
	return nil
}
